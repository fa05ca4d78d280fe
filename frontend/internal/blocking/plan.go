// This file defines what package lower tells about sends and locks, and what it is told.

// Package blocking decides what becomes of the sends and locks in code that does not evidently belong to a process.
//
// At first, package lower skips such a lock, and makes such a send panic if it would block. That is right for requests, and it is the code in which
// stored processes wait. [Plan.Extend] then finds where it is not enough, and the program is lowered again.
package blocking

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"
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

	Unbuffered bool // the channel is made without a buffer, or is a parameter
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

// A Plan has the decisions about a program. Its zero value has none.
type Plan struct {
	Modes map[Key]Mode // by Site.Key
	// Started has the names of the methods of entities that are started as processes before any decision. Stored processes may have these names.
	Started map[string]bool

	divided, checked form         // the functions that wait for a send or lock, and those whose locks are checked without a known need
	direct           map[Key]bool // Site.Direct before any decision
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

// A form is a change to functions that not all of them allow.
type form struct {
	given    map[ast.Node][]ast.Node // by declaration: itself, and the helpers whose role follows from its own
	excluded map[ast.Node]bool
}

// Tentative returns the declarations for which the plan is provisional: if an obstacle is found in
// one of them, the plan changes.
func (p *Plan) Tentative() map[ast.Node]bool {
	all := map[ast.Node]bool{}
	for _, f := range []form{p.divided, p.checked} {
		for _, uses := range f.given {
			for _, d := range uses {
				all[d] = true
			}
		}
	}
	return all
}

// Exclude notes that the declarations with an obstacle cannot have the form that the plan gives them: they are indivisible, or their mutex cannot
// be written to. If there are any, it reports true and removes all modes.
func (p *Plan) Exclude(hasObstacle func(ast.Node) bool) bool {
	for _, f := range []form{p.divided, p.checked} {
		known := len(f.excluded)
		for d, uses := range f.given {
			if slices.ContainsFunc(uses, hasObstacle) {
				f.excluded[d] = true
			}
		}
		if len(f.excluded) > known {
			clear(p.Modes)
			clear(p.divided.given)
			clear(p.checked.given)
			return true
		}
	}
	return false
}
