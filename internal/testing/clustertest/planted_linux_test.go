// This file plants bugs in replicated servers, which the check of the history must find.

package clustertest

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestReplicatedBugsAreCaught(t *testing.T) {
	sample.With(t, sample.Engines)
	if !inOwnNetwork(t) {
		return
	}
	b := newBuilder(t)
	b.pay("native", withLists("")...)
	kafka := spawnBrokers(t, 1)
	for _, bug := range []struct {
		name, method, replacement string
		kinds                     []string
	}{
		{"early_response", "Commit", `(batch []byte) error {
			batch = append([]byte{}, batch...)
			done := make(chan error, 1)
			go func() { done <- l.sound(batch) }()
			select {
			case err := <-done:
				return err
			case <-time.After(time.Second):
				return nil
			}
		}`, []string{"generated", "write"}}, // a read would hold up the writes behind it
		{"read_without_log", "Confirm", "(context.Context) error { return nil }", allKinds},
	} {
		t.Run(bug.name, func(t *testing.T) {
			r := startTrio(t, kafka, b.planted(t, bug.method, bug.replacement), bug.kinds)
			leader, standbys := r.roles()
			r.cutOffLeader()
			require.NoError(t, leader.Kill())
			found := r.anomalies(standbys[0])
			require.NotEmpty(t, found)
			t.Log(found[0])
		})
	}
}

// planted builds the bundle of testdata/pay again, with a replacement for a method of the leader. The original gets the name sound.
func (b builder) planted(t *testing.T, method, replacement string) (exe string) {
	const receiver = "func (l *leader) "
	dir, source := t.TempDir(), filepath.Join(b.root, "backends/native/internal/replica/lead.go")
	text, err := os.ReadFile(source)
	require.NoError(t, err)
	before, after, found := strings.Cut(string(text), receiver+method+"(")
	require.True(t, found, "%s has no method %s", source, method)
	overlay, err := json.Marshal(map[string]any{"Replace": map[string]string{source: dir + "/lead.go"}})
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(dir+"/lead.go", []byte(before+receiver+"sound("+after+receiver+method+replacement), 0o600))
	require.NoError(t, os.WriteFile(dir+"/overlay.json", overlay, 0o600))
	run(t, "go", "build", "-C", filepath.Join(b.dir, "pay-native"), "-overlay", dir+"/overlay.json", "-ldflags=-w", "-o", dir+"/program")
	return dir + "/program"
}
