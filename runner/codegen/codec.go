// This file writes the codecs of types. For a type T there are up to four functions: enc_T writes a value, dec_T
// reads one, put_T writes the variable that a pointer points to, and fill_T reads into it.
//
// There are two forms. In states, a struct is a map keyed by field name, so that a newer program can read older
// states. In frames and messages, which only one version of a program reads, a struct is an array. A type that
// contains a struct has a codec for each form; the names for states have the prefix s_. Values in interfaces always
// have the form for states, and so do stored processes.

package codegen

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// codec describes the generated functions that encode and decode a type. A type may have two codecs: one for states, and
// one for everything else.
type codec struct {
	id    string // T in enc_T
	t     *ir.Type
	state bool // the form for states
	fn    *fun // if set, this is the codec of a closure's captured variables

	value, fill     bool // enc_T and dec_T are used, and put_T and fill_T
	written, filled bool // enc_T and dec_T have been written, and put_T and fill_T
}

// codecFor returns a codec of type t: the one for states if state is set, otherwise the one for everything else. It
// creates the codec on first use.
func (g *gen) codecFor(t *ir.Type, state bool) *codec {
	state = state && g.hasStruct(t)
	key := t.String()
	if state {
		key = "state " + key
	}
	c := g.codecs[key]
	if c == nil {
		id := identifier(t.String())
		if t.Kind == ir.NamedKind || t.Kind == ir.RefKind {
			id = g.goType(g.file("codec.go"), t)
		}
		if state {
			id = "s_" + id
		}
		c = &codec{id: g.global.pick(id, codecPrefixes...), t: t, state: state}
		g.codecs[key] = c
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
	c := g.codecFor(t, state)
	c.value = true
	return c
}

// filling is like codecFor, and records that put_T and fill_T are used.
func (g *gen) filling(t *ir.Type, state bool) *codec {
	c := g.codecFor(t, state)
	c.fill = true
	return c
}

// cloCodec returns the codec of a closure's captured variables.
func (g *gen) cloCodec(fn *fun) *codec {
	key := "closure " + fn.f.Name
	if g.codecs[key] == nil {
		g.codecs[key] = &codec{id: g.global.pick(fn.clo(), codecPrefixes...), fn: fn, fill: true}
	}
	return g.codecs[key]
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
	if g.inPlace(t) {
		return fmt.Sprintf("%s(e, &%s)", g.putFunc(t, state), place), fmt.Sprintf("%s(d, &%s)", g.fillFunc(t, state), place)
	}
	return fmt.Sprintf("%s(e, %s)", g.encFunc(t, state), place), fmt.Sprintf("%s = %s(d)", place, g.decFunc(t, state))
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

// writeCodecs writes the codecs that are used. It repeats this until none is missing, because a codec may use others.
func (g *gen) writeCodecs() {
	f := g.file("codec.go")
	for {
		keys := slices.DeleteFunc(slices.Sorted(maps.Keys(g.codecs)), func(key string) bool {
			c := g.codecs[key]
			return c.written == c.value && c.filled == c.fill
		})
		if len(keys) == 0 {
			break
		}
		for _, key := range keys {
			c := g.codecs[key]
			if c.value && !c.written {
				c.written = true
				g.writeValueCodec(f, c)
			}
			if c.fill && !c.filled {
				c.filled = true
				g.writeFillCodec(f, c)
			}
		}
	}
	if f.body.Len() == 0 {
		delete(g.files, f.name)
	}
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
	if is, named := g.isFunc(c.t); is && named {
		both.add("e.Any(v.F)", fmt.Sprintf("return %s{runner.DecFace[%s](d)}", t, g.goType(f, u)))
		return both
	}
	if g.inPlace(c.t) {
		return coding{[]string{g.putFunc(c.t, c.state) + "(e, &v)"}, []string{"var v " + t, g.fillFunc(c.t, c.state) + "(d, &v)", "return v"}}
	}
	ret := func(call string, args ...any) string {
		call = fmt.Sprintf(call, args...)
		if c.t.Kind == ir.NamedKind {
			return "return " + t + "(" + call + ")"
		}
		return "return " + call
	}
	switch u.Kind {
	case ir.ListKind:
		switch {
		case u.Elem.Kind == ir.U8:
			both.add("e.Bytes(v)", ret("d.Bytes()"))
		case g.inPlace(u.Elem):
			both.add(fmt.Sprintf("runner.EncVars(e, v, %s)", g.putFunc(u.Elem, c.state)), ret("runner.DecVars(d, %s)", g.fillFunc(u.Elem, c.state)))
		default:
			both.add(fmt.Sprintf("runner.EncList(e, v, %s)", g.encFunc(u.Elem, c.state)), ret("runner.DecList(d, %s)", g.decFunc(u.Elem, c.state)))
		}
	case ir.MapKind:
		both.add(fmt.Sprintf("runner.EncMap(e, v, %s, %s)", g.encFunc(u.Key, c.state), g.encFunc(u.Elem, c.state)),
			ret("runner.DecMap(d, %s, %s)", g.decFunc(u.Key, c.state), g.decFunc(u.Elem, c.state)))
	case ir.PtrKind:
		if u.Elem.Name == "go:time.Location" { // times in one zone have the same pointer
			both.add("e.Location(v)", ret("d.Location()"))
			return both
		}
		put, fill := g.putFunc(u.Elem, c.state), g.fillFunc(u.Elem, c.state)
		to := g.underlying(u.Elem)
		if to.Kind == ir.Host && hostLists[to.Name] {
			elem := g.goType(f, u.Elem)
			put = fmt.Sprintf("func(e *runner.Enc, v *%s) {\ne.Array(1)\n%s(e, v)\n}", elem, put)
			fill = fmt.Sprintf("func(d *runner.Dec, v *%s) {\nd.Boxed()\n%s(d, v)\n}", elem, fill)
		}
		// The decoder reads a pointer into another value even if this version cannot write one.
		list, inner := ir.ListType(u.Elem), g.inner[u.Elem.String()]
		both.add(fmt.Sprintf("runner.EncPtr(e, v, %s)", put), ret("runner.DecPtr(d, %s)", fill))
		switch {
		case !inner && !c.state && g.hasStruct(c.t) && !g.waits(): // no other version has written this form
		case to.Kind == ir.ArrayKind:
			if list = ir.ListType(to.Elem); inner {
				both.enc = []string{"if v == nil {", "e.Nil()", "return", "}", fmt.Sprintf("runner.EncInnerArray(e, v[:], %s)", g.encFunc(list, c.state))}
			}
			both.dec = []string{fmt.Sprintf("if all, ok := runner.DecInnerArray(d, %d, %s); ok {", to.Len, g.decFunc(list, c.state)),
				"if all == nil {", "return nil", "}", fmt.Sprintf("return (%s)(all)", t), "}", both.dec[0]}
		case inner && g.inherited(u.Elem):
			both.enc = []string{"if e.Inherited() {", fmt.Sprintf("runner.EncInner(e, v, %s, %s)", put, g.encFunc(list, c.state)), "return", "}", both.enc[0]}
			both.dec[0] = ret("runner.DecInherited(d, %s, %s)", fill, g.decFunc(list, c.state))
		default:
			if inner {
				both.enc[0] = fmt.Sprintf("runner.EncInner(e, v, %s, %s)", put, g.encFunc(list, c.state))
			}
			both.dec[0] = ret("runner.DecInner(d, %s, %s)", fill, g.decFunc(list, c.state))
		}
	default: // interfaces, and func values, which are interfaces in generated code
		both.add("e.Any(v)", fmt.Sprintf("return runner.DecFace[%s](d)", t))
	}
	return both
}

// writeFillCodec writes the functions put_T and fill_T, which encode and decode a variable of type T through a pointer.
func (g *gen) writeFillCodec(f *file, c *codec) {
	g.use(f, runnerPath)
	t, both := "", coding{}
	if c.fn != nil {
		t, both = c.fn.clo(), g.cloCoding(f, c.fn)
	} else {
		t, both = g.goType(f, c.t), g.coding(f, c)
	}
	f.linef("func put_%s(e *runner.Enc, v *%s) {", c.id, t)
	f.lines(both.enc...)
	f.linef("}\n\nfunc fill_%s(d *runner.Dec, v *%s) {", c.id, t)
	f.lines(both.dec...)
	f.lines("}\n")
}

// coding returns the statements that write and read the variable *v, which has the type of c.
func (g *gen) coding(f *file, c *codec) coding {
	t, u := g.goType(f, c.t), g.underlying(c.t)
	switch {
	case u.Kind == ir.Host:
		v := "v"
		if host := g.goType(f, u); host != t { // a type declared as a library type does not have its methods
			v = "(*" + host + ")(v)"
		}
		return coding{[]string{"e.Host(" + v + ")"}, []string{"d.Host(" + v + ")"}}
	case u.Kind == ir.ArrayKind:
		e, d := g.codecCall(f, u.Elem, "v[i]", c.state)
		head := fmt.Sprintf("e.Array(%d)", u.Len)
		if g.sliced[g.underlying(u.Elem).String()] {
			head = "runner.EncArray(e, v[:])"
		}
		return coding{
			[]string{head, "for i := range v {", e, "}"},
			[]string{"runner.DecArray(d, v[:])", "for i := range v {", d, "}"},
		}
	case u.Kind == ir.NamedKind && !g.p.Type(u.Name).IsInterface():
		if c.state {
			return g.stateStruct(f, g.p.Type(u.Name))
		}
		return g.arrayStruct(f, c.t, g.p.Type(u.Name))
	}
	var both coding
	if g.maybeNil(u) {
		both.add("e.Array(1)", "d.ArrayOf(1)")
	}
	both.add(fmt.Sprintf("%s(e, *v)", g.encFunc(c.t, c.state)), fmt.Sprintf("*v = %s(d)", g.decFunc(c.t, c.state)))
	return both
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

// arrayStruct returns the statements that write and read a t, whose underlying type is d, as an array of its fields. A stored process has
// the form for states instead, even in its closures and in the results of its transactions, since a later version of the program reads it.
func (g *gen) arrayStruct(f *file, t *ir.Type, d *ir.TypeDef) (both coding) {
	fields := namedFields(d)
	if g.waits() && g.p.Entity(d.Name) == nil && len(fields) > 0 {
		both.add(fmt.Sprintf("if e.ByName {\n%s(e, v)\nreturn\n}", g.putFunc(t, true)), fmt.Sprintf("if d.AtMap() {\n%s(d, v)\nreturn\n}", g.fillFunc(t, true)))
	}
	head, released := fmt.Sprintf("d.ArrayOf(%d)", len(fields)), releasedFields[d.Name]
	if released > 0 && released < len(fields) {
		head = fmt.Sprintf("short := d.ArrayOfEither(%d, %d)", released, len(fields))
	}
	both.add(fmt.Sprintf("e.Array(%d)", len(fields)), head)
	for i, fd := range fields {
		if i > 0 && i == released {
			both.dec = append(both.dec, "if short {", "return", "}")
		}
		if g.fields[d.Name+"."+fd.Name] {
			both.add(g.encField(fd), fmt.Sprintf("runner.DecField(d, &v.%s)", fd.Name))
		}
		both.add(g.codecCall(f, fd.Type, "v."+fd.Name, false))
	}
	return both
}

// releasedFields has the numbers of fields that types of package concurrent have in release a210fe60, whose processes may hold them as arrays.
var releasedFields = map[string]int{"sfc.Mutex": 7, "sfc.CancelFunc": 2, "sfc.offer": 5, "sfc.listener": 4, "sfc.status": 4, "sfc.waiter": 6, "sfc.outcome": 4}

// namedFields returns the fields of a struct type, except those with the name "_".
func namedFields(d *ir.TypeDef) []*ir.FieldDef {
	return slices.DeleteFunc(slices.Clone(d.Struct), func(fd *ir.FieldDef) bool { return fd.Name == "_" })
}

// stateStruct returns the statements that write and read a struct as a map from field names to values. The keys are in
// the order of deterministic CBOR: shorter ones first, then bytewise. The decoder also accepts a field's earlier name,
// and skips unknown fields.
func (g *gen) stateStruct(f *file, d *ir.TypeDef) coding {
	fields := namedFields(d)
	if g.p.Entity(d.Name) != nil { // requests skip its locks
		fields = slices.DeleteFunc(fields, func(fd *ir.FieldDef) bool { return ir.IsLock(fd.Type) })
	}
	slices.SortFunc(fields, func(a, b *ir.FieldDef) int {
		return cmp.Or(cmp.Compare(len(a.Name), len(b.Name)), strings.Compare(a.Name, b.Name))
	})
	enc, dec := []string{fmt.Sprintf("e.Map(%d)", len(fields))}, []string(nil)
	renamed := ""
	for _, fd := range fields {
		e, x := g.codecCall(f, fd.Type, "v."+fd.Name, true)
		if g.p.Entity(d.Name) != nil {
			e, x = g.pagedCodec(f, d, fd, e, x)
		}
		enc = append(enc, fmt.Sprintf("e.String(%q)", fd.Name))
		if g.fields[d.Name+"."+fd.Name] {
			enc = append(enc, g.encField(fd))
		}
		enc = append(enc, e)
		key := fmt.Sprintf("%q", fd.Name)
		if fd.Was != "" && !slices.ContainsFunc(fields, func(o *ir.FieldDef) bool { return o.Name == fd.Was }) {
			key += fmt.Sprintf(", %q", fd.Was)
			renamed += fmt.Sprintf(", %q, %q", fd.Was, fd.Name)
		}
		dec = append(dec, "case "+key+":", x)
	}
	dec = slices.Concat([]string{"switch d.Field(v" + renamed + ") {"}, dec, []string{"default:", "d.Skip()", "}"})
	if e := g.p.Entity(d.Name); e != nil && e.Migrations != "" {
		head := []string{fmt.Sprintf("e.Map(%d)", len(fields)+1), fmt.Sprintf("e.Migrations(%d)", len(e.MigrationNames()))}
		return coding{append(head, enc[1:]...), g.migrating(f, e, dec)}
	}
	return coding{enc, slices.Concat([]string{"for n := d.Map(); n > 0; n-- {"}, dec, []string{"}"})}
}

// cloCoding returns the statements that write and read a closure: its pointers to the captured variables.
func (g *gen) cloCoding(f *file, fn *fun) (both coding) {
	both.add(fmt.Sprintf("e.Array(%d)", len(fn.f.Captures)), fmt.Sprintf("d.ArrayOf(%d)", len(fn.f.Captures)))
	names := g.captureNames(fn)
	for i, l := range fn.f.Captures {
		both.add(g.codecCall(f, ir.PtrType(l.Type), "v."+names[i], false))
	}
	return both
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
