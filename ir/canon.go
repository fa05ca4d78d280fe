// This file brings programs into a normal form, and computes a hash of their meaning.

package ir

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// Normalize puts the blocks of every function into reverse postorder, names them b0, b1, b2 and so on, and removes
// unreachable blocks. Derived facts stay valid.
func Normalize(p *Program) {
	for _, f := range p.Funcs {
		f.Blocks = postorder(f)
		slices.Reverse(f.Blocks)
		names := map[string]string{}
		for i, b := range f.Blocks {
			names[b.Name] = fmt.Sprintf("b%d", i)
		}
		for _, b := range f.Blocks {
			b.Name = names[b.Name]
			eachName(reflect.ValueOf(b), func(f *fieldShape, name *string) {
				if f.block {
					*name = names[*name]
				}
			})
		}
	}
}

// postorder returns the blocks that the entry of a function can reach, in postorder. It also follows unwind edges. It
// visits the successors of a block from last to first, so that the first one comes first when the caller reverses the
// list.
func postorder(f *Func) []*Block {
	byName := map[string]*Block{}
	for _, b := range slices.Backward(f.Blocks) {
		byName[b.Name] = b
	}
	seen := map[*Block]bool{nil: true}
	var list []*Block
	var visit func(b *Block)
	visit = func(b *Block) {
		if seen[b] {
			return
		}
		seen[b] = true
		for _, to := range slices.Backward(b.Exits()) {
			visit(byName[to])
		}
		list = append(list, b)
	}
	if len(f.Blocks) > 0 {
		visit(f.Blocks[0])
	}
	return list
}

// eachName calls visit for every name of a local or block in v, which is a node of the IR or a list of nodes. The order
// is that of the text. f describes the field that contains the name. visit may change the name.
func eachName(v reflect.Value, visit func(f *fieldShape, name *string)) {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		if n, ok := v.Interface().(*Name); ok && n != nil {
			visit(&fieldShape{local: true}, &n.Name)
		} else if _, isType := v.Interface().(*Type); !isType && !v.IsNil() {
			eachName(v.Elem(), visit)
		}
	case reflect.Slice:
		for i := range v.Len() {
			eachName(v.Index(i), visit)
		}
	case reflect.Struct:
		sh := shapes[v.Type()]
		if sh == nil { // Unary, Binary, Field, Index: their strings are not names of locals
			for i := range v.NumField() {
				eachName(v.Field(i), visit)
			}
			return
		}
		for _, f := range sh.fields {
			switch fv := v.Field(f.index); {
			case !f.local && !f.block:
				eachName(fv, visit)
			case fv.Kind() == reflect.String:
				visit(f, fv.Addr().Interface().(*string))
			default:
				for i := range fv.Len() {
					visit(f, fv.Index(i).Addr().Interface().(*string))
				}
			}
		}
	}
}

// Hash returns a hash of the meaning of a program, in hexadecimal. It does not depend on positions, derived facts,
// the version, the order of declarations, or the names of blocks, locals and results. The names of parameters count
// only in exported functions, since requests may use them. Ranks count, because two programs that run together must
// lock in the same order.
func Hash(p *Program) string {
	c := cloneProgram(p)
	ranks := Ranks(c)
	for _, e := range c.Entities {
		e.Rank = ranks[e.Name]
	}
	c.Version = 0
	// Webhooks and topics only say who may call the code, so stored data does not depend on them.
	c.Webhooks, c.Topics = nil, nil

	c.RealTypes, c.Anchors = nil, nil // they only say how a server is linked
	for _, f := range c.Funcs {
		canonicalize(f)
	}
	sortByName(c.Types, func(d *TypeDef) string { return d.Name })
	sortByName(c.Entities, func(d *Entity) string { return d.Name })
	sortByName(c.Vars, func(d *Var) string { return d.Name })
	sortByName(c.Externs, func(d *Extern) string { return d.Name })
	sortByName(c.Funcs, func(d *Func) string { return d.Name })
	e := &encoder{p: c, meaning: true}
	sum := sha256.Sum256(writeJSON(e.fields(reflect.ValueOf(c).Elem(), declared)))
	return hex.EncodeToString(sum[:])
}

// BodyHash returns a hash of the body of f and of its split points, in hexadecimal. Two versions of a function with the same hash
// can exchange their frames, even if frames of f wait meanwhile. Names of variables do not count.
func (x *Facts) BodyHash(f *Func) string {
	s := x.graph.scopes[f.Name]
	h := sha256.New()
	for _, split := range x.Func(f.Name).Splits {
		fmt.Fprintf(h, "%d %d", slices.Index(f.Blocks, split.Block), split.Index)
		for _, name := range split.Live {
			fmt.Fprintf(h, " %s", s.Local(name).Type)
		}
	}
	c := clone(reflect.ValueOf(f)).Interface().(*Func)
	canonicalize(c)
	c.Final = nil // other functions determine this list, and frames do not depend on it
	for step := range c.Steps() {
		if back, shared := Labels(step); back != nil { // other code decides these, and frames do not depend on them
			*back, *shared = false, nil
		}
		if call, ok := step.(*Call); ok {
			call.Lossy, call.Gives = false, false
		}
	}
	// Stored frames contain this hash, and those of earlier releases come from bodies that start functions outside directly.
	eachFuncName(c, func(name *string) { *name = strings.TrimSuffix(*name, outsideCaller) })
	e := &encoder{p: s.Program, meaning: true}
	h.Write(writeJSON(e.fields(reflect.ValueOf(c).Elem(), shapes[reflect.TypeFor[Func]()])))
	return hex.EncodeToString(h.Sum(nil)[:8])
}

func sortByName[D any](list []*D, name func(*D) string) {
	slices.SortStableFunc(list, func(a, b *D) int { return strings.Compare(name(a), name(b)) })
}

// canonicalize removes everything from a function that does not affect its meaning, except what the encoder leaves out.
func canonicalize(f *Func) {
	Normalize(&Program{Funcs: []*Func{f}})
	f.Effects = ""
	for _, r := range f.Results {
		*r = Local{Name: "_", Type: r.Type}
	}
	for _, b := range f.Blocks {
		if u, ok := b.End.(*Unreachable); ok {
			u.Why = ""
		}
	}
	renameLocals(f)
}

// renameLocals renames the variables of a function in the order of their first use, and removes unused ones. The
// parameters of an exported function keep their names.
func renameLocals(f *Func) {
	names := map[string]string{"_": "_", "": ""}
	rename := func(name *string) {
		if _, ok := names[*name]; !ok {
			names[*name] = fmt.Sprintf("local %d", len(names))
		}
		*name = names[*name]
	}
	for _, l := range f.Params {
		if l.Temp = false; f.Exported {
			names[l.Name] = l.Name // requests may use the name
			continue
		}
		rename(&l.Name)
	}
	for _, l := range f.Captures {
		rename(&l.Name)
	}
	rename(&f.Self)
	eachName(reflect.ValueOf(f.Blocks), func(fs *fieldShape, name *string) {
		if fs.local {
			rename(name)
		}
	})
	f.Locals = slices.DeleteFunc(f.Locals, func(l *Local) bool { return names[l.Name] == "" })
	for _, l := range f.Locals {
		l.Name, l.Temp = names[l.Name], false
	}
	sortByName(f.Locals, func(l *Local) string { return l.Name })
}

// cloneProgram returns a copy of a program. Types and literals are shared, since nobody changes them.
func cloneProgram(p *Program) *Program {
	c := &Program{}
	v := reflect.ValueOf(c).Elem()
	for _, f := range declared.fields {
		v.Field(f.index).Set(clone(reflect.ValueOf(p).Elem().Field(f.index)))
	}
	return c
}

func clone(v reflect.Value) reflect.Value {
	switch v.Kind() {
	case reflect.Pointer:
		switch v.Interface().(type) {
		case *Type, *Lit:
			return v
		}
		if v.IsNil() {
			return v
		}
		c := reflect.New(v.Type().Elem())
		for i := range v.Elem().NumField() {
			c.Elem().Field(i).Set(clone(v.Elem().Field(i)))
		}
		return c
	case reflect.Interface:
		if v.IsNil() {
			return v
		}
		return clone(v.Elem())
	case reflect.Slice:
		if v.IsNil() {
			return v
		}
		c := reflect.MakeSlice(v.Type(), v.Len(), v.Len())
		for i := range v.Len() {
			c.Index(i).Set(clone(v.Index(i)))
		}
		return c
	}
	return v
}
