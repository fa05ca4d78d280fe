// This file contains the faults inside of requests: wrong states that they read, and lost or partial changes.

package broken

import (
	"slices"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/runner"
)

func worldFaults() []Fault {
	return []Fault{
		{Name: "lost_write", Says: "every tenth change of an entity that was there is lost", store: losesWrites()},
		{Name: "lost_update", Says: "a writing request that comes among others sees all entities as they were when it came",
			overlap: true, store: staleStores(false)},
		{Name: "write_skew", Says: "a writing request that comes among others sees entities beside its own as they were when it came",
			overlap: true, store: staleStores(true)},
		{Name: "dirty_read", Says: "what a request wrote that failed among others is seen until the next one writes", overlap: true, store: dirtyStores()},
		{Name: "partial_rollback", Says: "of a request that failed only the entity that was asked is put back",
			store: func(_ *traffic, r gateway.Request, own runner.Store) runner.Store {
				return &partial{Store: own, request: r}
			}},
		{Name: "torn_commit", Says: "of a request that changes several entities, one change is lost",
			store: committing(func(_ runner.Store, changes []runner.Change) []runner.Change {
				if len(changes) > 1 {
					changes = changes[:len(changes)-1]
				}
				return changes
			})},
		{Name: "ignores_deletion", Says: "entities that were deleted go on to answer",
			store: committing(func(_ runner.Store, changes []runner.Change) []runner.Change {
				return slices.DeleteFunc(slices.Clone(changes), func(c runner.Change) bool { return c.State == nil })
			})},
		{Name: "overwrites", Says: "a constructor takes the place of an entity that exists",
			store: func(_ *traffic, r gateway.Request, own runner.Store) runner.Store { return overwrites{own, r} }},
		{Name: "unbounded_states", Says: "states may have any size",
			store: func(_ *traffic, _ gateway.Request, own runner.Store) runner.Store { return unbounded{own} }},
	}
}

// A storer returns the store in which a request runs. own is the correct one.
type storer func(t *traffic, r gateway.Request, own runner.Store) runner.Store

// maxState is the limit for the size of a state in bytes. It is so high that no state reaches it.
const maxState = 1 << 30

// committing returns a storer whose stores commit the changes that the function change returns, instead of those that the
// request has made.
func committing(change func(own runner.Store, changes []runner.Change) []runner.Change) storer {
	return func(_ *traffic, _ gateway.Request, own runner.Store) runner.Store { return commits{own, change} }
}

type commits struct {
	runner.Store
	change func(runner.Store, []runner.Change) []runner.Change
}

func (w commits) Commit(changes []runner.Change, limit int) error {
	return w.Store.Commit(w.change(w.Store, changes), limit)
}

func losesWrites() storer {
	n := 0 // counts the writes
	return committing(func(own runner.Store, changes []runner.Change) []runner.Change {
		return slices.DeleteFunc(slices.Clone(changes), func(c runner.Change) bool {
			before, err := own.Load(c.Type, c.Key)
			if err != nil || before == nil || c.State == nil {
				return false
			}
			n++
			return n%10 == 0
		})
	})
}

// versions contains earlier states of each entity, oldest first. A state is nil if the entity did not exist at that time.
type versions map[entity][]version

type entity struct {
	ty  *runner.EntityType
	key string
}

type version struct {
	until uint64 // number of the commit that replaced the state
	state func() any
}

// maxVersions is the number of states that are kept per entity. It exceeds the number of concurrent requests.
const maxVersions = 200

// stale is a store that shows old states to requests that write: the entities as they were when the request arrived.
// Read-only requests see the current states.
type stale struct {
	runner.Store
	versions versions
	traffic  *traffic
	request  gateway.Request
	own      bool // the request's own entity is up to date
}

// staleStores returns a storer of [stale] stores with the given value of own.
func staleStores(own bool) storer {
	v := versions{}
	return func(t *traffic, r gateway.Request, store runner.Store) runner.Store {
		return &stale{Store: store, versions: v, traffic: t, request: r, own: own}
	}
}

func (w *stale) Load(ty *runner.EntityType, key string) (any, error) {
	own := w.own && ty == w.request.Func.Entity && key == w.request.Key
	if w.request.Func.ReadOnly || own {
		return w.Store.Load(ty, key)
	}
	since := w.traffic.since(w.request.ID)
	for _, v := range w.versions[entity{ty, key}] {
		if v.until > since {
			return v.state(), nil
		}
	}
	return w.Store.Load(ty, key)
}

func (w *stale) Commit(changes []runner.Change, limit int) error {
	number := w.traffic.commit()
	for _, c := range changes {
		before, err := w.Store.Load(c.Type, c.Key)
		if err != nil {
			return err
		}
		e := entity{c.Type, c.Key}
		list := append(w.versions[e], version{number, w.traffic.copier(c.Type, before)})
		w.versions[e] = list[max(0, len(list)-maxVersions):]
	}
	return w.Store.Commit(changes, limit)
}

// written lists the entities that a request may have changed, with their states.
type written []runner.Change

func (w *written) note(ty *runner.EntityType, key string, state any) {
	*w = append(*w, runner.Change{Type: ty, Key: key, State: state})
}

type dirty struct {
	runner.Store
	written
	traffic *traffic
	undo    *[]runner.Change
}

func dirtyStores() storer {
	var undo []runner.Change
	return func(t *traffic, r gateway.Request, own runner.Store) runner.Store {
		if len(undo) > 0 && !r.Func.ReadOnly {
			own.Commit(undo, maxState)
			undo = nil
		}
		return &dirty{Store: own, traffic: t, undo: &undo}
	}
}

func (w *dirty) SaveUndo(ty *runner.EntityType, key string, state any) {
	w.note(ty, key, state)
	w.Store.SaveUndo(ty, key, state)
}

func (w *dirty) Abort() {
	if w.traffic.busy() {
		for _, c := range w.written {
			before, err := w.Load(c.Type, c.Key)
			if err == nil && before != nil {
				*w.undo = append(*w.undo, runner.Change{Type: c.Type, Key: c.Key, State: before})
			}
		}
		w.Commit(w.written, maxState)
	}
	w.Store.Abort()
}

type partial struct {
	runner.Store
	written
	request gateway.Request
}

func (w *partial) SaveUndo(ty *runner.EntityType, key string, state any) {
	if ty != w.request.Func.Entity || key != w.request.Key {
		w.note(ty, key, state)
	}
	w.Store.SaveUndo(ty, key, state)
}

func (w *partial) Abort() {
	w.Commit(w.written, maxState)
	w.Store.Abort()
}

type overwrites struct {
	runner.Store
	request gateway.Request
}

func (w overwrites) Load(ty *runner.EntityType, key string) (any, error) {
	if ty == w.request.Func.Creates {
		return nil, nil
	}
	return w.Store.Load(ty, key)
}

type unbounded struct{ runner.Store }

func (w unbounded) Commit(changes []runner.Change, _ int) error {
	return w.Store.Commit(changes, maxState)
}
