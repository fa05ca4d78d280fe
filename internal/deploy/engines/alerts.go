// This file generates the alerting rules of the target native for Prometheus.

package engines

import (
	_ "embed"
	"strings"
)

//go:embed files/alerts.yaml
var alerts string

// Alerts returns the alerts.yaml of a bundle. prefix is that of the program's topics. The rules select the job that has the name of the
// service in [Kubernetes].
func Alerts(prefix string) string { return strings.ReplaceAll(alerts, "{{name}}", dnsLabel(prefix)) }
