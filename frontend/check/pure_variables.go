// This file checks the package variables that pure functions use. Each child process has its own
// copy of these variables. So each variable must get the same value in every process, and must not
// change afterwards.

package check

import (
	"go/ast"
	"go/types"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/source"
)

// checkPureVariables checks the variables that the pure function o evidently uses.
func (c *Checker) checkPureVariables(o types.Object) {
	code, once := c.newOutsideCode(), c.runOnce(o)
	var used []*types.Var
	c.eachRunPart(o, func(info *types.Info, part ast.Node) {
		for n := range ast.Preorder(part) {
			id, _ := n.(*ast.Ident)
			v, _ := info.Uses[id].(*types.Var)
			if isPackageVariable(v) && !slices.Contains(used, v) {
				used, code.read[v] = append(used, v), place{c.bodies[o.(*types.Func)], id}
			}
		}
		c.eachVariableWrite(info, part, func(v *types.Var, at ast.Node) {
			if !liesIn(at, once) {
				c.refusePure(o, at, "writes to the package variable "+v.Name()).
					WithHelp("return the value, or set the variable during initialization or in a sync.Once; a cache would be another one in each child process")
			}
		})
	})
	for _, x := range c.outsideCalls {
		if !c.IsPure(x.callee) {
			code.name(x.callee, true)
		} else if x.callee == o && c.initial[x.in] {
			c.checkEarlyCall(x, used)
		}
	}
	code.findWrites()
	for _, v := range used {
		if write := code.changed[v]; write.in != nil && len(once) == 0 {
			c.refusePure(o, code.read[v].at, "reads the package variable "+v.Name()+", which "+write.in.name+" changes in another process").
				WithRelated(c.Position(write.at), "changed here").
				WithHelp("let an outside function return the value, and pass it as an argument")
		}
		c.checkComparedResults(o, v)
	}
	c.checkComparedElements(o, used)
	c.checkAliasedWrites(o, used, once)
	c.checkIndirectEffects(o)
}

func isPackageVariable(v *types.Var) bool {
	return v != nil && v.Pkg() != nil && v.Parent() == v.Pkg().Scope()
}

// runOnce returns the functions and literals that the code of o runs through a sync.Once. They
// count as initialization.
func (c *Checker) runOnce(o types.Object) (code []ast.Node) {
	c.code.Inspect(o, func(info *types.Info, n ast.Node) {
		call, ok := n.(*ast.CallExpr)
		if !ok {
			return
		}
		if fn := typeutil.StaticCallee(info, call); fn == nil || !strings.HasPrefix(library.NameOf(fn), "sync.Once") {
			return
		}
		code = append(code, call)
		if named, _ := outside.NamedBy(info, call.Args[0]).(*types.Func); c.bodies[named] != nil {
			code = append(code, c.bodies[named].node)
		}
	})
	return code
}

// checkIndirectEffects warns about the effects that the pure function o may depend on through the
// initializers of its variables, or through interfaces. It skips the places for which an error has
// already been reported.
func (c *Checker) checkIndirectEffects(o types.Object) {
	c.code.Inspect(o, func(info *types.Info, n ast.Node) {
		id, _ := n.(*ast.Ident)
		effect := pure.EffectOf(info.Uses[id])
		if effect == "" || effect == pure.Setting || slices.Contains(c.Unsupported(), id.Pos()) {
			return
		}
		c.refusePure(o, id, "may depend on "+info.Uses[id].Pkg().Name()+"."+id.Name+", which "+effect+", and each child process gets its own result").
			WithHelp("pass the value as an argument, read it from the environment, or embed it with `//go:embed`").Warning = true
	})
}

// checkEarlyCall warns if the initialization makes the pure call x before it has set one of the
// variables that the function uses. The function's own copies of the packages are fully initialized
// by then, so unlike in plain Go it would see the later value.
func (c *Checker) checkEarlyCall(x outsideCall, used []*types.Var) {
	for _, p := range c.Packages[slices.Index(c.Packages, x.in.pkg):] {
		for _, init := range c.initsOf(p.Types) {
			c.eachRunPart(init, func(info *types.Info, part ast.Node) {
				c.eachVariableWrite(info, part, func(v *types.Var, at ast.Node) {
					isEarlier := x.in.fn != nil && p == x.in.pkg && at.Pos() < x.at.End()
					if slices.Contains(used, v) && !isEarlier {
						c.refuse("SF1310", x.in, x.at, "calls "+x.name()+" during the initialization", "it would already see a later change of "+v.Name()).
							WithRelated(c.Position(at), "changed here").
							WithHelp("make the call after that change, or pass the value as an argument").Warning = true
					}
				})
			})
		}
	}
}

// initsOf returns the init functions of a package.
func (c *Checker) initsOf(p *types.Package) (list []types.Object) {
	for _, file := range c.Package[p].Syntax {
		for _, d := range file.Decls {
			if fn, ok := d.(*ast.FuncDecl); ok && fn.Recv == nil && fn.Name.Name == "init" {
				list = append(list, c.Package[p].TypesInfo.Defs[fn.Name])
			}
		}
	}
	return list
}

// checkComparedResults warns where entity code compares pointers that the pure function o may take
// from the variable v. Each call returns a new copy of what they point to, unless v is exported and
// entity code uses it too.
func (c *Checker) checkComparedResults(o types.Object, v *types.Var) {
	isReturned := func(t types.Type) bool {
		same := func(part types.Type) bool { return types.Identical(part, t) }
		return source.IsPtr(t) && contains(v.Type(), source.Deref(t)) && hasPart(o.Type().(*types.Signature).Results(), same)
	}
	if v.Exported() && c.inits[v] != nil && c.inits[v].seen || !hasPart(o.Type().(*types.Signature).Results(), isReturned) {
		return
	}
	c.warnOfComparisons(o, v.Name(), isReturned)
}

// checkComparedElements warns where entity code compares pointers into a slice that the pure
// function o may take from a package variable, either directly or through an argument. The
// function's result is a copy of the slice, so that no caller can write to the variable.
func (c *Checker) checkComparedElements(o types.Object, used []*types.Var) {
	sig := o.Type().(*types.Signature)
	if !hasPart(sig.Results(), isSliceType) {
		return
	}
	c.warnOfComparisons(o, "a package variable", func(t types.Type) bool {
		isList := func(part types.Type) bool {
			list, ok := part.Underlying().(*types.Slice)
			return ok && types.Identical(list.Elem(), source.Deref(t))
		}
		if !source.IsPtr(t) || !hasPart(sig.Results(), isList) {
			return false
		}
		isPassed := hasPart(sig.Params(), isList)
		for v, init := range c.inits {
			isReached := isPassed && init.seen || slices.Contains(used, v)
			if isReached && contains(v.Type(), source.Deref(t)) {
				return true
			}
		}
		return false
	})
}

func isSliceType(t types.Type) bool {
	_, ok := t.Underlying().(*types.Slice)
	return ok
}

// warnOfComparisons warns about each comparison of pointers whose type satisfies isReturned, that
// is, of pointers that o may have copied from a package variable. variable describes that package
// variable in the message.
func (c *Checker) warnOfComparisons(o types.Object, variable string, isReturned func(types.Type) bool) {
	for _, b := range c.reached {
		for n := range ast.Preorder(b.node) {
			for _, pair := range outside.Comparisons(b.info(), n) {
				withNil := b.info().Types[pair[0]].IsNil() || b.info().Types[pair[1]].IsNil()
				if !withNil && !c.isLibraryCode(b) && isReturned(b.info().TypeOf(pair[0])) {
					c.refuse("SF1404", b, n, "compares two pointers", o.Name()+" may return one of them as a copy of a part of "+variable).
						WithHelp("compare a field that identifies the value").Warning = true
				}
			}
		}
	}
}

// receiverWrite matches the effects of a method that changes its receiver; see ir.Effect.
var receiverWrite = regexp.MustCompile(`[wWb]0`)

var sharedWrite = regexp.MustCompile(`^(sync/atomic\.(\w+\.)?|sync\.Map\.)(Add|And|Or|Store|Swap|CompareAnd|LoadOr|LoadAnd|Delete|Clear)`)

// eachVariableWrite calls visit for the evident writes to package variables in code.
func (c *Checker) eachVariableWrite(info *types.Info, code ast.Node, visit func(*types.Var, ast.Node)) {
	for n := range ast.Preorder(code) {
		call, ok := n.(*ast.CallExpr)
		if !ok {
			continue
		}
		if fn := typeutil.StaticCallee(info, call); fn != nil && c.Libraries.IsFound(fn.Pkg()) {
			continue // a library is trusted, whether or not its source is loaded
		}
		for _, x := range c.writtenOperands(info, call) {
			if address, ok := ast.Unparen(x).(*ast.UnaryExpr); ok {
				x = address.X
			}
			if v := rootOf(info, x); c.inits[v] != nil { // excludes os.Stderr, which is the log
				visit(v, call)
			}
		}
	}
	source.EachWrite(code, func(place ast.Expr, at ast.Node) {
		_, isAddress := at.(*ast.UnaryExpr)
		if v := rootOf(info, place); !isAddress && isPackageVariable(v) {
			visit(v, at)
		}
	})
}

// writtenOperands is like writtenArgs, but also returns the receiver if the call takes its address
// implicitly and writes to it.
func (c *Checker) writtenOperands(info *types.Info, call *ast.CallExpr) []ast.Expr {
	written, fn := c.certainWrites().writtenArgs(info, call), typeutil.StaticCallee(info, call)
	if fn == nil {
		return written
	}
	name := library.NameOf(fn)
	method, isSelector := ast.Unparen(call.Fun).(*ast.SelectorExpr)
	if fn.Signature().Recv() == nil && sharedWrite.MatchString(name) {
		return call.Args[:1]
	}
	inTable := receiverWrite.MatchString(library.Lookup(name).Effects)
	setsReceiver := inTable || sharedWrite.MatchString(name) || c.certainWrites().filledParams(fn.Origin())[0]
	if fn.Signature().Recv() != nil && isSelector && setsReceiver {
		return append(written, method.X)
	}
	return written
}
