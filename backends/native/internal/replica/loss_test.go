// This file tests what servers do when Kafka loses records.

package replica

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/internal/chain"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// with returns a deployment whose broker has only the given records.
func (d *deployment) with(records []kafka.Record) *deployment {
	other := otherDeployment(d.T)
	other.fill(records)
	return other
}

// fill appends records to their topics. It pads and trims each topic, so that the topic's first
// record gets its original offset.
func (d *deployment) fill(records []kafka.Record) {
	for i, r := range records {
		if i == 0 || r.Topic != records[i-1].Topic {
			require.NoError(d, d.client.CreateLogs(r.Topic))
			for range r.Offset {
				require.NoError(d, d.client.Send(kafka.Record{Topic: r.Topic}))
			}
			require.NoError(d, d.client.Delete(r.Topic, 0, r.Offset))
		}
		_, err := d.client.Append(r)
		require.NoError(d, err)
	}
}

// cutPower simulates a power failure of the broker while the servers keep running. It replaces the
// broker by a new one that has only the given records.
func (d *deployment) cutPower(records []kafka.Record, servers ...*machine) {
	for _, m := range servers {
		m.node.mu.Lock() // after its first error, the server blocks here until the new broker is ready
		defer m.node.mu.Unlock()
	}
	d.halt()
	deploymentAt(d.T, d.broker).fill(records)
	for _, m := range servers {
		d.Cleanup(m.stop) // stop the server before the new broker stops
	}
}

// succeed starts a server, and waits until it has replaced a dead leader.
func (d *deployment) succeed(dir string) *machine {
	vacancy := d.timing.vacancy
	d.timing.vacancy = 3
	m := d.start(dir)
	d.timing.vacancy = vacancy
	d.eventually(m.leads)
	return m
}

// idle waits until the servers have read further heartbeats.
func (d *deployment) idle(servers ...*machine) {
	<-d.at(chain.Empty, 4, func(chain.Record) fate { return delivered })
	end, err := d.client.End(servers[0].topic("log"), 0)
	require.NoError(d, err)
	for _, m := range servers {
		d.eventually(func() bool { return m.view().next > end })
	}
}

// trimPast has the leader m delete the log up to an offset. An erasure causes a snapshot.
func (m *machine) trimPast(offset int64) {
	m.d.eventually(func() bool { return m.view().next > offset })
	require.Contains(m.d, m.send("POST", "/erase/Counter/9", ""), "200 ")
	m.d.eventually(func() bool { return m.d.first(m.topic("log")) > offset })
}

func (m *machine) status() string { return m.send("POST", "/cluster", `{"operation":"status"}`) }

func TestLostTail(t *testing.T) {
	for when, why := range map[string]string{"at once": "it ends at offset|another record", "overwritten": "another record", "trimmed": "gone on without"} {
		t.Run(when, func(t *testing.T) {
			d := newDeployment(t)
			behind := d.start("")
			require.Equal(t, "1", behind.call(create))
			behind.stop()
			synced := d.read(behind.topic("log"))
			ahead := d.start("")
			for _, want := range []string{"1", "2", "3"} {
				require.Equal(t, want, ahead.call(bump))
			}
			ahead.stop()

			d = d.with(synced)
			if when != "at once" {
				behind = d.start(behind.dir)
				d.eventually(func() bool { return behind.view().next > ahead.node.state.Next })
			}
			if when == "trimmed" {
				behind.trimPast(ahead.node.state.Next)
			}
			for range 2 {
				m := d.try(ahead.dir)
				require.Empty(t, m.url)
				require.Regexp(t, why, m.log.String())
			}
			d.eventually(func() bool { return behind.node.ctx.Err() != nil })
			behind.stop()
			d.refused("has lost records", behind.dir)
			d.refused("has lost records", "")

			// The way back, as in docs/operations/replication.md.
			shorter, err := Detach(behind.dir, behind.program, behind.ir)
			require.NoError(t, err)
			longer, err := Detach(ahead.dir, ahead.program, ahead.ir)
			require.NoError(t, err)
			require.Greater(t, longer.Position, shorter.Position)
			require.Equal(t, ahead.node.state.Changed.Offset, longer.Offset)
			d.start(ahead.dir, "--deployment=second").stop()
			require.Equal(t, "4", d.start("", "--deployment=second").call(bump))
		})
	}
}

func TestLostHeartbeats(t *testing.T) {
	for _, servers := range []string{"running", "killed", "after a failover"} {
		t.Run(servers, func(t *testing.T) {
			d := newDeployment(t)
			d.timing.noteEvery = 0
			a, b := d.start(""), d.start("")
			require.Equal(t, "1", a.call(create))
			require.Equal(t, "1", b.call(bump))
			synced := d.read(a.topic("log"))
			d.idle(a, b)
			if servers == "running" {
				d.cutPower(synced, a, b)
			} else {
				a.kill()
				b.kill()
				if servers == "after a failover" { // the log then also loses a claim
					d.succeed(b.dir).kill()
				}
				d = d.with(synced)
				b = d.succeed(b.dir)
				a = d.start(a.dir)
			}
			require.Equal(t, "2", a.call(bump))
			require.Equal(t, "3", b.call(bump))
			require.NotContains(t, a.log.String()+b.log.String(), "loading a snapshot")
			d.equal(a, b, d.start(""))
			require.EqualValues(t, 2, b.view().term.Number)
		})
	}
}

func TestRunningServersObjectToLostData(t *testing.T) {
	d := newDeployment(t)
	a, b := d.start(""), d.start("")
	require.Equal(t, "1", a.call(create))
	synced := d.read(a.topic("log"))
	require.Equal(t, "1", a.call(bump))
	d.idle(a, b)
	d.cutPower(synced, a, b)
	<-a.exited
	<-b.exited
	d.refused("has lost records", "")
}

func TestFolderReturnsWithLostHeartbeats(t *testing.T) {
	for _, when := range []string{"overwritten", "trimmed", "of an earlier release"} {
		t.Run(when, func(t *testing.T) {
			d := newDeployment(t)
			leader := d.start("")
			require.Equal(t, "1", leader.call(create))
			leader.stop()
			synced := d.read(leader.topic("log"))
			d.timing.noteEvery = 0
			late := d.start("")
			d.idle(late)
			// By now late is the leader. Kill it, because a leader that stops gracefully writes a batch.
			late.kill()

			d = d.with(synced)
			leader = d.start(leader.dir)
			require.Equal(t, "1", leader.call(bump))
			d.eventually(func() bool { return leader.view().next > late.node.state.Next })
			switch when {
			case "trimmed":
				leader.trimPast(late.node.state.Next)
			// The position that an earlier release stores does not show that the lost records have changed
			// no data.
			case "of an earlier release":
				folder, err := storage.OpenStandby(late.dir, late.program, late.ir, storage.Options{})
				require.NoError(t, err)
				position, err := binary.Append(nil, binary.BigEndian, late.node.state.Settled)
				require.NoError(t, errors.Join(err, folder.Apply(position, nil), folder.Close()))
				d.refused("another record", late.dir)
				<-leader.exited
				return
			}
			late = d.start(late.dir)
			require.Equal(t, "2", late.call(bump))
			require.True(t, leader.leads())
			kept, err := filepath.Glob(filepath.Join(late.dir, "replaced-*"))
			require.NoError(t, err)
			require.Empty(t, kept)
			d.equal(leader, late)
		})
	}
}

// TestJoinAfterLostHeartbeats checks a join in which the folder's last change of data has been
// trimmed from the log, and the newest snapshot ends at a heartbeat that the log has lost.
func TestJoinAfterLostHeartbeats(t *testing.T) {
	d := newDeployment(t)
	d.timing.trimEvery, d.timing.keep = 50*time.Millisecond, time.Hour
	m := d.start("")
	require.Equal(t, "1", m.call(create))
	log := m.topic("log")
	renewSnapshot := func() {
		d.idle(m)
		was := m.view()
		require.NoError(t, d.client.Delete(log, 0, max(was.needed, was.term.Snapshot.Offset+1)))
		d.eventually(func() bool { return m.view().term.Snapshot.Key != was.term.Snapshot.Key })
	}
	renewSnapshot()
	synced := d.read(log)
	m.kill()
	m = d.succeed(m.dir) // the old leader would pause before it writes another snapshot
	renewSnapshot()
	m.kill()
	lost := d.read(log)
	late := slices.IndexFunc(lost, func(r kafka.Record) bool {
		return bytes.Contains(r.Value, []byte(m.view().term.Snapshot.Key))
	})

	d = d.with(slices.Concat(synced, lost[late:late+1], d.read(m.topic("snapshots"))))
	m = d.succeed(m.dir)
	require.Equal(t, "1", m.call(bump))
	require.Equal(t, 2, strings.Count(m.log.String(), `"loading a snapshot" size`))
}

func TestLostLog(t *testing.T) {
	d := newDeployment(t)
	// With this interval, only the first check of the term can write the marker that checkUnused looks
	// for.
	d.timing.trimEvery = time.Hour
	m := d.start("")
	require.Equal(t, "1", m.call(create))
	d.eventually(func() bool { return len(d.read(m.topic("snapshots"))) > 0 })
	m.stop()
	d.with(d.read(m.topic("snapshots"))).refused("has had data", "")

	wiped := d.with(nil)
	wiped.refused("does not continue", m.dir)
	wiped.refused("has had data", "")

	begun := d.with(nil).start("")
	begun.d.refused("does not continue", m.dir)
	d.eventually(func() bool { return strings.Contains(begun.status(), "has begun without the data") })
}

func TestLostSnapshot(t *testing.T) {
	for _, topic := range []string{"snapshots", "log"} {
		t.Run(topic, func(t *testing.T) {
			d := newDeployment(t)
			d.timing.trimEvery = 200 * time.Millisecond
			m := d.start("")
			require.Equal(t, "1", m.call(create))
			m.trimPast(0)
			was := m.view().term.Snapshot
			require.NoError(t, d.client.Delete(m.topic(topic), 0, map[string]int64{"snapshots": was.End, "log": was.Offset + 1}[topic]))
			d.eventually(func() bool { return m.view().term.Snapshot.Key != was.Key })
			m.stop()
			require.Contains(t, m.log.String(), errNoSnapshot.Error())
			require.Equal(t, "1", d.start("").call(bump))
		})
	}
}

func TestDamagedSnapshotReplacesNothing(t *testing.T) {
	d := newDeployment(t)
	d.timing.keep = time.Hour
	m := d.start("")
	require.Equal(t, "1", m.call(create))
	require.Contains(t, m.send("POST", "/erase/Counter/9", ""), "200 ")
	d.eventually(func() bool { return m.view().term.Snapshot.Key != "" })
	m.stop()
	snapshots := d.read(m.topic("snapshots"))
	last := snapshots[len(snapshots)-1].Value
	clear(last[len(last)/2:])
	d = d.with(append(d.read(m.topic("log")), snapshots...))
	m = d.start(m.dir)
	d.eventually(func() bool { return d.first(m.topic("log")) > 0 })
	m.stop()
	require.Equal(t, "1", d.start("").call(bump))
}

func TestJoinKeepsWhatItCannotJudge(t *testing.T) {
	for _, released := range []bool{false, true} {
		d := otherDeployment(t)
		late := d.start("")
		require.Equal(t, "1", late.call(create))
		late.stop()
		if released { // a term of fab77b21 has no ends
			next := late.view().term
			next.Number++
			_, err := d.client.Partition(late.topic("log"), 0).Produce(chain.Record{Kind: chain.Term, ID: chain.ID{Sequence: 1}, Follows: late.node.state.Tip, Data: encode(next)}.Encode())
			require.NoError(t, err)
		}
		d.start("").trimPast(late.node.state.Next)
		require.Equal(t, "1", d.start(late.dir).call(bump))
		kept, err := filepath.Glob(filepath.Join(late.dir, "replaced-*"))
		require.NoError(t, err)
		require.Equal(t, released, len(kept) == 1)
		for _, dir := range kept {
			_, err := Detach(dir, late.program, late.ir)
			require.NoError(t, err)
			require.Equal(t, "1", d.start(dir, "--replicate=false").call(bump))
		}
	}
}

func TestJoinNamesItsDisk(t *testing.T) {
	d := newDeployment(t)
	d.start("").trimPast(0)
	n := d.start("").node
	full := &node{Settings: n.Settings, dir: filepath.Join(t.TempDir(), "file"), log: n.log, reader: n.reader, producer: n.producer, ctx: t.Context()}
	require.NoError(t, os.WriteFile(full.dir, nil, 0o600))
	var cause error
	full.cancel = func(err error) { cause = err }
	require.Error(t, full.join())
	require.ErrorContains(t, cause, "needs room")
}

func TestStoredPosition(t *testing.T) {
	stored := func(writer string, numbers ...byte) string {
		text := writer + strings.Repeat("\x00", 15)
		for _, n := range numbers {
			text += strings.Repeat("\x00", 7) + string(n)
		}
		return text
	}
	settled := chain.Position{Tip: chain.ID{Writer: [16]byte{'b'}, Sequence: 5}, Offset: 6, Next: 7, Bytes: 8}
	changed := chain.Position{Tip: chain.ID{Writer: [16]byte{'a'}, Sequence: 1}, Offset: 2, Next: 3, Bytes: 4}
	released := stored("b", 5, 6, 7, 8)
	v1 := released + "changed v1" + stored("a", 1, 2, 3, 4)
	require.Equal(t, v1, string(encodePosition(chain.Resume(settled, changed), nil)))

	for value, want := range map[string]struct {
		changed chain.Position
		earlier *term
	}{
		released:                         {settled, nil},
		released + "changed v2":          {settled, nil},
		v1:                               {changed, nil},
		v1 + `{"origin":"o","number":9}`: {changed, &term{Origin: "o", Number: 9}},
	} {
		state, earlier, err := decodePosition([]byte(value))
		require.NoError(t, err)
		require.Equal(t, chain.Resume(settled, want.changed), state)
		require.Equal(t, want.earlier, earlier)
	}
	for _, damaged := range []string{released[:20], v1[:len(v1)-1], v1 + "{"} {
		_, _, err := decodePosition([]byte(damaged))
		require.Error(t, err)
	}
}

func TestStoredObjectionAndEnds(t *testing.T) {
	require.Equal(t, "o", noticeIn(chain.Record{Data: []byte(`{"objects v1":"o"}`)}).Objects)
	var x term
	require.NoError(t, json.Unmarshal([]byte(`{"ends v1":"YQAAAAAAAAAAAAAAAAAAAAAAAAAAAAAC"}`), &x))
	require.Equal(t, chain.Ends{}.With(chain.ID{Writer: [16]byte{'a'}, Sequence: 2}), x.Ends)
}
