// This file writes the table that describes the encodings of types to the runner; see runner.Codec.

package codegen

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// The variables of the generated package that hold the table. Names with an underscore at both ends are unlikely in a program, whose own give way.
const (
	codecTable   = "_codecs_"
	codecEntries = "_entries_"
)

// entry returns the index of the table's entry with the given key. It calls fields, which returns the text of a new entry, only when all
// functions have been written, because these show which pointers may lead into other values.
func (g *gen) entry(key any, fields func(f *file) string) int {
	i, known := g.entryIndex[key]
	if !known {
		i = len(g.entries)
		g.entryIndex[key], g.entries = i, append(g.entries, "")
		g.unwritten = append(g.unwritten, func(f *file) {
			text := fields(f) // it may add entries
			g.entries[i] = fmt.Sprintf("%d: {%s},", i, text)
		})
	}
	return i
}

func described(goType, form string) string {
	return fmt.Sprintf("Type: (*%s)(nil), Form: %q", goType, form)
}

// entryOf returns the index of the codec of type t: the one for states if state is set.
func (g *gen) entryOf(t *ir.Type, state bool) int {
	c := g.codecFor(t, state)
	return g.entry(c, func(f *file) string {
		switch u := g.underlying(t); {
		case u.Kind == ir.Host: // a type declared as a library type does not have its methods
			return described(g.goType(f, u), "host")
		case u.Kind == ir.MapKind, u.Kind == ir.NamedKind && c.state && g.hasOwnDecoder(u.Name):
			return fmt.Sprintf("Type: (*%s)(nil), Put: %s, Fill: %s", g.goType(f, t), g.putFunc(t, state), g.fillFunc(t, state))
		}
		return described(g.goType(f, t), g.formOf(c))
	})
}

func (g *gen) formOf(c *codec) string {
	u := g.underlying(c.t)
	withElem := func(kind string) string { return fmt.Sprint(kind, " ", g.entryOf(u.Elem, c.state)) }
	switch {
	case basicCodecs[u.Kind].method != "":
		return "basic"
	case u.Kind == ir.Time:
		return "time"
	case u.Kind == ir.PanicKind:
		return "panic"
	case u.Kind == ir.ListKind && u.Elem.Kind == ir.U8:
		return "bytes"
	case u.Kind == ir.ListKind && g.inPlace(u.Elem):
		return withElem("vars")
	case u.Kind == ir.ListKind:
		return withElem("list")
	case u.Kind == ir.ArrayKind && g.sliced[g.underlying(u.Elem).String()]:
		return withElem("sliced")
	case u.Kind == ir.ArrayKind:
		return withElem("array")
	case u.Kind == ir.PtrKind && u.Elem.Name == "go:time.Location": // times in one zone have the same pointer
		return "location"
	case u.Kind == ir.PtrKind:
		return g.pointerForm(u.Elem, c.state)
	case g.inPlace(c.t):
		return g.structForm(c, g.p.Type(u.Name))
	}
	return "interface" // func values are interfaces in generated code
}

// pointerForm returns the form of pointers to type t. The decoder reads a pointer into another value even if this version cannot write one.
func (g *gen) pointerForm(t *ir.Type, state bool) string {
	u, elem, inner := g.underlying(t), g.entryOf(t, state), g.inner[t.String()]
	if u.Kind == ir.Host && hostLists[u.Name] {
		elem = g.boxEntry(fmt.Sprint("hostbox ", elem))
	} else if !g.inPlace(t) && g.maybeNil(u) {
		elem = g.boxEntry(fmt.Sprint("box ", elem))
	}
	kind, list := "pointer", ir.ListType(t)
	if u.Kind == ir.ArrayKind {
		list = ir.ListType(u.Elem)
	}
	switch {
	case inner && g.inherited(t):
		kind = "inherited"
	case inner:
		kind = "inner"
	case !state && g.hasStruct(t) && !g.waits: // no other version has written this form
		return fmt.Sprint("pointer ", elem)
	}
	return fmt.Sprintf("%s %d %d", kind, elem, g.entryOf(list, state))
}

func (g *gen) boxEntry(form string) int {
	return g.entry(form, func(*file) string { return fmt.Sprintf("Form: %q", form) })
}

// structForm returns the form of c, whose underlying type is d. A stored process has the form for states even in its closures and in the results
// of its transactions, since a later version of the program reads it.
func (g *gen) structForm(c *codec, d *ir.TypeDef) string {
	words, fields := []string{"ordered"}, namedFields(d)
	if c.state {
		words, fields = []string{"named"}, sortedFields(d)
	} else if g.waits && g.p.Entity(d.Name) == nil && len(fields) > 0 {
		words = append(words, strconv.Itoa(g.entryOf(c.t, true)))
	}
	for i, fd := range fields {
		if !c.state && i > 0 && i == releasedFields[d.Name] {
			words = append(words, "|")
		}
		word := g.fieldWord(fd.Name, fd.Type, c.state)
		if home := g.fields[d.Name+"."+fd.Name]; home && g.inherited(fd.Type) {
			word = "?" + word
		} else if home {
			word = "&" + word
		}
		if c.state && isRenamed(fd, fields) {
			word += ":" + fd.Was
		}
		words = append(words, word)
	}
	return strings.Join(words, " ")
}

func (g *gen) fieldWord(name string, t *ir.Type, state bool) string {
	return name + ":" + strconv.Itoa(g.entryOf(t, state))
}

// closureEntry returns the index of the codec of pointers to the closures of fn.
func (g *gen) closureEntry(fn *fun) int {
	captures := g.entry(fn.clo(), func(*file) string {
		words := []string{"ordered"}
		for i, l := range fn.f.Captures {
			words = append(words, g.fieldWord(fn.captures[i], ir.PtrType(l.Type), false))
		}
		return described(fn.clo(), strings.Join(words, " "))
	})
	return g.entry(fn, func(*file) string { return described("*"+fn.clo(), fmt.Sprint("pointer ", captures)) })
}

// maybeNil reports whether values of a type may be nil or shared. If a pointer points to such a value, the value is
// written as an array of one element. Otherwise a pointer to nil would look like a nil pointer, and it would be unclear
// whether a tag for sharing belongs to the pointer or to the value.
func (g *gen) maybeNil(u *ir.Type) bool {
	switch u.Kind {
	case ir.ListKind, ir.MapKind, ir.PtrKind, ir.FuncKind, ir.PanicKind:
		return true
	}
	return ir.IsInterface(g.p, u)
}

// hostLists holds the types of the standard library that are slices. If a pointer points to such a slice, the slice is
// written as the only element of an array, as for the types of maybeNil.
var hostLists = map[string]bool{
	"go:encoding/json.RawMessage": true, "go:sort.IntSlice": true, "go:sort.Float64Slice": true, "go:sort.StringSlice": true,
}

// releasedFields has the numbers of fields that types of package concurrent have in release a210fe60, whose processes may hold them as arrays.
var releasedFields = map[string]int{
	"sfc.Mutex": 7, "sfc.CancelFunc": 2, "sfc.Context": 3, "sfc.Timer": 5,
	"sfc.offer": 5, "sfc.listener": 4, "sfc.status": 4, "sfc.waiter": 6, "sfc.outcome": 4,
}
