// This file runs the parts of a request separately: as compiled code and as plain Go, with and without the engine.

package bench

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/backends/bench/plan/ledger"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/runner"
)

// Each part of a document has a text of textLength bytes, and takes about partLength bytes in the encoded state.
const (
	textLength = 100
	partLength = 118
)

// Keys of the entities of a trial.
const (
	documentKey = "document"
	journalKey  = "journal"
)

// A trial has three copies of a document and its journal: in an engine, in a minimal store in memory, and as plain Go
// objects.
type trial struct {
	*app
	ctx    context.Context
	engine *inProcess
	closer *storage.Engine
	db     *pebble.DB // for store
	held   held
	turn   int
	texts  []string
	parts  int

	document *ledger.Document
	journal  *ledger.Journal

	documentBytes, journalBytes []byte
}

func (a *app) newTrial(ctx context.Context, dir string, size int) (*trial, error) {
	t := &trial{app: a, ctx: ctx, parts: size / partLength, held: held{}}
	r := rand.New(rand.NewPCG(a.plan.Seed, uint64(size)))
	for range 64 {
		t.texts = append(t.texts, randomText(r, textLength))
	}
	t.document, t.journal = ledger.NewDocument(documentKey, t.parts, t.texts[0]), ledger.NewJournal(journalKey)
	fns := a.functions
	for fn, args := range map[*runner.Func][]any{
		fns.newDocument: {documentKey, t.parts, t.texts[0]}, fns.newJournal: {journalKey},
	} {
		if err := t.direct(fn, "", frame(fn, args...)); err != nil {
			return nil, err
		}
	}
	if err := t.encode(); err != nil {
		return nil, err
	}
	// The parts are measured with the whole state, as in the paper. So the engine must not store it in pages, and touch only one.
	e, err := storage.Open(filepath.Join(dir, "engine"), a.program, a.text, storage.Options{PageSize: 1 << 30})
	if err != nil {
		return nil, err
	}
	t.engine, t.closer = &inProcess{e, fns, a.records}, e
	err = errors.Join(
		t.engine.create(ctx, fns.newDocument, documentKey, t.parts, t.texts[0]),
		t.engine.create(ctx, fns.newJournal, journalKey),
	)
	if err != nil {
		return nil, errors.Join(err, e.Close())
	}
	o, err := databaseOptions(filepath.Join(dir, "engine"))
	if err == nil {
		t.db, err = pebble.Open(filepath.Join(dir, "bare"), o)
	}
	if err != nil {
		return nil, errors.Join(err, e.Close())
	}
	return t, nil
}

func (t *trial) close() error { return errors.Join(t.closer.Close(), t.db.Close()) }

// next returns the part that the next edit replaces, and its new text.
func (t *trial) next() (part int, text string) {
	t.turn++
	return t.turn % t.parts, t.texts[t.turn%len(t.texts)]
}

// whole sends a request to the engine, which runs it and stores its effects.
func (t *trial) whole() error {
	part, text := t.next()
	fn := t.functions.editNoted
	out := t.engine.exec.Call(t.ctx, gateway.Request{ID: newID(), Func: fn, Key: documentKey, Frame: frame(fn, part, text, journalKey)})
	if out.Err != nil {
		return out.Err
	}
	return nil
}

// split runs a request in which the document calls its journal. It does not use the engine, but only the compiled code
// and package runner, on states in memory.
func (t *trial) split() error {
	part, text := t.next()
	fn := t.functions.editNoted
	return t.direct(fn, documentKey, frame(fn, part, text, journalKey))
}

func (t *trial) plainSplit() error {
	part, text := t.next()
	t.document.EditNoted(part, text, t.journal)
	return nil
}

// single runs a request in which the document calls no other entity. It does not use the engine, but only the compiled
// code and package runner, on states in memory.
func (t *trial) single() error {
	part, text := t.next()
	fn := t.functions.edit
	return t.direct(fn, documentKey, frame(fn, part, text))
}

func (t *trial) plainSingle() error {
	part, text := t.next()
	t.document.Edit(part, text)
	return nil
}

func (t *trial) direct(fn *runner.Func, key string, f runner.Frame) error {
	out := runner.Direct(t.program, t.held, runner.Limits{}, runner.Call{
		Func: fn, Key: key, Frame: f, Request: runner.Request{ID: "trial", Time: time.Unix(0, 0).UTC()},
	})
	if out.Err != nil {
		return fmt.Errorf("%s: %w", fn.Name, &out.Err.Error)
	}
	return nil
}

// codec does all the encoding and decoding that the engine does for a request. The engine decodes the document for each
// request and encodes it after each change. The journal consists of scalars, so it is only encoded.
func (t *trial) codec() error {
	part, text := t.next()
	fn := t.functions.editNoted
	if _, err := t.program.EncodeFrame(frame(fn, part, text, journalKey)); err != nil {
		return err
	}
	if _, err := t.program.DecodeState(t.functions.newDocument.Creates, t.documentBytes); err != nil {
		return err
	}
	return t.encode()
}

func (t *trial) encode() (err error) {
	limit := runner.Limits{}.OrDefault().State
	encode := func(ty *runner.EntityType) []byte {
		b, fail := t.program.EncodeState(ty, t.held[ty], limit)
		err = errors.Join(err, fail)
		return b
	}
	t.documentBytes, t.journalBytes = encode(t.functions.newDocument.Creates), encode(t.functions.newJournal.Creates)
	return err
}

// store writes and syncs as much as the engine does for a request: both states, and an entry of the history.
func (t *trial) store() error {
	t.turn++
	b := t.db.NewBatch()
	err := errors.Join(
		b.Set([]byte(documentKey), t.documentBytes, nil), b.Set([]byte(journalKey), t.journalBytes, nil),
		b.Set(fmt.Appendf(nil, "history %d", t.turn), make([]byte, 250), nil),
		b.Set(fmt.Appendf(nil, "request %d", t.turn), make([]byte, 8), nil),
		b.Commit(pebble.Sync),
	)
	return errors.Join(err, b.Close())
}

// held is a store that contains one entity of each type. It keeps decoded states and makes no copies, so that almost
// all of the time is spent in the compiled code and package runner.
type held map[*runner.EntityType]any

// Load returns the only entity of the type ty.
func (h held) Load(ty *runner.EntityType, _ string) (any, error) { return h[ty], nil }

// SaveUndo does nothing.
func (held) SaveUndo(*runner.EntityType, string, any) {}

// Commit keeps the new states.
func (h held) Commit(changes []runner.Change, _ int) error {
	for _, c := range changes {
		h[c.Type] = c.State
	}
	return nil
}

// Abort does nothing: no request of a trial fails.
func (held) Abort() {}
