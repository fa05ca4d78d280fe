// Package racetest lets tests run under the race detector although a library has a race of its own.
package racetest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
)

// Main runs the tests of a package, and exits. The race detector ignores the races in which one of the given functions itself makes one of
// the two accesses, and reports all others. The names are those in its reports. GORACE=suppressions= makes it report all races.
func Main(m *testing.M, functions ...string) {
	build, ok := debug.ReadBuildInfo()
	if !ok || !slices.Contains(build.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) || strings.Contains(os.Getenv("GORACE"), "suppressions=") {
		os.Exit(m.Run())
	}
	if err := runAgain(functions); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// runAgain runs the tests in another process, because the detector reads its options before any Go code runs.
func runAgain(functions []string) error {
	exe, err := os.Executable()
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "sfc-races-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	var rules []byte
	for _, f := range functions {
		rules = fmt.Appendf(rules, "race_top:^%s$\n", f)
	}
	file := filepath.Join(dir, "suppressions")
	if err := os.WriteFile(file, rules, 0o600); err != nil {
		return err
	}
	cmd := exec.Command(exe, os.Args[1:]...)
	cmd.Env = append(os.Environ(), "GORACE="+os.Getenv("GORACE")+` suppressions="`+file+`"`)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	return cmd.Run()
}

// FencedWriter is the function of sarama 1.62 that reads a producer's last error without its lock, while other batches of the same transaction
// fail. No setting of a transactional producer avoids that.
const FencedWriter = "github.com/IBM/sarama.(*transactionManager).publishTxnPartitions"
