// This file finds outside calls that kill the program, such as one that panics on a goroutine of its own or exhausts the memory.

package process

import (
	"encoding/binary"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
)

// Numbers of deaths of the program during consecutive attempts of a call.
const (
	suspectDeaths = 3 // from here on, only one such call is made at a time, so that the others are not blamed
	maxDeaths     = 5 // the call is not made again
)

// JournalFile is the name of the file in Outside.Folder. It is a list of records, each of four big-endian 64-bit integers: a process, the turn and the
// number of its call, and the deaths if the program dies now. A record of zeros is free. The file is never synced, since it only has to outlive
// the program, and losing it only restarts the counts.
const JournalFile = "outside-calls.v1"

const recordSize = 32

// A journal notes the calls that are under way. A nil journal notes nothing.
type journal struct {
	alone sync.Mutex // held during the attempt of a suspect

	mu     sync.Mutex
	file   *os.File
	deaths map[callID]uint64 // from the previous run, until the call is attempted
	free   []int64           // offsets
	size   int64
}

// openJournal reads the calls that the previous run has left in the folder, and empties the file.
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
	j := &journal{file: file, deaths: map[callID]uint64{}}
	for ; len(old) >= recordSize; old = old[recordSize:] {
		word := func(i int) uint64 { return binary.BigEndian.Uint64(old[8*i:]) }
		if word(0) != 0 {
			j.deaths[callID{word(0), word(1), word(2)}] = word(3)
		}
	}
	return j
}

// begin returns how often the program has died during the call id. Unless that is maxDeaths, it notes an attempt until end is called.
func (j *journal) begin(id callID) (deaths uint64, end func()) {
	if j == nil {
		return 0, func() {}
	}
	j.mu.Lock()
	deaths = j.deaths[id]
	delete(j.deaths, id)
	at := j.size
	if n := len(j.free); n > 0 {
		at, j.free = j.free[n-1], j.free[:n-1]
	} else {
		j.size += recordSize
	}
	j.mu.Unlock()
	if deaths >= maxDeaths {
		return deaths, nil
	}
	if deaths >= suspectDeaths {
		j.alone.Lock()
	}
	record, _ := binary.Append(nil, binary.BigEndian, []uint64{id.process, id.turn, id.number, deaths + 1})
	_, _ = j.file.WriteAt(record, at) // a full disk must not stop the call
	return deaths, func() {
		_, _ = j.file.WriteAt(make([]byte, recordSize), at)
		if deaths >= suspectDeaths {
			j.alone.Unlock()
		}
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

// A replicatedStore is a [Store] that moves between servers. It notes attempts itself, because a call could kill the servers in turn.
type replicatedStore interface {
	// Deaths returns the count of a call, which is given as in a record of the file.
	Deaths(call [3]uint64) uint64
	// BeginAttempt notes an attempt until end is called. It returns nil if this server must not make the attempt.
	BeginAttempt(call [3]uint64, deaths uint64) (end func())
}

// A sharedJournal is like a journal, for a replicatedStore.
type sharedJournal struct {
	alone sync.Mutex
	store replicatedStore
}

func (j *sharedJournal) begin(id callID) (deaths uint64, end func()) {
	call := [3]uint64{id.process, id.turn, id.number}
	if deaths = j.store.Deaths(call); deaths < suspectDeaths {
		return deaths, j.store.BeginAttempt(call, deaths)
	}
	j.alone.Lock()
	ended := j.store.BeginAttempt(call, deaths)
	if ended == nil {
		j.alone.Unlock()
		return deaths, nil
	}
	return deaths, func() { ended(); j.alone.Unlock() }
}
