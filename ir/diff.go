// This file compares two versions of a program: which changes affect stored states and clients.

package ir

import (
	"fmt"
	"go/token"
	"reflect"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/base/jsontag"
)

// A Change is a difference between two versions of a program that affects stored states or clients.
type Change struct {
	Where      string `json:"where"` // for example "entity type User, field Balance"
	What       string `json:"what"`
	Compatible bool   `json:"compatible"` // old states can be read, and requests are answered as before
	Clients    bool   `json:"-"`          // it affects clients, and not stored states
	// Stored is the text of a type, if the change matters only where a value of this type is stored in an interface. Otherwise it is empty.
	// If Clients is set, Stored is instead a name that now denotes a different type or error variable
	// than before.
	Stored string `json:"-"`
	// Migration is Go source: the outline of a migration that would make this change and the others of its entity type compatible. It may be empty.
	Migration string `json:"migration,omitempty"`

	// Deprecated: Breaking is the opposite of Compatible.
	Breaking bool `json:"-"`
}

// String returns "where: what".
func (c Change) String() string { return c.Where + ": " + c.What }

// Diff returns the differences between two versions of a program in the states of entity types and in the signatures of
// exported functions. Function bodies do not count, except those of key functions. These changes are compatible:
//
//   - a larger number type in a state or parameter: it can hold all old values
//   - a smaller number type in a result: clients can still read all values
//   - a new field, which is zero in old states
//   - a removed field that the new program lists in Drop
//   - a renamed field with its old name in Was
//   - any change of a field of an entity type that a new [Migration] reads
//   - a new entity type or function
//
// The changes are in the order of the old program. New declarations come last. Types that the frontend has made up appear as the Go
// types that they stand for, and their compatible changes are left out.
func Diff(old, new *Program) []Change { return diff(old, new, true) }

// diff is like Diff, but only leaves out changes if brief is set.
func diff(old, new *Program, brief bool) []Change {
	d := &differ{old: old, new: new, brief: brief}
	if old.ID != new.ID {
		d.breaks("program", "is %q, was %q: another program", new.ID, old.ID)
	}
	if old.Strict != new.Strict {
		d.breaks("program", "has another value of the key strict, which changes how states are stored")
	}
	for _, e := range old.Entities {
		d.at(entityPlace(e.Name), func() { d.entity(e) })
	}
	d.boxed()
	for _, e := range new.Entities {
		if old.Entity(e.Name) == nil && (!brief || hiddenEntities[e.Name] == "") {
			d.fine(entityPlace(e.Name), "is new")
		}
	}
	d.clients = true
	d.passedNames()
	for _, e := range old.Entities {
		if to := new.Entity(e.Name); !e.Internal && to != nil && to.Internal {
			d.breaks("entity type "+e.Name, "is internal: clients cannot read its states any more")
		}
	}
	for _, f := range old.Funcs {
		if old.Serves(f) {
			d.at("function "+f.Name, func() { d.signature(f, new.Func(f.Name)) })
		}
	}
	for _, f := range new.Funcs {
		if new.Serves(f) && !old.Serves(old.Func(f.Name)) {
			d.fine("function "+f.Name, "%s", old.newlyServed(f.Name))
		}
	}
	return d.changes
}

// mode says where the compared types are used: in stored states, in parameters or in results. This decides which fields
// correspond to each other, and which number types are compatible.
type mode uint8

const (
	inState  mode = iota // stored states: by name; absent fields are zero, unknown ones are ignored
	inParam              // JSON that clients of the old version send
	inResult             // JSON that clients of the old version receive
)

// A differ compares two programs and collects the changes.
type differ struct {
	old, new   *Program
	where      []string // path to the current place
	clients    bool     // sets Change.Clients
	stored     string   // sets Change.Stored
	brief      bool     // leaves out the compatible changes of made-up types, and repetitions
	hidden     bool     // the current place is a part of a made-up type
	inKey      bool     // the current place is a part of the key of a map, and not behind a pointer
	changes    []Change
	interfaces [][2]*Type              // interface types that occur in states: the old and the new one
	keyFaces   []*Type                 // the old interface types that occur in the keys of stored maps
	seen       map[string]bool         // pairs of declared types that have been compared, or are being compared
	carried    map[FieldRef][]FieldRef // result of Carried; nil in Diff
	removed    []FieldRef              // result of Removed
}

// A FieldRef names a field of a struct type.
type FieldRef struct{ Type, Field string }

// Carried returns a map from the fields of the old program to the fields of the new one that read their stored values. It
// contains the fields in the states of the given entity types. A field has an empty list if its values are dropped, and
// several elements if one old struct type corresponds to several new ones.
func Carried(old, new *Program, entities []string) map[FieldRef][]FieldRef {
	return compareStates(old, new, entities).carried
}

// Removed returns the fields in the states of the given entity types that the new program lacks, and whose values it neither migrates nor drops.
func Removed(old, new *Program, entities []string) []FieldRef {
	return compareStates(old, new, entities).removed
}

func compareStates(old, new *Program, entities []string) *differ {
	d := &differ{old: old, new: new, carried: map[FieldRef][]FieldRef{}}
	for _, name := range entities {
		if old.Entity(name) != nil && new.Entity(name) != nil && !old.Entity(name).Unstored {
			d.seen = map[string]bool{}
			d.types(NamedType(name), NamedType(name), inState)
		}
	}
	d.boxed()
	return d
}

// carry records in d.carried which new field reads the stored values of an old field. The parameter from is the old field,
// and to is the new one, a field of the struct type ty. If to is nil, the values are dropped. In Diff, carry does nothing.
func (d *differ) carry(from FieldRef, ty string, to *FieldDef) {
	if d.carried == nil {
		return
	}
	list := d.carried[from]
	if to != nil && !slices.Contains(list, FieldRef{ty, to.Name}) {
		list = append(list, FieldRef{ty, to.Name})
	}
	d.carried[from] = list
}

// at executes compare for a part of the current declaration, such as "field Name". The position of each change that
// compare reports then ends with this part.
func (d *differ) at(where string, compare func()) {
	if d.hidden {
		compare()
		return
	}
	d.where = append(d.where, where)
	compare()
	d.where = d.where[:len(d.where)-1]
}

// enter sets d.hidden for the parts of the old type t, until the result is called.
func (d *differ) enter(t *Type) (leave func()) {
	before := d.hidden
	d.hidden = hiddenName(d.old, t) != ""
	return func() { d.hidden = before }
}

func (d *differ) note(breaking bool, format string, args ...any) {
	c := Change{
		Where: strings.Join(d.where, ", "), What: fmt.Sprintf(format, args...), Compatible: !breaking, Clients: d.clients, Stored: d.stored, Breaking: breaking,
	}
	repeats := func(o Change) bool { return strings.Contains(o.Stored, "sfc.") && o.String() == c.String() } // several made-up types stand for one channel
	if !d.brief || (breaking || !d.hidden) && !slices.ContainsFunc(d.changes, repeats) {
		d.changes = append(d.changes, c)
	}
}

func (d *differ) fine(where, format string, args ...any) {
	d.at(where, func() { d.note(false, format, args...) })
}

func (d *differ) breaks(where, format string, args ...any) {
	d.at(where, func() { d.note(true, format, args...) })
}

// entity compares the states of an entity type, and how the keys are computed.
func (d *differ) entity(e *Entity) {
	to := d.new.Entity(e.Name)
	switch {
	case e.Unstored:
		return
	case to == nil && hiddenEntities[e.Name] != "":
		d.note(true, "is gone, because the program no longer uses it: "+usePrevious)
		return
	case to == nil:
		d.note(true, "is gone: its entities would be lost%s", d.renamedEntity(e))
		return
	case len(e.MigrationNames()) > len(to.MigrationNames()):
		d.note(true, "lacks migration %s, which stored states may have had: keep it, and add a migration that undoes it", e.MigrationNames()[len(to.MigrationNames())])
		return
	}
	defer d.outline(e, to, len(d.changes))
	before, err1 := KeyType(d.old, e.Name)
	after, err2 := KeyType(d.new, e.Name)
	switch {
	case err1 != nil || err2 != nil: // reported by Verify
	case keyKind(d.old, before) != keyKind(d.new, after):
		d.note(true, "keys are of type %s, were of type %s", spelledFor(d.new, after), spelledFor(d.old, before))
	case keyText(d.old, e) != keyText(d.new, to):
		d.note(true, "the key is computed in another way: stored entities would be found under other keys")
	}
	d.seen = map[string]bool{}
	d.types(NamedType(e.Name), NamedType(e.Name), inState)
}

// keyKind reports whether keys of type t are strings. Otherwise they are integers.
func keyKind(p *Program, t *Type) bool {
	u := Underlying(p, t)
	return u != nil && u.Kind == String
}

// keyText returns the text of the key function of e, without the parts that do not affect its meaning. In this text,
// renamed fields have their old names, so that it can be compared with the text of an earlier version.
func keyText(p *Program, e *Entity) string {
	f := p.Func(e.Key)
	if f == nil {
		return ""
	}
	c := clone(reflect.ValueOf(f)).Interface().(*Func)
	c.Name, c.Exported = "", false
	// Ignore Kept: the entity type that stores timers is kept after the last code that makes a timer
	// has been removed, and its keys have not changed.
	c.Kept = nil
	canonicalize(c)
	was := map[string]string{}
	fields, _ := Fields(p, NamedType(e.Name))
	for _, fd := range fields {
		if fd.Was != "" {
			was[fd.Name] = fd.Was
		}
	}
	WalkExprs(c, func(x Expr) {
		if fx, ok := x.(*Field); ok && was[fx.Name] != "" {
			fx.Name = was[fx.Name]
		}
	})
	c.Results[0].Type = Basic(Any) // the kinds are compared by the caller
	useCompiledLibrary(c)
	return compiledLibrary.Replace(string(writeJSON((&encoder{p: p, meaning: true}).fields(reflect.ValueOf(c).Elem(), shapes[reflect.TypeFor[Func]()]))))
}

// types compares an old type with a new one.
func (d *differ) types(from, to *Type, m mode) {
	f, t := Underlying(d.old, from), Underlying(d.new, to)
	if f == nil || t == nil {
		return
	}
	if d.new.Strict && meaningOf(d.old, from) != meaningOf(d.new, to) {
		d.change(from, to)
		return
	}
	if from.Kind == NamedKind && to.Kind == NamedKind {
		pair := from.Name + "\x00" + to.Name
		if d.inKey && m == inState && (hasDrops(d.new, to) || hasDrops(d.old, from)) {
			pair += "\x00key"
		}
		if d.seen[pair] {
			return // recursive type
		}
		d.seen[pair] = true
		defer d.enter(from)()
		d.members(from, to, m)
	}
	if m == inState && IsInterface(d.old, f) {
		d.interfaces = append(d.interfaces, [2]*Type{from, to})
	}
	switch {
	case f.Kind == NamedKind && t.Kind == NamedKind:
		d.named(f, t, m)
	case f.Kind != t.Kind:
		d.kinds(from, to, f.Kind, t.Kind, m)
	case f.Kind == RefKind && f.Name != t.Name, f.Kind == Host && f.Name != t.Name, f.Kind == ArrayKind && f.Len != t.Len:
		d.change(from, to)
	default:
		d.parts(f, t, m)
	}
}

// change reports that a value has another type than before.
func (d *differ) change(from, to *Type) {
	advice := ""
	if hasHandle(d.old, from) || hasHandle(d.new, to) {
		advice = ": " + useNewField
	}
	d.note(true, "is of type %s, was of type %s%s", spelledFor(d.new, to), spelledFor(d.old, from), advice)
}

// spelledFor returns a type as [Spelled] does. It adds the underlying type, as in "Amount (int64)", because two versions
// of a declared type may differ only there. It does not do this for structs and interfaces.
func spelledFor(p *Program, t *Type) string {
	text := Spelled(p, t)
	if u := Underlying(p, t); t.Kind == NamedKind && u != nil && u.Kind != NamedKind && hiddenName(p, t) == "" && !p.Strict {
		return text + " (" + Spelled(p, u) + ")"
	}
	return text
}

// kinds compares types of different kinds. Only numbers can be compatible. In states and parameters, the new type must
// hold all values of the old one. In results, the old type must hold all values of the new one.
func (d *differ) kinds(from, to *Type, f, t Kind, m mode) {
	switch {
	case m != inResult && widens(f, t):
		d.note(false, "widened from %s to %s", spelledFor(d.old, from), spelledFor(d.new, to))
	case m == inResult && widens(t, f):
		d.note(false, "narrowed from %s to %s", spelledFor(d.old, from), spelledFor(d.new, to))
	default:
		d.change(from, to)
	}
}

// widens reports whether kind t can hold every value of kind f, and encodes these values in the same way.
func widens(f, t Kind) bool {
	switch {
	case f == Duration || t == Duration:
		return false
	case isSigned(f) && isSigned(t), isUnsigned(f) && isUnsigned(t):
		return sizeOf(f) <= sizeOf(t)
	case isUnsigned(f) && isSigned(t):
		return sizeOf(f) < sizeOf(t)
	}
	return f == F32 && t == F64 || f == C64 && t == C128
}

// parts compares the element and key types of two types of the same kind.
func (d *differ) parts(f, t *Type, m mode) {
	defer func(was bool) { d.inKey = was }(d.inKey)
	d.inKey = f.Kind == MapKind || d.inKey && f.Kind == ArrayKind
	switch f.Kind {
	case ListKind, ArrayKind:
		d.at("elements", func() { d.types(f.Elem, t.Elem, m) })
	case MapKind:
		if m == inState {
			d.noteKeyFaces(f.Key)
		}
		d.at("keys", func() { d.types(f.Key, t.Key, m) })
		d.inKey = false
		d.at("values", func() { d.types(f.Elem, t.Elem, m) })
	case PtrKind:
		d.types(f.Elem, t.Elem, m)
	}
}

// named compares two declared types that are structs or interfaces. It compares structs field by field. Two interfaces
// count as equal, because boxed compares the values that they hold. If one type is a struct and the other an interface,
// named reports a change.
func (d *differ) named(f, t *Type, m mode) {
	before, ok1 := Fields(d.old, f)
	after, ok2 := Fields(d.new, t)
	defer d.enter(f)()
	if ok1 != ok2 || ok1 && (d.hidden || len(before) > 0) && hiddenName(d.old, f) != hiddenName(d.new, t) {
		d.change(f, t)
		return
	}
	if !ok1 {
		return // interfaces: boxed compares the values that they hold
	}
	d.hidden = d.hidden || hiddenName(d.new, t) != ""
	pending := d.pending(f, t, m)
	after = d.migrated(t.Name, pending, before, after)
	taken := map[string]bool{}
	for _, fd := range before {
		if key(fd, m) == "" {
			continue
		}
		to := match(fd, before, after, m)
		if m == inState {
			d.carry(FieldRef{f.Name, fd.Name}, t.Name, d.kept(t.Name, pending, to))
		}
		d.atField(d.old.Type(f.Name), fd, func() {
			if to == nil {
				if !d.overwritten(fd, d.new.Type(t.Name), pending) && d.gone(fd, d.new.Type(t.Name), m) {
					d.removed = append(d.removed, FieldRef{f.Name, fd.Name})
				}
				return
			}
			taken[to.Name] = true
			d.field(fd, to, m)
		})
	}
	for _, fd := range after {
		if key(fd, m) != "" && !taken[fd.Name] {
			d.atField(d.new.Type(t.Name), fd, func() { d.added(fd, m) })
		}
		if m == inState && fd.Was != "" && fd.Was != fd.Name {
			d.atField(d.new.Type(t.Name), fd, func() { d.renamed(fd, before, after) })
		}
	}
}

const droppedFromKey = "is dropped, so different keys may become equal, and their entries would be lost: convert the map with //sfc:migrate, from a key type that still has the field"

// gone reports the change that an old field, fd, is missing in the new version of its struct type. The change is
// breaking, with one exception: a field of a stored state may be missing if the new version lists it in Drop. Without
// this rule, a renamed field could lose its values without notice. gone returns true if the loss of
// the field's values has not been declared.
func (d *differ) gone(fd *FieldDef, from *TypeDef, m mode) bool {
	switch {
	case m != inState:
		d.note(true, "is gone")
	case d.inKey && (slices.Contains(from.Drop, fd.Name) || fd.Abandoned == AbandonedLost):
		d.note(true, droppedFromKey)
		return false
	case slices.Contains(from.Drop, fd.Name) || IsLock(fd.Type) || fd.Abandoned != "":
		d.note(false, "is dropped")
		return false
	case d.hidden:
		d.note(true, "was stored by a later release of sfc: compile with that release")
	case d.new.Language == Python:
		d.note(true, "is gone, and its values would be lost: %s", pythonRemovalAdvice(d.new, from, fd))
	case from.Alias:
		d.note(true, "is gone, and its values would be lost: give the struct type a name, and say //sfc:drop %s above it, or //sfc:was %s above the field that takes them", fd.Name, fd.Name)
	case strings.Contains(from.Name[strings.LastIndexByte(from.Name, ']')+1:], "@"):
		d.note(true, "is gone, and its values would be lost: keep the field, because //sfc:was and //sfc:drop do not apply to local types")
	default:
		d.note(true, "is gone, and its values would be lost: say //sfc:was %s above the field that takes them, or //sfc:drop %s above type %s%s", fd.Name, fd.Name, SourceName(d.new, from.Name), libraryAdvice(from, fd))
	}
	return true
}

// renamed checks the //sfc:was directive of the new field fd. It reports a directive that cannot rename a field, for
// example because the old name still belongs to another field. It accepts a directive that the old version has too,
// because states of even earlier versions may still need it.
func (d *differ) renamed(fd *FieldDef, before, after []*FieldDef) {
	old, source := fieldOf(before, fd.Name), fieldOf(before, fd.Was)
	switch {
	case old != nil && old.Was == fd.Was:
	case old != nil && source != nil:
		d.note(true, "says that it was %s, but the version before has both", fd.Was)
	case source != nil && fieldOf(after, fd.Was) != nil:
		d.note(true, "says that it was %s, but there is a field of that name still", fd.Was)
	case old == nil && source == nil:
		for _, gone := range before {
			if fieldOf(after, gone.Name) == nil && gone.Type.Equal(fd.Type) && !slices.ContainsFunc(after, func(a *FieldDef) bool { return a.Was == gone.Name }) {
				d.note(true, "says that it was %s, which the version before does not have: was it %s, which is gone?", fd.Was, gone.Name)
				return
			}
		}
	}
}

func fieldOf(fields []*FieldDef, name string) *FieldDef {
	for _, f := range fields {
		if f.Name == name {
			return f
		}
	}
	return nil
}

// key returns the name under which a field is stored or sent, or "" if the field is left out.
func key(f *FieldDef, m mode) string {
	if f.Name == "_" {
		return ""
	}
	if m == inState {
		return f.Name
	}
	switch tag := jsontag.Of(reflect.StructTag(f.Tag)); {
	case tag.Hidden:
		return ""
	case tag.Name != "":
		return tag.Name
	}
	return f.Name
}

// match returns the new field that corresponds to the old field f, or nil if there is none. This is the field that is
// stored or sent under the same name or, in states, a field whose Was is the name of f. before and after are the fields of
// the old and the new struct type.
func match(f *FieldDef, before, after []*FieldDef, m mode) *FieldDef {
	for _, a := range after {
		if key(a, m) == key(f, m) {
			return a
		}
	}
	if m != inState {
		return nil
	}
	for _, a := range after {
		if a.Was == f.Name && fieldOf(before, a.Name) == nil {
			return a
		}
	}
	return nil
}

func (d *differ) field(from, to *FieldDef, m mode) {
	if from.Name != to.Name && m == inState {
		d.note(false, "is now called %s", to.Name)
	}
	d.tags(from, to, m)
	if m == inParam {
		d.requires(from.Default, to.Default)
	}
	d.types(from.Type, to.Type, m)
}

// tags reports the changes of a field's JSON tag that clients can notice. In parameters and
// results, fields are matched by their JSON names, so a renamed field is reported elsewhere, and
// only the option "string" is left to compare.
func (d *differ) tags(from, to *FieldDef, m mode) {
	before, after := jsontag.Of(reflect.StructTag(from.Tag)), jsontag.Of(reflect.StructTag(to.Tag))
	isRequoted := before.Has("string") != after.Has("string") && isQuotable(d.new, to.Type)
	isSent := m != inState && token.IsExported(to.Name)
	isRenamed := !d.new.Strict && before.Name != after.Name && key(from, inResult) != key(to, inResult) || before.Hidden != after.Hidden
	switch {
	case isSent && isRequoted && after.Has("string"):
		d.note(true, "has the option string, so its JSON is in quotes")
	case isSent && isRequoted:
		d.note(true, "lacks the option string, so its JSON is not in quotes any more")
	case m == inState && (isRequoted || isRenamed) && d.stored == "":
		d.clients = true
		d.note(false, "has another JSON tag, which clients see in states and use in queries")
		d.clients = false
	}
}

// isQuotable reports whether the tag option "string" applies to a field of type t.
func isQuotable(p *Program, t *Type) bool {
	if t.Kind == PtrKind {
		t = t.Elem
	}
	for _, name := range []string{"MarshalJSON", "MarshalText"} {
		if m, _ := MethodOf(p, PtrType(t), name); m != nil {
			return false
		}
	}
	u := Underlying(p, t)
	return u != nil && (u.Kind >= Bool && u.Kind <= F64 || u.Kind == String || u.Kind == Duration)
}

// signature compares the signatures of an exported function.
func (d *differ) signature(f, g *Func) {
	if !d.new.Serves(g) {
		d.note(true, "is gone, or not exported any more")
		return
	}
	if f.Creates != "" && f.Creates != g.Creates { // requests and responses stay the same if a function becomes a constructor
		d.note(true, "creates %q, created %q", g.Creates, f.Creates)
	}
	d.process(f, g)
	if f.Variadic && !g.Variadic {
		d.note(true, "its last parameter is not variadic any more: requests may leave it out")
	}
	if len(f.Params) != len(g.Params) && !addsOptionalParams(f, g) {
		d.note(true, "has %d parameters, had %d", len(g.Params), len(f.Params))
		return
	}
	for i, from := range f.Params {
		d.at("parameter "+from.Name, func() {
			if to := g.Params[i]; to.Name != from.Name {
				d.note(true, "is called %s: requests name their arguments", to.Name)
			}
			d.requires(from.Default, g.Params[i].Default)
			d.seen = map[string]bool{}
			d.types(from.Type, g.Params[i].Type, inParam)
		})
	}
	before, after := answers(f), answers(g)
	if len(before) != len(after) {
		d.note(true, "has %d results, had %d", len(after), len(before))
		return
	}
	for i := range before {
		d.at(fmt.Sprintf("result %d", i), func() {
			d.seen = map[string]bool{}
			d.types(before[i], after[i], inResult)
		})
	}
}

// answers returns the result types that clients see: all except a last result of type error.
func answers(f *Func) []*Type {
	list := FuncType(f).Results
	if n := len(list); n > 0 && list[n-1].Kind == Error {
		return list[:n-1]
	}
	return list
}
