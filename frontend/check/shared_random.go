// The initialization runs twice: once for entity code and once for outside functions. This file
// warns about package variables that may get different values in the two runs.

package check

import (
	"go/ast"
	"go/types"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/source"
)

// checkRandomVariables warns about the variables that both entity code and outside functions use,
// if their initial values may depend on random numbers or on the order of a map.
func (c *Checker) checkRandomVariables() {
	for v := range c.usedOutside {
		b := c.inits[v]
		if !b.seen || b.pkg.Module == nil || !b.pkg.Module.Main {
			continue
		}
		s := chance{Checker: c, seen: map[ast.Node]bool{}}
		s.variable(v)
		if cause := s.cause(); cause != "" {
			const text = "%s may depend on %s, and is initialized twice: " +
				"outside functions would have another value than entity code"
			c.declared("SF1307", source.Place(v), text, v.Name(), cause).
				WithHelp("give it a fixed value or one from the environment, or pass it as an argument").
				Warning = true
		}
	}
}

// A chance collects the sources of nondeterminism in the code that initializes a variable.
type chance struct {
	*Checker
	seen            map[ast.Node]bool
	hasRandom, read bool // the code uses crypto/rand; it reads from any reader
	listsMap, sorts bool // it puts the entries of a map into a sequence; it sorts anything
}

// cause returns what may make two runs of the initializing code differ, or "" if nothing does.
func (s *chance) cause() string {
	switch {
	case s.hasRandom && s.read:
		return "random numbers"
	case s.listsMap && !s.sorts:
		return "the order of a map"
	}
	return ""
}

// variable adds the declaration of a package variable, and the init functions that may set it.
func (s *chance) variable(v *types.Var) {
	if s.seen[s.inits[v].node] {
		return
	}
	s.body(s.inits[v])
	for _, start := range s.starts {
		for _, b := range s.withOwnCallees([]*body{start}) {
			if s.sets(b, v) {
				s.body(start)
			}
		}
	}
}

// sets reports whether b assigns or fills the variable v, or takes its address.
func (c *Checker) sets(b *body, v *types.Var) (found bool) {
	isVariable := func(x ast.Expr) bool { return source.RootVar(b.info(), x) == v }
	source.EachWrite(b.node, func(x ast.Expr, _ ast.Node) { found = found || isVariable(x) })
	for n := range ast.Preorder(b.node) {
		if call, ok := n.(*ast.CallExpr); ok {
			found = found || slices.ContainsFunc(c.writtenArgs(b.info(), call), isVariable)
		}
	}
	return found
}

// body adds the code that b runs. It skips the functions that b only stores without calling them.
func (s *chance) body(b *body) {
	if b == nil || s.seen[b.node] {
		return
	}
	s.seen[b.node] = true
	ast.PreorderStack(b.node, nil, func(n ast.Node, above []ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncLit:
			_, inCall := parent(above).(*ast.CallExpr)
			return inCall
		case *ast.Ident:
			if v, ok := b.info().Uses[n].(*types.Var); ok && s.inits[v] != nil {
				s.variable(v)
			} else if ok && v.Pkg() != nil && v.Pkg().Path() == "crypto/rand" {
				s.hasRandom = true
			}
		case *ast.CallExpr:
			s.call(b, n, above)
		}
		return true
	})
}

// These patterns match the full names of the functions that sort, and of the functions that list
// the entries of a map.
var (
	sorters = regexp.MustCompile(`^(sort\.|slices\.Sort)`)
	listers = regexp.MustCompile(`^maps\.(Keys|Values)$`)
)

// call adds a call in b. above holds the nodes around it.
func (s *chance) call(b *body, call *ast.CallExpr, above []ast.Node) {
	isLoopOverMap := func(n ast.Node) bool {
		loop, ok := n.(*ast.RangeStmt)
		if ok {
			_, ok = b.info().TypeOf(loop.X).Underlying().(*types.Map)
		}
		return ok
	}
	isOwn := b.pkg.Module != nil && b.pkg.Module.Main
	switch fn := typeutil.Callee(b.info(), call).(type) {
	case *types.Builtin:
		lists := fn.Name() == "append" && slices.ContainsFunc(above, isLoopOverMap)
		s.listsMap = s.listsMap || isOwn && lists
	case *types.Func:
		draws := strings.HasPrefix(fn.FullName(), "crypto/rand.")
		s.hasRandom = s.hasRandom || draws
		s.read = s.read || draws || strings.HasPrefix(fn.Name(), "Read") || fn.Name() == "GenerateKey"
		s.listsMap = s.listsMap || isOwn && listers.MatchString(fn.FullName())
		s.sorts = s.sorts || sorters.MatchString(fn.FullName())
		s.body(s.bodies[fn.Origin()])
	case *types.Var: // var newID = uuid.NewString
		if code, _, info := s.codeOf(fn); code != nil {
			s.body(&body{node: code, pkg: &packages.Package{TypesInfo: info}})
		}
	}
}
