// This file writes program.go, which describes entity types, functions and dynamic types to the runner.

package codegen

import (
	"cmp"
	"fmt"
	"go/token"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/stateful-entities/sfc/internal/compile/golink"
	"github.com/stateful-entities/sfc/internal/workflow/callee"
	"github.com/stateful-entities/sfc/ir"
)

// writeProgram writes the function Program of the generated package. Its first call sets the package variables and the
// descriptors of entity types. These cannot be set where they are declared, because they and the functions refer to each other.
// All other descriptors are set where they are declared, so that the Go compiler makes data of them instead of code.
func (g *gen) writeProgram() {
	f := g.file("program.go")
	g.use(f, runnerPath)
	sync, names := g.use(f, "sync"), g.writeTypeNames(f)
	f.lines("// Program describes this package to the runner. Its first call sets the package variables.",
		"func Program() *runner.Program { return program() }\n",
		"var program = "+sync+".OnceValue(func() *runner.Program {")
	environment := ""
	if g.p.Init != "" && slices.ContainsFunc(g.p.Externs, isInitial) {
		environment = g.global.pick("environment")
		f.linef("%s := runner.Initialize(%s)", environment, g.funcs[g.p.Init].id)
	} else if g.p.Init != "" {
		f.linef("runner.Initialize(%s)", g.funcs[g.p.Init].id)
	}
	g.writeFreeze(f)
	end := "})\n"
	if len(g.pure) > 0 {
		// A pure call needs a *runner.Program, even while package variables are being initialized. So the
		// code that builds the Program goes into a function of its own.
		f.linef("p := %s.Initialized()\np.Environment = %s\nreturn p\n})\n", golink.PureFuncs, cmp.Or(environment, "nil"))
		f.linef("func %sDescribe() *runner.Program {", golink.PureFuncs)
		environment, end = "", "}\n"
	}
	g.findOverlaps()
	g.joinAlike()
	funcs, dyn := g.global.pick("frameTypes"), g.global.pick("dynTypes")
	f.linef("p := &runner.Program{ID: %q, Name: %q, Version: %d, Hash: %q, Dyn: %s}", g.p.ID, g.p.Name, g.p.Version, g.hash, dyn)
	f.linef("%s, p.Funcs = %s, runner.Link(%[2]s, %s, %s)", codecTable, codecEntries, funcs, dyn)
	if environment != "" {
		f.linef("p.Environment = %s", environment)
	}
	entities := g.global.pick("entityTypes")
	f.linef("for _, x := range %s {\n*x.variable = x.value\np.Types = append(p.Types, x.variable)\n}", entities)
	dynTypes := g.dynDescriptors(f)
	g.writeAlike(f)
	f.linef("p.Names = %s", names)
	if g.p.Strict {
		f.lines("p.Strict = true")
	}
	g.writeRealTypes(f)
	g.writeVariables(f)
	if len(g.p.Capacities) > 0 {
		f.linef("p.Capacities = []%s.Type{", g.use(f, "reflect"))
		for _, t := range g.p.Capacities {
			f.linef("%s.TypeFor[%s](),", g.use(f, "reflect"), g.goType(f, t))
		}
		f.lines("}")
	}
	symbols := g.global.pick("sourceSymbols")
	f.lines("p.Symbols = "+symbols, "return p", end, "var "+symbols+" = []string{")
	for _, fn := range g.order {
		if fn.f.File != "" {
			f.linef("%q,", fn.id+"\t"+fn.f.Name+"\t"+fn.f.File)
		}
	}
	f.lines("}")
	for _, e := range g.p.Entities {
		f.linef("\nvar %s runner.EntityType", g.descID(e.Name))
	}
	f.linef("\nvar %s = []struct {\nvariable *runner.EntityType\nvalue runner.EntityType\n}{", entities)
	for i, e := range g.p.Entities {
		g.writeEntity(f, i, e)
	}
	f.lines("}")
	g.writeFuncs(f, funcs)
	f.linef("\nvar %s = []*runner.DynType{\n%s\n}", dyn, strings.Join(dynTypes, "\n"))
	if len(g.pure) > 0 {
		g.writePure(f)
	}
}

// isInitial reports whether x works only within runner.Initialize.
func isInitial(x *ir.Extern) bool {
	return strings.HasPrefix(x.Name, "go:os.") || strings.HasPrefix(x.Name, "go:log.Fatal")
}

// writeFreeze writes the call that protects the package variables from appends.
func (g *gen) writeFreeze(f *file) {
	if len(g.p.Vars) == 0 {
		return
	}
	f.lines("runner.Freeze(")
	for _, v := range g.p.Vars {
		f.linef("&%s,", g.varID[v.Name])
	}
	f.lines(")")
}

// writeVariables writes Program.Sentinels and Program.Variables.
func (g *gen) writeVariables(f *file) {
	var all []string
	for _, v := range g.aliasesFirst() {
		id, typed := g.varID[v.Name], ""
		all = append(all, fmt.Sprintf("%q: &%s,", v.Name, id))
		if v.Type.Kind == ir.PtrKind {
			typed = ", Typed: true"
		}
		if ir.IsSentinel(g.p, v) && (typed == "" || slices.ContainsFunc(g.dyn, v.Type.Equal)) {
			if v.Was != "" {
				typed += fmt.Sprintf(", Was: %q", v.Was)
			}
			f.linef("if %s != nil {\np.Sentinels = append(p.Sentinels, runner.Sentinel{Name: %q, Value: %s%s})\n}", id, v.Name, id, typed)
		}
	}
	if len(all) > 0 && (g.waits || len(g.pure) > 0) {
		f.linef("p.Variables = map[string]any{\n%s\n}", strings.Join(all, "\n"))
	}
}

// aliasesFirst returns the package variables, beginning with the unexported errors that are set to another variable. An error is stored under its last name, and
// a later version may give an alias another value.
func (g *gen) aliasesFirst() (list []*ir.Var) {
	for step := range cmp.Or(g.p.Func(g.p.Init), &ir.Func{}).Steps() {
		set, ok := step.(*ir.Set)
		if !ok {
			continue
		}
		place, assigns := set.Place.(*ir.Global)
		if _, copies := set.To.(*ir.Global); !assigns || !copies {
			continue
		}
		known := token.IsExported(place.Name[strings.LastIndexByte(place.Name, '.')+1:]) // to clients, by this name
		if v := g.p.Var(place.Name); v != nil && v.Type.Kind == ir.Error && !known && !slices.Contains(list, v) {
			list = append(list, v)
		}
	}
	return append(list, slices.DeleteFunc(slices.Clone(g.p.Vars), func(v *ir.Var) bool { return slices.Contains(list, v) })...)
}

// joinAlike makes all types between which the program converts pointers share one name in g.storage. The program may take a pointer
// into a value of one of them, and use it as a pointer into a value of another. So what is known of one holds for all.
func (g *gen) joinAlike() {
	for range g.alike {
		for _, pair := range g.alike {
			for _, p := range [][2]*ir.Type{pair, {pair[1], pair[0]}} {
				from, to := g.underlying(p[0]), g.underlying(p[1])
				g.storage[to.String()] = min(g.memoryOf(from), g.memoryOf(to))
				g.inner[p[1].String()] = g.inner[p[0].String()] || g.inner[p[1].String()]
				fields, _ := ir.Fields(g.p, from)
				for _, f := range fields {
					name := to.Name + "." + f.Name
					g.fields[name] = g.fields[name] || g.fields[from.Name+"."+f.Name]
				}
			}
		}
	}
}

// memoryOf returns a name for the memory that holds values of type t. Memory with different names cannot overlap, unless one
// type contains the other.
func (g *gen) memoryOf(t *ir.Type) string {
	u := g.underlying(t).String()
	if same, ok := g.storage[u]; ok {
		return same
	}
	return u
}

// writeAlike writes the list Program.Alike.
func (g *gen) writeAlike(f *file) {
	if len(g.alike) == 0 {
		return
	}
	pairs := map[string]bool{}
	reflect := g.use(f, "reflect")
	for _, p := range g.alike {
		pairs[fmt.Sprintf("{%[1]s.TypeFor[%[2]s](), %[1]s.TypeFor[%[3]s]()},", reflect, g.goType(f, p[0]), g.goType(f, p[1]))] = true
	}
	f.linef("p.Alike = [][2]%s.Type{", reflect)
	f.lines(slices.Sorted(maps.Keys(pairs))...)
	f.lines("}")
}

func (g *gen) writeEntity(f *file, i int, e *ir.Entity) {
	state := ir.NamedType(e.Name)
	id := g.types[e.Name]
	key := g.funcs[e.Key]
	keyType := key.f.Results[0].Type
	call := g.keyText(keyType, fmt.Sprintf("%s(runner.Callback(), state.(*%s))", key.id, id))
	intKey := g.underlying(keyType).Kind != ir.String
	f.linef("{&%s, runner.EntityType{\nName: %q,\nID: %d,\nRank: %d,\nIntKey: %t,\nGraph: %t,", g.descID(e.Name), e.Name, i, g.facts.Ranks[e.Name], intKey, g.keepsSharing(e.Name))
	if e.Internal {
		f.linef("Internal: true,")
	}
	if e.Migrations != "" {
		f.linef("Migrated: %q,", g.facts.MigrationHash(g.p, e))
	}
	if intKey {
		f.linef("CheckInt: runner.CheckIntKey[%s],", g.goType(f, g.underlying(keyType)))
	}
	if indexes := g.indexes(e); len(indexes) > 0 {
		f.linef("Indexes: []runner.Index{\n%s\n},", strings.Join(indexes, "\n"))
	}
	f.linef("New: func() any { return new(%s) },", id)
	f.linef("Key: func(state any) string { return %s },", call)
	f.linef("Enc: func(e *runner.Enc, state any) { %s(e, %s.Pointer(state.(*%s))) },", g.putFunc(state, true), g.use(f, "unsafe"), id)
	f.linef("Dec: func(d *runner.Dec) any {\nv := runner.New[%s](d)\n%s(d, %s.Pointer(v))\nreturn v\n},\n}},", id, g.fillFunc(state, true), g.use(f, "unsafe"))
}

// writeFuncs writes the descriptors of the functions that have frames, and a variable with the given name that describes the frames.
func (g *gen) writeFuncs(f *file, name string) {
	var list []string
	owners, callees := ir.Owners(g.p), callee.All(g.p)
	for _, fn := range g.order {
		if fn.framed {
			g.writeFunc(f, len(list), fn, owners[fn.f.Name], callees[fn.f.Name])
			list = append(list, fn.entry+",\n")
		}
	}
	f.linef("\nvar %s = []runner.FrameType{\n%s}", name, strings.Join(list, ""))
}

func (g *gen) writeFunc(f *file, id int, fn *fun, owners []int, runs map[string]callee.Callee) {
	var fields []string
	add := func(form string, args ...any) { fields = append(fields, fmt.Sprintf(form, args...)) }
	add("Name: %q, ID: %d", fn.f.Name, id)
	if fn.f.Self != "" && fn.f.Entity != "" {
		add("Entity: &%s", g.descID(fn.f.Entity))
	}
	if fn.f.Creates != "" {
		add("Creates: &%s", g.descID(fn.f.Creates))
	}
	var params []string
	copyArgs, copyResults := false, false
	for _, p := range fn.f.Params {
		params = append(params, fmt.Sprintf("%q", p.Name))
		copyArgs = copyArgs || ir.HasPointers(g.p, p.Type)
	}
	if len(params) > 0 {
		add("Params: []string{%s}", strings.Join(params, ", "))
	}
	if defaults := defaultsOf(fn.f); defaults != nil {
		add("Defaults: %#v", defaults)
	}
	hasError := false
	for _, r := range fn.f.Results {
		copyResults = copyResults || ir.HasPointers(g.p, r.Type)
		hasError = r.Type.Kind == ir.Error
	}
	add("Results: %d", len(fn.f.Results))
	for _, flag := range []struct {
		name string
		set  bool
	}{
		{"Exported", g.p.Serves(fn.f)}, {"Variadic", fn.f.Variadic}, {"HasError", hasError}, {"Writes", fn.facts.Effects == ir.Writes},
		{"ReadOnly", fn.facts.ReadOnly}, {"Suspends", fn.facts.Suspends}, {"CopyArgs", copyArgs}, {"CopyResults", copyResults},
		{"Process", fn.f.Process}, {"Waits", fn.facts.Waits}, {"Repeatable", fn.f.Exported && fn.facts.Suspends && fn.facts.Repeatable},
		{"Webhook", slices.Contains(g.p.Webhooks, fn.f.Name)},
		{"Consumer", slices.ContainsFunc(g.p.Topics, func(t *ir.Topic) bool { return t.Consumer == fn.f.Name })},
	} {
		if flag.set {
			add("%s: true", flag.name)
		}
	}
	if fn.facts.Waits {
		add("Layout: %q", g.facts.BodyHash(fn.f))
	}
	if fn.f.Outside != "" {
		add("Outside: %q", fn.f.Outside)
	}
	if len(owners) > 0 {
		add("Owners: %#v", owners)
	}
	if len(runs) > 0 {
		add("Runs: %s", strings.ReplaceAll(fmt.Sprintf("%#v", runs), "callee.Callee{", "runner.Callee{"))
	}
	if len(fn.facts.Locks) > 0 {
		var ids []string
		for i, e := range g.p.Entities {
			if _, locks := slices.BinarySearch(fn.facts.Locks, e.Name); locks {
				ids = append(ids, strconv.Itoa(i))
			}
		}
		add("Locks: []int{%s}", strings.Join(ids, ", "))
	}
	if fn.f.File != "" {
		add("File: %q, Line: %d", fn.f.File, fn.f.At)
		if len(fn.lines) > 0 {
			add("Lines: %#v", fn.lines)
		}
	}
	f.linef("var %s = runner.Func{%s}", fn.desc(), strings.Join(fields, ", "))
}

// dynDescriptors returns the elements of Program.Dyn: the types from dynTypes, and the types that represent closures and functions in func
// values. If there are functions that wait, so that variables may outlive an upgrade, the name of a closure contains a hash of its body: the
// next program may have another function literal with the same number.
func (g *gen) dynDescriptors(f *file) []string {
	types := g.dyn
	waits := g.waits
	var lines []string
	entry := func(name, zero, enc, dec string) {
		lines = append(lines, fmt.Sprintf("{\nName: %q,\nZero: %s,\nEnc: func(e *runner.Enc, v any) { %s },\nDec: func(d *runner.Dec) any { %s },\n},", name, zero, enc, dec))
	}
	linked := func(name string, codec int, more string) {
		lines = append(lines, fmt.Sprintf("{Name: %q, Codec: %d%s},", name, codec, more))
	}
	for _, t := range types {
		if t.Kind == ir.FuncKind {
			ft := g.fnType(t)
			ft.needBox = true
			entry(t.String(), ft.boxed+"{}", fmt.Sprintf("e.Any(v.(%s).F)", ft.boxed), fmt.Sprintf("v, _ := d.Any().(%s); return %s{F: v}", ft.id, ft.boxed))
			continue
		}
		zero := ""
		if t.Kind == ir.NamedKind && g.underlying(t).Kind == ir.Host {
			zero = ", Zero: *new(" + g.goType(f, t) + ")"
		}
		linked(t.String(), g.entryOf(t, true), zero)
	}
	for _, fn := range g.order {
		if fn.closure {
			name := "closure " + fn.f.Name
			if waits {
				name += " " + g.facts.BodyHash(fn.f)
			}
			linked(name, g.closureEntry(fn), "")
		}
		if fn.value {
			typ := "fv_" + fn.id
			linked("func "+fn.f.Name, g.entry(typ, func(*file) string { return described(typ, "nil") }), "")
		}
	}
	return lines
}
