// This file checks the rule in a model, over all orders of a bounded number of events.

package chain

import (
	"fmt"
	"hash/maphash"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// A server of the model. Its data is the concatenation of the batches that it has applied.
type server struct {
	Position, Settled, Changed Position
	// source is the last valid batch that the server has read, or else the first valid record.
	source       ID
	sourceTerm   byte
	chunks, data string
	last         ID
	starts       byte
	term         byte // counts the valid claims
	cut          bool // its connection has broken, and it has not found its tip since
	objects      bool
	leads        bool
	pending      message // zero if none
	// reads is 0 if no read waits for pending. Otherwise it is 1 plus the length of the data that
	// those reads must see.
	reads int
}

type message struct {
	kind        Kind
	id, follows ID
	data        string
}

// A world is comparable, so that the search can recognize it.
type world struct {
	servers        [2]server
	sent           [5]message
	copies         [5]byte // in the log
	log            [6]byte // indexes into sent
	nSent, nLog    int
	acknowledged   string
	crashed, twice bool
	shortened      bool
	repeated       bool
	violation      string
}

type model struct {
	flaw  string
	sends int
	seen  map[uint64]bool
	seed  maphash.Seed
}

func (m message) record() Record { return Record{m.kind, m.id, m.follows, []byte(m.data)} }

// repeats reports whether m is first, or a repetition of first.
func (m message) repeats(first message) bool {
	return m.id.Writer == first.id.Writer && m.id.Sequence >= first.id.Sequence
}

func (s *server) state() State { return State{s.Position, s.Settled, s.Changed, []byte(s.chunks)} }

func (s *server) setState(state State) {
	s.Position, s.Settled, s.Changed, s.chunks = state.Position, state.Settled, state.Changed, string(state.chunks)
}

func isEmpty(batch []byte) bool { return len(batch) == 0 }

func (w *world) send(m message) {
	w.sent[w.nSent] = m
	w.nSent++
}

func (w *world) step(s *server, offset int, m message) {
	state := s.state()
	batch, counts := state.Step(int64(offset), m.record(), isEmpty)
	if counts && m.kind == Term {
		s.term++
	}
	if counts && (m.kind == Batch || m.follows == ID{}) {
		s.source, s.sourceTerm = m.id, s.term
	}
	s.setState(state)
	s.data += string(batch)
	decided, valid := state.Outcome(s.pending.record())
	if s.pending.kind == Notice || !decided {
		return
	}
	if valid && s.reads > len(s.data)+1 {
		w.violation = "stale read"
	}
	if valid && s.pending.kind == Batch {
		if !strings.HasSuffix(s.data, s.pending.data) || !strings.HasPrefix(w.truth(), s.data) {
			w.violation = "lost write"
		}
		w.acknowledged = max(w.acknowledged, s.data)
	}
	s.leads, s.pending, s.reads = valid, message{}, 0
}

// truth returns the data according to the log, without the code under test.
func (w *world) truth() (data string) {
	var tip ID
	var begun string
	for _, i := range w.log[:w.nLog] {
		if m := w.sent[i]; m.follows == tip {
			if tip, begun = m.id, begun+m.data; m.kind == Batch {
				data += begun
			}
			if m.kind != Chunk {
				begun = ""
			}
		}
	}
	return data
}

// judge returns a violation if s could serve data that the log lacks, could replace such data by a
// snapshot, or is kept from joining without a reason. It is also a violation if s objects although
// the log has all its data.
func (m *model) judge(w *world, s server) string {
	var ends Ends
	var tip ID
	terms, onChain := 0, false
	for _, i := range w.log[:w.nLog] {
		if r := w.sent[i]; r.follows == tip {
			if r.kind == Term {
				ends, terms = ends.With(tip), terms+1
			}
			tip, onChain = r.id, onChain || r.id == s.source
		}
	}
	joins, _ := ends.With(tip).Has(s.Changed.Tip, terms-int(s.sourceTerm))
	switch isPrefix := strings.HasPrefix(w.truth(), s.data); {
	case !isPrefix && !s.cut:
		return "a folder has what the log lacks"
	case !isPrefix && (joins || m.flaw == "joining across any gap"):
		return "a join deletes the last copy"
	case onChain && !joins:
		return "a prefix of the log cannot join"
	case onChain && s.objects:
		return "an objection without a loss of data"
	}
	return ""
}

// reconnect lets s continue if the log has its tip. Otherwise s falls back, or objects.
func (m *model) reconnect(w *world, s *server) {
	state := s.state()
	if m.flaw != "reading on after a broken connection" {
		state.Rewind()
	}
	found := state.IsEmpty() || int(state.Offset) < w.nLog && w.sent[w.log[state.Offset]].id == state.Tip
	if found {
		s.setState(state)
		s.cut = false
		return
	}
	fell := state.FallBack()
	if !fell || m.flaw == "objecting to any lost record" {
		s.objects = true
		return
	}
	s.setState(state)
	decided, valid := state.Outcome(s.pending.record())
	if waits := s.pending.kind != Notice; waits && (!decided || valid) {
		w.violation = "a record outlives the record that it follows"
	}
	s.term, s.leads, s.pending, s.reads = s.sourceTerm, false, message{}, 0
}

// explore returns the first violation that can follow w.
func (m *model) explore(w world) (violation string) {
	for _, s := range w.servers {
		if w.violation == "" {
			w.violation = m.judge(&w, s)
		}
	}
	hash := maphash.Comparable(m.seed, w)
	if w.violation != "" || m.seen[hash] {
		return w.violation
	}
	m.seen[hash] = true
	try := func(possible bool, event func(w *world)) {
		if possible && violation == "" {
			next := w
			event(&next)
			violation = m.explore(next)
		}
	}
	for i := range w.nSent { // a record arrives at any later time, twice, or never
		try(w.copies[i] == 0 || !w.twice, func(w *world) {
			w.twice = w.twice || w.copies[i] > 0
			w.copies[i]++
			w.log[w.nLog] = byte(i)
			w.nLog++
		})
	}
	for length := range w.nLog { // the log loses its tail, which breaks all connections
		try(!w.shortened && !w.crashed && m.sends <= 4, func(w *world) {
			clear(w.log[length:])
			w.nLog, w.shortened = length, true
			w.twice = w.twice || m.flaw != "repeating a record with its id"
			w.acknowledged = min(w.acknowledged, w.truth())
			for i, s := range w.servers {
				w.servers[i].cut, w.servers[i].reads = true, min(s.reads, 1+len(w.acknowledged))
			}
		})
	}
	for i, s := range w.servers {
		if s.cut {
			try(!s.objects, func(w *world) { m.reconnect(w, &w.servers[i]) })
			continue
		}
		waits := s.pending.kind != Notice
		for _, kind := range []Kind{Term, Batch, Chunk, Empty} {
			try(!waits && w.nSent < m.sends && s.leads == (kind != Term) && (w.nSent > 0 || i == 0), func(w *world) {
				s := &w.servers[i]
				s.last.Sequence++
				if kind == Term && m.flaw != "claiming again as the same writer" {
					s.last.Writer[2] = byte(s.last.Sequence)
				}
				s.pending, s.reads = message{kind: kind, id: s.last, follows: s.Position.Tip}, 1+len(w.acknowledged)
				if kind == Batch || kind == Chunk {
					s.pending.data = fmt.Sprint(w.nSent)
				}
				w.send(s.pending)
			})
		}
		try(waits && !w.repeated && !w.crashed && w.nSent < m.sends && m.sends <= 4, func(w *world) {
			s := &w.servers[i]
			s.last.Sequence++
			again := s.pending
			again.id = s.last
			w.send(again)
			w.repeated, w.twice = true, true
		})
		// The leader gives up.
		try(s.leads && !waits && w.nSent == 1, func(w *world) { w.servers[i].leads = false })
		next := int(s.Position.Next)
		try(next < w.nLog && (waits || !s.leads), func(w *world) { w.step(&w.servers[i], next, w.sent[w.log[next]]) })
		for offset, n := range w.log[:w.nLog] { // an acknowledgement, which may also be lost
			trusted := (&State{Position: s.Position}).IsNext(int64(offset)) || m.flaw == "trusting any acknowledgement"
			try(waits && w.sent[n].repeats(s.pending) && trusted, func(w *world) { w.step(&w.servers[i], offset, w.sent[n]) })
		}
		try(m.flaw == "reading without the log" && s.leads && len(s.data) < len(w.acknowledged), func(w *world) { w.violation = "stale read" })
		try(m.flaw == "sharing a record in flight" && waits, func(w *world) { w.servers[i].reads = 1 + len(w.acknowledged) })
		for _, wiped := range []bool{false, true} {
			try(!w.crashed && !w.shortened && s.last.Sequence > 0, func(w *world) {
				fresh := server{Position: s.Settled, Settled: s.Settled, Changed: s.Changed, data: s.data, term: s.term, starts: 1}
				fresh.source, fresh.sourceTerm = s.source, s.sourceTerm
				if wiped {
					fresh = server{}
				}
				fresh.last.Writer = [16]byte{byte(i + 1), 1}
				if m.flaw == "counting starts in the folder" {
					fresh.last.Writer[1] = fresh.starts
				}
				w.servers[i], w.crashed = fresh, true
			})
		}
	}
	return violation
}

func check(t *testing.T, flaw string, sends int) string {
	m := &model{flaw, sends, map[uint64]bool{}, maphash.MakeSeed()}
	var w world
	w.servers[0].last.Writer[0], w.servers[1].last.Writer[0] = 1, 2
	defer func() { t.Logf("%d states", len(m.seen)) }()
	return m.explore(w)
}

func TestAllOrders(t *testing.T) {
	sample.Slow(t, "it explores all states of the model")
	require.Empty(t, check(t, "", 4))
	if sample.All() {
		require.Empty(t, check(t, "", 5)) // without a lost tail, which would take too many states
	}
}

func TestFlawsAreCaught(t *testing.T) {
	requireCaught(t,
		"trusting any acknowledgement", "reading without the log", "sharing a record in flight", "counting starts in the folder",
		"joining across any gap", "reading on after a broken connection",
		"objecting to any lost record",
	)
}

func TestFlawsOfIDsAreCaught(t *testing.T) {
	sample.Slow(t, "it explores millions of states of the model")
	requireCaught(t, "claiming again as the same writer", "repeating a record with its id")
}

func requireCaught(t *testing.T, flaws ...string) {
	for _, flaw := range flaws {
		violation := check(t, flaw, 4)
		require.NotEmpty(t, violation, flaw)
		t.Logf("%s: %s", flaw, violation)
	}
}

// The model needs no batches without data, because each has the effect of a heartbeat.
func TestABatchWithoutDataIsLikeAHeartbeat(t *testing.T) {
	id := func(n uint64) ID { return ID{Sequence: n} }
	after := func(kind Kind) (s State) {
		s.Step(0, Record{Batch, id(1), ID{}, []byte("data")}, isEmpty)
		s.Step(1, Record{kind, id(2), id(1), nil}, isEmpty)
		return s
	}
	require.Equal(t, after(Empty), after(Batch))
	require.Equal(t, id(1), after(Batch).Changed.Tip)
}

func TestFormat(t *testing.T) {
	zeros := strings.Repeat("\x00", 22)
	stored := []byte("sfc-log\x01\x03" + "a" + zeros + "\x02" + "b" + zeros + "\x01" + "data")
	r := Record{Batch, ID{[16]byte{'a'}, 2}, ID{[16]byte{'b'}, 1}, []byte("data")}
	require.Equal(t, stored, r.Encode())
	got, err := Decode(stored)
	require.NoError(t, err)
	require.Equal(t, r, got)

	for _, foreign := range [][]byte{nil, stored[:20], stored[1:]} {
		got, err := Decode(foreign)
		require.NoError(t, err)
		_, valid := new(State).Step(0, got, isEmpty)
		require.False(t, valid)
	}
	_, err = Decode(slices.Replace(stored, 7, 8, 2))
	require.ErrorContains(t, err, "upgrade this server")
}

func TestEnds(t *testing.T) {
	id := ID{[16]byte{'a'}, 2}
	ends := Ends{}.With(id)
	require.Equal(t, "a"+strings.Repeat("\x00", 22)+"\x02", string(ends), "the stored form")
	for ago := range maxEnds + 1 {
		has, known := ends.Has(id, ago)
		require.Equal(t, []bool{ago < maxEnds, ago < maxEnds}, []bool{has, known})
		ends = ends.With(ID{})
	}
}
