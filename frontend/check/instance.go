// This file records the type arguments of the program's generic functions and types.

package check

import (
	"go/ast"
	"go/types"

	"github.com/stateful-entities/sfc/frontend/internal/generic"
	"github.com/stateful-entities/sfc/frontend/source"
)

// An instance is a type argument, such as int in List[int], with the place in the source where it occurs. It may contain
// type parameters of the code around it.
type instance struct {
	typ types.Type
	at  ast.Node
}

// declaredInstances records the type arguments in declarations of types, variables and constants. Those in function
// bodies are recorded when the body is reached.
func (c *Checker) declaredInstances() {
	for _, p := range c.Packages {
		for _, f := range p.Syntax {
			for _, d := range f.Decls {
				if _, ok := d.(*ast.GenDecl); !ok {
					continue
				}
				ast.Inspect(d, func(n ast.Node) bool {
					if id, ok := n.(*ast.Ident); ok {
						c.noteInstance(p.TypesInfo, id)
					}
					return true
				})
			}
		}
	}
}

// noteInstance records the type arguments of id, if id names an instance of a generic function or type. It adds each type
// argument to the list in c.instances for its type parameter.
func (c *Checker) noteInstance(info *types.Info, id *ast.Ident) {
	inst, ok := info.Instances[id]
	if !ok {
		return
	}
	var params *types.TypeParamList
	switch o := info.Uses[id].(type) {
	case *types.Func:
		params = o.Origin().Signature().TypeParams()
	case *types.TypeName:
		switch t := o.Type().(type) {
		case *types.Named:
			params = t.Origin().TypeParams()
		case *types.Alias:
			params = t.Origin().TypeParams()
		}
	}
	for i := range min(params.Len(), inst.TypeArgs.Len()) {
		p := params.At(i)
		c.instances[p] = append(c.instances[p], instance{inst.TypeArgs.At(i), id})
	}
	for _, t := range generic.HiddenTypes(info, id) {
		for i, arg := range source.TypeArgs(t) {
			p := t.Origin().TypeParams().At(i)
			c.instances[p] = append(c.instances[p], instance{arg, id})
		}
	}
}

// instancesOf returns the types that a type parameter stands for.
func (c *Checker) instancesOf(p *types.TypeParam) []instance { return c.instances[c.typeParam(p)] }

// typeParam returns the type parameter for which p stands. In a method such as `func (l *List[T]) Add(x T)`, T stands for
// the type parameter in the declaration of List. Any other type parameter stands for itself.
func (c *Checker) typeParam(p *types.TypeParam) *types.TypeParam {
	if of := c.receiverParams[p]; of != nil {
		return of
	}
	return p
}

// noteReceiver records what the type parameters in the receiver of fn stand for: in `func (l *List[T]) Add(x T)`, T
// stands for the type parameter in the declaration of List.
func (c *Checker) noteReceiver(fn *types.Func) {
	params := fn.Signature().RecvTypeParams()
	if params.Len() == 0 {
		return
	}
	if n, ok := source.Deref(fn.Signature().Recv().Type()).(*types.Named); ok {
		for i := range params.Len() {
			c.receiverParams[params.At(i)] = n.Origin().TypeParams().At(i)
		}
	}
}
