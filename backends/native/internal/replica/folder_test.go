// This file tests snapshots, and how folders enter and leave a deployment.

package replica

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/internal/chain"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/data/backup"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func (d *deployment) read(topic string) (all []kafka.Record) {
	d.eventually(func() bool { // the topic may be trimmed meanwhile
		all = nil
		return d.client.Each(topic, func(r kafka.Record) error { all = append(all, r); return nil }) == nil
	})
	return all
}

func (d *deployment) first(topic string) int64 {
	first, err := d.client.Partition(topic, 0).First()
	require.NoError(d, err)
	return first
}

func TestJoinFromSnapshot(t *testing.T) {
	sample.SlowAndConcurrent(t, "it waits for snapshots")
	d := newDeployment(t)
	leader, late := d.start("", "--snapshot-after=1"), d.start("")
	require.Equal(t, `"ann"`, late.call(api.Request{Name: "NewAccount", Args: []any{"ann", 0}}))
	late.stop()
	large := api.Request{Type: "Account", Key: "ann", Name: "Repeat", Args: []any{400_000}} // three chunks
	for d.first(leader.topic("snapshots")) == 0 {
		before := leader.view().term.Snapshot
		require.Len(t, leader.call(large), 2_400_002)
		d.eventually(func() bool {
			now := leader.view().term.Snapshot
			return before.Size > 2_400_000 || now.Key != before.Key && d.first(leader.topic("snapshots")) >= now.Start
		})
	}
	late, empty := d.start(late.dir), d.start("")
	for _, m := range []*machine{late, empty} {
		require.Contains(t, m.log.String(), "loading a snapshot")
	}
	require.Len(t, late.call(large), 2_400_002)
	d.equal(leader, late, empty)
}

func TestGapWithoutSnapshot(t *testing.T) {
	d := newDeployment(t)
	d.timing.hold, d.timing.patience = 100*time.Millisecond, time.Second
	leader, late := d.start(""), d.start("")
	require.Equal(t, "1", late.call(create))
	late.stop()
	require.Equal(t, "1", leader.call(bump))
	leader.stop()
	require.NoError(t, d.client.Delete(leader.topic("log"), 0, leader.node.state.Offset))
	late = d.start(late.dir)
	d.eventually(func() bool { return late.view().obstacle == errGap })
	require.Contains(t, late.send("GET", "/v1/Counter/1", ""), "503 ")
	leader = d.start(leader.dir)
	d.eventually(func() bool { return late.node.Ready() == nil })
	leader.stop()
	require.Equal(t, "2", late.call(bump))
}

func TestErasedDataLeavesKafka(t *testing.T) {
	d := newDeployment(t)
	m := d.start("")
	const secret = "Zq8xK2pLw9"
	stored := func() bool {
		for _, r := range append(d.read(m.topic("log")), d.read(m.topic("snapshots"))...) {
			if strings.Contains(string(r.Value), secret) {
				return true
			}
		}
		return false
	}
	require.Equal(t, "NotFound", m.call(api.Request{Type: "Account", Key: secret, Name: "Deposit", Args: []any{1}}))
	require.True(t, stored())
	require.Contains(t, m.send("POST", "/erase/Account/"+secret, ""), "200 ")
	d.eventually(func() bool { return !stored() })
	d.equal(m, d.start(""))
}

func TestFromOneMachineAndBack(t *testing.T) {
	d := newDeployment(t)
	const alone = "--replicate=false"
	files := func(dir string) *backup.List {
		list, err := backup.Of(dir, "", 0, "")
		require.NoError(t, err)
		return list
	}
	m := d.start("", alone)
	require.Equal(t, "1", m.call(create))
	m.stop()
	m, other := d.start(m.dir), d.start("")
	require.Equal(t, "1", other.call(bump))
	file := filepath.Join(t.TempDir(), "backup")
	require.NoError(t, os.WriteFile(file, []byte(strings.TrimSuffix(other.send("GET", "/backup", "")[4:], "<nil>")), 0o600))
	d.equal(m, other)

	before := files(m.dir)
	d.refused("start the server with --replicate", m.dir, alone)
	d.refused(m.topic("log"), m.dir, "--deployment=other")
	require.ErrorContains(t, storage.WriteState(m.dir, "Counter/1", nil), "replicated")
	require.Equal(t, before, files(m.dir))

	lost := otherDeployment(t)
	lost.refused("it ends at offset", m.dir)
	for range m.node.state.Next {
		_, err := lost.client.Append(kafka.Record{Topic: m.topic("log"), Value: []byte("foreign")})
		require.NoError(t, err)
	}
	lost.refused("another record at offset", m.dir)

	detached, err := Detach(m.dir, m.program, m.ir)
	require.NoError(t, err)
	require.EqualValues(t, 2, detached.Position)
	_, err = Detach(m.dir, m.program, m.ir)
	require.ErrorContains(t, err, "belongs to no deployment")
	m = d.start(m.dir, alone)
	require.Equal(t, "2", m.call(bump))
	m.stop()
	before = files(m.dir)
	d.refused("has a deployment already", m.dir)
	require.Equal(t, before, files(m.dir))
	lost.refused("has had data", "", "--restore", file)
	lost.start(m.dir, "--deployment=second").stop()
	require.Equal(t, "3", lost.start("", "--deployment=second").call(bump))

	d.refused("was not seeded from this backup", "", "--restore", file)
	require.Equal(t, "2", d.start("", "--restore", file, alone).call(bump))
	for _, want := range []string{"2", "3"} {
		require.Equal(t, want, d.start("", "--restore", file, "--deployment=copy").call(bump))
	}
}

func TestOutboxOutsideItsDeployment(t *testing.T) {
	d := newDeployment(t)
	published := d.start("", "--replicate=false").topic(topicPublished)
	require.NoError(t, d.client.CreateLogs(published))
	require.NoError(t, d.client.Send(kafka.Record{Topic: published, Value: []byte("foreign")})) // keeps the change in the outbox
	m := d.start("", "--kafka-changes")
	require.Equal(t, "1", m.call(create))
	file, alone := filepath.Join(t.TempDir(), "backup"), t.TempDir()
	require.NoError(t, os.WriteFile(file, []byte(strings.TrimSuffix(m.send("GET", "/backup", "")[4:], "<nil>")), 0o600))
	m.stop()
	detached, err := Detach(m.dir, m.program, m.ir)
	require.NoError(t, err)
	require.Equal(t, 1, detached.Unpublished)
	require.NoError(t, os.CopyFS(alone, os.DirFS(m.dir)))

	firstChange := func(m *machine) string {
		require.Equal(t, "1", m.call(bump))
		return d.values(m.topic(topicChanges), 1)[0]
	}
	require.Contains(t, firstChange(d.start(m.dir, "--kafka-changes", "--deployment=moved")), `"n":0`)
	restored := d.start("", "--kafka-changes", "--deployment=copy", "--restore", file)
	require.Contains(t, firstChange(restored), `"n":1`)
	for _, m := range []*machine{restored, d.start(alone, "--replicate=false")} {
		m.stop()
		require.Contains(t, m.log.String(), "waiting for Kafka are dropped")
	}
	require.Contains(t, firstChange(d.start(alone, "--kafka-changes", "--deployment=later")), `"n":1`)
}

func TestWrongFlags(t *testing.T) {
	d := newDeployment(t)
	require.Contains(t, d.start("", "--replicate=false", "--kafka-requests").log.String(), "kafka-requests has no effect")
	d.refused("add --kafka", "", "--kafka=")
	d.refused(`want host:port, got "k1"`, "", "--kafka=k1")
	d.refused("name this machine", "", "--advertise=http://0.0.0.0:8484")
	d.refused("no certificate", "", "--peer-ca=node.go")
	require.NoError(t, d.client.CreateKept(2, d.start("", "--replicate=false").topic("log")))
	d.refused("create it with one", "")
}

// TestStoredSample opens the topics and a folder in version 1 of the formats. It writes them only if they are missing.
func TestStoredSample(t *testing.T) {
	d := newDeployment(t)
	const dir = "testdata/v1"
	if !exists(dir, "") && sample.Update() {
		writeSample(otherDeployment(t), dir)
	}
	text, err := os.ReadFile(dir + "/topics.json")
	require.NoError(t, err)
	var records []kafka.Record
	require.NoError(t, json.Unmarshal(text, &records))
	for _, r := range records {
		require.NoError(t, d.client.CreateKept(1, r.Topic))
		_, err := d.client.Append(r)
		require.NoError(t, err)
	}
	folder := t.TempDir()
	require.NoError(t, os.CopyFS(folder, os.DirFS(dir+"/data")))
	old := d.start(folder)
	require.Equal(t, "2", old.call(bump))
	d.eventually(func() bool { return len(d.read(old.topic(topicChanges))) == 2 })
	require.JSONEq(t, `{"entity":"Counter/1","state":{"id":1,"n":1}}`, string(d.read(old.topic(topicChanges))[0].Value))
	old.stop()
	require.Equal(t, "3", d.start("").call(bump))
}

func writeSample(d *deployment, dir string) {
	m := d.start(dir+"/data", "--replicate=false")
	m.call(create)
	m.stop()
	require.NoError(d, d.client.CreateLogs(m.topic(topicPublished)))
	require.NoError(d, d.client.Send(kafka.Record{Topic: m.topic(topicPublished), Value: chain.Record{}.Encode()})) // keeps the change in the outbox
	m = d.start(m.dir, "--kafka-changes")
	m.call(bump)
	m.stop()
	text, err := json.Marshal(append(d.read(m.topic("log")), d.read(m.topic("snapshots"))...))
	require.NoError(d, err)
	require.NoError(d, os.WriteFile(dir+"/topics.json", text, 0o644))
}

func TestHoldStaysLapsedAfterJoin(t *testing.T) {
	d := newDeployment(t)
	a, b := d.start("", "--hold"), d.start("", "--hold")
	b.node.publish(func() { // freezes it
		require.Contains(t, a.send("POST", "/v1/processes/resume", ""), "200 ")
		for range 3 { // each erasure trims the log, and b may fetch once more
			end := a.view().next
			require.Contains(t, a.send("POST", "/erase/Counter/1", ""), "200 ")
			d.eventually(func() bool { return d.first(a.topic("log")) >= end })
		}
	})
	a.stop()
	d.eventually(b.leads)
	require.NotContains(t, b.send("GET", "/v1/processes", ""), `"held":true`)
}
