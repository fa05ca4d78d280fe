// This file finds the libraries that entity code uses, and the user's calls that lead into them.

package check

import (
	"cmp"
	"go/ast"
	"go/types"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/ir"
)

// unloadedPackages implements [pending.Work.Unloaded].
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
	skipped = slices.Compact(slices.Sorted(slices.Values(skipped)))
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

// mayCompile reports whether o, which is refused as long as its package has no source, might be
// accepted as entity code once the source is loaded.
func mayCompile(o types.Object) bool {
	_, isConstant := o.(*types.Const)
	switch path := o.Pkg().Path(); {
	case isConstant, strings.HasPrefix(path, "golang.org/x/sync/"): // x/sync has stand-ins
		return false
	case path == "io/ioutil":
		return slices.Contains([]string{"Discard", "NopCloser", "ReadAll"}, o.Name())
	case strings.HasPrefix(path, "google.golang.org/protobuf/"): // the rest of it uses reflection
		return strings.Contains(path, "/types/known/")
	default:
		return !isStandard(path)
	}
}

// isLibraryCode reports whether the user cannot edit b: it belongs to another module that has no
// outside functions, or the Protobuf compiler has generated it.
func (c *Checker) isLibraryCode(b *body) bool {
	if c.Libraries.IsOwn(b.pkg) {
		return pure.IsProtobuf(c.Fset, b.node.Pos())
	}
	return c.Libraries.IsFound(b.pkg.Types) || b.pkg.Module != nil && !pure.IsBelow(b.pkg.PkgPath, c.Outside)
}

// isPlainStruct reports whether o is a struct of the standard library that the program treats as a
// plain set of fields, such as sql.NullString.
func (c *Checker) isPlainStruct(o *types.TypeName) bool {
	return c.Package[o.Pkg()] == nil && o.Exported() && c.Declares(o)
}

// entries returns a function that takes a position in the reached code of a library, and returns
// the calls and uses in the user's code that lead there. For any other position, the function
// returns nothing.
func (c *Checker) entries() func(diag.Position) []pure.Entry {
	users, byFile := c.causesOfBodies(), map[string][]*body{}
	for _, b := range c.reached {
		if file := c.Position(b.node).File; c.isLibraryCode(b) {
			byFile[file] = append(byFile[file], b)
		}
	}
	known := map[*body][]pure.Entry{}
	return func(at diag.Position) (list []pure.Entry) {
		for _, b := range byFile[at.File] {
			if at.Line < c.Line(b.node.Pos()) || c.Line(b.node.End()) < at.Line {
				continue
			}
			if known[b] == nil {
				known[b] = c.entriesOf(b, users)
			}
			list = append(list, known[b]...)
		}
		return list
	}
}

// causesOfBodies maps each reached body to the code that causes it to be reached. That is the code
// that refers to the body, the code that converts the body's receiver to an interface, or, for an
// init function, the declarations of the variables that it initializes.
func (c *Checker) causesOfBodies() map[*body][]*body {
	users := c.usersOfBodies()
	for _, b := range c.reached {
		if i := slices.Index(users[b], b.from); b.boxed != nil {
			// Blame the conversion and not the call, since any library may call err.Error().
			users[b][i] = b.boxed.in
		}
	}
	for _, init := range c.starts {
		changed := c.Libraries.Inits[init.node.(*ast.FuncDecl)]
		for v, b := range c.inits {
			if b.seen && (changed[v] || changed == nil && b.pkg == init.pkg) {
				users[init] = append(users[init], b)
			}
		}
		users[init] = slices.DeleteFunc(users[init], func(b *body) bool { return b == nil })
		slices.SortFunc(users[init], func(a, b *body) int { return cmp.Compare(a.node.Pos(), b.node.Pos()) })
	}
	return users
}

// entriesOf returns the calls and uses in the user's code that lead to target, a body in a library.
func (c *Checker) entriesOf(target *body, users map[*body][]*body) (list []pure.Entry) {
	seen := map[*body]bool{nil: true}
	for queue := []*body{target}; len(queue) > 0; queue = queue[1:] {
		b := queue[0]
		if c.canLink(b.fn) {
			list = append(list, pure.Entry{Link: b.fn})
			continue
		}
		for _, user := range users[b] {
			switch {
			case seen[user]:
			case c.isLibraryCode(user) || slices.Contains(library.Compiled, user.pkg.PkgPath):
				seen[user], queue = true, append(queue, user)
			default:
				e := entryOf(user, b)
				e.Initial, e.Variable = user.init, user.fn == nil
				if b.pkg.Module != nil {
					e.Module = b.pkg.Module.Path
				}
				list = append(list, e)
			}
		}
	}
	return list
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
	if b.boxed != nil {
		return pure.Entry{User: user.name, At: b.boxed.at, Name: b.name, Implicit: true}
	}
	return pure.Entry{User: user.name, At: b.at, Name: b.name, Implicit: true}
}

// canLink reports whether the library function fn, which may be nil, can be called like a pure
// function instead of being compiled. That is true in the libraries that are known to only compute.
// It is also true for methods that print or encode a value, because the user's code has no call of
// such a method that the user could wrap in a pure function.
func (c *Checker) canLink(fn *types.Func) bool {
	if fn == nil || !fn.Exported() || !c.Settings.Linkable || c.Libraries.Linked[fn] {
		return false
	}
	sig, path := fn.Signature(), fn.Pkg().Path()
	isHidden := strings.Contains(path+"/", "/internal/") && !c.Own(c.File(fn.Pos()))
	isGeneric := sig.TypeParams().Len()+sig.RecvTypeParams().Len() > 0
	computes := path == "github.com/shopspring/decimal" || pure.IsProtobuf(c.Fset, fn.Pos())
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

// checkMessages checks the Protobuf messages in the values that clients send and receive. It
// refuses a message in a place where it would not be encoded as Protobuf's JSON, or where it would
// hide other fields.
func (c *Checker) checkMessages() {
	hasMessages := false
	for _, v := range c.surface.Values {
		hasMessages = hasMessages || pure.IsMessage(v.Type)
	}
	if !hasMessages {
		return
	}
	c.checkMessageTests()
	for _, r := range c.surface.Requests {
		c.checkMessageIn(slices.Collect(r.Fn.Signature().Params().Variables())...)
		c.checkMessageIn(slices.Collect(r.Fn.Signature().Results().Variables())...)
	}
	for _, e := range c.SortedEntities() {
		c.checkMessageIn(fieldsOf(e.Obj.Type())...)
	}
}

func (c *Checker) checkMessageIn(variables ...*types.Var) {
	embeds := func(f *types.Var) bool { return f.Embedded() && pure.IsMessage(source.Deref(f.Type())) }
	for _, v := range variables {
		misplaced := source.FindPart(v.Type(), func(t types.Type) (found, inside bool) {
			isPointer := source.IsPtr(t) && pure.IsMessage(source.Deref(t))
			return pure.IsMessage(t) || slices.ContainsFunc(fieldsOf(t), embeds), !isPointer && c.EntityOf(t) == nil
		})
		if misplaced != nil {
			c.declared("SF1302", source.Place(v), "clients cannot get or send a %s: it has a Protobuf message that is embedded, or is no pointer", c.typeName(v.Type())).
				WithHelp("use a pointer to the message, in a field with a name")
		}
	}
}

// checkMessageTests refuses type assertions that test for MarshalJSON or UnmarshalJSON. The
// compiler adds these methods to Protobuf messages, so a message would pass a test that it fails in
// plain Go.
func (c *Checker) checkMessageTests() {
	isMessage := func(x box) bool { return !x.library && pure.IsMessage(source.Deref(x.typ)) }
	if !slices.ContainsFunc(c.boxes, isMessage) {
		return
	}
	isJSON := func(t types.Type) bool {
		face, ok := t.Underlying().(*types.Interface)
		return ok && !face.Empty() && outside.OnlyHas(face, "MarshalJSON", "UnmarshalJSON")
	}
	for _, b := range c.reached {
		ast.PreorderStack(b.node, nil, func(n ast.Node, above []ast.Node) bool {
			if slices.ContainsFunc(outside.AssertedTypes(b.info(), n, above), isJSON) {
				c.refuse("SF1302", b, n, "tests a value for a JSON method", "a Protobuf message would pass the test, unlike in plain Go").WithHelp(pure.WayOut)
			}
			return true
		})
	}
}

// lacksLibraryInits reports whether the reached code needs init functions of libraries that are not
// yet included, and adds these functions to c.missedInits. The check is then repeated with the
// functions included.
func (c *Checker) lacksLibraryInits() bool {
	for init, changed := range c.Libraries.Inits {
		canAdd := c.Settings.Allowed && c.Inits[init] != nil && !pure.IsProtobuf(c.Fset, init.Pos())
		for v := range changed {
			if canAdd && c.inits[v] != nil && c.inits[v].seen {
				c.missedInits = append(c.missedInits, init)
			}
		}
	}
	return c.missedInits != nil
}
