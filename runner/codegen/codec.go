// This file writes the codecs of types. Most are only a line in a table; see forms.go. States and maps have functions: put_T
// writes the variable that a pointer points to, and fill_T reads into it. For the runner's generic functions, enc_T writes a
// value, and dec_T reads one.
//
// There are two forms. In states, a struct is a map keyed by field name, so that a newer program can read older
// states. In frames and messages, which only one version of a program reads, a struct is an array. A type that
// contains a struct has a codec for each form; the names for states have the prefix s_. Values in interfaces always
// have the form for states, and so do stored processes.

package codegen

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// codec describes how a type is encoded. A type may have two codecs: one for states, and one for everything else.
type codec struct {
	t     *ir.Type
	state bool   // the form for states
	id    string // T in enc_T; empty until it has functions

	value, fill bool // enc_T and dec_T are used, and put_T and fill_T
}

// codecFor returns a codec of type t: the one for states if state is set, otherwise the one for everything else. It
// creates the codec on first use.
func (g *gen) codecFor(t *ir.Type, state bool) *codec {
	state = state && g.hasStruct(t)
	key := t.String()
	if state {
		key = "state " + key
	}
	if g.codecs[key] == nil {
		g.codecs[key] = &codec{t: t, state: state}
	}
	return g.codecs[key]
}

// withFuncs is like codecFor, and chooses the identifier for the codec's functions.
func (g *gen) withFuncs(t *ir.Type, state bool) *codec {
	c := g.codecFor(t, state)
	if c.id == "" {
		id := identifier(t.String())
		if t.Kind == ir.NamedKind || t.Kind == ir.RefKind {
			id = g.goType(g.file("codec.go"), t)
		}
		if c.state {
			id = "s_" + id
		}
		c.id = g.global.pick(id, codecPrefixes...)
	}
	return c
}

// codecPrefixes are the beginnings of the names of a codec's functions.
var codecPrefixes = []string{"enc_", "dec_", "fill_", "put_"}

// hasStruct reports whether a type contains a struct. It does not consider what interfaces hold.
func (g *gen) hasStruct(t *ir.Type) bool {
	return ir.FindType(g.p, t, true, func(t *ir.Type) bool { _, ok := ir.Fields(g.p, t); return ok }) != nil
}

// inPlace reports whether the codec of a type gets a pointer to the value instead of a copy. This is so for types of the
// standard library. It is also so for structs and arrays, because slices in other places may refer to arrays inside them.
func (g *gen) inPlace(t *ir.Type) bool {
	u := g.underlying(t)
	return u.Kind == ir.Host || u.Kind == ir.ArrayKind || u.Kind == ir.NamedKind && !g.p.Type(u.Name).IsInterface()
}

// encFunc, decFunc, putFunc and fillFunc return the names of the functions in a codec.
func (g *gen) encFunc(t *ir.Type, state bool) string  { return "enc_" + g.byValue(t, state).id }
func (g *gen) decFunc(t *ir.Type, state bool) string  { return "dec_" + g.byValue(t, state).id }
func (g *gen) putFunc(t *ir.Type, state bool) string  { return "put_" + g.filling(t, state).id }
func (g *gen) fillFunc(t *ir.Type, state bool) string { return "fill_" + g.filling(t, state).id }

// byValue is like codecFor, and records that enc_T and dec_T are used.
func (g *gen) byValue(t *ir.Type, state bool) *codec {
	c := g.withFuncs(t, state)
	if !c.value {
		c.value, g.unwritten = true, append(g.unwritten, func(f *file) { g.writeValueCodec(f, c) })
	}
	return c
}

// filling is like codecFor, and records that put_T and fill_T are used.
func (g *gen) filling(t *ir.Type, state bool) *codec {
	c := g.withFuncs(t, state)
	if !c.fill {
		c.fill, g.unwritten = true, append(g.unwritten, func(f *file) { g.writeFillCodec(f, c) })
	}
	return c
}

// coding holds statements that write values, and statements that read them in the same order.
type coding struct{ enc, dec []string }

func (c *coding) add(enc, dec string) { c.enc, c.dec = append(c.enc, enc), append(c.dec, dec) }

// codecCall returns two statements for the variable place, which has type t: enc writes the variable, and dec reads it.
func (g *gen) codecCall(f *file, t *ir.Type, place string, state bool) (enc, dec string) {
	g.use(f, runnerPath)
	if b, ok := g.basicCodec(f, t, place); ok {
		return b.enc, place + " = " + b.dec
	}
	entry, at := fmt.Sprintf("%s[%d]", codecTable, g.entryOf(t, state)), fmt.Sprintf("%s.Pointer(&%s)", g.use(f, "unsafe"), place)
	return entry + ".Put(e, " + at + ")", entry + ".Fill(d, " + at + ")"
}

// basic is the codec of a type that needs no functions of its own: expressions that write and read a value.
type basic struct{ enc, dec string }

// basicCodecs holds, by kind, the method of runner.Enc and runner.Dec for a value, and the type that the method takes and returns.
var basicCodecs = map[ir.Kind]struct{ method, wide string }{
	ir.Bool: {"Bool", "bool"}, ir.String: {"String", "string"}, ir.RefKind: {"Ref", "string"},
	ir.Int: {"Int", "int64"}, ir.I8: {"Int", "int64"}, ir.I16: {"Int", "int64"}, ir.I32: {"Int", "int64"}, ir.I64: {"Int", "int64"}, ir.Duration: {"Int", "int64"},
	ir.Uint: {"Uint", "uint64"}, ir.U8: {"Uint", "uint64"}, ir.U16: {"Uint", "uint64"}, ir.U32: {"Uint", "uint64"}, ir.U64: {"Uint", "uint64"},
	ir.F32: {"Float32", "float32"}, ir.F64: {"Float", "float64"}, ir.C64: {"Complex", "complex128"}, ir.C128: {"Complex", "complex128"},
}

// basicCodec returns the expressions that write and read the value v of type t. It returns false if t needs functions of
// its own.
func (g *gen) basicCodec(f *file, t *ir.Type, v string) (basic, bool) {
	u := g.underlying(t)
	own := g.goType(&file{imports: map[string]string{}}, t) // without an import, which is needed only if the type is written
	simple := func(method, wide string) (basic, bool) {
		b := basic{fmt.Sprintf("e.%s(%s)", method, v), "d." + method + "()"}
		if own != wide {
			g.goType(f, t)
			b.enc, b.dec = fmt.Sprintf("e.%s(%s(%s))", method, wide, v), fmt.Sprintf("%s(d.%s())", own, method)
		}
		return b, true
	}
	if c, ok := basicCodecs[u.Kind]; ok {
		return simple(c.method, c.wide)
	}
	switch u.Kind {
	case ir.Time:
		if t.Kind != ir.Time {
			g.use(f, "time")
		}
		return simple("Time", g.importID("time")+".Time")
	case ir.PanicKind:
		return simple("Panic", "*runner.Panic")
	case ir.Any:
		if t.Kind == ir.Any {
			return simple("Any", "any")
		}
	}
	return basic{}, false
}

// writeCodecs writes the codecs that are used, and those that these use.
func (g *gen) writeCodecs() {
	f := g.file("codec.go")
	g.use(f, runnerPath)
	for i := 0; i < len(g.unwritten); i++ {
		g.unwritten[i](f)
	}
	f.linef("// %s is set by Program. An initializer would form a cycle with the functions above.\nvar %[1]s []runner.Codec\n", codecTable)
	f.linef("var %s = []runner.Codec{", codecEntries)
	f.lines(g.entries...)
	f.lines("}")
}

// writeValueCodec writes the functions enc_T and dec_T, which encode and decode a value of type T.
func (g *gen) writeValueCodec(f *file, c *codec) {
	g.use(f, runnerPath)
	t := g.goType(f, c.t)
	both := g.valueCoding(f, c, t)
	f.linef("func enc_%s(e *runner.Enc, v %s) {", c.id, t)
	f.lines(both.enc...)
	f.linef("}\n\nfunc dec_%s(d *runner.Dec) %s {", c.id, t)
	f.lines(both.dec...)
	f.lines("}\n")
}

// valueCoding returns the statements that write the value v, and those that read and return one. Both have the type of c, whose Go type
// is t.
func (g *gen) valueCoding(f *file, c *codec, t string) (both coding) {
	u := g.underlying(c.t)
	if b, ok := g.basicCodec(f, c.t, "v"); ok {
		both.add(b.enc, "return "+b.dec)
		return both
	}
	if u.Kind == ir.MapKind {
		both.add(fmt.Sprintf("runner.EncMap(e, v, %s, %s)", g.encFunc(u.Key, c.state), g.encFunc(u.Elem, c.state)),
			fmt.Sprintf("return runner.DecMap(d, %s, %s)", g.decFunc(u.Key, c.state), g.decFunc(u.Elem, c.state)))
		return both
	}
	enc, dec := g.codecCall(f, c.t, "v", c.state)
	return coding{[]string{enc}, []string{"var v " + t, dec, "return v"}}
}

// writeFillCodec writes the functions put_T and fill_T for a state or a map.
func (g *gen) writeFillCodec(f *file, c *codec) {
	var both coding
	if u := g.underlying(c.t); u.Kind == ir.MapKind {
		both.add(g.encFunc(c.t, c.state)+"(e, *v)", "*v = "+g.decFunc(c.t, c.state)+"(d)")
	} else {
		both = g.stateStruct(f, g.p.Type(u.Name))
	}
	rest := fmt.Sprintf("p %s.Pointer) {\nv := (*%s)(p)\n_ = v", g.use(f, "unsafe"), g.goType(f, c.t))
	f.linef("func put_%s(e *runner.Enc, %s", c.id, rest)
	f.lines(both.enc...)
	f.linef("}\n\nfunc fill_%s(d *runner.Dec, %s", c.id, rest)
	f.lines(both.dec...)
	f.lines("}\n")
}

// namedFields returns the fields of a struct type, except those with the name "_".
func namedFields(d *ir.TypeDef) []*ir.FieldDef {
	return slices.DeleteFunc(slices.Clone(d.Struct), func(fd *ir.FieldDef) bool { return fd.Name == "_" })
}

// sortedFields is like namedFields, in the order of deterministic CBOR: shorter names first, then bytewise.
func sortedFields(d *ir.TypeDef) []*ir.FieldDef {
	return slices.SortedFunc(slices.Values(namedFields(d)), func(a, b *ir.FieldDef) int {
		return cmp.Or(cmp.Compare(len(a.Name), len(b.Name)), strings.Compare(a.Name, b.Name))
	})
}

// isRenamed reports whether fd, one of fields, is also read under its earlier name.
func isRenamed(fd *ir.FieldDef, fields []*ir.FieldDef) bool {
	return fd.Was != "" && !slices.ContainsFunc(fields, func(o *ir.FieldDef) bool { return o.Name == fd.Was })
}

// stateStruct returns the statements that write and read the state of an entity as a map from field names to values. The decoder also
// accepts a field's earlier name, and skips unknown fields.
func (g *gen) stateStruct(f *file, d *ir.TypeDef) coding {
	fields := slices.DeleteFunc(sortedFields(d), func(fd *ir.FieldDef) bool { return ir.IsLock(fd.Type) }) // requests skip its locks
	enc, dec := []string{fmt.Sprintf("e.Map(%d)", len(fields))}, []string(nil)
	renamed := ""
	var before, after []string // the statements around the loop over the stored fields
	for _, fd := range fields {
		e, x := g.codecCall(f, fd.Type, "v."+fd.Name, true)
		e, x = g.pagedCodec(f, d, fd, e, x)
		enc = append(enc, fmt.Sprintf("e.String(%q)", fd.Name))
		if g.fields[d.Name+"."+fd.Name] {
			enc = append(enc, g.encField(fd))
		}
		enc = append(enc, e)
		key := fmt.Sprintf("%q", fd.Name)
		if isRenamed(fd, fields) {
			key += fmt.Sprintf(", %q", fd.Was)
			renamed += fmt.Sprintf(", %q, %q", fd.Was, fd.Name)
		}
		dec = append(dec, "case "+key+":", x)
		if fd.Initial != "" {
			read := fmt.Sprint("read_", len(before))
			before, dec = append(before, read+" := false"), append(dec, read+" = true")
			after = append(after, "if !"+read+" {", g.setInitial(f, fd), "}")
		}
	}
	dec = slices.Concat([]string{"switch d.Field(v" + renamed + ") {"}, dec, []string{"default:", "d.Skip()", "}"})
	if e := g.p.Entity(d.Name); e != nil && e.Migrations != "" {
		head := []string{fmt.Sprintf("e.Map(%d)", len(fields)+1), fmt.Sprintf("e.Migrations(%d)", len(e.MigrationNames()))}
		return coding{append(head, enc[1:]...), g.migrating(f, e, dec)}
	}
	return coding{enc, slices.Concat(before, []string{"for n := d.Map(); n > 0; n-- {"}, dec, []string{"}"}, after)}
}

// keepsSharing reports whether several paths in an entity's state may lead to the same memory. This is possible if the
// state contains an interface, a func value, a value of a library type or a recursive type. It is also possible if the
// state contains two slices, maps or pointers to memory of the same type. A slice, map or pointer inside the elements of a
// slice or map counts as two, since there may be many elements. An array counts like a slice if the program slices such
// arrays.
func (g *gen) keepsSharing(entity string) bool {
	count := map[string]int{}
	shared := false
	var visit func(t *ir.Type, times int, path []string)
	hold := func(key string, times int) {
		count[key] += times
		shared = shared || count[key] > 1
	}
	visit = func(t *ir.Type, times int, path []string) {
		if shared {
			return
		}
		if t.Kind == ir.NamedKind {
			if slices.Contains(path, t.Name) {
				shared = true
				return
			}
			path = append(path, t.Name)
		}
		u := g.underlying(t)
		switch u.Kind {
		case ir.ListKind:
			hold("memory of "+g.memoryOf(u.Elem), times)
			visit(u.Elem, 2, path)
		case ir.ArrayKind:
			if g.sliced[g.underlying(u.Elem).String()] {
				hold("memory of "+g.memoryOf(u.Elem), times)
			}
			visit(u.Elem, times*min(u.Len, 2), path)
		case ir.MapKind:
			hold(u.String(), times)
			visit(u.Key, 2, path)
			visit(u.Elem, 2, path)
		case ir.PtrKind:
			elem := g.underlying(u.Elem)
			if elem.Kind == ir.ArrayKind {
				elem = g.underlying(elem.Elem)
			}
			hold("memory of "+g.memoryOf(elem), times)
			visit(u.Elem, times, path)
		case ir.Any, ir.Error, ir.FuncKind, ir.Host:
			shared = true
		case ir.NamedKind:
			d := g.p.Type(u.Name)
			shared = shared || d.IsInterface()
			for _, f := range d.Struct {
				if g.fields[d.Name+"."+f.Name] {
					hold("memory of "+g.memoryOf(f.Type), times)
				}
				visit(f.Type, times, path)
			}
		}
	}
	visit(ir.NamedType(entity), 1, nil)
	return shared
}
