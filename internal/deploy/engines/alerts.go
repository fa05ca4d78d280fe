// This file generates the alerting rules for Prometheus.

package engines

import (
	_ "embed"
	"strings"
)

//go:embed files/alerts.yaml
var alerts string

//go:embed files/cluster-alerts.yaml
var clusterAlerts string

// topicAlerts has further rules, which are appended to the rule group of either file above.
//
//go:embed files/topic-alerts.yaml
var topicAlerts string

// ClusterAlerts is like [Alerts] for the targets statefun and beam.
func ClusterAlerts(prefix string) string {
	return strings.ReplaceAll(clusterAlerts+topicAlerts, "{{name}}", dnsLabel(prefix))
}

// Alerts returns the alerts.yaml of a bundle of native. prefix is the prefix of the program's
// topics. The rules select the Prometheus job that has the name of the service in [Kubernetes].
func Alerts(prefix string) string {
	return strings.ReplaceAll(alerts+topicAlerts, "{{name}}", dnsLabel(prefix))
}
