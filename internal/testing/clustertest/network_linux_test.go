// This file gives a test a network of its own, in which it can cut nodes off.

package clustertest

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/engines"
)

// outerNetwork is the variable that is set within a network of a test.
const outerNetwork = "CLUSTERTEST_OUTER_NETWORK"

// inOwnNetwork reports whether the test runs in a network namespace of its own, which has only a loopback interface. If not, it runs the test
// again in one, as root. There, the group id of each Java process is its process id, by which nftables tells the nodes apart.
func inOwnNetwork(t *testing.T) bool {
	own, err := os.Readlink("/proc/self/ns/net")
	require.NoError(t, err)
	if outer := os.Getenv(outerNetwork); outer != "" {
		require.NotEqual(t, outer, own)
		run(t, "ip", "link", "set", "lo", "up")
		java, err := exec.LookPath("java")
		require.NoError(t, err)
		bin := t.TempDir()
		script := fmt.Sprintf("#!/bin/sh\nexec setpriv --regid $$ --clear-groups --pdeathsig KILL %q \"$@\"\n", java)
		require.NoError(t, os.WriteFile(filepath.Join(bin, "java"), []byte(script), 0o700))
		t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
		return true
	}
	args := []string{"env", outerNetwork + "=" + own, "PATH=" + os.Getenv("PATH") + ":/usr/sbin", "unshare", "--net", os.Args[0], "-test.v", "-test.run=^" + t.Name() + "$"}
	if _, subtests, ok := strings.Cut(flag.Lookup("test.run").Value.String(), "/"); ok {
		args[len(args)-1] += "/" + subtests
	}
	if os.Getuid() != 0 {
		args = append([]string{"sudo", "--non-interactive", "--preserve-env"}, args...)
	}
	// Download the modules while there is still a network.
	run(t, "go", "list", "-deps", "../../../cmd/sfc", "../../../backends/...")
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stdout, cmd.Stderr = t.Output(), t.Output()
	require.NoError(t, cmd.Run())
	return false
}

// run returns the output of a command.
func run(t *testing.T, name string, args ...string) string {
	out, err := exec.Command(name, args...).CombinedOutput()
	require.NoError(t, err, "%s", out)
	return string(out)
}

// cutOff drops the packets that nodes and their children send to the brokers, until heal is called. It needs [inOwnNetwork].
func (d *deployment) cutOff(nodes ...string) (heal func()) {
	var groups []string
	for _, name := range nodes {
		groups = append(groups, fmt.Sprint(d.cluster.Node(name).PID()))
	}
	return cutOffGroups(d.t, d.cluster, groups...)
}

// cutOffGroups is like cutOff, for the processes with the given group ids.
func cutOffGroups(t *testing.T, cluster *engines.Spawned, groups ...string) (heal func()) {
	// The packets are dropped on arrival, so that the sender gets no error.
	run(t, "nft", fmt.Sprintf(`add table ip cut
		add chain ip cut out { type filter hook output priority 0; }
		add chain ip cut in { type filter hook input priority 0; }
		add rule ip cut out meta skgid { %s } tcp dport { %s } meta mark set 1
		add rule ip cut in meta mark 1 drop`, strings.Join(groups, ","), strings.ReplaceAll(cluster.Kafka, "127.0.0.1:", "")))
	return func() { run(t, "nft", "delete table ip cut") }
}
