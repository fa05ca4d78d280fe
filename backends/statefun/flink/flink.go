// This file starts Apache Flink StateFun as a child process.

// Package flink runs StateFun as a child process. Package engines keeps the process running.
package flink

import (
	_ "embed"
	"errors"
	"log/slog"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/stateful-entities/sfc/backends/internal/cluster/flink"
	"github.com/stateful-entities/sfc/backends/statefun/module"
	"github.com/stateful-entities/sfc/internal/deploy/engines"
)

// Options are the options of [Start].
type Options struct {
	Dir      string // for all its data
	Module   module.Module
	Interval time.Duration // between checkpoints
	Log      *slog.Logger
	Metrics  prometheus.Registerer // for the number of recoveries; nil for none
}

//go:embed Launcher.java
var launcher []byte

// Start starts StateFun in a single JVM, which is faster to start than a cluster. The functions are at the URL functionsURL, and the Kafka broker is at the address broker,
// given as host:port. StateFun continues from the newest checkpoint in o.Dir, if there is one. The topics of the module
// must exist.
func Start(o Options, functionsURL, broker string) (*engines.Process, error) {
	libraries, err := engines.Libraries("statefun")
	if err != nil {
		return nil, err
	}
	dir, err := filepath.Abs(o.Dir)
	if err != nil {
		return nil, err
	}
	temporary := filepath.Join(dir, "tmp")
	// A killed process leaves large files.
	if err := errors.Join(os.RemoveAll(temporary), os.MkdirAll(temporary, 0o755)); err != nil {
		return nil, err
	}
	source, yaml, checkpoints := filepath.Join(dir, "Launcher.java"), filepath.Join(dir, "module.yaml"), filepath.Join(dir, "checkpoints")
	if err := errors.Join(os.WriteFile(source, launcher, 0o644), os.WriteFile(yaml, []byte(o.Module.YAML(functionsURL, broker)), 0o644)); err != nil {
		return nil, err
	}
	ports, err := engines.FreePorts(1)
	if err != nil {
		return nil, err
	}
	_, port, _ := net.SplitHostPort(ports[0])
	settings := module.Configuration(o.Interval, "file:"+checkpoints)
	settings["state.backend"] = "hashmap" // as in the checkpoints that o.Dir may have
	maps.DeleteFunc(settings, func(name, _ string) bool {
		return strings.Contains(name, ".memory.") || strings.HasSuffix(name, "Slots")
	})
	settings["statefun.remote.module-name"] = "file:" + yaml
	settings["rest.address"], settings["rest.bind-address"] = "127.0.0.1", "127.0.0.1"
	settings["rest.port"], settings["rest.bind-port"] = port, port
	command := func() *exec.Cmd {
		arguments := []string{
			"--add-opens", "java.base/java.lang=ALL-UNNAMED", "--add-opens", "java.base/java.util=ALL-UNNAMED",
			"--add-opens", "java.base/java.util.concurrent.atomic=ALL-UNNAMED", "--add-exports", "java.base/sun.net.util=ALL-UNNAMED",
			"-Dorg.slf4j.simpleLogger.log.org.apache.flink.statefun.flink.core.nettyclient=error", "-Djava.io.tmpdir=" + temporary, source,
		}
		for name, value := range settings {
			arguments = append(arguments, name+"="+value)
		}
		if newest := flink.NewestIn(checkpoints, "*"); newest != "" {
			arguments = append(arguments, "restore=file:"+filepath.Join(checkpoints, newest))
		}
		return engines.Java("512m", libraries, arguments...)
	}
	jobs := engines.Jobs("http://" + ports[0] + "/jobs/")
	if o.Metrics != nil {
		o.Metrics.MustRegister(prometheus.NewCounterFunc(module.Recoveries, jobs.Recoveries))
	}
	return engines.Start("Flink", command, o.Log, jobs.Running)
}
