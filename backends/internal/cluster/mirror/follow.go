// This file reads the feed, applies its transactions, and detects gaps.

package mirror

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/data/archive"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/txn"
)

// A cursor says how far a data folder has followed the feed. It is stored as JSON, atomically with the transactions.
type cursor struct {
	Version int     `json:"version"`
	Epoch   int64   `json:"epoch"`
	Next    int64   `json:"next"`              // offset of the first record that is not read
	Pending []int64 `json:"pending,omitempty"` // offsets of earlier records that are not applied, in order
	// Gap says why the folder may differ from the engine. Such a folder answers no reads. It applies each part by itself, and so keeps
	// collecting the keys that a rebuild needs.
	Gap string `json:"gap,omitempty"`
	// Suspects has the addresses in aborted Kafka transactions, with the offset of the last such record. The engine has normally rolled
	// those steps back. But if it has kept them, only a report from the address shows that.
	Suspects map[string]int64 `json:"suspects,omitempty"`
	Read     int64            `json:"read"` // bytes since the newest snapshot
	// Reading has the addresses of the processes that have read entities since they were stored, with the offset of the first such read.
	Reading map[string]int64 `json:"reading,omitempty"`
	// Skipped is set while the folder has a gap that other replicas may not have.
	Skipped skipped `json:"skipped v1,omitempty"`

	// The next fields are zero if the mirror has one shard.

	Shard string      `json:"shard v1,omitempty"` // the shard's name, from backup.ShardName
	Cut   archive.Cut `json:"cut v1,omitempty"`
}

// A skipped value says how much of the feed a folder has never read. The folder lacks the request
// ids from that part of the feed.
type skipped int

const (
	skippedNothing skipped = iota
	skippedSome            // the feed was deleted before the folder could read it
	skippedAll             // the folder was lost, and a new one has begun at the end of the feed
)

// skipTo makes a folder continue at an offset, without the records before it.
func (c *cursor) skipTo(offset int64) {
	c.Skipped = max(c.Skipped, skippedSome)
	if c.Next == 0 {
		c.Skipped = skippedAll
	}
	c.Next, c.Pending = offset, nil
}

// cursorVersion is the version of the format of a cursor.
const cursorVersion = 1

// first returns the offset of the first record that the folder still needs.
func (c *cursor) first() int64 {
	if len(c.Pending) > 0 {
		return c.Pending[0]
	}
	return c.Next
}

// maxPending is the memory for transactions that wait for a part, in bytes. Beyond it, the part counts as lost.
const maxPending = 256 << 20

// maxChecksums bounds replica.checksums.
const maxChecksums = 1 << 15

// A replica is an open data folder. shard.mu guards its fields, except db.
type replica struct {
	cursor
	db         *storage.Engine
	from       int64           // offset of the next record to read; below Next while the pending records are read again
	end        int64           // of the feed
	backlog    int64           // the end of the feed when the replica first read it; -1 until then
	rebuilding bool            // transactions are ordered although there is a gap
	snapshot   int64           // feed.Snapshot.Feed of the newest one that was seen
	programs   []*feed.Program // that db has learned
	decoder    feed.Decoder
	order      txn.Order
	writes     writeBarrier
	checksums  map[string]int64 // of recently written states, by name; they save reads of db

	barriers    map[int64]barrier // the barriers waiting in order, by offset
	watched     int64             // offset of the barrier whose age shows that the order is stalled
	isAsked     bool              // the last batch had a question for the shard
	cutSeen     time.Time         // when the replica last read or appended a cut
	lastProcess uint64            // see newID
	// reported has the addresses that have reported their states during a rebuild, up to
	// maxRemembered. It is nil unless a rebuild needs it.
	reported map[string]bool
	// wakes collects the wakes of other shards during a rebuild. They are stored when the rebuild
	// ends, because their listeners may be reported later than the wakes. Once wakes has maxRemembered
	// entries, such a listener must wait until the other shard offers the wake.
	wakes       map[string]time.Time
	rebuiltFrom int64 // the end of the feed when the replica last began a rebuild
}

// isOrdered reports whether the replica applies whole transactions, in their order.
func (r *replica) isOrdered() bool { return r.Gap == "" || r.rebuilding }

// fault returns the error for reads of the replica, or nil.
func (r *replica) fault() error {
	if r.rebuilding {
		return execution.Errorf("Unavailable", "the mirror is being rebuilt")
	}
	if r.Gap != "" {
		return gapError(r.Gap)
	}
	return nil
}

// waitsFor returns nil if the replica has applied everything before a barrier, and otherwise what it waits for.
func (r *replica) waitsFor(barrier int64) error {
	if r.from < barrier {
		return fmt.Errorf("it has read the feed up to offset %d of %d; a Kafka transaction of the engine may be open there", r.from, barrier)
	}
	if t := r.order.Oldest(); t != nil && t.Offsets[0][0] < barrier {
		return fmt.Errorf("a transaction at %s lacks a part: if the engine answers requests, the part is lost, so run `sfc cluster mirror`", t.Parts[0].Name())
	}
	for name, offset := range r.Suspects {
		if offset < barrier && !isID(name) {
			return fmt.Errorf("it checks %s after a failure of the engine", name)
		}
	}
	return nil
}

// isID reports whether an address is that of a request.
func isID(name string) bool { return strings.HasPrefix(name, "/") && !txn.IsProcess(name[1:]) }

// Times of the loop that follows the feed.
const (
	fetchWait = 100 * time.Millisecond
	linger    = 50 * time.Millisecond // between two batches while no read waits, so that they are larger and need fewer syncs
	drainTime = 3 * time.Second       // after which a mirror stops although it lags
)

// step opens the right data folder, or applies the next batch of the feed.
func (s *shard) step(ctx context.Context) error {
	state, err := s.o.Control.Get(ctx)
	if err == nil {
		err = cmp.Or(s.checkCount(state), s.identify(ctx, state))
	}
	if err != nil {
		return err
	}
	s.mu.Lock()
	r, owned, from := s.copy, s.owned, int64(0)
	if r != nil {
		from = r.from
		if newest := state.Of(s.number).Snapshot.Feed; r.snapshot != newest {
			r.snapshot, r.Read = newest, 0
		}
	}
	stale := r == nil || s.isOutdated(r, state)
	s.mu.Unlock()
	switch {
	case r == nil && owned, state.Epoch() == 0:
		s.pause(ctx, fetchWait)
		return nil
	case stale && !owned:
		return s.open(ctx, r, false)
	}
	batch, err := s.o.Feed.Fetch(from, fetchWait)
	if errors.Is(err, kafka.ErrDeleted) && !owned {
		return s.open(ctx, r, true)
	}
	if err == nil {
		err = s.readPrograms(ctx, batch)
	}
	if err != nil {
		return err
	}
	s.mu.Lock()
	if s.copy == r && r.from == from {
		if !s.owned && r.Epoch != s.o.Control.Epoch() {
			s.setGap(r, elsewhere)
		}
		if err = s.apply(r, batch); err == nil {
			err = s.archive(r)
		}
		if err != nil { // the replica is ahead of its folder
			err = errors.Join(err, s.replace(nil))
		}
		s.problem = nil
		s.announce()
	}
	isAsked := r.isAsked || len(r.barriers) > 0 // More questions may follow.
	s.mu.Unlock()
	if len(batch.Records) > 0 && batch.Next >= batch.End && !isAsked {
		s.pause(ctx, linger)
	}
	return err
}

// checkCount returns an error if the number of shards with which this gateway has started differs
// from the deployment's number.
func (s *shard) checkCount(state *feed.State) error {
	if n := state.ShardCount(); n != s.o.Shards && state.Epoch() != 0 {
		return fmt.Errorf("the mirror has %d shards, and this server has started with %d: start it again", n, s.o.Shards)
	}
	return nil
}

// drain applies the transactions that the feed has begun, so that [Mirror.CheckFolder] sees every answered request at the next start. It takes no
// barrier, which would block while Kafka is down, and gives up at the first error.
func (s *shard) drain() {
	ctx, cancel := context.WithTimeout(context.Background(), drainTime)
	defer cancel()
	end := int64(math.MaxInt64)
	for r := s.current(); r != nil && r == s.current() && ctx.Err() == nil && s.step(ctx) == nil; {
		s.mu.Lock()
		end = min(end, r.end)
		done := r.fault() != nil || r.waitsFor(end) == nil
		s.mu.Unlock()
		if done {
			return
		}
	}
}

// pause waits for a time, but not if a read waits.
func (s *shard) pause(ctx context.Context, d time.Duration) {
	select {
	case <-s.hurry:
	case <-time.After(d):
	case <-ctx.Done():
	}
}

// elsewhere is the gap of a mirror that waits for the first snapshot of an epoch.
const elsewhere = "another gateway is rebuilding it, or was interrupted"

// setGap notes a gap, unless there is one.
func (s *shard) setGap(r *replica, why string) {
	// During a restore, the gap is expected, and the snapshot that ends it will follow soon.
	isRestored := why == elsewhere && s.o.Control.Last().Loading()
	if r.Gap == "" && !isRestored {
		s.log.Error("the mirror has a gap, so it answers no queries and schedules no processes: run `sfc cluster mirror`", "reason", why)
	}
	if r.Gap == "" || r.rebuilding {
		r.Gap, r.rebuilding = why, false
	}
}

// An update collects the effects of a batch.
type update struct {
	*shard
	r *replica
	effects
	told []process.Attempts
	err  error
}

// effects are what the transactions since the last commit have done.
type effects struct {
	storage.Update
	writes    map[string]int   // index in Writes, by name
	revisions map[string]int64 // of the processes in Processes, by address

	// The next fields describe writes to other shards.
	changed []*txn.Part        // parts of entities that have subscribers
	awaited []*process.Process // processes for which callers may be waiting
}

func newEffects() effects {
	return effects{Update: storage.Update{Wakes: map[string]time.Time{}}, writes: map[string]int{}}
}

func (s *shard) newUpdate(r *replica) *update {
	return &update{shard: s, r: r, effects: newEffects()}
}

// apply applies a batch of the feed. The caller must hold s.mu.
func (s *shard) apply(r *replica, b kafka.Batch) error {
	if err := s.learn(r); err != nil {
		return err
	}
	if len(r.checksums) > maxChecksums { // only between updates, when db has all writes
		clear(r.checksums)
	}
	if r.backlog < 0 {
		r.backlog = b.End
	}
	r.isAsked = false
	u := s.newUpdate(r)
	for _, record := range b.Records {
		if record.Offset >= r.Next {
			r.Read += int64(len(record.Key) + len(record.Value) + 16)
		} else if _, pending := slices.BinarySearch(r.Pending, record.Offset); !pending {
			continue
		}
		r.from = record.Offset + 1
		u.take(record)
		// Apply transactions early, because the commit at a barrier stores all pending offsets, which
		// should be few.
		if len(r.barriers) > 0 {
			r.order.Drain(u.transaction)
		}
	}
	r.from, r.end = b.Next, b.End
	r.order.Drain(u.transaction)
	if r.order.Size() > maxPending {
		s.setGap(r, "a transaction at "+r.order.Oldest().Parts[0].Name()+" has lacked a part for too long")
	}
	if !r.isOrdered() {
		u.flush()
	}
	u.commit()
	for _, a := range u.told {
		if a.Count == hasten {
			go func() { _ = s.leader.Hasten(s.left, a.Process) }() // it only fails when the term ends
		} else if p, err := r.db.Process(a.Process); err == nil {
			s.attempts.update(p.ID, p, a)
		}
	}
	return u.err
}

// commit stores the effects so far. If none of them belongs to this shard, commit does not store
// the cursor either, so a restart reads the same records again.
func (u *update) commit() {
	if len(u.Writes)+len(u.Records)+len(u.Processes)+len(u.Erased)+len(u.Wakes) > 0 {
		u.err = u.store()
	}
	for _, p := range u.changed {
		u.Changed(u.m.types[p.Type], p.Key)
	}
	for _, p := range u.awaited {
		if u.r.fault() == nil {
			u.waiters.Stored(p)
		}
	}
	u.effects = newEffects()
}

// take processes a record of the feed.
func (u *update) take(record kafka.Record) {
	r := u.r
	if record.Aborted {
		if u.o.Lossy {
			u.suspectAborted(record)
		}
		return
	}
	if len(record.Value) == 0 {
		u.takeBarrier(record)
		return
	}
	if a, ok := feed.AttemptsIn(record); ok {
		u.told = append(u.told, a)
	}
	p, offsets, err := r.decoder.Decode(record)
	switch {
	case err != nil:
		u.setGap(r, err.Error())
	case p == nil:
	case p.Epoch == r.Epoch, p.Access == txn.Erased:
		r.order.Add(p, offsets...)
	case p.Access == txn.Written || p.Record != nil: // its transaction was decided in another epoch, so it may never be complete
		if !r.rebuilding {
			u.setGap(r, p.Name()+" was written under another feed")
		}
		p.Of = 1
		r.order.Add(p, offsets...)
	}
}

// suspectAborted adds the address of an aborted record to the suspects, if the address belongs to
// this shard. The id of the record's request also becomes a suspect here, even if the id belongs to
// another shard, because only this shard learns whether the engine has kept the step.
func (u *update) suspectAborted(record kafka.Record) {
	name := string(record.Key)
	if ty, key, _ := strings.Cut(name, "/"); !u.has(ty, key) {
		return
	}
	u.suspect(name, record.Offset)
	if p, _, _ := new(feed.Decoder).Decode(record); p != nil && p.Record != nil && p.Record.Method != "" {
		u.suspect("/"+p.ID, record.Offset)
	}
}

func (u *update) suspect(name string, offset int64) {
	if u.r.Suspects == nil {
		u.r.Suspects = map[string]int64{}
	}
	u.r.Suspects[name] = offset
}

// flush applies all pending parts in the order of the feed, whether their transactions are complete or not.
func (u *update) flush() {
	var parts []*txn.Transaction
	for _, t := range u.r.order.Pending() {
		for i, p := range t.Parts {
			parts = append(parts, &txn.Transaction{Parts: []*txn.Part{p}, Offsets: t.Offsets[i : i+1]})
		}
	}
	slices.SortFunc(parts, func(a, b *txn.Transaction) int { return cmp.Compare(a.Offsets[0][0], b.Offsets[0][0]) })
	u.r.order = txn.Order{}
	for _, t := range parts {
		u.transaction(t)
	}
}

// transaction adds the effects of a transaction to the update. It gets a position in the history if it has written or is recorded.
func (u *update) transaction(t *txn.Transaction) {
	first := t.Parts[0]
	if first.Key == barrierKey && first.Type == "" {
		u.pass(t.Offsets[0][0])
		return
	}
	if u.o.Shards > 1 {
		u.r.Cut = u.r.Cut.Passed()
	}
	u.r.observe(t)
	var record execution.Record
	var written []string
	var processes []int // indexes of parts
	for i, p := range t.Parts {
		switch {
		case p.Access == txn.Read:
		case p.Type == "" && txn.IsProcess(p.Key):
			processes = append(processes, i)
		case p.Type == "":
		case u.has(p.Type, p.Key):
			u.write(p, t.Offsets[0][0])
		default:
			u.passOver(p)
		}
		if p.Access == txn.Written && p.Type != "" {
			written = append(written, p.Name())
		}
		if x := p.Record; x != nil && (p.Type != "" || !txn.IsProcess(p.Key)) {
			record = execution.Record{
				Time: x.Time, Method: x.Method, Entity: x.Entity, Caller: x.Caller, Arguments: x.Arguments,
				Response: execution.Response{ID: x.ID, Result: x.Result, Err: x.Answer().Error, Changed: x.Changed},
			}
		} else if p.ID != "" {
			record.ID, record.Time = p.ID, p.Time
		}
	}
	// Sorting by address gives the order in which the processes were started.
	slices.SortFunc(processes, func(a, b int) int { return strings.Compare(t.Parts[a].Key, t.Parts[b].Key) })
	for _, i := range processes {
		p := t.Parts[i]
		id := u.newID(p, t.Offsets[i][0])
		if u.has("", p.Key) {
			u.writeProcess(p, id, t.Offsets[0][0])
		} else {
			u.passOver(p)
			u.noteWake(p, t.Offsets[i][0])
		}
	}
	if first.Access == txn.Reported && u.r.reported != nil && len(u.r.reported) < maxRemembered && u.has(first.Type, first.Key) {
		u.r.reported[first.Name()] = true
	}
	switch {
	// An erasure applies to every shard, because each may have old values in its files.
	case first.Access == txn.Erased:
		u.Erased = append(u.Erased, first.Key)
		return
	case !u.has("", record.ID):
		return
	case first.Access == txn.Reported:
		if known, err := u.r.db.Used(record.ID); known || record.ID == "" {
			u.err = errors.Join(u.err, err)
			return
		}
	case record.Method == "" && (written == nil || record.ID == ""):
		return
	case record.Method == "" || len(written) > txn.MaxChanged: // an answer names only some, and an erasure needs all
		record.Changed = written
	}
	u.applied.Add(1)
	unordered := first.Access == txn.Reported || first.Epoch != u.r.Epoch || !u.r.isOrdered()
	u.Records = append(u.Records, storage.Record{Record: record, Unordered: unordered})
}

// write adds the state in a part to the update, and compares the state that it replaces with the mirror's.
func (u *update) write(p *txn.Part, offset int64) {
	r, name := u.r, p.Name()
	w := storage.Write{Type: &runner.EntityType{Name: p.Type, IntKey: p.IntKey}, Key: p.Key, State: p.Value}
	before, known := r.checksums[name]
	if !known {
		state, err := r.db.Stored(w.Type, w.Key)
		before, u.err = txn.Checksum(state), errors.Join(u.err, err)
	}
	r.checksums[name] = txn.Checksum(p.Value)
	if i, ok := u.writes[name]; ok {
		u.Writes[i] = w
	} else if before != 0 || p.Value != nil { // otherwise the key may not even be valid
		u.writes[name], u.Writes = len(u.Writes), append(u.Writes, w)
	}
	u.compare(p, before, offset)
}

// writeProcess is like write, for the part of a process. newID is from [update.newID].
func (u *update) writeProcess(p *txn.Part, newID uint64, offset int64) {
	before, ok := u.revisions[p.Key]
	if !ok {
		stored, err := u.r.db.ProcessAt(p.Key)
		before, u.err = txn.Revision(stored), errors.Join(u.err, err)
	}
	w := storage.ProcessWrite{Address: p.Key, NewID: newID}
	if p.Value != nil && json.Unmarshal(p.Value, &w.Process) != nil || p.Value == nil && p.Record != nil && json.Unmarshal(p.Record.Arguments, &w.Ended) != nil {
		u.setGap(u.r, "the feed has a process that cannot be read")
		return
	}
	if u.revisions == nil {
		u.revisions = map[string]int64{}
	}
	if w.Process != nil {
		w.Process.ID = 0 // a loaded process has the one from its backup
	}
	u.revisions[p.Key], u.Processes = txn.Revision(w.Process), append(u.Processes, w)
	u.compare(p, before, offset)
}

// compare checks a part against what the mirror has had at its address: the checksum of a state, or the revision of a process.
func (u *update) compare(p *txn.Part, before, offset int64) {
	r, name := u.r, p.Name()
	if before != p.Before && r.Gap == "" && u.err == nil {
		u.setGap(r, "the feed lacks a change of "+name)
	}
	if since, ok := r.Suspects[name]; ok && p.Access == txn.Reported && offset > since && r.isOrdered() {
		delete(r.Suspects, name)
	}
}

// store writes the update to the folder, with the cursor.
func (u *update) store() error {
	r := u.r
	rest, _ := slices.BinarySearch(r.Pending, r.from) // these have not been read again yet
	r.Pending = append(r.decoder.Offsets(), r.Pending[rest:]...)
	for _, t := range r.order.Pending() {
		r.Pending = append(r.Pending, slices.Concat(t.Offsets...)...)
	}
	slices.Sort(r.Pending)
	r.Next = max(r.Next, r.from)
	if r.Gap == "" && !slices.ContainsFunc(slices.Collect(maps.Keys(r.Suspects)), func(name string) bool { return !isID(name) }) {
		r.Suspects = nil // all entities are as they should be, so the engine has rolled back
	}
	var err error
	if u.Cursor, err = json.Marshal(r.cursor); err != nil || u.err != nil {
		return errors.Join(err, u.err)
	}
	if u.o.Shards > 1 {
		u.LastProcess = r.lastProcess
	}
	u.archiver.Follow(u.progress(r))
	if r.fault() == nil {
		err = u.leader.Apply(r.db, u.Update)
	} else { // neither a scheduler nor a restore must act on it
		u.archiver.Suspend()
		err = r.db.Apply(u.Update)
	}
	if err != nil {
		return err
	}
	if len(u.Erased) > 0 && u.o.Erased != nil {
		u.o.Erased()
	}
	for _, w := range u.Writes {
		u.Changed(u.m.types[w.Type.Name], w.Key)
	}
	for _, w := range u.Processes {
		u.attempts.update(w.ID, w.Process)
		if r.fault() == nil {
			u.waiters.Stored(cmp.Or(w.Process, w.Ended))
		}
	}
	return nil
}

// save stores the cursor of a replica. The caller must hold s.mu.
func (s *shard) save(r *replica) error { return s.newUpdate(r).store() }
