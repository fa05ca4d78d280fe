// This file migrates what the first release of sfc has stored.
//
// That release named some types differently (package typenames), and a former name may now be that of another type. So the states and
// recorded arguments that have such a name are decoded with the former names and encoded with the present ones, and the stored programs get the
// present names, too. All of this is in the batch that records the new program: after a crash the folder has either the former names everywhere, or
// the present ones. Pages contain no interfaces, and recorded results are JSON without names of types.

package storage

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
)

// A migration gives the types in a database their present names.
type migration struct {
	program *runner.Program
	all     []*stored           // the programs of the database, the new one last
	texts   []map[string]string // result of typenames.Upgrade for them
	former  []string            // texts of types that are no longer valid, or mean another type
	readers []*runner.Program   // program with the names of each renamed version, the newest first
}

// newMigration returns the migration to the program p, and updates the records in all. Their types must have been renamed, with the result texts.
func newMigration(p *runner.Program, all []*stored, texts []map[string]string) (m *migration, err error) {
	m = &migration{program: p, all: all, texts: texts}
	for i, present := range slices.Backward(texts) {
		if present == nil {
			continue
		}
		s := all[i]
		if s.IR, err = ir.Encode(s.program, ir.JSON); err != nil {
			return nil, err
		}
		s.Absent = nil // has former names, and is found again when it is needed
		m.readers = append(m.readers, withNames(p, present))
		for former, text := range present {
			if former != text && !slices.Contains(m.former, former) {
				m.former = append(m.former, former)
			}
		}
	}
	return m, nil
}

// withNames returns a copy of p that reads and writes its dynamic types under the keys of present.
func withNames(p *runner.Program, present map[string]string) *runner.Program {
	c := &runner.Program{}
	for field, value := range reflect.ValueOf(p).Elem().Fields() {
		if field.IsExported() { // the others are derived from these
			reflect.ValueOf(c).Elem().FieldByIndex(field.Index).Set(value)
		}
	}
	c.Dyn = nil
	for former, text := range present {
		if i := slices.IndexFunc(p.Dyn, func(d *runner.DynType) bool { return d.Name == text }); i >= 0 {
			d := *p.Dyn[i]
			d.Name = former
			c.Dyn = append(c.Dyn, &d)
		}
	}
	for _, d := range p.Dyn {
		if _, taken := present[d.Name]; !taken {
			c.Dyn = append(c.Dyn, d)
		}
	}
	return c
}

// storedAs returns the names under which the program all[i] has stored the type with the given present text.
func (m *migration) storedAs(i int, text string) (names []string) {
	for former, present := range m.texts[i] {
		if present == text {
			names = append(names, former)
		}
	}
	if names == nil {
		return []string{text}
	}
	return names
}

// write adds the migration to the batch b, except for the record of the previous program.
func (m *migration) write(db pebble.Reader, b *pebble.Batch, log *slog.Logger) error {
	for i, s := range m.all[:len(m.all)-2] {
		if m.texts[i] != nil {
			if err := put(b, olderKey(s.Number), s); err != nil {
				return err
			}
		}
	}
	if m.former == nil {
		return nil
	}
	log.Info("the folder is of an earlier release of sfc: the types of its values get their present names")
	for _, ty := range m.program.Types {
		if err := m.each(db, typePrefix(ty.Name), typeEnd(ty.Name), func(k, v []byte) error { return m.state(db, b, ty, k, v) }); err != nil {
			return err
		}
	}
	return m.each(db, []byte{prefixHistory}, []byte{prefixHistory + 1}, func(k, v []byte) error { return m.entry(b, k, v) })
}

// each calls f for the keys in [from, end) whose values may have a former name.
func (m *migration) each(db pebble.Reader, from, end []byte, f func(key, value []byte) error) error {
	it, err := db.NewIter(&pebble.IterOptions{LowerBound: from, UpperBound: end})
	if err != nil {
		return err
	}
	for ok := it.First(); ok && err == nil; ok = it.Next() {
		if mayHold(it.Value(), m.former) {
			err = f(it.Key(), it.Value())
		}
	}
	return errors.Join(err, it.Error(), it.Close())
}

// state adds the state under the database key k to b, with the present names. It is stored as a whole, and gets its pages again when it is
// written next.
func (m *migration) state(db pebble.Reader, b *pebble.Batch, ty *runner.EntityType, k, value []byte) error {
	key, err := keyText(ty, k[len(typePrefix(ty.Name)):])
	if err != nil {
		return err
	}
	paged := false
	renamed, err := recode(m, value, func(p *runner.Program) (any, error) {
		state, sets, err := p.DecodeParts(ty, value, viewPages{db, ty, key}, true)
		paged = paged || len(sets) > 0
		return state, err
	}, func(p *runner.Program, state any) ([]byte, error) { return p.EncodeState(ty, state, maxMigrated) })
	if err != nil {
		return fmt.Errorf("entity %s/%s: %w", ty.Name, key, err)
	}
	if renamed == nil {
		return nil // it was unreadable before, and fails the requests that use it
	}
	if paged {
		from, end := pageRange(ty, key)
		err = b.DeleteRange(from, end, nil)
	}
	return errors.Join(err, b.Set(k, renamed, nil))
}

// maxMigrated is the greatest length of a migrated state in bytes. The limit of requests does not apply: names may have become longer.
const maxMigrated = 1 << 30

// entry adds the entry of the history under the database key k to b, with the present names in its arguments.
func (m *migration) entry(b *pebble.Batch, k, value []byte) error {
	position, err := parseNumber(k, k[1:])
	if err != nil {
		return err
	}
	x, err := decodeEntry(position, value)
	if err != nil {
		return err
	}
	fn := m.program.Func(x.Function)
	if fn == nil || !m.all[len(m.all)-1].reads(x) {
		return nil
	}
	renamed, err := recode(m, x.Arguments, func(p *runner.Program) (runner.Frame, error) { return p.DecodeFrame(fn, x.Arguments) },
		func(p *runner.Program, f runner.Frame) ([]byte, error) { return p.NewEncoder().Arguments(f) })
	if renamed == nil || err != nil {
		return nil // the entry is as good as before: it has the response
	}
	x.Arguments = renamed
	return b.Set(k, x.append(nil), nil)
}

// recode returns the encoding b with the present names, or nil if no version can decode it.
//
// Nothing records which version has written b, and versions may have given a number to different types. So recode takes the newest version that
// would have written exactly these bytes. If there is none, as after a field was added, all versions that can decode b must agree.
func recode[T any](m *migration, b []byte, decode func(*runner.Program) (T, error), encode func(*runner.Program, T) ([]byte, error)) ([]byte, error) {
	var results [][]byte
	for _, reader := range m.readers {
		v, err := decode(reader)
		if err != nil {
			continue
		}
		renamed, err := encode(m.program, v)
		if err != nil {
			return nil, err
		}
		if again, err := encode(reader, v); err == nil && bytes.Equal(again, b) {
			return renamed, nil
		}
		results = append(results, renamed)
	}
	switch results = slices.CompactFunc(results, bytes.Equal); len(results) {
	case 0:
		return nil, nil
	case 1:
		return results[0], nil
	}
	return nil, errors.New("it has a value in an interface whose type was numbered differently by several versions of the program: " +
		"start the program with the earlier sfc, and let a request write this entity")
}

// mayHold reports whether an encoding may have a value of one of the named types in an interface.
func mayHold(encoding []byte, names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return runner.MayHold(encoding, name) })
}

// allowFormerDrops lets the last program in all go without the fields that were removed under the first release, which did not ask for
// //sfc:drop. entities names the entity types that have states.
func allowFormerDrops(all []*stored, entities []string) {
	now := all[len(all)-1].program
	for i, s := range all[:len(all)-2] {
		if s.Layout != oldestLayoutVersion {
			continue
		}
		for field, readers := range ir.Carried(s.program, all[i+1].program, entities) {
			if d := now.Type(field.Type); d != nil && len(readers) == 0 {
				d.Drop = append(d.Drop, field.Field)
			}
		}
	}
}
