// This file defines the functions with which processes read the pages of queries.

package ir

// Select is the value of Func.Outside for a function that returns one page of a query. It has the
// form func(filter string, args map[string]any, after string) (page []*T, next string, err error),
// where T is an entity type.
const Select = "select"

// A Query describes the arguments of all calls of a [Select] function whose filter is a constant.
// It lets the compiler check the filter against later versions of the entity type.
type Query struct {
	Filter string   `ir:"filter"`
	Args   []*Local `ir:"args,opt,pairs"` // the type any stands for an unknown type
	More   bool     `ir:"more,opt"`       // there may be further arguments
}

// ArgTypes returns the types of the known arguments by their names. An unknown type is nil.
func (q *Query) ArgTypes() map[string]*Type {
	types := map[string]*Type{}
	for _, arg := range q.Args {
		types[arg.Name] = arg.Type
		if arg.Type.Kind == Any {
			types[arg.Name] = nil
		}
	}
	return types
}

// Selected returns the entity type that f returns pages of, or "" if f is no [Select] function.
func Selected(f *Func) string {
	if f.Outside != Select || len(f.Results) == 0 {
		return ""
	}
	page := f.Results[0].Type
	if page == nil || page.Elem == nil || page.Elem.Kind != RefKind {
		return ""
	}
	return page.Elem.Name
}

// query verifies a function that is a [Select] function or has a [Query].
func (v *verifier) query(f *Func) {
	text := Basic(String)
	want := &Type{
		Kind:    FuncKind,
		Params:  []*Type{text, MapType(text, Basic(Any)), text},
		Results: []*Type{ListType(RefType(Selected(f))), text, Basic(Error)},
	}
	if Selected(f) == "" || !want.Equal(FuncType(f)) {
		v.fail("a query is a select that takes a filter, its arguments and a key, and returns references, a key and an error")
	}
	if f.Query == nil {
		return
	}
	for _, arg := range f.Query.Args {
		v.valueType(arg.Type)
	}
}
