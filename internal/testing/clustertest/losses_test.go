// This file causes events that lose data on statefun, as docs/operations/guarantees.md lists them.

package clustertest

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"mime/multipart"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/statefun/module"
	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/http/api"
)

// TestLossesOnFlink causes one event after another on the same cluster.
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
	run("lost records with deletion", testLostRecordsWithDeletion)
	run("second job", testSecondJob)
	run("write while going back", testWriteWhileGoingBack) // It leaves its job running.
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
// Kafka's client then reads that partition from the start.
func testLostRecords(t *testing.T, d *deployment, _ module.Module) {
	d.call(conformance.To("Open", "cat", 100).With("open-cat"))
	require.Equal(t, "101", d.call(conformance.On("Account", "cat", "Deposit", 1)))
	require.Equal(t, "121", d.call(conformance.On("Account", "cat", "Deposit", 20).With("twenty")))
	goBack := d.copyFolder("kafka/data", "kafka-1", "taskmanager-1", "taskmanager-2")
	require.Equal(t, "121", d.balanceOf("cat"))
	require.Equal(t, "421", d.call(conformance.On("Account", "cat", "Deposit", 300)))

	goBack()
	require.NoError(t, d.ready())
	// The next two requests get the offsets of the lost ones, and follow the kept deposit of 1.
	require.Equal(t, "4421", d.call(conformance.On("Account", "cat", "Deposit", 4000)))
	require.Equal(t, "4421", d.balanceOf("cat"))
	require.NoError(t, d.ready())
	require.Contains(t, d.mirrored("cat"), "the mirror has a gap")
	d.rebuildMirror()

	// The checkpoints now have the partition's new offset, so another restart repeats nothing.
	startFirst, startSecond := d.kill("taskmanager-1"), d.kill("taskmanager-2")
	startFirst()
	startSecond()
	require.Equal(t, "4421", d.balanceOf("cat"))
}

// testLostRecordsWithDeletion is like testLostRecords, but deletes the remaining requests before
// the workers start again. A job in Flink's application mode needs this step.
func testLostRecordsWithDeletion(t *testing.T, d *deployment, names module.Module) {
	d.call(conformance.To("Open", "fay", 100).With("open-fay"))
	require.Equal(t, "101", d.call(conformance.On("Account", "fay", "Deposit", 1)))
	goBack := d.copyFolder("kafka/data", "kafka-1")
	require.Equal(t, "401", d.call(conformance.On("Account", "fay", "Deposit", 300)))

	startFirst, startSecond := d.kill("taskmanager-1"), d.kill("taskmanager-2")
	goBack()
	topic, partition := names.Ingress("Account"), kafka.PartitionOf("fay", 4)
	require.EventuallyWithT(t, func(c *assert.CollectT) { // The broker is still starting.
		brokers, err := kafka.Connect(strings.Split(d.cluster.Kafka, ","), kafka.Security{})
		require.NoError(c, err)
		defer func() { assert.NoError(c, brokers.Close()) }()
		end, err := brokers.End(topic, partition)
		require.NoError(c, err)
		require.NoError(c, brokers.Delete(topic, partition, end))
	}, 3*time.Minute, time.Second)
	startFirst()
	startSecond()
	require.NoError(t, d.ready())
	require.Equal(t, "401", d.balanceOf("fay"))
	d.rebuildMirror()
}

// testSecondJob submits a second job through Flink's REST API. Its egress has another name. With
// the same name, the jobs fence each other's producers, and a race decides which job answers.
func testSecondJob(t *testing.T, d *deployment, names module.Module) {
	const id = "00000000000000000000000000000002"
	d.call(conformance.To("Open", "dan", 100).With("open-dan"))

	var form bytes.Buffer
	parts := multipart.NewWriter(&form)
	upload, err := parts.CreateFormFile("jarfile", "second.jar")
	require.NoError(t, err)
	jar := zip.NewWriter(upload)
	names.Epoch = 99 // The epoch is part of the name of the egress.
	yaml := &fstest.MapFile{Data: []byte(names.YAML(d.balancer+"/", d.cluster.Kafka))}
	require.NoError(t, jar.AddFS(fstest.MapFS{"second.yaml": yaml}))
	require.NoError(t, jar.Close())
	require.NoError(t, parts.Close())
	var uploaded struct{ Filename string }
	response := d.askFlink("POST", "/jars/upload", parts.FormDataContentType(), form.String())
	require.NoError(t, json.Unmarshal(response, &uploaded))
	d.askFlink("POST", "/jars/"+filepath.Base(uploaded.Filename)+"/run", "application/json", `{
		"jobId": "`+id+`", "parallelism": 1,
		"entryClass": "org.apache.flink.statefun.flink.core.StatefulFunctionsJob",
		"programArgsList": ["--statefun.remote.module-name", "classpath:second.yaml"]}`)
	require.NoError(t, d.await(d.cluster.Flink, "/overview", `"jobs-running":2`))

	brokers := d.brokers()
	for try, responses := 0, 0; responses < 2; try++ {
		require.Less(t, try, 60, "the second job has not answered")
		time.Sleep(time.Second)
		responses = 0
		require.NoError(t, brokers.Each(names.Answers(), func(r kafka.Record) error {
			responses += bytes.Count(r.Value, []byte(`"open-dan"`))
			return nil
		}))
	}

	d.askFlink("PATCH", "/jobs/"+id+"?mode=cancel", "application/json", "")
	require.NoError(t, d.await(d.cluster.Flink, "/jobs/"+id+"/status", "CANCELED"))
	require.Equal(t, "105", d.call(conformance.On("Account", "dan", "Deposit", 5).With("five")))
	require.Contains(t, d.mirrored("dan"), "the mirror has a gap")
	d.rebuildMirror()
}

// testWriteWhileGoingBack writes to a new field after the earlier version has checked the states.
func testWriteWhileGoingBack(t *testing.T, d *deployment, _ module.Module) {
	b := newBuilder(t)
	newer := b.compile("statefun", b.crm(2), ".")
	b.flags = []string{"--rollback"}
	older := b.compile("statefun", b.crm(1), ".")
	addresses, err := engines.FreePorts(1)
	require.NoError(t, err)
	start := func(exe string, args ...string) *node {
		return startNode(t, exe, append(args, "--engine=remote", "--kafka="+d.cluster.Kafka)...)
	}
	asFunctions := []string{"--role=functions", "--functions=" + addresses[0]}
	asGateway := []string{"--role=gateway", "--data", t.TempDir()}
	functions := start(newer, asFunctions...)
	manager := start(newer, "--role=gateway", "--parallelism=1",
		"--flink="+d.cluster.Flink, "--functions-url=http://"+addresses[0]+"/")
	gateway := start(newer, asGateway...)
	gateway.call("NewCustomer", "eve", "Eve", 1, 0)
	require.Equal(t, []string{"eve"}, gateway.keys(`Tier == ""`))

	require.NoError(t, gateway.Stop())
	gateway = start(older, asGateway...) // The check passes, because no state has a tier yet.
	manager.call("Customer/eve/SetTier", "gold")
	require.Equal(t, []string{"eve"}, manager.keys(`Tier == "gold"`))
	require.NoError(t, functions.Stop())
	functions = start(older, asFunctions...)
	gateway.call("Customer/eve/Add")
	require.Equal(t, []string{"eve"}, gateway.keys("Added == 1"), "the mirror reports no gap")

	// Only the newer version can show whether Flink still has the tier.
	require.NoError(t, functions.Stop())
	start(newer, asFunctions...)
	var got map[string]any
	manager.state("Customer", "eve", &got)
	require.EqualValues(t, 1, got["Added"])
	require.Equal(t, "", got["Tier"], "the tier is lost")
}

// askFlink sends a request to Flink's REST API, and returns the body of the response.
func (d *deployment) askFlink(method, path, contentType, body string) []byte {
	url := d.cluster.Flink + path
	r, err := http.NewRequestWithContext(d.t.Context(), method, url, strings.NewReader(body))
	require.NoError(d.t, err)
	r.Header.Set("Content-Type", contentType)
	response, err := http.DefaultClient.Do(r)
	require.NoError(d.t, err)
	text, err := io.ReadAll(response.Body)
	require.NoError(d.t, errors.Join(err, response.Body.Close()))
	require.Less(d.t, response.StatusCode, 300, "%s", text)
	return text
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
		return found.Detail
	}
	for _, e := range found.Select[0].Entities {
		if e.Key == owner {
			return string(e.State)
		}
	}
	return "no account of " + owner
}

// rebuildMirror runs `sfc cluster mirror`, and checks that queries then agree with the engine.
func (d *deployment) rebuildMirror() {
	_, _, err := d.operate(api.Operation{Name: "mirror"})
	require.NoError(d.t, err)
	d.checkMirror("Account")
}
