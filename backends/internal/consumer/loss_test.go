// This file tests partitions that have lost their newest records.

package consumer

import (
	"encoding/binary"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// pretendRead moves the position of a key's lane forward by n records, so that the broker seems to
// have lost these records. The in-memory broker cannot lose records itself.
func (s *site) pretendRead(key string, partitions int, n int64) {
	s.engine.locked(func() {
		name := laneName("t", kafka.PartitionOf(key, partitions), laneOf([]byte(key)))
		var p position
		require.NoError(s.t, decode(s.engine.positions[name], &p))
		p.Next += n
		s.engine.positions[name] = encode(p)
	})
}

// The loss is noticed whether or not producers have used the lost offsets again, and in each
// partition the lane goes on with the first new record.
func TestTruncatedPartitionsStop(t *testing.T) {
	for name, before := range map[string]int{"open gap": 0, "half filled": 1, "filled": 2, "overfilled": 3} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, 2)
			x := s.start("a")
			s.send(event{Key: "a"}, event{Key: "d"})
			s.awaitOffsets("a")
			x.stop()
			s.pretendRead("a", 2, 2)
			s.pretendRead("d", 2, 2)
			s.broker.Elect()
			for range before {
				s.send(event{Key: "a"}, event{Key: "d"})
			}
			x = s.start("a")
			require.Contains(t, x.await(api.TopicStopped), "read up to offset 3, and newer ones begin at offset 1")
			for range 3 - before {
				s.send(event{Key: "a"}, event{Key: "d"})
			}
			require.NoError(t, x.Resume(t.Context(), "t"))
			s.awaitSeen("a", 0, 2, 4, 6)
			s.awaitSeen("d", 1, 3, 5, 7)
		})
	}
}

// The lane of b has seen no lost record, and runs new ones before any server notices the loss in
// the lane of a. The resume must not move the lane of b back.
func TestResumeRepeatsNoRecord(t *testing.T) {
	s := newSite(t, 1)
	x := s.start("a")
	s.send(event{Key: "a"})
	s.awaitOffsets("a")
	x.stop()
	s.pretendRead("a", 1, 5)
	name := laneName("t", 0, laneOf([]byte("a")))
	ahead := s.engine.positions[name]
	s.pretendRead("a", 1, -5)

	s.broker.Elect()
	x = s.start("a")
	s.send(event{Key: "b"}, event{Key: "b"})
	s.awaitOffsets("a")
	x.stop()
	s.engine.locked(func() { s.engine.positions[name] = ahead })

	x = s.start("a")
	x.await(api.TopicStopped)
	s.send(event{Key: "a"}, event{Key: "b"})
	require.NoError(t, x.Resume(t.Context(), "t"))
	s.awaitSeen("a", 0, 3)
	s.awaitSeen("b", 1, 2, 4)
}

// Only the check at the start of partition.run finds a loss, so run must return when Kafka elects a
// new leader.
func TestRunEndsWithItsLeader(t *testing.T) {
	s := newSite(t, 1)
	p := s.stoppedRun()
	ended := make(chan error)
	go func() { ended <- p.run(t.Context()) }()
	s.send(event{Key: "a"})
	s.awaitSeen("a", 0, 1)
	s.broker.Elect()
	s.send(event{Key: "a"})
	require.ErrorIs(t, <-ended, kafka.ErrNewLeader)
}

// stoppedRun lets a server consume one record and stops it. It returns a partition of that server
// whose method run has not been called yet.
func (s *site) stoppedRun() *partition {
	x := s.start("a")
	s.send(event{Key: "a"})
	s.awaitOffsets("a")
	x.stop()
	x.client.Store(s.kafka)
	v, err := x.topics[0].check(s.t.Context())
	require.NoError(s.t, err)
	return newPartition(x.topics[0], v, 0, func(int, int64) {})
}

// A server freezes after it has read its positions. Meanwhile, its successor goes on, and Kafka
// deletes what the successor has read.
func TestOutdatedPositionsStopNothing(t *testing.T) {
	s := newSite(t, 1)
	p := s.stoppedRun()
	workers, err := p.load(t.Context())
	require.NoError(t, err)
	s.start("b")
	s.send(event{Key: "a"}, event{Key: "a"})
	s.awaitOffsets("b")
	require.NoError(t, s.kafka.Delete("t", 0, 3))

	leader, err := s.kafka.Leader("t", 0)
	require.NoError(t, err)
	defer func() { require.NoError(t, leader.Close()) }()
	require.ErrorIs(t, p.verify(t.Context(), leader, workers), errOutdated)
	s.engine.locked(func() { require.NotContains(t, s.engine.positions["t"], "stopped") })
}

// A commit of the lost record 1 is delayed until a resume has moved its lane back to offset 1.
func TestResumeFencesDelayedCommits(t *testing.T) {
	s := newSite(t, 1)
	s.stoppedRun()
	name := laneName("t", 0, laneOf([]byte("a")))
	delayed := &frame{lane: name, from: s.engine.positions[name], values: []event{{Key: "a", N: 1}}}
	s.pretendRead("a", 1, 1)
	s.broker.Elect()
	x := s.start("a")
	x.await(api.TopicStopped)
	require.NoError(t, x.Resume(t.Context(), "t"))
	s.engine.locked(func() { _, _ = s.engine.run(delayed) })
	s.awaitSeen("a", 0)
}

// The lost records begin before the offset at which the consumer has started. A first attempt to
// resume fails after it has moved the lanes.
func TestInterruptedResumeSkipsNothing(t *testing.T) {
	s := newSite(t, 1)
	p := s.stoppedRun()
	s.pretendRead("a", 1, 4)
	s.engine.positions["t"] = strings.Replace(s.engine.positions["t"], `"offset":0`, `"offset":4`, 1)
	s.broker.Elect()
	s.send(event{Key: "a"})
	x := s.start("a")
	x.await(api.TopicStopped)
	v, err := p.look(t.Context())
	require.NoError(t, err)
	_, err = p.restart(t.Context(), v, 0)
	require.NoError(t, err)
	require.NoError(t, x.Resume(t.Context(), "t"))
	s.awaitSeen("a", 0, 1)
}

func TestClosedLeaderStaysClosed(t *testing.T) {
	leader, err := newSite(t, 1).kafka.Leader("t", 0)
	require.NoError(t, err)
	require.NoError(t, leader.Close())
	_, err = leader.Align(kafka.Mark{})
	require.ErrorIs(t, err, net.ErrClosed)
}

// The lane has run the records 1 and 2. After Kafka lost them, the lane has run a new record at
// offset 1, in epoch 1. Then a second unclean election brings back the replica that has the
// original records 1 and 2.
func TestReturnedRecordsDoNotRunAgain(t *testing.T) {
	s := newSite(t, 1)
	s.stoppedRun()
	s.send(event{Key: "a"}, event{Key: "a"})
	name := laneName("t", 0, laneOf([]byte("a")))
	s.engine.positions[name] = strings.Replace(s.engine.positions[name], `"epoch":0,"next":1`, `"epoch":1,"next":2`, 1)
	s.broker.Elect()
	s.broker.Elect()
	s.send(event{Key: "a"})
	x := s.start("a")
	require.Contains(t, x.await(api.TopicStopped), "read up to offset 2, and newer ones begin at offset 3")
	require.NoError(t, x.Resume(t.Context(), "t"))
	s.awaitSeen("a", 0, 3)
}

// A broker that was frozen lacks the records of later epochs. That is no loss.
func TestFormerLeaderStopsNothing(t *testing.T) {
	s := newSite(t, 1)
	s.stoppedRun()
	name := laneName("t", 0, laneOf([]byte("a")))
	s.engine.positions[name] = strings.Replace(s.engine.positions[name], `"epoch":0,"next":1`, `"epoch":1,"next":2`, 1)
	require.Contains(t, s.start("a").await(api.TopicFailing), "its leader has epoch 0, but epoch 1 was read before")
}

// Elections lose nothing, so they stop nothing, wherever the start and the positions are.
func TestElectionsStopNothing(t *testing.T) {
	s := newSite(t, 1)
	s.latest = true
	s.send(event{Key: "b"})
	s.broker.Elect()
	s.send(event{Key: "b"})
	var want []int
	for range 3 {
		x := s.start("a")
		s.awaitOffsets("a")
		for range 2 {
			s.broker.Elect()
			want = append(want, len(s.sent))
			s.send(event{Key: "a"})
			s.awaitSeen("a", want...)
		}
		x.stop()
		s.broker.Elect()
	}
}

// A broker crashes, and its disk lacks the last writes. That happens once while the server runs,
// and once while producers fill the gap before the server starts again.
func TestLostWritesOnKafka(t *testing.T) {
	sample.With(t, sample.Engines)
	require.NoError(t, engines.Installed("kafka"))
	dir := filepath.Join(t.TempDir(), "kafka")
	address, process, err := engines.StartKafka(dir, "test", slog.New(slog.NewTextHandler(t.Output(), nil)))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, process.Close()) })
	s := siteAt(t, []string{address}, 1)
	crash := func(keptBatches int) {
		release := process.Hold()
		defer release()
		require.NoError(t, process.Kill())
		cutSegment(t, filepath.Join(dir, "data", "t-0", "00000000000000000000.log"), keptBatches)
		release()
		require.NoError(t, process.Wait())
		s.kafka, err = kafka.Connect(s.brokers, kafka.Security{}) // with new sequence numbers
		require.NoError(t, err)
	}
	send := func(n int) {
		for range n {
			s.send(event{Key: "a"})
		}
	}

	x := s.start("a")
	send(3)
	s.awaitSeen("a", 0, 1, 2)
	crash(3) // loses nothing
	send(1)
	s.awaitSeen("a", 0, 1, 2, 3)

	crash(2)
	require.Contains(t, x.await(api.TopicStopped), "read up to offset 4, and newer ones begin at offset 2")
	send(3)
	require.NoError(t, x.Resume(t.Context(), "t"))
	s.awaitSeen("a", 0, 1, 2, 3, 4, 5, 6)

	x.stop()
	crash(3)
	send(3)
	x = s.start("a")
	require.Contains(t, x.await(api.TopicStopped), "read up to offset 5, and newer ones begin at offset 3")
	require.NoError(t, x.Resume(t.Context(), "t"))
	s.awaitSeen("a", 0, 1, 2, 3, 4, 5, 6, 7, 8, 9)
}

// cutSegment truncates a segment file of Kafka's log to the given number of batches.
func cutSegment(t *testing.T, file string, batches int) {
	const head = 12 // the offset of a batch, and then the length of its rest in 4 bytes
	data, err := os.ReadFile(file)
	require.NoError(t, err)
	size := 0
	for range batches {
		size += head + int(binary.BigEndian.Uint32(data[size+head-4:]))
	}
	require.NoError(t, os.Truncate(file, int64(size)))
}
