// This file runs the migrations of a state while it is decoded.
//
// The state of an entity type with migrations has their number under the empty key, which comes first. A state without that key has had none. Nothing
// is stored until a request changes the entity, so a migration that fails loses nothing, and one that succeeds is applied once to what is stored.

package runner

import (
	"fmt"
)

// A MigrationError means that a stored state is intact, but that the program cannot convert it to its own form.
type MigrationError struct {
	Newer bool // a program with more migrations has stored the state
	Why   string
}

// Error returns the reason.
func (e *MigrationError) Error() string { return e.Why }

// Migrations writes the first pair of a state whose entity type has n migrations.
func (e *Enc) Migrations(n int) {
	e.String("")
	e.Int(int64(n))
}

// Migrations reads the head of a state whose entity type has n migrations. It returns the number of its fields, and of the migrations that it has had.
func (d *Dec) Migrations(n int) (fields, had int) {
	if fields = d.Map(); fields == 0 || d.peek() != majorText {
		return fields, 0
	}
	d.i++
	return fields - 1, d.had(n)
}

// had reads the number of migrations that a state has had, which must not exceed n.
func (d *Dec) had(n int) int {
	had := d.Uint()
	if had > uint64(n) {
		panic(&MigrationError{true, fmt.Sprintf("a version of the program with %d migrations has stored it, and this one has %d", had, n)})
	}
	return int(had)
}

// NextField returns the name of the field that comes next, without reading it.
func (d *Dec) NextField() string {
	start := d.i
	name := d.String()
	d.i = start
	return name
}

// FormerField reads the name of a field that only migrations use, and what [EncField] wrote after it. p points to the variable for its value.
func FormerField[T any](d *Dec, p *T) {
	d.name = d.String()
	DecField(d, p)
}

// SkipField reads a field with its name, and drops it.
func (d *Dec) SkipField() {
	d.name = d.String()
	d.Skip()
}

// Migrate calls run, which runs migrations on a state that has been read to its end, with the default limits of a request.
func (d *Dec) Migrate(run func(*Thread) error) {
	if d.provisional || d.unknown != nil { // see the top of dec.go
		return
	}
	if d.projected {
		d.fail("a migration needs the whole state")
	}
	t := Callback()
	t.limits, t.facts = DefaultLimits(), d.p.tables()
	t.Budget, t.bytes = t.limits.Steps, t.limits.Bytes
	if why := t.migrate(run); why != "" {
		panic(&MigrationError{Why: why})
	}
}

// migrate calls run, and returns why it has failed, or "".
func (t *Thread) migrate(run func(*Thread) error) (why string) {
	defer func() {
		r := recover()
		if stop, stopped := TakeStop(); stopped {
			r = stop
		}
		if p, ok := r.(*Panic); ok {
			why = fmt.Sprintf("a migration has panicked at %s: %v", p.At, p.Val)
		} else if r != nil {
			why = fmt.Sprintf("a migration has panicked at %s: %v", t.place(true), r)
		}
	}()
	if err := run(t); err != nil {
		return "a migration has failed: " + told(err, err.Error)
	}
	return ""
}
