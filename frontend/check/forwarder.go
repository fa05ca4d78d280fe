// This file checks functions that pass a format and its arguments on to package fmt, such as
//
//	func (u *User) notify(format string, args ...any) { u.inbox = append(u.inbox, fmt.Sprintf(format, args...)) }
//
// What such a function shows depends on its callers. If all of them are known, their calls are checked like calls of package fmt.

package check

import (
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/source"
)

// A site is a call in the body b.
type site struct {
	b    *body
	call *ast.CallExpr
}

// callers returns the calls from which p.call gets its format and arguments. args has both. It returns false if p.call does not only
// pass on what the function around it was given, or if this function may have other callers.
func (p *printing) callers(args []ast.Expr) ([]site, bool) {
	if !p.call.Ellipsis.IsValid() || len(args) != 2 || p.b.fn == nil || p.b.from == nil {
		return nil, false
	}
	sig := p.b.fn.Signature()
	n := sig.Params().Len()
	if !sig.Variadic() || n < 2 || !p.passesOn(p.withoutText(args[0]), sig.Params().At(n-2)) || !p.passesOn(args[1], sig.Params().At(n-1)) {
		return nil, false
	}
	for _, call := range p.interfaceCalls {
		if call.method.Name() == p.b.fn.Name() && slices.ContainsFunc(p.boxes, func(x box) bool { return p.implementation(x.typ, call) == p.b.fn }) {
			return nil, false
		}
	}
	var sites []site
	for _, b := range p.reached {
		for _, u := range b.calls {
			if u.fn != p.b.fn {
				continue
			}
			call := callOf(b, u.at)
			if call == nil || len(call.Args) < n-1 { // the function is a value, or gets the results of another call
				return nil, false
			}
			sites = append(sites, site{b, withOwnArgs(b.info(), call)})
		}
	}
	return sites, true
}

// withoutText returns what remains of the format x without constant texts around it, as in "shop: " + format. It keeps texts with verbs.
func (p *printing) withoutText(x ast.Expr) ast.Expr {
	sum, ok := ast.Unparen(x).(*ast.BinaryExpr)
	if !ok || sum.Op != token.ADD {
		return x
	}
	plain := func(x ast.Expr) bool {
		v := p.b.info().Types[x].Value
		return v != nil && !strings.Contains(constant.StringVal(v), "%")
	}
	if plain(sum.X) {
		return p.withoutText(sum.Y)
	} else if plain(sum.Y) {
		return p.withoutText(sum.X)
	}
	return x
}

// passesOn reports whether x is the parameter v, and the function neither assigns it nor hands out a list that others could write to.
func (p *printing) passesOn(x ast.Expr, v *types.Var) bool {
	if p.b.named(x) != v {
		return false
	}
	only := true
	source.EachWrite(p.b.node, func(place ast.Expr, _ ast.Node) { only = only && source.RootVar(p.b.info(), place) != v })
	if _, isList := v.Type().(*types.Slice); !isList {
		return only
	}
	ast.PreorderStack(p.b.node, nil, func(n ast.Node, above []ast.Node) bool {
		if id, ok := n.(*ast.Ident); ok && p.b.info().Uses[id] == v {
			switch up := parent(above).(type) {
			case *ast.CallExpr:
				only = only && (up.Ellipsis.IsValid() || isBuiltin(p.b.info(), up, "len"))
			case *ast.RangeStmt, *ast.IndexExpr:
			default:
				only = false
			}
		}
		return only
	})
	return only
}

// callOf returns the call in b whose function the identifier at names, or nil if there is none.
func callOf(b *body, at ast.Node) (found *ast.CallExpr) {
	ast.Inspect(b.node, func(n ast.Node) bool {
		if call, ok := n.(*ast.CallExpr); ok {
			fun := ast.Unparen(call.Fun)
			if sel, ok := fun.(*ast.SelectorExpr); ok {
				if s := b.info().Selections[sel]; s != nil && s.Kind() == types.MethodExpr {
					return true
				}
				fun = sel.Sel
			}
			if fun == at {
				found = call
			}
		}
		return found == nil
	})
	return found
}

// checkCallers checks the calls that sites lists, instead of p.call.
func (p *printing) checkCallers(sites []site) {
	for _, s := range sites {
		if p.checked[s.call] {
			continue // a recursive function
		}
		p.checked[s.call] = true
		q := *p
		q.b, q.call, q.name = s.b, s.call, p.nameOf(p.b.fn)
		q.format(s.call.Args[p.b.fn.Signature().Params().Len()-2:])
	}
}

// showing records that p.shows shows a reference by its method String or Error. t is the type of the reference.
func (p *printing) showing(t types.Type) {
	if e := p.RefTo(t); !slices.Contains(p.shown[p.shows], e) {
		p.shown[p.shows] = append(p.shown[p.shows], e)
	}
}

// ShownEntities returns the entity types of the references in the list args of a call such as fmt.Sprintf(format, args...). Package
// fmt shows them by their method String or Error.
func (c *Checker) ShownEntities(call *ast.CallExpr) []*source.Entity { return c.shown[call] }
