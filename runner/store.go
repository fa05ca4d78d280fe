// This file defines the store of entities that a transaction works on, and the transaction's view of it.

package runner

// A Store holds the state of entities for [Direct]. It has one transaction at a time.
//
// A transaction changes states in place, so that all pointers to them in frames remain valid. A store that keeps
// encoded states decodes them in Load and needs no backup. A store that keeps decoded states copies them in SaveUndo
// and restores the copies in Abort.
//
// A transaction ends with Commit if it changed entities, and with Abort if it failed. One that succeeds without
// changes ends with neither.
type Store interface {
	// Load returns the state of an entity, or nil if it does not exist. It is called once per transaction and entity.
	Load(ty *EntityType, key string) (state any, err error)
	// SaveUndo is called before the first function that may write runs on a state that Load returned.
	SaveUndo(ty *EntityType, key string, state any)
	// Commit stores all changes, or none if it returns an error. If a state is longer than maxState bytes when
	// encoded, the error is a [Stop] of code LimitExceeded. The request fails with the code of a Stop, and as
	// Unavailable for most other errors.
	Commit(changes []Change, maxState int) error
	// Abort drops the transaction. It is also called after Commit has failed.
	Abort()
}

// A Change is the effect of a transaction on one entity.
type Change struct {
	Type  *EntityType
	Key   string
	State any // nil: the entity is deleted
}

// entry is one entity as a transaction sees it.
type entry struct {
	ty      *EntityType
	key     string
	existed bool    // existed before the transaction
	obj     *object // nil: the entity does not exist
	first   object  // memory for the object that Load returned
}

// object is an entity's state between its creation and its deletion. An entity that is deleted and created again has
// another object, while old frames keep the old one.
type object struct {
	entry   *entry
	state   any  // pointer to the generated struct
	dirty   bool // a function that may write has run on it
	created bool // created in this transaction
}

// name returns the type and key as Type/key. It returns "" if c is nil, as for frames that run outside entities.
func (c *entry) name() string {
	if c == nil {
		return ""
	}
	return c.ty.Name + "/" + c.key
}

// change returns what the transaction did to the entity. It returns false if nothing changed.
func (c *entry) change() (Change, bool) {
	switch {
	case c.obj == nil:
		return Change{Type: c.ty, Key: c.key}, c.existed
	case c.obj.dirty || c.obj.created:
		return Change{Type: c.ty, Key: c.key, State: c.obj.state}, true
	}
	return Change{}, false
}

// entities holds the entities that a transaction has touched.
type entities struct {
	store Store
	of    []map[string]*entry // by EntityType.ID
	order []*entry            // in the order in which they were touched
	last  *entry              // touched last; often the next one too
	free  []*entry            // for reuse
}

func (cs *entities) forget() {
	for _, c := range cs.order {
		delete(cs.of[c.ty.ID], c.key)
		*c = entry{}
	}
	if len(cs.free) < maxPooled {
		cs.free = append(cs.free, cs.order...)
	}
	clear(cs.order)
	cs.order = cs.order[:0]
	cs.store, cs.last = nil, nil
}

// entry returns an entity as the transaction sees it. It loads the entity on first use.
func (t *Thread) entry(ty *EntityType, key string) *entry {
	if t.entities.loaded(ty, key) == nil {
		t.entities.last = t.load(ty, key)
	}
	return t.entities.last
}

// loaded returns the entry of an entity, or nil if the transaction has not touched it yet. It keeps the result in cs.last.
func (cs *entities) loaded(ty *EntityType, key string) *entry {
	if c := cs.last; c == nil || c.ty != ty || c.key != key {
		cs.last = cs.of[ty.ID][key]
	}
	return cs.last
}

// load loads an entity that the transaction touches for the first time.
func (t *Thread) load(ty *EntityType, key string) *entry {
	if len(t.entities.order) >= t.limits.Entities {
		t.stop(exceeded("entities", int64(t.limits.Entities)))
	}
	state, err := t.entities.store.Load(ty, key)
	if s, ok := err.(Stop); ok && s == (Stop{Code: "Conflict"}) { // the store will run the request again, and finding the position is slow
		s.at = "?"
		t.stop(s)
	}
	if err != nil {
		t.stop(asStop(err))
	}
	c := t.entities.fresh()
	c.ty, c.key, c.existed = ty, key, state != nil
	if c.existed {
		c.first = object{entry: c, state: state}
		c.obj = &c.first
	}
	if t.entities.of[ty.ID] == nil {
		t.entities.of[ty.ID] = map[string]*entry{}
	}
	t.entities.of[ty.ID][key] = c
	t.entities.order = append(t.entities.order, c)
	return c
}

// fresh returns a zeroed entry.
func (cs *entities) fresh() *entry {
	n := len(cs.free) - 1
	if n < 0 {
		return new(entry)
	}
	c := cs.free[n]
	cs.free = cs.free[:n]
	return c
}

// beforeWrite marks o as changed, and lets the store save a copy of the state if this is the first change. It must be called
// before a function that may write runs on o.
func (t *Thread) beforeWrite(o *object) {
	if o.dirty {
		return
	}
	o.dirty = true
	if !o.created && t.entities.store != nil {
		saveUndo(t.entities.store, o.entry.ty, o.entry.key, o.state)
	}
}

// changes returns what the transaction did, in the order in which the entities were touched.
func (cs *entities) changes() []Change {
	var list []Change
	for _, c := range cs.order {
		if ch, ok := c.change(); ok {
			list = append(list, ch)
		}
	}
	return list
}
