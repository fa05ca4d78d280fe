// This file generates the files for a cluster: settings, compose.yaml and README.md.

package statefun

import (
	"bytes"
	"cmp"
	_ "embed"
	"net/url"
	"text/template"
	"time"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/backends/statefun/module"
	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/ir"
)

//go:embed files/README.md
var readmeText string

var readme = template.Must(template.New("README.md").Parse(readmeText))

// cluster is the data for the template of README.md.
type cluster struct {
	Program, Brokers, URL, Port string
	JAAS, JAASPath              string // JAAS is the text of the file, or empty if Flink needs none
	OAuth                       bool
}

// addFiles adds the files for a Flink cluster to the generated module b: settings, compose.yaml and a README.md.
func addFiles(b *backends.Bundle, p *ir.Program, options map[string]string, steps int64, webhooks bool) error {
	var types []string
	for _, e := range p.Entities {
		types = append(types, e.Name)
	}
	m, security := module.New(p.ID, types), engines.SecurityOf(options)
	m.Steps = steps
	c := cluster{
		Program: p.Name, Brokers: cmp.Or(options["kafka"], module.Brokers), URL: cmp.Or(options["functions-url"], module.FunctionsURL),
		JAAS: security.JAAS(), JAASPath: engines.JAASPath, OAuth: security.TokenURL != "",
	}
	if u, err := url.Parse(c.URL); err == nil {
		c.Port = cmp.Or(u.Port(), "8000")
	}
	var err error
	if m.TransactionTimeout, err = time.ParseDuration(cmp.Or(options[option.TransactionTimeout.Name], option.TransactionTimeout.Preset)); err != nil {
		return err
	}
	b.Files["module.yaml"] = []byte(m.YAML(c.URL, c.Brokers, security.JavaProperties()...))
	interval, err := time.ParseDuration(cmp.Or(options["interval"], option.Interval.Preset))
	if err != nil {
		return err
	}
	settings := module.Configuration(max(interval, module.MinInterval), "file://"+engines.CheckpointsPath)
	settings["parallelism.default"] = cmp.Or(options["parallelism"], options["workers"], "1")
	if c.JAAS != "" {
		settings["env.java.opts"] = "-Djava.security.auth.login.config=" + c.JAASPath
	}
	b.Files["flink-conf.yaml"] = []byte(module.FlinkConf(settings))
	b.Files["compose.yaml"] = []byte(engines.Compose("statefun", m.Name, options, webhooks))
	b.Files["alerts.yaml"] = []byte(engines.ClusterAlerts(m.Name))
	var text bytes.Buffer
	if err := readme.Execute(&text, c); err != nil {
		return err
	}
	b.Files["README.md"] = text.Bytes()
	return nil
}
