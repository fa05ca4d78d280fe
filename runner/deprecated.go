// This file keeps the names of earlier releases.

package runner

// A World is a [Store] with the method that the first release had in place of SaveUndo. A transaction calls both.
//
// Deprecated: Use [Store].
type World interface {
	Store
	Backup(ty *EntityType, key string, state any)
}

// saveUndo tells s that a state is about to change. A World that embeds [Memory] has a SaveUndo that does nothing, and relies on Backup.
func saveUndo(s Store, ty *EntityType, key string, state any) {
	s.SaveUndo(ty, key, state)
	if w, ok := s.(World); ok {
		w.Backup(ty, key, state)
	}
}

// Backup does nothing.
//
// Deprecated: Use [Memory.SaveUndo].
func (m *Memory) Backup(*EntityType, string, any) {}

// Home is the former name of [Participant].
//
// Deprecated: Use [Participant].
type Home = Participant

// Settle calls [FinalChange].
//
// Deprecated: Use [FinalChange].
func Settle(p *Program, to Address, record []byte) (Change, bool, error) {
	return FinalChange(p, to, record)
}

// Key reads the name of a field.
//
// Deprecated: Use [Dec.Field].
func (d *Dec) Key() string { return d.String() }

// EncString writes a string.
//
// Deprecated: Use [Enc.String].
func EncString[T ~string](e *Enc, v T) { e.String(string(v)) }

// DecString reads a string.
//
// Deprecated: Use [Dec.String].
func DecString[T ~string](d *Dec) T { return T(d.String()) }

// Down is like [Thread.Enter], but charges no step.
//
// Deprecated: Use [Thread.Enter].
func (t *Thread) Down(units int) {
	if t.Depth+units > t.limits.Depth {
		t.tooDeep()
	}
	t.Depth += units
}

// Caught is like [Thread.Caught], but keeps the generated names of types in errors.
//
// Deprecated: Use [Thread.Caught].
func Caught(r any) *Panic { return new(Thread).Caught(r) }

// Nested calls [Size].
//
// Deprecated: Use [Size].
func Nested(t *Thread, v any) int64 { return Size(t, v) }

// Tells charges for a method of the library that makes a text of all of v.
//
// Deprecated: Charge for [Size].
func Tells(t *Thread, v any) {
	n := Size(t, v)
	t.Spend(n / 8)
	t.Charge(Product(n, 2))
}

// Total returns the sum of the lengths of parts.
//
// Deprecated: Use [Size].
func Total[T any](parts []T) (n int64) {
	for _, p := range parts {
		n = Sum(n, Length(p))
	}
	return n
}

// Shrinks calls [NoteDeletion].
//
// Deprecated: Use [NoteDeletion].
func Shrinks[M ~map[K]V, K comparable, V any](t *Thread, m M) { NoteDeletion(t, m) }
