// This file keeps the timers of a deleted entity from running on a later entity with its key.
//
// A timer is orphaned when an entity is deleted that both keeps the timer and owns it. Package
// lower adds the search for such timers to sfc.Delete. An orphaned timer is not stopped, because
// its function may do other work if its owner is missing. It does nothing if the key is in use
// again when it fires.

package concurrent

import "github.com/stateful-entities/sfc"

// An ownedAction is an [Action] that belongs to an entity of type T.
type ownedAction[T any] interface{ owner() *T }

// A boxedAction is an [Action] that may have its owner in an interface. If it does not, the method
// returns nil.
type boxedAction interface{ boxedOwner() any }

// A replaceableAction is an [Action] that belongs to an entity of any type.
type replaceableAction interface{ ownerExists() bool }

// appendOwned appends the id of the alarm of t, if t belongs to the entity e.
func appendOwned[T any](ids []string, t *Timer, e *T) []string {
	if t != nil && t.bound && ownerOf[T](t.action) == e {
		return append(ids, t.alarm)
	}
	return ids
}

// ownerOf returns the entity that an action belongs to, or nil unless that is of type T.
func ownerOf[T any](action Action) (owner *T) {
	if a, ok := action.(boxedAction); ok && a.boxedOwner() != nil {
		owner, _ = a.boxedOwner().(*T)
	} else if a, ok := action.(ownedAction[T]); ok {
		owner = a.owner()
	}
	return owner
}

// orphan marks the alarms with the given ids. It leaves those beyond the first batch to
// processes, so that an entity with many timers can be deleted within the limits of a request.
func orphan(ids []string) {
	for i, id := range ids {
		if i == batch {
			go orphan(ids[i:])
			return
		}
		if a := sfc.Get[alarm](id); sfc.Exists(a) {
			a.orphan()
		}
	}
}

func (a *alarm) orphan() { a.orphaned = true }

// isReplaced reports whether a later entity has the key of the deleted owner of a.
func (a *alarm) isReplaced() bool {
	action, ok := a.action.(replaceableAction)
	return a.orphaned && ok && action.ownerExists()
}

// Nothing in a program calls these: package lower adds the calls.
var _, _ = appendOwned[alarm], orphan
