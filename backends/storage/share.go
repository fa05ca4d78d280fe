// This file divides the data of a mirror among shards, and joins shards. It needs no generated
// code. A share is the part of one data folder that is copied to another; see [mirrordb.Share].
//
// Each shard has its own positions, and its own numbers for the versions of the program. So the
// histories are merged by the times of their entries, which comes close to the order in which the
// requests ran. A new folder takes the program versions of the first share that it gets. Indexes
// are not copied: the engine builds them when it starts.

package storage

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/backends/internal/mirrordb"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/backends/storage/internal/database"
	"github.com/stateful-entities/sfc/internal/data/backup"
	"github.com/stateful-entities/sfc/internal/workflow/track"
)

// JoinShards replaces the shards of a backup in the folder dir by one database. It does nothing if
// dir has no shards. It is meant only for the command sfc.
func JoinShards(dir string) error {
	folders, err := backup.ShardFolders(dir)
	if err != nil {
		return err
	}
	all := mirrordb.Share{Has: func(string, string) bool { return true }, HasProcess: func(*process.Process) bool { return true }}
	versions := map[string]int{}
	for _, folder := range folders {
		err := Check(folder, nil, func(c *Contents) error {
			versions[folder] = c.Version
			all.Trimmed += c.trimmed
			return nil
		})
		if err != nil {
			return fmt.Errorf("%s: %w", filepath.Base(folder), errors.Unwrap(err))
		}
	}
	// Copy the shard with the newest program version first, because that version can read the states
	// of all other versions.
	slices.SortStableFunc(folders, func(a, b string) int { return cmp.Compare(versions[b], versions[a]) })
	for i, folder := range folders {
		all.IsLast = i == len(folders)-1
		if err := database.Read(folder, func(db pebble.Reader) error { return copyShare(db, dir, all) }); err != nil {
			return err
		}
		if err := os.RemoveAll(folder); err != nil {
			return err
		}
	}
	return nil
}

// maxima lists the keys of the counters for which a joined folder gets the maximum over all shares.
var maxima = [...][]byte{keyClock, keyDeleted, keyProcess}

// A copier copies a share from a source database to a target database.
type copier struct {
	mirrordb.Share
	from  pebble.Reader
	to    *database.DB
	batch *pebble.Batch

	// source and target are the newest program versions of the two databases.
	source, target *stored
	numbers        map[int]int         // maps program numbers in the source to those in the target
	last           uint64              // the target's last position, once its history is merged
	had            [len(maxima)]uint64 // the target's values of maxima before this share
}

// copyShare implements CopyTo of [mirrordb.DB].
func copyShare(from pebble.Reader, dir string, share mirrordb.Share) error {
	return database.With(dir, database.Options{Blocks: 1 << 20}, func(to *database.DB) error {
		c := &copier{Share: share, from: from, to: to, batch: to.NewBatch(), numbers: map[int]int{}}
		for _, step := range []func() error{c.programs, c.states, c.history, c.liveProcesses, c.endedProcesses, c.counters} {
			if err := step(); err != nil {
				return errors.Join(err, c.batch.Close())
			}
		}
		err := errors.Join(to.Commit(c.batch, pebble.Sync), c.batch.Close())
		if err != nil || !share.IsLast {
			return err
		}
		return mergeHistories(to, share.Trimmed)
	})
}

// Until the last share has been copied, history entries and the expiries of ended processes are
// kept under temporary keys that sort by time. They can get their positions only at the end: low
// positions expire first, so they must go to the oldest entries of all shares.
const (
	prefixWaiting = 'j'

	waitingEntry  = 0
	waitingExpiry = 1
)

// waitingKey returns the temporary key of a history entry or an expiry. n is the number of the
// entry, or the id of the process.
func waitingKey(unixNano int64, kind byte, n uint64) []byte {
	return slices.Concat([]byte{prefixWaiting}, number(uint64(max(unixNano, 0))), []byte{kind}, number(n))
}

// mergeHistories moves the entries and expiries from their temporary keys to their final keys. It
// assigns the positions after last, in the order of time.
func mergeHistories(db *database.DB, last uint64) error {
	c := &copier{from: db, to: db, batch: db.NewBatch()}
	err := c.each([]byte{prefixWaiting}, func(key, value []byte) error {
		kind, n := key[9], binary.BigEndian.Uint64(key[10:])
		if kind == waitingExpiry {
			return c.set(expiryKey(last, n), value)
		}
		last++
		entry, err := decodeEntry(last, value)
		if err != nil {
			return err
		}
		return errors.Join(c.set(historyKey(last), value), c.set(requestKey(entry.ID), number(last)))
	})
	if err == nil {
		err = c.batch.DeleteRange([]byte{prefixWaiting}, []byte{prefixWaiting + 1}, nil)
	}
	if err == nil {
		err = db.Commit(c.batch, pebble.Sync)
	}
	return errors.Join(err, c.batch.Close())
}

// each calls f for the keys of the source that begin with prefix, and commits the batch when it is
// full.
func (c *copier) each(prefix []byte, f func(key, value []byte) error) error {
	it, err := c.from.NewIter(&pebble.IterOptions{LowerBound: prefix, UpperBound: after(prefix)})
	if err != nil {
		return err
	}
	for ok := it.First(); ok && err == nil; ok = it.Next() {
		err = f(it.Key(), it.Value())
		if err == nil && c.batch.Len() >= maxBatch {
			err = c.to.Commit(c.batch, pebble.NoSync)
			c.batch.Reset()
		}
	}
	return errors.Join(err, it.Close())
}

func (c *copier) set(key, value []byte) error { return c.batch.Set(key, value, nil) }

// programs copies the program versions of the source. A new target folder gets all of them as they
// are. An existing folder gets only the versions that it lacks, and stores them as writers (see
// writers.go).
func (c *copier) programs() error {
	given, err := programsOf(c.from)
	if err != nil {
		return err
	}
	c.source = given[len(given)-1]
	if c.target, err = readStored(c.to, keyProgram); err != nil {
		return err
	}
	if c.target == nil {
		c.target, c.last = c.source, c.Trimmed
		return errors.Join(c.each(keyProgram, c.set), c.each([]byte{prefixProgram}, c.set), c.each(writerKey(""), c.set), c.set(keyFirst, number(c.last+1)))
	}
	known, err := programsOf(c.to)
	if err != nil {
		return err
	}
	byHash := map[string]int{}
	for _, s := range known {
		byHash[s.hash()] = s.Number
	}
	for _, s := range given {
		hash := s.hash()
		if _, isKnown := byHash[hash]; !isKnown {
			byHash[hash] = writerNumber(hash)
			writer := &stored{Layout: layoutVersion, ID: s.ID, Version: s.Version, Number: byHash[hash], Hash: hash, Deployed: s.Deployed, IR: s.IR}
			if err := put(c.batch, writerKey(hash), writer); err != nil {
				return err
			}
		}
		c.numbers[s.Number] = byHash[hash]
	}
	for i, key := range maxima {
		if c.had[i], err = getNumber(c.to, key); err != nil {
			return err
		}
	}
	c.last, err = getNumber(c.to, keyLast)
	return err
}

func (c *copier) states() error {
	copyOwn := func(key, value []byte) error {
		if ty, own := c.ownerOf(key); c.Has(ty, own) {
			return c.set(key, value)
		}
		return nil
	}
	return errors.Join(c.each([]byte{prefixEntity}, copyOwn), c.each([]byte{prefixPage}, copyOwn))
}

// ownerOf returns the type and the key of the entity that a state or a page belongs to.
func (c *copier) ownerOf(key []byte) (ty, own string) {
	name, rest, _ := bytes.Cut(key[1:], []byte{0})
	if key[0] == prefixPage {
		rest, _, _ = bytes.Cut(rest, []byte{pageMark})
		return string(name), string(rest)
	}
	ty, own = string(name), string(rest)
	if len(rest) != len("\x0112345678") || rest[0] > 1 { // not an integer key; see orderedInt
		return ty, own
	}
	if declared, _, err := typeAndKey([]*stored{c.source}, ty+"/?"); err == nil {
		own, _ = keyText(declared, rest) // The key has the form of an integer.
	}
	return ty, own
}

// history copies the history entries of the share. It also copies the request ids whose entries
// have already been deleted.
func (c *copier) history() error {
	first, err := getNumber(c.from, keyFirst)
	if err != nil {
		return err
	}
	err = c.each([]byte{prefixRequest}, func(key, value []byte) error {
		position, err := parseNumber(key, value)
		if err != nil || position >= first || !c.Has("", string(key[1:])) {
			return err
		}
		// Position 1 marks the entry as deleted, because the target's history begins after Share.Trimmed.
		return c.set(key, number(1))
	})
	if err != nil {
		return err
	}
	return c.each([]byte{prefixHistory}, func(key, value []byte) error {
		position, err := parseNumber(key, key[1:])
		if err != nil || position < first {
			return err
		}
		entry, err := decodeEntry(position, value)
		if err != nil || !c.Has("", entry.ID) {
			return err
		}
		hasSameForm := c.source.Params[entry.Function].Form == c.target.Params[entry.Function].Form
		isReadable := hasSameForm && c.source.reads(entry)
		entry.Program, entry.Unordered = 0, true
		if isReadable {
			entry.Program = c.target.Number
		}
		c.last++
		return c.set(waitingKey(entry.Time.UnixNano(), waitingEntry, c.last), entry.append(nil))
	})
}

// process decodes a process of the source, and returns it as the target must store it. It returns
// nil if the process does not belong to the share.
func (c *copier) process(id uint64, text []byte) (*process.Process, error) {
	p, err := decodeProcess(id, text)
	if err != nil || !c.HasProcess(p) {
		return nil, err
	}
	for _, key := range [][]byte{processKey(id), endedKey(id)} {
		other, err := get(c.to, key)
		if err != nil {
			return nil, err
		}
		if other != nil {
			return nil, fmt.Errorf("two shards have a process with the id %d, so they are not of one backup", id)
		}
	}
	p.Program = cmp.Or(c.numbers[p.Program], p.Program)
	return p, nil
}

func (c *copier) liveProcesses() error {
	return c.each([]byte{prefixProcess}, func(key, text []byte) error {
		id, err := parseNumber(key, key[1:])
		if err != nil {
			return err
		}
		p, err := c.process(id, text)
		if p == nil {
			return err
		}
		return (&group{processes: []processChange{{after: p}}}).fillProcesses(c.batch)
	})
}

func (c *copier) endedProcesses() error {
	return c.each([]byte{prefixExpiry}, func(key, value []byte) error {
		if len(key) != len(expiryKey(0, 0)) || len(value) < 8 {
			return fmt.Errorf("the key %x of an ended process is damaged", key)
		}
		id, ended, request := binary.BigEndian.Uint64(key[9:]), int64(binary.BigEndian.Uint64(value)), string(value[8:])
		text, err := get(c.from, endedKey(id))
		if err != nil {
			return err
		}
		isErased := text == nil // Of an erased process, only the request id is kept.
		if isErased && (request == "" || !c.Has("", track.Address(request))) {
			return nil
		}
		if !isErased {
			p, err := c.process(id, text)
			if p == nil {
				return err
			}
			text, err := json.Marshal(p)
			if err := errors.Join(err, c.set(endedKey(id), text)); err != nil {
				return err
			}
		}
		if request != "" {
			err = c.set(calledKey(request), number(id))
		}
		return errors.Join(err, c.set(waitingKey(ended, waitingExpiry, id), value))
	})
}

// counters stores the target's counters and last position. It must be the last step of a copy.
func (c *copier) counters() error {
	for i, key := range maxima {
		given, err := getNumber(c.from, key)
		if err != nil {
			return err
		}
		if err := c.set(key, number(max(given, c.had[i]))); err != nil {
			return err
		}
	}
	return c.set(keyLast, number(c.last))
}
