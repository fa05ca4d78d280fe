// This file causes events that lose data on statefun, as docs/operations/guarantees.md lists them.

package clustertest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/statefun/module"
	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/http/api"
)

func TestLossesOnFlink(t *testing.T) {
	shared := deploy(t, "statefun", 1)
	require.NoError(t, shared.rescale(1)) // This frees a slot for another job.
	app, err := conformance.CompileApp()
	require.NoError(t, err)
	var types []string
	for _, e := range app.Entities {
		types = append(types, e.Name)
	}
	names := module.New(app.ID, types)
	run := func(name string, test func(*testing.T, *deployment, module.Module)) {
		t.Run(name, func(t *testing.T) {
			d := *shared
			d.t = t
			test(t, &d, names)
		})
	}
	run("expired requests", testExpiredRequests)
	run("earlier checkpoint", testEarlierCheckpoint)
	run("lost records", testLostRecords)
}

// testExpiredRequests restores a savepoint after Kafka has deleted a later request.
func testExpiredRequests(t *testing.T, d *deployment, names module.Module) {
	d.call(conformance.To("Open", "ann", 100).With("open-ann"))
	_, savepoint, err := d.operate(api.Operation{Name: "savepoint"})
	require.NoError(t, err)
	require.Equal(t, "105", d.call(conformance.On("Account", "ann", "Deposit", 5)))
	brokers := d.brokers()
	topic, partition := names.Ingress("Account"), kafka.PartitionOf("ann", 4)
	end, err := brokers.End(topic, partition)
	require.NoError(t, err)
	require.NoError(t, brokers.Delete(topic, partition, end))

	_, _, err = d.operate(api.Operation{Name: "restore", Location: savepoint})
	require.NoError(t, err)
	require.NoError(t, d.ready())
	require.Equal(t, "100", d.balanceOf("ann"), "the deposit is lost")
	// Every restore causes this gap, so it does not reveal the loss.
	require.Contains(t, d.mirrored("ann"), "the mirror has a gap (the job was restored)")
	d.rebuildMirror()
	require.JSONEq(t, `{"owner":"ann","balance":100,"moves":0}`, d.mirrored("ann"))
	require.Equal(t, "107", d.call(conformance.On("Account", "ann", "Deposit", 7)))
}

// testEarlierCheckpoint puts an earlier copy of the checkpoints back while Flink is down.
func testEarlierCheckpoint(t *testing.T, d *deployment, _ module.Module) {
	flink := []string{"jobmanager", "taskmanager-1", "taskmanager-2"}
	d.call(conformance.To("Open", "bob", 100).With("open-bob"))
	goBack := d.copyFolder("checkpoints", flink...)
	require.Equal(t, "100", d.balanceOf("bob"))
	require.Equal(t, "105", d.call(conformance.On("Account", "bob", "Deposit", 5)))
	require.JSONEq(t, `{"owner":"bob","balance":105,"moves":1}`, d.mirrored("bob"))

	goBack()
	require.Equal(t, "105", d.balanceOf("bob"), "the job has run the deposit again")
	require.NoError(t, d.ready())
	require.Contains(t, d.mirrored("bob"), "the mirror has a gap")
	d.rebuildMirror()
}

// testLostRecords puts an earlier copy of the broker's data back. The workers fail with the broker,
// so the job continues from a checkpoint whose offset is beyond the end of the account's partition.
// It then reads that partition from the start, which breaks the guarantee of exactly once.
func testLostRecords(t *testing.T, d *deployment, _ module.Module) {
	d.call(conformance.To("Open", "cat", 100).With("open-cat"))
	require.Equal(t, "101", d.call(conformance.On("Account", "cat", "Deposit", 1)))
	require.Equal(t, "121", d.call(conformance.On("Account", "cat", "Deposit", 20).With("twenty")))
	goBack := d.copyFolder("kafka/data", "kafka-1", "taskmanager-1", "taskmanager-2")
	require.Equal(t, "121", d.balanceOf("cat"))
	require.Equal(t, "421", d.call(conformance.On("Account", "cat", "Deposit", 300)))

	goBack()
	// A request with an id goes to another topic, so it does not move the end of the partition.
	read := conformance.On("Account", "cat", "Balance").With("read-cat")
	for try := 0; d.call(read) == "421"; try++ {
		require.Less(t, try, 100, "the job has not read the partition again")
	}
	require.Equal(t, "422", d.balanceOf("cat"), "only the kept deposit without an id has run twice")
	require.NoError(t, d.ready())
	require.Contains(t, d.mirrored("cat"), "the mirror has a gap")
	d.rebuildMirror()
}

// copyFolder copies a folder of the cluster while the nodes that write it are down. goBack kills
// the nodes once more, and puts the copy back.
func (d *deployment) copyFolder(name string, nodes ...string) (goBack func()) {
	folder, copied := filepath.Join(d.dir, name), filepath.Join(d.t.TempDir(), "copy")
	whileDown := func(do func()) {
		for _, node := range nodes {
			defer d.kill(node)()
		}
		do()
	}
	whileDown(func() {
		out, err := exec.Command("cp", "-Rp", folder, copied).CombinedOutput() // The times matter.
		require.NoError(d.t, err, "%s", out)
	})
	return func() {
		whileDown(func() {
			require.NoError(d.t, os.RemoveAll(folder))
			require.NoError(d.t, os.Rename(copied, folder))
		})
	}
}

// brokers returns a client of the cluster's Kafka.
func (d *deployment) brokers() *kafka.Client {
	c, err := kafka.Connect(strings.Split(d.cluster.Kafka, ","), kafka.Security{})
	require.NoError(d.t, err)
	d.t.Cleanup(func() { require.NoError(d.t, c.Close()) })
	return c
}

// balanceOf returns the balance that the engine has for an account.
func (d *deployment) balanceOf(owner string) string {
	return d.call(conformance.On("Account", owner, "Balance"))
}

// mirrored returns the state that a query finds for an account, or the reason why the query fails.
func (d *deployment) mirrored(owner string) string {
	found, err := d.gateway.Session().Query(d.t.Context(), conformance.Selection{Type: "Account"})
	require.NoError(d.t, err)
	if found.Code != "" {
		d.t.Log(found.Detail)
		return found.Detail
	}
	for _, e := range found.Select[0].Entities {
		if e.Key == owner {
			return string(e.State)
		}
	}
	return fmt.Sprint("no account of ", owner)
}

// rebuildMirror runs `sfc cluster mirror`, and checks that queries then agree with the engine.
func (d *deployment) rebuildMirror() {
	_, _, err := d.operate(api.Operation{Name: "mirror"})
	require.NoError(d.t, err)
	d.checkMirror("Account")
}
