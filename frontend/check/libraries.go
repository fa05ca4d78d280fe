// This file finds the libraries that entity code uses, and the user's calls that lead into them.

package check

import (
	"go/ast"
	"go/types"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/ir"
)

// unloadedPackages returns the result of [pending.Work.Unloaded].
func (c *Checker) unloadedPackages(skipped []string) (paths []string) {
	add := func(o types.Object) {
		if o != nil && c.foreign(o.Pkg()) && mayCompile(o) && !slices.Contains(paths, o.Pkg().Path()) {
			paths = append(paths, o.Pkg().Path())
		}
	}
	seen := map[types.Type]bool{}
	addParts := func(t types.Type) (found, inside bool) {
		n, isNamed := t.(*types.Named)
		if isNamed {
			add(n.Obj())
		}
		isNew := !seen[t]
		seen[t] = true
		return false, isNew && (!isNamed || c.ours(n.Obj().Pkg()) && !slices.Contains(c.Outside, n.Obj().Pkg().Path()))
	}
	for _, b := range c.reached {
		m := b.pkg.Module
		inModule := func(file string) bool { return strings.HasPrefix(file, m.Dir+string(filepath.Separator)) }
		if m != nil && !m.Main && m.Dir != "" && slices.ContainsFunc(skipped, inModule) {
			continue
		}
		for n := range ast.Preorder(b.node) {
			id, _ := n.(*ast.Ident)
			add(b.info().Uses[id])
			if x, ok := n.(ast.Expr); ok && b.info().TypeOf(x) != nil {
				source.FindPart(b.info().TypeOf(x), addParts)
			}
		}
	}
	return paths
}

// mayCompile reports whether the source of o could turn its refusal into entity code.
func mayCompile(o types.Object) bool {
	_, isConstant := o.(*types.Const)
	switch path := o.Pkg().Path(); {
	case isConstant, strings.HasPrefix(path, "golang.org/x/sync/"): // it has stand-ins
		return false
	case path == "io/ioutil":
		return slices.Contains([]string{"Discard", "NopCloser", "ReadAll"}, o.Name())
	case strings.HasPrefix(path, "google.golang.org/protobuf/"): // all else there is reflection
		return strings.Contains(path, "/types/known/")
	default:
		return !isStandard(path)
	}
}

func (c *Checker) isLibraryCode(b *body) bool { return c.InLibrary(b.pkg, b.node.Pos()) }

// entries returns a function that finds the ways from the user's code to a place in the reached
// code of a library. It finds none for other places.
func (c *Checker) entries() func(diag.Position) []pure.Entry {
	users, byFile := c.usersOfBodies(), map[string][]*body{}
	for _, b := range c.reached {
		if file := c.Position(b.node).File; c.isLibraryCode(b) {
			byFile[file] = append(byFile[file], b)
		}
	}
	for _, init := range c.starts { // whoever uses its package needs it
		for _, b := range c.reached {
			if b.pkg == init.pkg && b.fn == nil {
				users[init] = append(users[init], b)
			}
		}
	}
	return func(at diag.Position) (list []pure.Entry) {
		queue := slices.DeleteFunc(slices.Clone(byFile[at.File]), func(b *body) bool {
			return at.Line < c.Line(b.node.Pos()) || c.Line(b.node.End()) < at.Line
		})
		for seen := map[*body]bool{}; len(queue) > 0; queue = queue[1:] {
			b := queue[0]
			if c.canLink(b.fn) {
				list = append(list, pure.Entry{Link: b.fn})
				continue
			}
			for _, user := range users[b] {
				switch {
				case user == nil, seen[user]:
				case c.isLibraryCode(user) || slices.Contains(library.Compiled, user.pkg.PkgPath):
					seen[user], queue = true, append(queue, user)
				default:
					list = append(list, entryOf(user, b))
				}
			}
		}
		return list
	}
}

// entryOf describes how user reaches b.
func entryOf(user, b *body) pure.Entry {
	if i := slices.IndexFunc(user.calls, func(u use) bool { return u.fn == b.fn }); i >= 0 {
		return pure.Entry{User: user.name, At: user.calls[i].at, Name: b.name}
	}
	if i := slices.IndexFunc(user.reads, func(r read) bool { return r.of == b }); i >= 0 {
		id := user.reads[i].at.(*ast.Ident)
		return pure.Entry{User: user.name, At: id, Name: b.pkg.Name + "." + id.Name}
	}
	return pure.Entry{User: user.name, At: b.at, Name: b.name, Implicit: true}
}

// canLink reports whether the library function fn, which may be nil, can be called like a pure
// function. That holds for the libraries that are known to only compute. It also holds for methods
// that print or encode a value, since the user has no call of them to wrap.
func (c *Checker) canLink(fn *types.Func) bool {
	if fn == nil || !fn.Exported() || !c.Settings.Linkable || c.Libraries.Linked[fn] {
		return false
	}
	sig, path := fn.Signature(), fn.Pkg().Path()
	isHidden := strings.Contains(path+"/", "/internal/") && !c.Own(c.File(fn.Pos()))
	isGeneric := sig.TypeParams().Len()+sig.RecvTypeParams().Len() > 0
	computes := path == "github.com/shopspring/decimal" || c.IsProtobuf(fn.Pos())
	if recv := sig.Recv(); recv != nil {
		isHidden = isHidden || !source.Deref(recv.Type()).(*types.Named).Obj().Exported()
		computes = computes || ir.UsedByHost(fn.Name())&(ir.OnValues|ir.OnTargets) != 0
	}
	if isHidden || isGeneric || !computes {
		return false
	}
	values := slices.AppendSeq(slices.Collect(pure.WithReceiver(fn).Params().Variables()), sig.Results().Variables())
	return !slices.ContainsFunc(values, func(v *types.Var) bool {
		return source.FindPart(v.Type(), c.noPureData(false)) != nil
	})
}

// checkMessages refuses the places in the values of clients where a Protobuf message would not have
// Protobuf's JSON, or would hide other fields.
func (c *Checker) checkMessages() {
	hasMessages := false
	for _, v := range c.surface.Values {
		hasMessages = hasMessages || source.IsMessage(v.Type)
	}
	if !hasMessages {
		return
	}
	for _, r := range c.surface.Requests {
		c.checkMessageIn(slices.Collect(r.Fn.Signature().Params().Variables())...)
		c.checkMessageIn(slices.Collect(r.Fn.Signature().Results().Variables())...)
	}
	for _, e := range c.SortedEntities() {
		c.checkMessageIn(fieldsOf(e.Obj.Type())...)
	}
}

func (c *Checker) checkMessageIn(variables ...*types.Var) {
	embeds := func(f *types.Var) bool { return f.Embedded() && source.IsMessage(source.Deref(f.Type())) }
	for _, v := range variables {
		misplaced := source.FindPart(v.Type(), func(t types.Type) (found, inside bool) {
			isPointer := source.IsPtr(t) && source.IsMessage(source.Deref(t))
			return source.IsMessage(t) || slices.ContainsFunc(fieldsOf(t), embeds), !isPointer && c.EntityOf(t) == nil
		})
		if misplaced != nil {
			c.declared("SF1302", source.Place(v), "clients cannot get or send a %s: it has a Protobuf message that is embedded, or is no pointer", c.typeName(v.Type())).
				WithHelp("use a pointer to the message, in a field with a name")
		}
	}
}
