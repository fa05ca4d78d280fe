// This file defines what package lower tells about sends and locks, and what it is told.

// Package blocking decides what becomes of the sends and locks in code that does not evidently belong to a process.
//
// At first, package lower skips such a lock, and makes such a send panic if it would block. That is right for requests, and it is the code in which
// stored processes wait. [Plan.Decide] then finds where it is not enough, and the program is lowered again.
package blocking

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// The values of Site.Op besides the names of the methods of mutexes.
const (
	Send    = "<-"
	Reset   = "Reset" // of a timer
	Do      = "Do"    // of a sync.Once
	Address = "&"     // of a mutex
)

// A Key identifies a site.
type Key struct {
	End token.Pos // of the send statement, or of the expression that names the method or takes the address
	Op  string
}

// A Site is an operation in the source.
type Site struct {
	Op      string
	At      ast.Node
	Key     Key
	Method  string // full name of the function around it, if that is lowered as a method of an entity
	Waits   bool   // it is lowered so that it can wait
	Skipped bool   // it is lowered to nothing

	Variable *types.Var // the field or variable that is the mutex; nil if that is behind a pointer, or an element
	Promoted bool       // the mutex is any embedded one
	OfEntity bool       // the expression begins at an entity
	Path     string     // such as "Job.mu", if nothing but fields of structs lead from there to the mutex
	Direct   bool       // the mutex is that of an entity, and the function certainly waits
	Deferred bool       // it is marked at its defer statement, and not where it runs

	Unbuffered bool // the channel is made without a buffer
	Single     bool // the channel is a field of the receiver
}

// Locks reports whether the operation is Lock or RLock.
func (s *Site) Locks() bool { return s.Op == "Lock" || s.Op == "RLock" }

// Tries reports whether the operation is TryLock or TryRLock.
func (s *Site) Tries() bool { return strings.HasPrefix(s.Op, "Try") }

// Unlocks reports whether the operation is Unlock or RUnlock.
func (s *Site) Unlocks() bool { return strings.HasSuffix(s.Op, "Unlock") }

// A Mode says how a site is lowered.
type Mode struct {
	Checked bool // the lock is not skipped
	Waits   bool // the function around it becomes one that waits
	Durable bool // the mutex may be a durable lock
	Kept    bool // the function may return with the lock held
}

// A tier is a kind of decision that may get a program refused which is right without it. They are given up in this order.
type tier int

const (
	waitingSends    tier = iota // functions wait because they send
	waitingSections             // functions wait because they lock and unlock
	waitingHelpers              // functions wait because they lock or unlock
	unsureChecks                // a lock is checked, though no wait is known during which it is held
)

// A Plan has the decisions about a program. Its zero value has none.
type Plan struct {
	Modes map[Key]Mode // by Site.Key
	// Started has the names of the methods of entities that are started as processes before any decision. Stored processes may have these names.
	Started map[string]bool

	made   map[decision][]*ir.Func // with the functions that it changes
	denied map[decision]bool
	direct map[Key]bool // Site.Direct before any decision
}

// HandsOutLocks reports whether the program takes the address of a durable lock.
func (p *Plan) HandsOutLocks() bool {
	for key, mode := range p.Modes {
		if key.Op == Address && mode.Durable {
			return true
		}
	}
	return false
}

type decision struct {
	Key
	tier tier
}

// Retreat must be called if the program is refused. It gives up some decisions for good, and removes the others, which are made again. It prefers
// those that change a function for which refused is true. Retreat reports whether there was anything to give up.
func (p *Plan) Retreat(refused func(*ir.Func) bool) bool {
	known := len(p.denied)
	for _, suspect := range []func(*ir.Func) bool{refused, func(*ir.Func) bool { return true }} {
		for t := waitingSends; t <= unsureChecks && len(p.denied) == known; t++ {
			for d, funcs := range p.made {
				if d.tier == t && slices.ContainsFunc(funcs, suspect) {
					p.denied[d] = true
				}
			}
		}
	}
	clear(p.Modes)
	clear(p.made)
	return len(p.denied) > known
}
