// This file notes the outside calls that are under way in a file of the data folder.

package process

import (
	"encoding/binary"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
)

// JournalFile is the name of the file in Outside.Folder. It is a list of records, each of four big-endian 64-bit integers: a process, the turn and the
// number of its call, and the deaths if the program dies now. A record of zeros is free. The file is never synced, since it only has to outlive
// the program, and losing it only restarts the counts.
const JournalFile = "outside-calls.v1"

const recordSize = 32

// A journal is a [ledger] in a file.
type journal struct {
	mu     sync.Mutex
	file   *os.File
	deaths map[[3]uint64]uint64 // from the previous run, until the call is attempted
	free   []int64              // offsets
	size   int64
}

// openJournal reads the calls that the previous run has left in the folder, and empties the file. It returns nil if there can be no file.
func openJournal(folder string, log *slog.Logger) *journal {
	if folder == "" {
		return nil
	}
	name := filepath.Join(folder, JournalFile)
	old, _ := os.ReadFile(name) // none after a clean stop
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		log.Warn("outside calls that kill the program will not be noticed", "error", err)
		return nil
	}
	j := &journal{file: file, deaths: map[[3]uint64]uint64{}}
	for ; len(old) >= recordSize; old = old[recordSize:] {
		word := func(i int) uint64 { return binary.BigEndian.Uint64(old[8*i:]) }
		if word(0) != 0 {
			j.deaths[[3]uint64{word(0), word(1), word(2)}] = word(3)
		}
	}
	return j
}

// Deaths implements [ledger].
func (j *journal) Deaths(call [3]uint64) uint64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	defer delete(j.deaths, call)
	return j.deaths[call]
}

// NoteDeaths implements [ledger].
func (j *journal) NoteDeaths(call [3]uint64, deaths uint64) (erase func()) {
	j.mu.Lock()
	at := j.size
	if n := len(j.free); n > 0 {
		at, j.free = j.free[n-1], j.free[:n-1]
	} else {
		j.size += recordSize
	}
	j.mu.Unlock()
	record, _ := binary.Append(nil, binary.BigEndian, append(call[:], deaths))
	_, _ = j.file.WriteAt(record, at) // a full disk must not stop the call
	return func() {
		_, _ = j.file.WriteAt(make([]byte, recordSize), at)
		j.mu.Lock()
		defer j.mu.Unlock()
		j.free = append(j.free, at)
	}
}

// close removes the file: calls that a clean stop interrupts are not to blame.
func (j *journal) close() {
	if j != nil {
		_ = j.file.Close()
		_ = os.Remove(j.file.Name())
	}
}
