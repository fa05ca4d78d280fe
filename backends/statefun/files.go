// This file generates the files for a cluster: settings, Dockerfile and README.md.

package statefun

import (
	"bytes"
	"cmp"
	_ "embed"
	"fmt"
	"net/url"
	"strings"
	"text/template"
	"time"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/backends/statefun/module"
	"github.com/stateful-entities/sfc/internal/option"
	"github.com/stateful-entities/sfc/ir"
)

//go:embed files/Dockerfile
var dockerfile []byte

//go:embed files/README.md
var readmeText string

var readme = template.Must(template.New("README.md").Parse(readmeText))

// cluster is the data for the template of README.md.
type cluster struct {
	Program, Brokers, URL, Port, Partitions string
	SignIn                                  bool
	User, Login, CA, JAAS                   string
}

// jaas is the path of the file that contains the user name and the password for Kafka, on the machines of Flink. The
// operator must create this file: it is not generated, because the password must stay secret.
const jaas = "/opt/flink/conf/kafka-jaas.conf"

// addFiles adds the files for a Flink cluster to the generated module b: settings, a Dockerfile and a README.md.
func addFiles(b *backends.Bundle, p *ir.Program, options map[string]string) error {
	var types []string
	for _, e := range p.Entities {
		types = append(types, e.Name)
	}
	m := module.New(p.ID, types)
	c := cluster{
		Program: p.Name, Brokers: cmp.Or(options["kafka"], module.Brokers), URL: cmp.Or(options["functions-url"], module.FunctionsURL),
		Partitions: cmp.Or(options["partitions"], option.Partitions.Preset), User: options["kafka-user"], CA: options["kafka-ca"], JAAS: jaas,
	}
	if u, err := url.Parse(c.URL); err == nil {
		c.Port = cmp.Or(u.Port(), "8000")
	}
	security := strings.ToUpper(cmp.Or(options["kafka-security"], option.KafkaSecurity.Default))
	mechanism := strings.ToUpper(cmp.Or(options["kafka-mechanism"], option.KafkaMechanism.Default))
	c.SignIn = strings.HasPrefix(security, "SASL_")
	c.Login = "org.apache.kafka.common.security.plain.PlainLoginModule"
	if mechanism != "PLAIN" {
		c.Login = "org.apache.kafka.common.security.scram.ScramLoginModule"
	}
	b.Files["module.yaml"] = []byte(m.YAML(c.URL, c.Brokers, clientProperties(security, mechanism, c.CA)...))
	interval, err := time.ParseDuration(cmp.Or(options["interval"], option.Interval.Preset))
	if err != nil {
		return err
	}
	settings := module.Configuration(max(interval, module.MinInterval), "file:///checkpoints")
	settings["classloader.parent-first-patterns.additional"] = "org.apache.flink.statefun;org.apache.kafka;com.google.protobuf"
	settings["execution.savepoint.ignore-unclaimed-state"] = "true" // a new version may lack an entity type
	settings["jobmanager.memory.process.size"], settings["taskmanager.memory.process.size"] = "1g", "4g"
	settings["parallelism.default"], settings["taskmanager.numberOfTaskSlots"] = "1", "1"
	if c.SignIn {
		settings["env.java.opts"] = "-Djava.security.auth.login.config=" + jaas
	}
	b.Files["flink-conf.yaml"] = []byte(module.FlinkConf(settings))
	b.Files["Dockerfile"] = dockerfile
	var text bytes.Buffer
	if err := readme.Execute(&text, c); err != nil {
		return err
	}
	b.Files["README.md"] = text.Bytes()
	return nil
}

// clientProperties returns the properties that Kafka clients in Java need for a secure connection, each in the form
// NAME: VALUE. The parameters are the values of the options kafka-security, kafka-mechanism and kafka-ca.
func clientProperties(security, mechanism, ca string) []string {
	if security == "PLAINTEXT" {
		return nil
	}
	all := []string{"security.protocol: " + security}
	if strings.HasSuffix(security, "SSL") && ca != "" {
		all = append(all, "ssl.truststore.type: PEM", fmt.Sprintf("ssl.truststore.location: %q", ca))
	}
	if strings.HasPrefix(security, "SASL_") {
		all = append(all, "sasl.mechanism: "+mechanism)
	}
	return all
}
