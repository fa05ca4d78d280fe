// This file keeps the programs that have written a mirror's processes, but need not have opened its folder. They have no say in the check of states.

package storage

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/ir"
)

// A Writer is a version of the program that another engine has run.
type Writer struct {
	Hash     string // as its processes have it
	Version  int
	Deployed int // its place in the order of deployment, or 0 if that is not known
	IR       []byte
}

func writerKey(hash string) []byte { return metaKey("writer " + hash) }

// writerNumber returns the number of the [Writer] with a hash. It is negative, and a process can have it before the folder has the program.
func writerNumber(hash string) int {
	if hash == "" {
		return 0
	}
	sum := sha256.Sum256([]byte(hash))
	return -1 - int(binary.BigEndian.Uint64(sum[:])>>12)
}

// hash returns the hash that the processes of s have.
func (s *stored) hash() string {
	if s.Hash == "" {
		return ir.Hash(s.program)
	}
	return s.Hash
}

// withWriters returns programs that have opened a database together with its writers, in the order of their deployment.
func withWriters(db pebble.Reader, programs []*stored) ([]*stored, error) {
	writers, err := programsIn(db, writerKey(""), writerKey("\xff"))
	for _, s := range programs {
		if i := slices.IndexFunc(writers, func(w *stored) bool { return w.Hash == s.Hash }); i >= 0 {
			s.Deployed = writers[i].Deployed
		}
	}
	all := slices.Concat(programs, writers)
	slices.SortStableFunc(all, func(a, b *stored) int { return cmp.Compare(a.Deployed, b.Deployed) })
	return all, err
}

// SetWriters stores programs, so that [Engine.Adopt] knows them. It removes those whose IR is nil. The engine must be passive.
func (e *Engine) SetWriters(list []Writer) error {
	if !e.options.Passive {
		return errNotPassive
	}
	var puts []keyValue
	for _, w := range list {
		s := &stored{Layout: layoutVersion, ID: e.program.ID, Version: w.Version, Number: writerNumber(w.Hash), Hash: w.Hash, Deployed: w.Deployed, IR: w.IR}
		var text []byte
		before, err := e.value(writerKey(w.Hash))
		if w.IR != nil && err == nil {
			text, err = json.Marshal(s)
		}
		if err != nil {
			return err
		}
		if !slices.Equal(before, text) && (text == nil || s.decode() == nil) { // the IR of a newer release stays unknown
			puts = append(puts, keyValue{writerKey(w.Hash), text})
		}
	}
	if puts == nil {
		return nil
	}
	err := e.onExecutor(func(x *executor) error {
		x.group.puts = append(append(x.group.puts, puts...), keyValue{key: keyAdopted})
		return nil
	})
	e.writers.mu.Lock()
	defer e.writers.mu.Unlock()
	e.writers.adopter = nil
	return err
}

// Writers returns the programs that the folder knows, and the hashes that its processes have.
func (e *Engine) Writers(ctx context.Context) (known []Writer, used map[string]bool, err error) {
	used = map[string]bool{}
	err = e.view(ctx, func(*view) error {
		programs, err := programsOf(e.db)
		for _, s := range programs {
			known = append(known, Writer{s.hash(), s.Version, s.Deployed, s.IR})
		}
		return err
	})
	return known, used, errors.Join(err, e.EachProcess(ctx, 0, func(p *process.Process) (bool, error) {
		used[p.Hash] = true
		return true, nil
	}))
}

// recoverHashes adds the hashes to the records of a mirror's programs that an earlier release has stored without them. [ir.Hash] may give
// another result today, so it takes them from the processes, where the version number leaves no doubt.
func recoverHashes(db pebble.Reader, b *pebble.Batch, programs []*stored) error {
	if cursor, err := get(db, keyCursor); cursor == nil || programs[len(programs)-1].Hash != "" {
		return err
	}
	byVersion := map[int][]*stored{}
	for _, s := range programs {
		byVersion[s.Version] = append(byVersion[s.Version], s)
	}
	it, err := db.NewIter(&pebble.IterOptions{LowerBound: []byte{prefixProcess}, UpperBound: []byte{prefixProcess + 1}})
	if err != nil {
		return err
	}
	for ok := it.First(); ok && err == nil; ok = it.Next() {
		p, unreadable := decodeProcess(0, it.Value())
		if unreadable != nil || p.Program <= 0 || p.Hash == "" {
			continue
		}
		if same := byVersion[p.Version]; len(same) == 1 && same[0].Hash == "" {
			same[0].Hash = p.Hash
			err = put(b, olderKey(same[0].Number), same[0])
		}
	}
	return errors.Join(err, it.Error(), it.Close())
}
