// This file finds outside calls that kill the program, such as one that panics on a goroutine of its own or exhausts the memory.
//
// While an attempt runs, a ledger has the count that is right if the program dies now. An attempt that returns clears it.

package process

import "sync"

// Numbers of deaths of the program during consecutive attempts of a call.
const (
	suspectDeaths = 3 // from here on, only one such call is made at a time, so that the others are not blamed
	maxDeaths     = 5 // the call is not made again
)

// A ledger keeps counts beyond the death of the program. A call is given as its process, turn and number.
type ledger interface {
	// Deaths returns the count that earlier runs have left for a call, and 0 from then on.
	Deaths(call [3]uint64) uint64
	// NoteDeaths stores a count until erase is called, or the program stops cleanly.
	NoteDeaths(call [3]uint64, deaths uint64) (erase func())
}

// A replicatedStore is a [Store] that moves between servers. It is its own ledger, because a call could kill the servers in turn.
type replicatedStore interface {
	ledger
	// BeginAttempt returns nil if this server must not begin an attempt now. Otherwise the attempt counts as running until end is called.
	BeginAttempt() (end func())
}

// A deathCounter counts deaths in a ledger. The zero value counts none.
type deathCounter struct {
	ledger ledger
	alone  sync.Mutex // held during the attempt of a suspect
}

// begin returns how often in a row the program has died during the call id. It blames the call for a further death until end is called.
func (d *deathCounter) begin(id callID) (deaths uint64, end func()) {
	if d.ledger == nil {
		return 0, func() {}
	}
	call := [3]uint64{id.process, id.turn, id.number}
	deaths = d.ledger.Deaths(call)
	if deaths < suspectDeaths || deaths >= maxDeaths {
		return deaths, d.ledger.NoteDeaths(call, deaths+1)
	}
	d.alone.Lock()
	erase := d.ledger.NoteDeaths(call, deaths+1)
	return deaths, func() {
		erase()
		d.alone.Unlock()
	}
}
