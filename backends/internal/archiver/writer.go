// This file stamps the batches of one engine, which makes them a timeline.

package archiver

import (
	"cmp"
	"encoding/json"
	"errors"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/internal/data/archive"
)

// A CommitFunc passes a batch to [Recorder.Commit], directly or through the replicated log. After an error, all later calls must fail.
type CommitFunc func(*pebble.Batch, *pebble.WriteOptions) error

// A Writer is the way of all batches of an engine. Its timeline begins with its first commit.
type Writer struct {
	r        *Recorder
	commit   CommitFunc
	progress progressState
	shipping sync.Mutex    // held while commits are uploaded
	filled   chan struct{} // has a token if the spool has a complete file

	mu        sync.Mutex // held during a commit; it is locked before r.mu
	lineage   archive.Lineage
	memory    memory
	listed    time.Time // when the clock in memory was last read, or when the writer was created
	upload    *upload   // nil unless the writer is started
	suspended bool
	skips     bool   // the next commit skips a position
	unsent    int64  // bytes since the last token in filled
	sent      uint64 // the erasures up to this position are uploaded
	forgotten uint64 // and up to this one deleted from the database
}

// NewWriter returns the writer of an engine. The previous writer must be closed.
func (r *Recorder) NewWriter(commit CommitFunc) *Writer {
	w := &Writer{r: r, commit: commit, filled: make(chan struct{}, 1), listed: time.Now()}
	if r.a != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		w.progress.begin(r.stamp, cmp.Or(r.spool.oldest(r.stamp.Shipped), archive.Now()))
		r.a.writer.Store(w)
	}
	return w
}

// A Note says what is special about a batch.
type Note struct {
	Idle   bool             // a restore does not need it, because it only moves the clock
	Erased []archive.Digest // the entities whose erasure it completes
}

// Commit commits a batch.
func (w *Writer) Commit(b *pebble.Batch, o *pebble.WriteOptions, note Note) error {
	if w.r.a == nil {
		return w.commit(b, o)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.stampAndCommit(b, note)
}

// maxSkew is how far the clock may go back, as at a failover, while the times of commits still grow. Beyond it, a position is skipped.
const maxSkew = time.Minute

// stampAndCommit implements Commit. The caller must hold w.mu.
func (w *Writer) stampAndCommit(b *pebble.Batch, note Note) error {
	w.r.mu.Lock()
	before, exact, from := w.r.stamp.Point, w.r.isExact(), w.r.origin
	w.r.mu.Unlock()
	p, lineage := before, w.lineage
	var err error
	if !note.Idle || !exact {
		p.Time, p.Offset = archive.Now(), cmp.Or(w.r.a.offset.Load(), p.Offset)
		setBack := before.Time.Sub(p.Time) > maxSkew
		if !setBack {
			p.Time = max(p.Time, before.Time+1)
		}
		if lineage.ID() == 0 {
			lineage, err = w.fork(b, before, from, archive.Branch{First: before.Position + 1, Began: p.Time, After: before.Time, Changed: !exact})
		}
		p.Timeline, p.Position = lineage.ID(), before.Position+1
		if !exact || setBack || w.skips {
			p.Position++
			w.skips = false
		}
		err = errors.Join(err, w.noteErasures(b, p, lineage.Key, note.Erased))
	}
	if err := errors.Join(err, b.Set(keyStamp, stamp{p, w.progress.get().shipped.Position}.encode(), nil)); err != nil {
		return err
	}
	w.unsent += int64(b.Len())
	if err := w.commit(b, pebble.Sync); err != nil {
		return err
	}
	w.lineage = lineage
	w.progress.update(func(s *positions) { s.committed = p })
	if w.unsent >= w.r.spool.fileSize() {
		w.unsent = 0
		wake(w.filled)
	}
	return nil
}

// fork adds to b the start of the new timeline child, which follows the commit named by before. The
// caller must hold w.mu.
func (w *Writer) fork(b *pebble.Batch, before archive.Point, from origin, child archive.Branch) (archive.Lineage, error) {
	l, m, err := recall(w.r.db, before)
	if err != nil {
		return l, err
	}
	child.Copied = from.isNew || from.isCopy
	l = l.Fork(child)
	child.ID = l.ID()
	w.memory = from.memoryAfter(m, child, w.r.role)
	text, err := json.Marshal(l)
	return l, errors.Join(err, b.Set(keyLineage, text, nil), w.memory.addTo(b))
}

// recall returns the memory, and when its clock was read.
func (w *Writer) recall() (memory, time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.memory, w.listed
}

// noteErasures adds the erasures of the commit p to b, and deletes those that are uploaded.
func (w *Writer) noteErasures(b *pebble.Batch, p archive.Point, key string, erased []archive.Digest) (err error) {
	if w.forgotten < w.sent {
		err = b.DeleteRange(erasureKey(w.forgotten), erasureKey(w.sent+1), nil)
		w.forgotten = w.sent
	}
	if len(erased) == 0 {
		return err
	}
	value := stamp{Point: p}.encode()
	for _, d := range erased {
		value = append(value, d.Hash(key)...)
	}
	return errors.Join(err, b.Set(erasureKey(p.Position), value, nil))
}

// touch makes a commit without changes. The caller must hold w.mu.
func (w *Writer) touch() error {
	b := w.r.db.NewBatch()
	return errors.Join(w.stampAndCommit(b, Note{}), b.Close())
}

func (w *Writer) start(source string) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.upload != nil {
		return nil
	}
	w.suspended = false
	if err := w.touch(); err != nil {
		return err
	}
	a := w.r.a
	w.upload = startUpload(w, archive.Header{
		Lineage: w.lineage, Program: a.Program.ID, Version: a.Program.Version, Retention: a.Retention,
		Source: source, Choice: w.memory.Choice,
	})
	return nil
}

func (w *Writer) suspend() {
	if w == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.skips, w.suspended = w.skips || !w.suspended, true
	w.stop()
}

// Close must follow the last commit. The upload continues for a while; see [Recorder.Close].
func (w *Writer) Close() {
	if w.r.a == nil {
		return
	}
	w.r.a.writer.CompareAndSwap(w, nil)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.stop()
}

// stop ends the upload at the last commit. The caller must hold w.mu.
func (w *Writer) stop() {
	if w.upload != nil {
		w.upload.stopAt(w.progress.get().committed.Position)
		w.upload = nil
	}
}

func wake(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
