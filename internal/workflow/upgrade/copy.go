// This file copies declarations, and links them with those of the new version.

package upgrade

import (
	"cmp"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/base/clone"
	"github.com/stateful-entities/sfc/internal/compile/golink"
	"github.com/stateful-entities/sfc/ir"
)

// madeUp matches what the compiler adds to names.
var madeUp = regexp.MustCompile(`[@#$]+\w+`)

// A copier makes one attempt to add old code to a program. The keys of its maps are declarations of the old version.
type copier struct {
	*pair
	out     *ir.Program
	unfit   map[any][]string // why earlier attempts have failed: a function first becomes a placeholder, and anything else is left out
	wanted  map[string]bool  // for frontend.Options.Retain
	names   map[any]string   // in out
	sources map[string]any   // of the copies, by the beginning of ir.Problem.Where
	lasting bool             // the code that is being copied belongs to states, which no upgrade can wait for
	inits   []string         // each after those whose variables it reads
}

// function returns the name that old code uses for f.
func (k *copier) function(f *ir.Func) string {
	if name, ok := k.names[f]; ok {
		return name
	}
	shared := k.old.isShared(f)
	if g := k.twin(f, exact); g != nil && (shared || k.new.missingIn(g) == nil) {
		return g.Name
	}
	kept := ir.Kept{Name: f.Name, Version: k.old.Version, Waits: k.old.waits(f), Splits: len(k.old.graph(f).splits), Layout: k.old.originalLayout(f)}
	if f.Kept != nil {
		kept = *f.Kept
	}
	if kept.Next = ""; k.successor(f) != nil && (isPart(f) || k.successor(f).Name != kept.Name) {
		kept.Next = k.successor(f).Name
	}
	name := k.free(kept)
	switch broken := k.brokenQuery(f); {
	case broken != "":
		name, kept.Missing = kept.Name+goneSuffix, broken
	case isLibrary(f) && !isPart(f) && k.out.Func(kept.Name) == nil && !k.isTaken(kept.Name): // engines and stored calls know some by name
		name = kept.Name
	case strings.HasSuffix(f.Link, "]") && !k.isTaken(kept.Name): // an instance of a generic outside function, whose name is in stored calls
		name = kept.Name
	case !shared || isLibrary(f) || k.becameProcessCode(f) && !isMissing(f):
	case (k.lasting || k.old.started[f]) && f.Outside == "" && !isMissing(f): // a transaction that is all of a process is its code
		k.want("func", kept.Name)
	case k.new.namesake(f) != nil && movedName(f, k.new.namesake(f)) != "":
		name, kept.Missing = kept.Name+goneSuffix, moved(f, k.new.namesake(f)).Error()
	case k.new.namesake(f) != nil:
		name, kept.Missing = kept.Name+goneSuffix, fmt.Sprintf("%s takes or returns other values than before: %s", described(k.new.namesake(f)), k.signatureAdvice(f))
	default:
		k.want("func", kept.Name)
		if strings.Contains(kept.Name, "[@") {
			name, kept.Missing = kept.Name+goneSuffix, fmt.Sprintf("the call of %s no longer compiles: declare the SDK variable and the functions that it uses as before", described(f))
		} else if !strings.Contains(kept.Name, "[") { // only a call makes an instance of a generic function
			name, kept.Missing = kept.Name+goneSuffix, fmt.Sprintf("%s is gone: declare it again, even if nothing calls it, or give its new name a //sfc:was", described(f))
		}
	}
	for k.isTaken(name) {
		name += goneSuffix
	}
	if k.names[f] = name; len(k.unfit[f]) > 1 {
		return name
	}
	if len(k.unfit[f]) == 1 {
		kept.Missing = cmp.Or(kept.Missing, fmt.Sprintf("%s no longer fits the program's types (%s): undo that change until its processes have ended", described(f), madeUp.ReplaceAllString(k.unfit[f][0], "")))
	}
	k.copyFunc(f, name, &kept)
	return name
}

func (k *copier) isTaken(name string) bool { return k.out.Func(name) != nil || k.out.Var(name) != nil }

// free returns an unused name for a copy. It ends in the version; see execution.Process.OldVersion.
func (k *copier) free(kept ir.Kept) string {
	for marks := "#"; ; marks += "#" {
		if name := fmt.Sprint(kept.Name, marks, kept.Version); !k.isTaken(name) {
			return name
		}
	}
}

// want notes that old code needs a declaration which the new version lacks.
func (k *copier) want(kind, name string) {
	k.wanted[kind+" "+name] = true
	for _, x := range k.old.Outside {
		k.wanted["package "+x.Path] = true
	}
}

func (k *copier) copyFunc(f *ir.Func, name string, kept *ir.Kept) {
	c := clone.Of(f)
	c.Name, c.Kept, c.Exported = name, kept, false
	k.out.Funcs, k.sources["function "+name] = append(k.out.Funcs, c), f
	if kept.Missing != "" {
		c.Query = nil
		c.Outside, c.Link, c.Policy, c.Locals, c.Blocks = "", "", nil, nil, []*ir.Block{{Name: "b0", End: &ir.Unreachable{Why: kept.Missing}}}
	} else {
		for i, step := range slices.Collect(c.Steps()) {
			k.link(step, k.old.graph(f).nodes[i])
		}
	}
	k.typ(ir.RefType(c.Entity))
	eachType(reflect.ValueOf(c), k.typ)
}

// link makes a copy of the step n refer to the declarations in k.out.
func (k *copier) link(step ir.Step, n *node) {
	for _, x := range ir.Operands(step) {
		ir.WalkExpr(x, func(x ir.Expr) bool { k.linkExpr(x, n.in.scope); return true })
	}
	switch s := step.(type) {
	case *ir.Call:
		s.Func = k.function(n.funcs[0])
	case *ir.Invoke:
		s.Method = k.function(n.funcs[0])
	case *ir.Closure:
		s.Func = k.function(n.funcs[0])
	case *ir.Start:
		if g := k.newestFor(n); g != nil {
			s.Func = g.Name
		} else {
			s.Func = k.function(n.funcs[0])
		}
	case *ir.CallInterface:
		s.Instead = nil
		for _, f := range k.methods(n) {
			if g := k.out.Func(k.function(f)); g == nil && !k.lacksReceiver(f) || g != nil && g.Kept != nil {
				s.Instead = append(s.Instead, k.function(f))
			}
		}
		slices.Sort(s.Instead)
	case *ir.CallExtern:
		x := k.old.Extern(s.Extern)
		// If the pure function stays missing, the verifier refuses its caller.
		if x.Link != "" && !k.new.declaresPure(x) {
			k.want("func", golink.PureName(x))
		} else if k.out.Extern(x.Name) == nil {
			k.out.Externs, k.sources["extern "+x.Name] = append(k.out.Externs, clone.Of(x)), n.in.Func
			eachType(reflect.ValueOf(x), k.typ)
		}
	}
}

// declaresPure reports whether v declares x, a pure function of another version, with the same
// types. Old code always calls the new code of a pure function. So the function in v must also make
// no writes that x was not permitted to make.
func (v *version) declaresPure(x *ir.Extern) bool {
	return slices.ContainsFunc(v.Externs, func(y *ir.Extern) bool {
		same := func(a, b []*ir.Type) bool { return slices.EqualFunc(a, b, (*ir.Type).Equal) }
		isNewWrite := func(effect string) bool {
			return !strings.HasPrefix(effect, "r") && !slices.ContainsFunc(strings.Fields(x.Effects), func(old string) bool {
				return old == effect || old == strings.ToUpper(effect)
			})
		}
		writesMore := y.Digest != x.Digest && slices.ContainsFunc(strings.Fields(y.Effects), isNewWrite)
		return y.Link == x.Link && !writesMore && same(x.Params, y.Params) && same(x.Results, y.Results)
	})
}

// linkExpr must be called for x before it is for the operands of x, whose old types it needs.
func (k *copier) linkExpr(x ir.Expr, scope *ir.Scope) {
	rename := func(of *ir.Type, name *string) {
		was := ir.FieldOf(k.old.Program, of, *name)
		fields, _ := ir.Fields(k.new.Program, of)
		for _, f := range fields {
			if was != nil && ir.FieldOf(k.new.Program, of, was.Name) == nil && (f.Was == was.Name || was.Was == f.Name) {
				*name = f.Name
			}
		}
	}
	switch x := x.(type) {
	case *ir.FuncVal:
		x.Func = k.function(k.old.Func(x.Func))
	case *ir.Global:
		if v := k.old.Var(x.Name); v != nil {
			x.Name = k.variable(v)
		}
	case *ir.RefTo:
		k.typ(ir.RefType(x.Entity))
	case *ir.Field:
		rename(structOf(scope, x.X), &x.Name)
	case *ir.StructLit:
		for _, f := range x.Fields {
			rename(x.Type, &f.Name)
		}
	}
}

// variable returns the name that old code uses for x.
func (k *copier) variable(x *ir.Var) string {
	if name, ok := k.names[x]; ok {
		return name
	}
	if y := k.twinVar(x); y != nil {
		return y.Name
	}
	kept := *cmp.Or(x.Kept, &ir.Kept{Name: x.Name, Version: k.old.Version})
	name := k.free(kept)
	if k.old.isSharedVar(x) && !k.isTaken(x.Name) { // its value is stored under this name
		name = x.Name
		k.want("var", name)
	}
	if k.names[x] = name; k.unfit[x] != nil {
		return name
	}
	k.out.Vars, k.sources["variable "+name] = append(k.out.Vars, &ir.Var{Name: name, Type: x.Type, At: x.At, Kept: &kept}), x
	k.typ(x.Type)
	if init := k.old.initOf(x); init != nil {
		_, begun := k.names[init]
		if kept.Init = k.function(init); !begun && k.out.Func(kept.Init) != nil {
			k.inits = append(k.inits, kept.Init)
			k.new.unassign(k.out.Func(kept.Init), func(*ir.Var) bool { return true }) // shared variables keep their new values
		}
	}
	return name
}

// typ adds the declarations that t needs, and those of the types that an interface of type t may hold.
func (k *copier) typ(t *ir.Type) {
	if t == nil {
		return
	}
	for _, part := range slices.Concat([]*ir.Type{t.Key, t.Elem}, t.Params, t.Results) {
		k.typ(part)
	}
	d, entity := k.old.Type(t.Name), k.old.Entity(t.Name)
	if _, done := k.names[d]; done || d == nil || k.unfit[d] != nil || entity != nil && !isLibraryType(d.Name) {
		return
	}
	k.names[d] = d.Name
	if k.out.Type(d.Name) == nil {
		k.copyType(d, entity)
	}
	c := k.out.Type(d.Name)
	for _, m := range d.Methods {
		if slices.ContainsFunc(c.Methods, func(has *ir.Method) bool { return has.Name == m.Name }) {
			continue
		}
		if !isLibraryType(d.Name) {
			k.want("type", d.Name)
		}
		// A further method could change what new code prints or asserts. The frontend cannot retain those of a generic type.
		if isLibraryType(d.Name) || k.new.Type(d.Name) == nil || strings.Contains(d.Name, "[") && !k.new.shows(d.Name) {
			copied := *m
			copied.Func = k.function(k.old.Func(m.Func))
			c.Methods = append(c.Methods, &copied)
		}
	}
	eachType(reflect.ValueOf(c), k.typ)
	if len(d.Iface) > 0 && d.Name != "sfc.Case" { // the cases of a select never leave their function
		for _, held := range filter(ir.ConcreteTypes(k.old.Program), func(held *ir.Type) bool { return ir.Implements(k.old.Program, held, t) }) {
			k.typ(held)
		}
	}
}

func (k *copier) copyType(d *ir.TypeDef, entity *ir.Entity) {
	c := clone.Of(d)
	c.Methods = nil
	if !isLibraryType(d.Name) {
		c.Kept = cmp.Or(c.Kept, &ir.Kept{Name: d.Name, Version: k.old.Version})
	}
	if k.disputes()[symbol{dynamicType, d.Name}] != nil {
		k.want("type", d.Name)
	}
	if slices.ContainsFunc(k.old.Outside, func(x *ir.Outside) bool { return x.Path == d.Package }) { // a server must not link with the original
		c.Package += goneSuffix
		k.want("type", d.Name)
	}
	k.out.Types, k.sources["type "+d.Name] = append(k.out.Types, c), d
	if entity != nil {
		e := *entity
		for slices.ContainsFunc(k.out.Entities, func(other *ir.Entity) bool { return other.Rank == e.Rank }) {
			e.Rank++
		}
		k.out.Entities = append(k.out.Entities, &e)
		e.Key = k.function(k.old.Func(e.Key))
	}
}

// eachType calls visit for the types in a part of a program.
func eachType(v reflect.Value, visit func(*ir.Type)) {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		if t, ok := v.Interface().(*ir.Type); ok {
			visit(t)
		} else {
			eachType(v.Elem(), visit)
		}
	case reflect.Slice:
		for i := range v.Len() {
			eachType(v.Index(i), visit)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			eachType(v.Field(i), visit)
		}
	}
}
