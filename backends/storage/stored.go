// This file checks a program against the older programs whose states are in a data folder.

package storage

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/backends/internal/rollback"
	"github.com/stateful-entities/sfc/backends/storage/internal/database"
	"github.com/stateful-entities/sfc/internal/compile/typenames"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
)

// An upgrade does not convert stored states. A newer program decodes an old state when a request uses the entity, and
// encodes it in its own form when it writes it. So a folder may contain states of every program that ever opened it,
// and a new program is compared with all of them.
//
// Changes that make stored states unreadable, or readable with a wrong meaning, are refused. Breaking changes of
// function signatures are only logged, since nothing stored depends on them: recorded responses are returned as they
// were, and recorded arguments are neither shown nor compared once the function's parameters have changed.

// layoutVersion is the version of the database's layout. Version 2 has no pages, and version 3 has no capacities, no names of
// package variables and no numbers of migrations in its values. The engine can read both.
const (
	layoutVersion       = 4
	oldestLayoutVersion = 2
)

// checkLayout returns an error if the engine cannot read the layout of a database.
func (s *stored) checkLayout() error {
	if s.Layout < oldestLayoutVersion || s.Layout > layoutVersion {
		return fmt.Errorf("its layout is version %d; this engine knows the versions %d to %d", s.Layout, oldestLayoutVersion, layoutVersion)
	}
	return nil
}

// A stored is the record of a program in a data folder.
type stored struct {
	Layout  int             `json:"layout"`
	ID      string          `json:"id"`
	Version int             `json:"version"`
	Number  int             `json:"number"` // counts the programs that have opened the folder, from 1; see also writerNumber
	IR      json.RawMessage `json:"ir"`
	// Hash is what the program puts into its processes. Earlier releases did not record it.
	Hash     string `json:"hash,omitempty"`
	Deployed int    `json:"deployed,omitempty"` // see [Writer]
	// Params identifies the parameters of each function. Only the newest program has it.
	Params map[string]params `json:"params,omitempty"`
	// Absent has types of which no state held a value in an interface after this program had been replaced. Later programs may store values
	// of other types under the same names.
	Absent []string `json:"absent,omitempty"`

	program *ir.Program // IR, decoded
}

// params identifies the names and types of a function's parameters, so that the engine notices when they change.
type params struct {
	Form  string `json:"form"`
	Since int    `json:"since"` // number of the first program with this form
}

// checkSchema records p as the program of the database and returns the record. It returns an error if the database belongs
// to another program, or contains states that p cannot read. The same holds for processes, unless these are held.
func checkSchema(db *database.DB, commit commitFunc, p *runner.Program, text []byte, held bool, o Options) (*stored, error) {
	before, err := readStored(db, keyProgram)
	if err != nil {
		return nil, err
	}
	if before != nil {
		if err := before.checkLayout(); err != nil {
			return nil, err
		}
	}
	if before != nil && before.ID != p.ID {
		return nil, fmt.Errorf("it holds the states of program %q, not of %q: give another folder with --data, or delete them with `sfc run --fresh`; "+
			"if the package has only moved, say //sfc:was %[1]s above its package clause", before.ID, p.ID)
	}
	b := db.NewBatch()
	defer b.Close()
	if before != nil && bytes.Equal(compact(before.IR), compact(text)) {
		if before.Layout != layoutVersion {
			before.Layout = layoutVersion
			if err := put(b, keyProgram, before); err != nil {
				return nil, err
			}
		}
		if err := before.adopt(db, b, p, held, o.Log); err != nil || b.Empty() {
			return before, err
		}
		return before, commit(b, pebble.Sync)
	}
	now := &stored{Layout: layoutVersion, ID: p.ID, Version: p.Version, Number: 1, IR: text, Hash: p.Hash}
	if err := now.decode(); err != nil {
		return nil, err
	}
	if before != nil {
		now.Number = before.Number + 1
		if err := replace(db, b, p, before, now, o); err != nil {
			return nil, err
		}
		if err := now.adopt(db, b, p, held, o.Log, before); err != nil {
			return nil, err
		}
	}
	if before == nil {
		now.Params = paramsOf(now, nil)
		if err := b.Set(keyAdopted, number(uint64(now.Number)), nil); err != nil {
			return nil, err
		}
	}
	if err := put(b, keyProgram, now); err != nil {
		return nil, err
	}
	if err := commit(b, pebble.Sync); err != nil || before != nil {
		return now, err
	}
	// The first log of a new database has an old format, in which damage looks like a torn write. The flush ends that
	// log, so that it contains nothing but this batch.
	return now, db.Flush()
}

// adopt adds the processes of earlier programs to the batch b, in the form of the program s, unless they are held. more has programs that
// may have written some, besides s and those that the database keeps as older ones.
func (s *stored) adopt(db pebble.Reader, b *pebble.Batch, p *runner.Program, held bool, log *slog.Logger, more ...*stored) error {
	if held {
		return nil
	}
	adopted, err := getNumber(db, keyAdopted)
	if err != nil || adopted == uint64(s.Number) {
		return err
	}
	if some, err := hasKeys(db, []byte{prefixProcess}, []byte{prefixProcess + 1}); err != nil || !some { // decoding programs takes long
		return cmp.Or(err, b.Set(keyAdopted, number(uint64(s.Number)), nil))
	}
	if err := s.decode(); err != nil {
		return err
	}
	older, err := olderPrograms(db)
	if err != nil {
		return err
	}
	if older, err = withWriters(db, append(older, more...)); err != nil {
		return err
	}
	return adoptProcesses(db, b, p, older, s, log)
}

// replace checks whether a new program can replace the previous one. It returns an error if the new program cannot read
// the stored states, and logs what has changed. If the form of states has changed, replace adds a record of the
// previous program to the batch b, because later programs must be compared with that program too. It also adds the migration of what the
// first release has stored (migrate.go). p is the generated code of now.
func replace(db pebble.Reader, b *pebble.Batch, p *runner.Program, before, now *stored, o Options) error {
	log := o.Log
	if err := before.decode(); err != nil {
		return err
	}
	older, err := olderPrograms(db)
	if err != nil {
		return err
	}
	all := append(older, before, now)
	if err := recoverHashes(db, b, all[:len(all)-1]); err != nil {
		return err
	}
	entities, err := storedTypes(db, all)
	if err != nil {
		return err
	}
	programs := make([]*ir.Program, len(all))
	for i, s := range all {
		programs[i] = s.program
	}
	m, err := newMigration(p, all, typenames.Upgrade(programs...))
	if err != nil {
		return err
	}
	allowFormerDrops(all, entities)
	now.Params = paramsOf(now, before)
	var failed error
	holds := func(i int, name string) bool {
		s := all[i]
		if slices.Contains(s.Absent, name) {
			return false
		}
		found, err := holdsType(db, m.storedAs(i, name))
		if err == nil && !found {
			s.Absent, s.Params = append(s.Absent, name), nil
			err = put(b, olderKey(s.Number), s)
		}
		failed = cmp.Or(failed, err)
		return found
	}
	back := rollback.Check{Program: p, Accept: o.AcceptLoss}
	noted, refusal := back.Allow(programs, entities, statesIn(db, p), func() error { return ir.CheckStates(programs, entities, holds) })
	if err := cmp.Or(failed, refusal); err != nil {
		return err
	}
	tell(before, now, log)
	for i, text := range noted {
		all[i].IR, all[i].Params = text, nil
		if err := put(b, olderKey(all[i].Number), all[i]); err != nil {
			return err
		}
	}
	if err := m.write(db, b, log); err != nil {
		return err
	}
	if err := prunePrograms(db, b, all); err != nil {
		return err
	}
	processes, err := hasKeys(db, []byte{prefixProcess}, []byte{prefixProcess + 1})
	if err != nil {
		return err
	}
	cursor, err := get(db, keyCursor) // a mirror may yet receive processes of the previous program
	if err != nil {
		return err
	}
	if processes = processes || cursor != nil && StartsProcesses(before.IR); processes || ir.StatesDiffer(before.program, now.program) {
		before.Params = nil
		return put(b, olderKey(before.Number), before)
	}
	return nil
}

func (s *stored) decode() (err error) {
	if s.program, err = ir.Decode(s.IR, "program.ir.json"); err != nil {
		return fmt.Errorf("the IR of version %d of the program: %w", s.Version, err)
	}
	return nil
}

func readStored(r pebble.Reader, key []byte) (*stored, error) {
	b, err := get(r, key)
	if b == nil || err != nil {
		return nil, err
	}
	s := &stored{}
	if err := json.Unmarshal(b, s); err != nil {
		return nil, fmt.Errorf("the stored program: %w", err)
	}
	return s, nil
}

// olderPrograms returns the older programs that may have written some of the states, oldest first.
func olderPrograms(db pebble.Reader) ([]*stored, error) {
	return programsIn(db, []byte{prefixProgram}, []byte{prefixProgram + 1})
}

// programsIn returns the programs with keys in [from, end).
func programsIn(db pebble.Reader, from, end []byte) (list []*stored, err error) {
	it, err := db.NewIter(&pebble.IterOptions{LowerBound: from, UpperBound: end})
	if err != nil {
		return nil, err
	}
	defer it.Close()
	for ok := it.First(); ok; ok = it.Next() {
		s := &stored{}
		if err := json.Unmarshal(it.Value(), s); err != nil {
			return nil, fmt.Errorf("a stored program: %w", err)
		}
		if err := s.decode(); err != nil {
			return nil, err
		}
		list = append(list, s)
	}
	return list, it.Error()
}

func olderKey(number int) []byte {
	return binary.BigEndian.AppendUint64([]byte{prefixProgram}, uint64(number))
}

func put(b *pebble.Batch, key []byte, s *stored) error {
	text, err := json.Marshal(s)
	if err != nil {
		return fmt.Errorf("the program's IR: %w", err)
	}
	return b.Set(key, text, nil)
}

// compact returns JSON as [put] stores it: without insignificant space, and with escapes for <, > and &. It returns other text as it is.
func compact(text []byte) []byte {
	b, err := json.Marshal(json.RawMessage(text))
	if err != nil {
		return text
	}
	return b
}

// tell logs the differences between the previous version of the program and the current one. It omits breaking changes
// outside of functions: [ir.CheckStates] refuses those that matter.
func tell(old, now *stored, log *slog.Logger) {
	for _, c := range ir.Diff(old.program, now.program) {
		switch {
		case c.Compatible:
			log.Info("the program has changed", "since", old.Version, "where", c.Where, "what", c.What)
		case strings.HasPrefix(c.Where, "function "):
			log.Warn("the program has changed: clients of the version before will notice", "since", old.Version, "where", c.Where, "what", c.What)
		}
	}
}

// storedTypes returns the names of the entity types that have entities in the database. It only looks for types that the
// given programs declare.
func storedTypes(db pebble.Reader, programs []*stored) ([]string, error) {
	var names []string
	for _, p := range programs {
		for _, e := range p.program.Entities {
			if slices.Contains(names, e.Name) {
				continue
			}
			some, err := hasEntities(db, e.Name)
			if err != nil {
				return nil, err
			}
			if some {
				names = append(names, e.Name)
			}
		}
	}
	return names, nil
}

func hasEntities(db pebble.Reader, ty string) (bool, error) {
	return hasKeys(db, typePrefix(ty), typeEnd(ty))
}

// holdsType reports whether a state may have a value of one of the named types in an interface. It reads all states. Pages contain no interfaces.
func holdsType(db pebble.Reader, names []string) (found bool, err error) {
	it, err := db.NewIter(&pebble.IterOptions{LowerBound: []byte{prefixEntity}, UpperBound: []byte{prefixEntity + 1}})
	if err != nil {
		return false, err
	}
	for ok := it.First(); ok && !found; ok = it.Next() {
		found = mayHold(it.Value(), names)
	}
	return found, errors.Join(it.Error(), it.Close())
}

// statesIn returns the states in a database whose entity types the program has.
func statesIn(db pebble.Reader, p *runner.Program) rollback.States {
	return func(visit func(string, []byte, runner.Pages)) error {
		for _, ty := range p.Types {
			prefix := typePrefix(ty.Name)
			it, err := db.NewIter(&pebble.IterOptions{LowerBound: prefix, UpperBound: typeEnd(ty.Name)})
			if err != nil {
				return err
			}
			for ok := it.First(); ok; ok = it.Next() {
				key, _ := keyText(ty, it.Key()[len(prefix):]) // with a wrong key, no page is found
				visit(ty.Name, it.Value(), viewPages{db, ty, key})
			}
			if err := errors.Join(it.Error(), it.Close()); err != nil {
				return err
			}
		}
		return nil
	}
}

// hasKeys reports whether the database has keys in [from, end).
func hasKeys(db pebble.Reader, from, end []byte) (bool, error) {
	it, err := db.NewIter(&pebble.IterOptions{LowerBound: from, UpperBound: end})
	if err != nil {
		return false, err
	}
	some := it.First()
	return some, errors.Join(it.Error(), it.Close())
}

// paramsOf returns the parameters of a new program's functions, for the field Params of its record. It also includes
// functions that only earlier programs had. The parameter before is the record of the previous program, or nil.
func paramsOf(now, before *stored) map[string]params {
	all := map[string]params{}
	if before != nil { // keep removed functions: they may come back
		maps.Copy(all, before.Params)
	}
	types := typesOf(now.program)
	for _, f := range now.program.Funcs {
		form := formOf(now.program, f, types)
		old, ok := all[f.Name]
		switch {
		case !f.Exported:
		case ok && (old.Form == form || sameParams(before.program, now.program, f)):
			all[f.Name] = params{form, old.Since}
		default:
			all[f.Name] = params{form, now.Number}
		}
	}
	return all
}

// sameParams reports whether the function f of the program now encodes its arguments as it did in the program before. Unlike [formOf], it
// ignores the types that the arguments cannot contain, and those that only one program has: which of these a program declares depends on the
// release that has compiled it.
func sameParams(before, now *ir.Program, f *ir.Func) bool {
	old := before.Func(f.Name)
	if old == nil || !old.Exported || !slices.EqualFunc(old.Params, f.Params, func(a, b *ir.Local) bool { return a.Name == b.Name && a.Type.Equal(b.Type) }) {
		return false
	}
	seen := map[string]bool{}
	var changed func(t *ir.Type) bool
	changed = func(t *ir.Type) bool {
		if t == nil || seen[t.String()] {
			return false
		}
		seen[t.String()] = true
		if ir.IsInterface(now, t) && slices.ContainsFunc(now.Types, func(d *ir.TypeDef) bool {
			return now.Entity(d.Name) == nil && changed(ir.NamedType(d.Name))
		}) {
			return true
		}
		was, is := before.Type(t.Name), now.Type(t.Name)
		if t.Kind != ir.NamedKind || was == nil || is == nil {
			return changed(t.Key) || changed(t.Elem)
		}
		return typeForm(was) != typeForm(is) || changed(is.Is) || slices.ContainsFunc(is.Struct, func(f *ir.FieldDef) bool { return changed(f.Type) })
	}
	return !slices.ContainsFunc(f.Params, func(l *ir.Local) bool { return changed(l.Type) })
}

// formOf returns a hash of the names and types of a function's parameters. Unless all these types are plain, the hash
// also covers the types that the program declares, since the arguments may contain any of them.
func formOf(p *ir.Program, f *ir.Func, types []byte) string {
	h := sha256.New()
	declared := false
	for _, l := range f.Params {
		fmt.Fprintf(h, "%s %s\n", l.Name, l.Type)
		declared = declared || !plain(l.Type)
	}
	if declared {
		h.Write(types)
	}
	return fmt.Sprintf("%x", h.Sum(nil)[:8])
}

// plain reports whether the values of a type are always encoded in the same way, whatever types the program declares.
func plain(t *ir.Type) bool {
	switch t.Kind {
	case ir.ListKind, ir.ArrayKind, ir.PtrKind:
		return plain(t.Elem)
	case ir.MapKind:
		return plain(t.Key) && plain(t.Elem)
	case ir.NamedKind, ir.Any, ir.Error, ir.Host, ir.FuncKind:
		return false
	}
	return true
}

// typesOf returns a text with those parts of a program's declared types that affect the encoding of values.
func typesOf(p *ir.Program) []byte {
	var b []byte
	for _, t := range p.Types {
		b = append(b, typeForm(t)...)
	}
	return b
}

// typeForm returns a text with those parts of a declared type that affect the encoding of values.
func typeForm(t *ir.TypeDef) string {
	text := fmt.Sprintf("%s = %s %d\n", t.Name, t.Is, len(t.Iface))
	for _, f := range t.Struct {
		text += fmt.Sprintf("\t%s %s\n", f.Name, f.Type)
	}
	return text
}
