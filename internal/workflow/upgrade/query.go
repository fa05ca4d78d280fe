// This file checks the constant filters of old code against the entity types of the new version.

package upgrade

import (
	"fmt"
	"strings"

	"github.com/stateful-entities/sfc/internal/compile/irjson"
	"github.com/stateful-entities/sfc/internal/query"
	"github.com/stateful-entities/sfc/ir"
)

// queryPrefix is the name prefix of the functions that return the pages of queries.
const queryPrefix = "sfc.query["

// brokenQuery returns why the new version cannot run the query of the old function f. It returns ""
// if it can, or if f has no constant filter.
func (k *copier) brokenQuery(f *ir.Func) string {
	if isMissing(f) && strings.HasPrefix(f.Name, queryPrefix) {
		return f.Kept.Missing
	}
	q, entity := f.Query, ir.Selected(f)
	if q == nil {
		return ""
	}
	for _, arg := range q.Args { // copy their types, which only old code may still have
		k.typ(arg.Type)
	}
	err := query.Check(k.out, entity, q.Filter, q.ArgTypes(), q.More)
	if err == nil && q.More {
		err = k.goneField(entity, q)
	}
	if err == nil {
		return ""
	}
	return fmt.Sprintf("its query no longer fits %s (%v): undo that change until its processes have ended", entity, err)
}

// goneField returns an error if q names a field that only the old version has. query.Check does not
// notice that if q has unknown arguments, because it takes the name for such an argument.
func (k *copier) goneField(entity string, q *ir.Query) error {
	stays := map[string]bool{}
	for _, field := range irjson.Fields(k.out, ir.NamedType(entity)) {
		stays[field.Key] = true
	}
	for _, field := range irjson.Fields(k.old.Program, ir.NamedType(entity)) {
		args := q.ArgTypes()
		// Declare an argument with the field's name and a struct type. No filter can use a struct, so the
		// check fails if the filter uses the name.
		args[field.Key] = ir.NamedType(entity)
		if !stays[field.Key] && query.Check(k.out, entity, q.Filter, args, true) != nil {
			return fmt.Errorf("where %q: the field %s is gone", q.Filter, field.Key)
		}
	}
	return nil
}
