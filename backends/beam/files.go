// This file generates the files for a cluster: Flink's settings, compose.yaml and README.md.

package beam

import (
	_ "embed"
	"strings"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/backends/beam/flink"
	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/internal/deploy/topics"
	"github.com/stateful-entities/sfc/ir"
)

//go:embed files/README.md
var readme string

// addFiles adds the files for a Flink cluster to the generated module b.
func addFiles(b *backends.Bundle, p *ir.Program, options map[string]string, webhooks bool) {
	prefix := topics.Prefix(topics.Deployment(p.ID, options[option.Deployment.Name]))
	b.Files["flink-conf.yaml"] = []byte(engines.FlinkConf(flink.Configuration()))
	b.Files["compose.yaml"] = []byte(engines.Compose("beam", prefix, options, webhooks))
	b.Files["alerts.yaml"] = []byte(engines.ClusterAlerts(prefix))
	b.Files["README.md"] = []byte(strings.NewReplacer("PROGRAM", p.Name, "TOPICS", prefix).Replace(readme))
}
