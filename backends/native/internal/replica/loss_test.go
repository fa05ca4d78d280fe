// This file tests what servers do when Kafka loses records.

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
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// with returns a deployment whose broker has only the given records.
func (d *deployment) with(records []kafka.Record) *deployment {
	other := otherDeployment(d.T)
	for i, r := range records {
		if i == 0 || r.Topic != records[i-1].Topic {
			require.NoError(d, other.client.CreateLogs(r.Topic))
		}
		_, err := other.client.Append(r)
		require.NoError(d, err)
	}
	return other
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
			require.Equal(t, ahead.node.state.Offset, longer.Offset)
			d.start(ahead.dir, "--deployment=second").stop()
			require.Equal(t, "4", d.start("", "--deployment=second").call(bump))
		})
	}
}

func TestLostLog(t *testing.T) {
	d := newDeployment(t)
	d.timing.trimEvery = time.Hour // only the first check of the term can leave the marker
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

func TestStoredObjectionAndEnds(t *testing.T) {
	require.Equal(t, "o", noticeIn(chain.Record{Data: []byte(`{"objects v1":"o"}`)}).Objects)
	var x term
	require.NoError(t, json.Unmarshal([]byte(`{"ends v1":"YQAAAAAAAAAAAAAAAAAAAAAAAAAAAAAC"}`), &x))
	require.Equal(t, chain.Ends{}.With(chain.ID{Writer: [16]byte{'a'}, Sequence: 2}), x.Ends)
}
