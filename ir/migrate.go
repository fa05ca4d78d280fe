// This file defines the migrations of an entity type, and the method that runs them.

package ir

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// A Migration is a function that converts the stored states of an entity type. It has one parameter and one result, both structs, and may also
// return an error. The fields of these structs stand for the fields of the same names in a state.
//
// A state is stored with the number of migrations that its program has. When a later program decodes the state, it runs the remaining ones in order.
// A field has the same name in all migrations, and keeps its type from one migration to the next unless a migration sets it.
type Migration struct {
	Func        *Func
	Reads, Sets []*FieldDef // the fields of the parameter, and of the result
}

// Migrations returns the migrations of an entity type. It leaves out functions that lack the signature of one.
func Migrations(p *Program, e *Entity) (list []Migration) {
	blank := func(fd *FieldDef) bool { return fd.Name == "_" }
	for _, name := range e.MigrationNames() {
		f := p.Func(name)
		if f == nil || f.Entity != "" || len(f.Params) != 1 || len(f.Captures) > 0 || len(answers(f)) != 1 {
			continue
		}
		reads, ok1 := Fields(p, f.Params[0].Type)
		sets, ok2 := Fields(p, f.Results[0].Type)
		if ok1 && ok2 {
			list = append(list, Migration{f, slices.DeleteFunc(slices.Clone(reads), blank), slices.DeleteFunc(slices.Clone(sets), blank)})
		}
	}
	return list
}

// MigratorOf returns the name of the method that runs the migrations of an entity type. Its parameters are the number of migrations that the stored
// state has had, and the [FormerFields]. Its receiver has the other fields of the stored state. It returns the first error of a migration.
func MigratorOf(e *Entity) string { return e.Name + ".migrate[state]" }

// FormerFields returns the fields that the migrations of an entity type read or set, unless the type has a field of the same name and type.
func FormerFields(p *Program, e *Entity) (list []*FieldDef) {
	for _, m := range Migrations(p, e) {
		for _, fd := range slices.Concat(m.Reads, m.Sets) {
			if IndexOfField(p.Type(e.Name).Struct, fd) < 0 && IndexOfField(list, fd) < 0 {
				list = append(list, fd)
			}
		}
	}
	return list
}

// IndexOfField returns the index of the field in list that has the name and the type of fd, or -1.
func IndexOfField(list []*FieldDef, fd *FieldDef) int {
	return slices.IndexFunc(list, func(x *FieldDef) bool { return x.Name == fd.Name && x.Type.Equal(fd.Type) })
}

// FormerName returns the earlier name of a field of an entity type, which the type or a migration may give, or "".
func FormerName(p *Program, e *Entity, name string) string {
	all := slices.Clone(p.Type(e.Name).Struct)
	for _, m := range Migrations(p, e) {
		all = append(all, m.Reads...)
	}
	for _, fd := range all {
		if fd.Name == name && fd.Was != "" {
			return fd.Was
		}
	}
	return ""
}

// AddMigrators adds the method that [MigratorOf] names for each entity type that has migrations.
func AddMigrators(p *Program) {
	for _, e := range p.Entities {
		if e.Migrations != "" && p.Func(MigratorOf(e)) == nil {
			p.Funcs = append(p.Funcs, migrator(p, e))
		}
	}
}

func migrator(p *Program, e *Entity) *Func {
	f := &Func{
		Name: MigratorOf(e), Entity: e.Name, Self: "self", Params: []*Local{{Name: "had", Type: Basic(Int)}},
		Results: []*Local{{Name: "_", Type: Basic(Error)}}, Locals: []*Local{{Name: "err", Type: Basic(Error)}},
	}
	former := FormerFields(p, e)
	for i, fd := range former {
		f.Params = append(f.Params, &Local{Name: fmt.Sprint("former", i), Type: fd.Type})
	}
	place := func(fd *FieldDef) Expr {
		if i := IndexOfField(former, fd); i >= 0 {
			return &Name{Name: f.Params[i+1].Name}
		}
		return &Field{X: &Name{Name: f.Self}, Name: fd.Name}
	}
	all := Migrations(p, e)
	for i, m := range all {
		now, at := fmt.Sprint("now", i), m.Func.At
		f.File, f.At, f.Locals = m.Func.File, at, append(f.Locals, &Local{Name: now, Type: m.Func.Results[0].Type})
		old := &StructLit{Type: m.Func.Params[0].Type}
		for _, fd := range m.Reads {
			old.Fields = append(old.Fields, &FieldTo{fd.Name, place(fd)})
		}
		next := fmt.Sprint("test", i+1)
		assign := &Block{Name: fmt.Sprint("assign", i), End: &Jump{To: next}}
		for _, fd := range m.Sets {
			assign.Do = append(assign.Do, &Set{Place: place(fd), To: &Field{X: &Name{Name: now}, Name: fd.Name}, At: at})
		}
		call := &Block{
			Name: fmt.Sprint("call", i),
			Do:   []Instr{&Call{Func: m.Func.Name, Args: []Expr{old}, Into: []string{now, "err"}[:len(m.Func.Results)], At: at}},
			End:  &If{Cond: &IsNil{X: &Name{Name: "err"}}, Then: assign.Name, Else: fmt.Sprint("test", len(all)), At: at},
		}
		due := &Binary{Op: "le", X: &Name{Name: "had"}, Y: &Lit{Type: Basic(Int), Value: int64(i)}}
		f.Blocks = append(f.Blocks, &Block{Name: fmt.Sprint("test", i), End: &If{Cond: due, Then: call.Name, Else: next, At: at}}, call, assign)
	}
	f.Blocks = append(f.Blocks, &Block{Name: fmt.Sprint("test", len(all)), End: &Return{Values: []Expr{&Name{Name: "err"}}, At: f.At}})
	f.Blocks[0].Do = []Instr{&Set{Place: &Name{Name: "err"}, To: &Nil{Type: Basic(Error)}, At: f.At}}
	return f
}

// MigrationNames returns the names in e.Migrations.
func (e *Entity) MigrationNames() []string { return strings.Fields(e.Migrations) }

// MigrationFault returns the first migration of an entity type whose fields do not fit the later migrations or the type, what is wrong with it,
// and how to correct it. It returns nil if all fit.
func MigrationFault(p *Program, e *Entity) (f *Func, fault, help string) {
	def, all := p.Type(e.Name), Migrations(p, e)
	users := append(slices.Clone(all), Migration{Reads: def.Struct})
	for i, m := range all {
		for _, fd := range slices.Concat(m.Sets, m.Reads) {
			for _, u := range users {
				if j := slices.IndexFunc(u.Reads, func(x *FieldDef) bool { return x.Was == fd.Name && x.Name != fd.Name }); j >= 0 {
					return m.Func, fmt.Sprintf("has the field %s, which is now called %s", fd.Name, u.Reads[j].Name), "use that name in all migrations"
				}
			}
			set := fieldOf(m.Sets, fd.Name)
			if set != nil && set != fd {
				continue
			}
			later := slices.IndexFunc(users[i+1:], func(u Migration) bool { return fieldOf(u.Reads, fd.Name) != nil || fieldOf(u.Sets, fd.Name) != nil })
			var reader *FieldDef
			if later >= 0 {
				reader = fieldOf(users[i+1+later].Reads, fd.Name)
			}
			switch {
			case later < 0 && set != nil && !slices.Contains(def.Drop, fd.Name):
				return m.Func, fmt.Sprintf("sets %s, which is no field of %s, and which no later migration reads", fd.Name, Spelled(p, NamedType(e.Name))),
					"add the field to the type, or remove it from the result"
			case reader != nil && !reader.Type.Equal(fd.Type):
				who := Spelled(p, NamedType(e.Name))
				if f := users[i+1+later].Func; f != nil {
					who = f.Name
				}
				return m.Func, fmt.Sprintf("leaves %s as a value of type %s, but %s wants %s", fd.Name, Spelled(p, fd.Type), who, Spelled(p, reader.Type)),
					"return the field with that type"
			}
		}
	}
	return nil, "", ""
}

// Impure returns a step by which the result of f may depend on more than its arguments, or by which it starts a process, and the function that has
// this step. It returns nil if there is none. It does not look for split points.
func (x *Facts) Impure(p *Program, f *Func) (*Func, Step) {
	for _, g := range x.graph.reach(f, func(how) bool { return true }) {
		for step := range g.Steps() {
			if _, starts := step.(*Start); starts || asksRequest(p, step) {
				return g, step
			}
		}
	}
	return nil, nil
}

// randomExtern matches the functions of the host that take random numbers from the operating system.
var randomExtern = regexp.MustCompile(`^go:crypto/rand\.|uuid\.New(String|Random|UUID|V[4-7])?$`)

// asksRequest reports whether a step uses the time, the caller or the random numbers of its request, or other random numbers.
func asksRequest(p *Program, step Step) bool {
	if call, ok := step.(*CallExtern); ok {
		if x := p.Extern(call.Extern); x != nil && (x.Link != "" || x.Replacement == "RandN" || strings.HasPrefix(x.Replacement, "t.") || randomExtern.MatchString(x.Name)) {
			return true
		}
	}
	var asks func(e Expr) bool
	asks = func(e Expr) bool {
		_, is := e.(*Request)
		return is || slices.ContainsFunc(SubExprs(e), asks)
	}
	return slices.ContainsFunc(Operands(step), asks)
}

// MigrationHash returns a hash of the code that the migrations of an entity type may run, including the initialization of package variables.
func (x *Facts) MigrationHash(p *Program, e *Entity) string {
	h := sha256.New()
	for _, name := range []string{MigratorOf(e), p.Init} {
		if f := p.Func(name); f != nil {
			for _, g := range x.graph.reach(f, func(how) bool { return true }) {
				h.Write([]byte(fingerprint(p, g, nil)))
			}
		}
	}
	return fmt.Sprintf("%x", h.Sum(nil)[:8])
}

// migrations checks the migrations of an entity type, and the method that runs them.
func (v *verifier) migrations(e *Entity) {
	if e.Migrations == "" {
		return
	}
	if len(Migrations(v.p, e)) != len(e.MigrationNames()) {
		v.fail("a migration is a declared function that takes a struct, and returns a struct and perhaps an error")
		return
	}
	if f, fault, _ := MigrationFault(v.p, e); f != nil {
		v.fail("migration %q %s", f.Name, fault)
	}
	for _, fd := range FormerFields(v.p, e) {
		if bad := v.notState(fd.Type); bad != nil {
			v.fail("field %q of a migration: a value of type %s cannot be in state", fd.Name, bad)
		}
	}
	want := migrator(v.p, e)
	if f := v.p.Func(want.Name); f == nil || f.Entity != e.Name || f.Self == "" || f.Exported || !FuncType(f).Equal(FuncType(want)) {
		v.fail("the migrations need a method %q of type %s", want.Name, FuncType(want))
	}
}
