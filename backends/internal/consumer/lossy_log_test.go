// This file has a partition that can lose records. The in-memory broker serves all requests except
// those for this partition's records and offsets.

package consumer

import (
	"encoding/binary"
	"encoding/json"
	"hash/crc32"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stateful-entities/sfc/internal/http/api"
)

// A loggedBatch is a batch with one record.
type loggedBatch struct {
	epoch       int32
	e           event
	isCompacted bool
}

// A lossyLog is a site whose topic has one partition.
type lossyLog struct {
	*site
	c       *kfake.Cluster
	mu      sync.Mutex
	epoch   int32
	batches []loggedBatch // by offset
}

func newLossyLog(t *testing.T) *lossyLog {
	c, err := kfake.NewCluster(kfake.NumBrokers(1))
	require.NoError(t, err)
	t.Cleanup(c.Close)
	l := &lossyLog{c: c, site: siteAt(t, c.ListenAddrs(), 1)}
	c.ControlKey(kmsg.ListOffsets.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		q := r.(*kmsg.ListOffsetsRequest)
		if q.Topics[0].Topic != "t" {
			return nil, nil, false
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		p := kmsg.NewListOffsetsResponseTopicPartition()
		if p.Offset = int64(len(l.batches)); q.Topics[0].Partitions[0].Timestamp == -2 {
			p.Offset = 0
		}
		a := q.ResponseKind().(*kmsg.ListOffsetsResponse)
		a.Topics = []kmsg.ListOffsetsResponseTopic{{Topic: "t", Partitions: []kmsg.ListOffsetsResponseTopicPartition{p}}}
		return a, nil, true
	})
	c.ControlKey(kmsg.Fetch.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		q := r.(*kmsg.FetchRequest)
		if q.Topics[0].Topic != "t" {
			return nil, nil, false
		}
		p := l.fetch(q)
		if len(p.RecordBatches) == 0 && q.MaxWaitMillis > 0 {
			time.Sleep(2 * time.Millisecond)
		}
		a := q.ResponseKind().(*kmsg.FetchResponse)
		a.Topics = []kmsg.FetchResponseTopic{{Topic: "t", Partitions: []kmsg.FetchResponseTopicPartition{p}}}
		return a, nil, true
	})
	return l
}

func (l *lossyLog) fetch(q *kmsg.FetchRequest) kmsg.FetchResponseTopicPartition {
	l.mu.Lock()
	defer l.mu.Unlock()
	in, p, end := q.Topics[0].Partitions[0], kmsg.NewFetchResponseTopicPartition(), int64(len(l.batches))
	p.HighWatermark, p.LastStableOffset, p.RecordBatches = end, end, []byte{}
	switch {
	case in.CurrentLeaderEpoch >= 0 && in.CurrentLeaderEpoch < l.epoch:
		p.ErrorCode = kerr.FencedLeaderEpoch.Code
	case in.CurrentLeaderEpoch > l.epoch:
		p.ErrorCode = kerr.UnknownLeaderEpoch.Code
	case in.FetchOffset > end:
		p.ErrorCode = kerr.OffsetOutOfRange.Code
	default:
		for o := in.FetchOffset; o < end && len(p.RecordBatches) < int(in.PartitionMaxBytes); o++ {
			if b := l.batches[o]; !b.isCompacted {
				p.RecordBatches = append(p.RecordBatches, b.bytes(o)...)
			}
		}
	}
	return p
}

func (b loggedBatch) bytes(offset int64) []byte {
	rb := kmsg.RecordBatch{FirstOffset: offset, PartitionLeaderEpoch: b.epoch, Magic: 2, ProducerID: -1, FirstTimestamp: 1, MaxTimestamp: 1}
	value, _ := json.Marshal(b.e)
	r := kmsg.Record{Key: []byte(b.e.Key), Value: value, Headers: []kmsg.Header{{Key: "n", Value: []byte(strconv.Itoa(b.e.N))}}}
	r.Length = int32(len(r.AppendTo(nil)) - 1)
	rb.NumRecords, rb.Records = 1, r.AppendTo(nil)
	raw := rb.AppendTo(nil)
	binary.BigEndian.PutUint32(raw[8:], uint32(len(raw)-12))
	binary.BigEndian.PutUint32(raw[17:], crc32.Checksum(raw[21:], castagnoli))
	return raw
}

func (l *lossyLog) with(f func()) { l.mu.Lock(); defer l.mu.Unlock(); f() }

func (l *lossyLog) add(events ...event) {
	l.with(func() {
		for _, e := range events {
			e.N = len(l.sent)
			l.sent = append(l.sent, e)
			l.batches = append(l.batches, loggedBatch{epoch: l.epoch, e: e})
		}
	})
}

func (l *lossyLog) put(keys ...string) {
	for _, k := range keys {
		l.add(event{Key: k})
	}
}

// elect makes a replica with the given batches the leader, and returns the batches of the former
// leader.
func (l *lossyLog) elect(replica []loggedBatch) (former []loggedBatch) {
	l.with(func() { former, l.batches = l.batches, slices.Clone(replica); l.epoch++ })
	l.c.ShufflePartitionLeaders()
	return former
}

// The offsets 1 to 3 are lost and used again. Compaction then removes the new record at offset 3.
func TestCompactionHidesNoLoss(t *testing.T) {
	l := newLossyLog(t)
	l.put("a", "a", "a", "a")
	x := l.start("a")
	l.awaitOffsets("a")
	x.stop()
	l.elect(l.batches[:1])
	l.put("b", "c", "d", "d")
	l.with(func() { l.batches[3].isCompacted = true })
	x = l.start("a")
	require.Contains(t, x.await(api.TopicStopped), "newer ones begin at offset 1")
	require.NoError(t, x.Resume(t.Context(), "t"))
	l.awaitSeen("b", 4)
	l.awaitSeen("c", 5)
}

// Compaction at a clean election is no loss.
func TestCompactionStopsNothing(t *testing.T) {
	l := newLossyLog(t)
	l.put("a", "a")
	x := l.start("a")
	l.awaitOffsets("a")
	x.stop()
	l.elect(l.batches)
	l.put("a")
	l.with(func() { l.batches[1].isCompacted = true })
	l.start("a")
	l.awaitSeen("a", 0, 1, 2)
}

// The records 1 to 3 run and are lost. A lane rejects new records at their offsets. Then a second
// unclean election brings the lost records back.
func TestReturnedRecordsUnderRejections(t *testing.T) {
	for _, last := range []int{2, 3, 5} { // the last rejected offset
		l := newLossyLog(t)
		l.put("a", "a", "a", "a")
		x := l.start("a")
		l.awaitOffsets("a")
		former := l.elect(l.batches[:1])
		x.await(api.TopicStopped)
		require.NoError(t, x.Resume(t.Context(), "t"))
		x.stop()
		name := laneName("t", 0, laneOf([]byte("a")))
		var p position
		require.NoError(t, decode(l.engine.positions[name], &p))
		p.Rejected = []rejection{{1, "bad"}, {int64(last), "bad"}}
		l.engine.positions[name] = encode(p)

		l.elect(former)
		x = l.start("a")
		x.await(api.TopicStopped)
		require.NoError(t, x.Resume(t.Context(), "t"))
		l.put("a")
		l.awaitSeen("a", 0, 1, 2, 3, 4)
	}
}

// The commit that has stopped the topic arrives again after the resume, and must have no effect.
func TestResumeFencesDelayedStops(t *testing.T) {
	l := newLossyLog(t)
	l.put("a", "a")
	x := l.start("a")
	l.awaitOffsets("a")
	delayed := &frame{lane: "t"}
	l.engine.locked(func() { delayed.from = l.engine.positions["t"] })
	l.elect(l.batches[:1])
	x.await(api.TopicStopped)
	l.engine.locked(func() { delayed.to = l.engine.positions["t"] })
	require.NoError(t, x.Resume(t.Context(), "t"))
	l.engine.locked(func() {
		_, _ = l.engine.run(delayed)
		require.NotContains(t, l.engine.positions["t"], "stopped")
	})
}
