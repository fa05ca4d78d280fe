// This file reads and replaces the stored state of one entity, in a data folder that no engine has open. The command
// sfc repair uses it for states that the program cannot decode.

package storage

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/backends/storage/internal/database"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
)

// State is the stored state of one entity.
type State struct {
	Bytes []byte // deterministic CBOR; nil if the entity does not exist
	// Pages has the parts of large lists and maps, which Bytes only describes, by their field and number.
	Pages map[runner.PageID][]byte

	programs []*stored // programs that may have written it
}

// WriteTo writes the state as a CBOR sequence (RFC 8742): first Bytes, and then the field, the number and the contents of each page.
func (s *State) WriteTo(w io.Writer) (int64, error) {
	out := bytes.Clone(s.Bytes)
	order := func(a, b runner.PageID) int { return cmp.Or(strings.Compare(a.Field, b.Field), a.Number-b.Number) }
	for _, id := range slices.SortedFunc(maps.Keys(s.Pages), order) {
		head, err := new(runner.Program).Encode(false, func(e *runner.Enc) {
			e.String(id.Field)
			e.Int(int64(id.Number))
		})
		if err != nil {
			return 0, err
		}
		out = append(append(out, head...), s.Pages[id]...)
	}
	n, err := w.Write(out)
	return int64(n), err
}

// ReadState returns the stored state of an entity, given as Type/key, even if the program cannot decode it.
func ReadState(dir, entity string) (*State, error) {
	s := &State{}
	err := repair(dir, func(db *database.DB) (err error) {
		if s.programs, err = programsOf(db); err != nil {
			return err
		}
		ty, key, err := typeAndKey(s.programs, entity)
		if err != nil {
			return err
		}
		k, err := entityKey(ty, key)
		if err != nil {
			return err
		}
		if s.Bytes, err = get(db, k); err != nil {
			return err
		}
		s.Pages, err = readPages(db, ty, key)
		return err
	})
	return s, err
}

// WriteState replaces the stored state of an entity, which is given as Type/key. The new state must come from a data
// folder of the same program, for example from a backup. If to is nil, WriteState deletes the entity. The change does
// not appear in the history.
func WriteState(dir, entity string, to *State) error {
	if err := refuseReplicated(dir); err != nil {
		return fmt.Errorf("data folder %q: %w", dir, err)
	}
	return repair(dir, func(db *database.DB) error {
		programs, err := programsOf(db)
		if err != nil {
			return err
		}
		ty, key, err := typeAndKey(programs, entity)
		if err != nil {
			return err
		}
		k, err := entityKey(ty, key)
		if err != nil {
			return err
		}
		b := db.NewBatch()
		defer b.Close()
		if err := b.Delete(keyIndexes, nil); err != nil { // the next start builds the indexes again
			return err
		}
		from, end := pageRange(ty, key)
		if err := b.DeleteRange(from, end, nil); err != nil {
			return err
		}
		if to == nil || to.Bytes == nil {
			return errors.Join(b.Delete(k, nil), db.Commit(b, pebble.Sync))
		}
		for _, p := range to.programs {
			if p.Number >= 0 && !slices.ContainsFunc(programs, p.writesAs) {
				return fmt.Errorf("the state may be of version %d of program %q, which this folder was never opened with", p.Version, p.ID)
			}
		}
		for id, page := range to.Pages {
			if err := b.Set(binary.BigEndian.AppendUint64(append(append(from[:len(from):len(from)], id.Field...), 0), uint64(id.Number)), page, nil); err != nil {
				return err
			}
		}
		return errors.Join(b.Set(k, to.Bytes, nil), db.Commit(b, pebble.Sync))
	})
}

// repair opens the database of an existing folder, calls f, and closes the database.
func repair(dir string, f func(*database.DB) error) error {
	if _, err := os.Stat(filepath.Join(dir, Folder)); err != nil {
		return inFolder(dir, fmt.Errorf("it holds no database: %w", err))
	}
	return inFolder(dir, database.With(dir, database.Options{}, f))
}

// programsOf returns the programs that may have written states or processes in a database. The one that has opened it last is the last.
func programsOf(db pebble.Reader) ([]*stored, error) {
	newest, err := readStored(db, keyProgram)
	if err != nil {
		return nil, err
	}
	if newest == nil || newest.checkLayout() != nil {
		return nil, errors.New("it holds no program, or one of another version of sfc")
	}
	if err := newest.decode(); err != nil {
		return nil, err
	}
	older, err := olderPrograms(db)
	if err == nil {
		older, err = withWriters(db, older)
	}
	return append(older, newest), err
}

// writesAs reports whether the programs s and other have the same id, and states of the same form and meaning. A [Writer] does not count.
func (s *stored) writesAs(other *stored) bool {
	return other.Number >= 0 && s.ID == other.ID && !ir.StatesDiffer(s.program, other.program)
}

// typeAndKey returns the type and the key of an entity that is given as Type/key.
func typeAndKey(programs []*stored, entity string) (*runner.EntityType, string, error) {
	name, key, ok := strings.Cut(entity, "/")
	p := programs[len(programs)-1].program
	t, err := ir.KeyType(p, name)
	if !ok || key == "" {
		err = fmt.Errorf("want an entity as Type/key, got %q", entity)
	}
	if err != nil {
		return nil, "", err
	}
	return &runner.EntityType{Name: name, IntKey: ir.Underlying(p, t).Kind != ir.String}, key, nil
}
