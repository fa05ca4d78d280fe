// This file starts Beam's job server as a child process.

// Package flink runs Beam's job server as a child process, with an Apache Flink within it. Package engines keeps the
// process running.
package flink

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/stateful-entities/sfc/internal/deploy/engines"
)

// settings is the template of flink-conf.yaml. It makes Flink restart a failed job, however often the job fails.
const settings = `taskmanager.memory.network.max: 64m
taskmanager.memory.managed.size: 32m
taskmanager.numberOfTaskSlots: %d
restart-strategy.type: fixed-delay
restart-strategy.fixed-delay.attempts: 2147483647
restart-strategy.fixed-delay.delay: 1s
io.tmp.dirs: %s
rest.address: 127.0.0.1
rest.bind-address: 127.0.0.1
rest.port: 0
`

// Configuration returns the settings of a Flink cluster for the target.
func Configuration() map[string]string {
	all := engines.FlinkDefaults()
	all["cluster.evenly-spread-out-slots"] = "true"
	all["restart-strategy.type"] = "fixed-delay"
	all["restart-strategy.fixed-delay.attempts"], all["restart-strategy.fixed-delay.delay"] = "2147483647", "1s"
	return all
}

// opened contains the packages that Flink and Beam access by reflection. Their common prefix "java." is omitted.
var opened = []string{
	"lang", "lang.invoke", "lang.reflect", "io", "net", "nio", "text", "time", "util", "util.concurrent", "util.concurrent.atomic", "util.concurrent.locks",
}

// Start starts Flink and a job server for Beam, and returns the job server's address as host:port. Flink runs up to
// parallelism tasks at the same time. Start first deletes the folder dir, so jobs do not survive a restart.
func Start(dir string, parallelism int, log *slog.Logger) (address string, p *engines.Process, err error) {
	libraries, err := engines.Libraries("beam")
	if err != nil {
		return "", nil, err
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return "", nil, err
	}
	temporary := filepath.Join(dir, "tmp")
	// A killed process leaves large files.
	if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(temporary, 0o755)); err != nil {
		return "", nil, err
	}
	if err := os.WriteFile(filepath.Join(dir, "flink-conf.yaml"), fmt.Appendf(nil, settings, parallelism, temporary), 0o644); err != nil {
		return "", nil, err
	}
	ports, err := engines.FreePorts(2)
	if err != nil {
		return "", nil, err
	}
	_, port, _ := net.SplitHostPort(ports[0])
	_, artifacts, _ := net.SplitHostPort(ports[1])
	arguments := []string{
		"--add-opens=java.base/sun.net.util=ALL-UNNAMED", "-Djava.io.tmpdir=" + temporary,
		// Logs the output of workers.
		"-Dorg.slf4j.simpleLogger.log.org.apache.beam.runners.fnexecution.environment.ProcessManager=debug",
	}
	for _, name := range opened {
		arguments = append(arguments, "--add-opens=java.base/java."+name+"=ALL-UNNAMED")
	}
	arguments = append(arguments, "org.apache.beam.runners.flink.FlinkJobServerDriver",
		"--flink-master=[local]", "--flink-conf-dir="+dir, "--artifacts-dir="+filepath.Join(temporary, "artifacts"),
		"--job-host=127.0.0.1", "--job-port="+port, "--artifact-port="+artifacts, "--expansion-port=-1")
	command := func() *exec.Cmd {
		cmd := engines.Java("384m", libraries, arguments...)
		// The struct hides the file, so that child processes get a pipe and cannot keep the file open.
		cmd.Stdout = struct{ io.Writer }{os.Stderr}
		return cmd
	}
	p, err = engines.Start("Flink", command, log, func() error { return engines.Listens(ports[0]) })
	return ports[0], p, err
}
