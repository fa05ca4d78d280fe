// Package choice chooses the engine of a statefun or beam server from its flags. It imports no Kafka client, so the command sfc can use it.
package choice

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/deploy/option"
)

// The targets.
const (
	StateFun = "statefun"
	Beam     = "beam"
)

// The values of --role.
const (
	All       = "all"
	Gateway   = "gateway"
	Functions = "functions"
)

// A Choice says what a server runs.
type Choice struct {
	Engine  string   // option.Embedded, option.Spawn or option.Remote
	Role    string   // All, Gateway or Functions
	OnFlink bool     // Flink runs the entities
	Ignored []string // the given flags that have no effect with this engine
}

// engines chooses the engine: the first row for the target wins whose flag is given. Where the targets differ, deployments rely on it, since
// an engine does not see the data of another.
var engines = []struct {
	target      string // "" for both
	flag, value string // value is "" for any
	engine      string
}{
	{Beam, "role", Gateway, option.Remote},
	{"", "engine", option.Embedded, option.Embedded},
	{"", "engine", option.Spawn, option.Spawn},
	{"", "engine", option.Remote, option.Remote},
	{StateFun, "engine", "local", option.Embedded},
	{StateFun, "engine", "flink", option.Spawn},
	{Beam, "engine", "local", option.Spawn}, // with Prism as the default runner
	{StateFun, "flink", "", option.Remote},
	{Beam, "kafka", "", option.Remote}, // on statefun, sfc.yaml has this option for module.yaml, whatever the engine is
	{"", "workers", "", option.Spawn},
	{"", "brokers", "", option.Spawn},
	{Beam, "flink", "", option.Remote},
}

// ignored has the flags without effect, by engine.
var ignored = map[string][]string{
	option.Embedded: {"kafka", "kafka-security", "replicas", "flink", "functions-url", "workers", "brokers", "parallelism"},
	option.Spawn:    {"kafka", "kafka-security", "flink", "functions-url", "job-server"},
	option.Remote:   {"workers", "brokers"},
}

// Of returns the choice for a target. flag returns the value of a flag, or "" if it is not given. If flags contradict each other, Of also
// returns an error.
func Of(target string, flag func(name string) string) (Choice, error) {
	word := func(name string) string { return strings.ToLower(flag(name)) }
	c := Choice{Engine: option.Embedded, Role: cmp.Or(word("role"), All)}
	for _, row := range engines {
		if given := word(row.flag); given != "" && cmp.Or(row.value, given) == given && cmp.Or(row.target, target) == target {
			c.Engine = row.engine
			break
		}
	}
	var err error
	if c.OnFlink = c.Engine != option.Embedded; target == Beam {
		c.OnFlink, err = c.beamOnFlink(word)
	} else if c.Role != All && c.Engine != option.Remote {
		err = fmt.Errorf("--role=%s is a part of an application on a remote engine: add --engine=remote", c.Role)
	}
	c.Ignored = slices.Clone(ignored[c.Engine])
	if !c.OnFlink || c.Role == Functions {
		c.Ignored = append(c.Ignored, "flink")
	}
	slices.Sort(c.Ignored)
	c.Ignored = slices.DeleteFunc(slices.Compact(c.Ignored), func(name string) bool { return flag(name) == "" })
	return c, err
}

// beamOnFlink reports whether the server submits its pipeline to Flink.
func (c Choice) beamOnFlink(flag func(name string) string) (flink bool, err error) {
	named, kafka, jobServer := flag("engine"), flag("kafka") != "", flag("job-server") != ""
	spawn, remote := c.Engine == option.Spawn, c.Engine == option.Remote
	if flink = flag("runner") == "flink"; flag("runner") == "" {
		flink = spawn && (named != "local" || flag("workers") != "") || remote && flag("flink") != ""
	}
	switch {
	case c.Role == Gateway && !kafka:
		err = errors.New("--role=gateway: name the Kafka of the pipeline with --kafka")
	case c.Role == Gateway:
		return false, nil
	case !remote && named != "" && (kafka || jobServer):
		err = fmt.Errorf("--engine=%s starts its own Kafka: leave out --kafka and --job-server, which name those that run", named)
	case remote && !kafka && named == "":
		err = errors.New("--flink selects your own cluster: name the brokers with --kafka and Beam's job server with --job-server, or add --engine=embedded")
	case remote && !kafka:
		err = errors.New("--engine=remote: name the brokers with --kafka")
	case flink && remote && !jobServer && flag("runner") == "":
		err = errors.New("--flink runs the pipeline through Beam's job server: name that with --job-server")
	case flink && !spawn && (!kafka || !jobServer):
		err = errors.New("--runner=flink: add --engine=spawn to start Kafka and Flink beside the program, or name those that run with --kafka, --job-server and --flink")
	case !flink && jobServer && flag("runner") != "":
		err = errors.New("--runner=prism uses no job server: leave out --job-server, or use --runner=flink")
	case !flink && jobServer:
		err = errors.New("--job-server is where Flink is asked to run the pipeline: add --runner=flink")
	}
	return flink, err
}
