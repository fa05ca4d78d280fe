// This file compiles and evaluates expressions.

// Package query filters, orders, groups and sums entities, for all targets. Package where exposes a
// part of it to external backends, and docs/guides/queries.md describes the language.
//
// An expression is CEL over the fields of a state, with the names and values that JSON shows. It is
// compiled in these steps:
//
//  1. Its arguments become literals of the syntax tree (args.go).
//  2. Comparisons of money and enumerations are rewritten (compare.go and equality.go).
//  3. It is type-checked (check.go), and refused if it orders texts that stand for other values
//     (order.go), or could build large values (size.go).
//
// A [Picker] evaluates a selection on decoded states, by reflection (reflect.go). It tells a store
// which fields it needs, and which parts of an [Index] can have matches.
package query

import (
	"errors"
	"fmt"
	"strings"
	"sync"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// Limits of expressions.
const (
	MaxLength = 4096      // of an expression, in bytes
	MaxCost   = 1_000_000 // per entity, in CEL's units: about 1 per operation or 10 bytes of text
	maxDepth  = 100       // of nested subexpressions
	maxRegexp = 1000      // instructions of a compiled regular expression
)

// An Expression is a compiled filter or group for one entity type. It may be used concurrently.
type Expression struct {
	source
	checked    *ast.AST
	program    cel.Program
	fields     []string    // the Go names of the state's fields that it reads
	conditions []condition // of a filter
}

// Compile compiles a filter. Errors have the code InvalidArgument and quote the expression.
func Compile(ty *runner.EntityType, text string) (*Expression, *sfc.Error) {
	return compile(source{types: schemaOf(ty), clause: "where", text: text})
}

// A source holds all inputs from which an Expression is compiled. It is the key of the cache.
type source struct {
	types        *schema
	clause, text string
	args         api.Args
	strict       bool // see api.Selection
}

// recent caches compiled expressions, since compiling a filter takes longer than reading a page
// through an index.
var recent = struct {
	sync.Mutex
	compiled map[source]*Expression
	length   int // the total length of the cached expressions and their arguments
}{compiled: map[source]*Expression{}}

func compile(s source) (*Expression, *sfc.Error) {
	recent.Lock()
	f := recent.compiled[s]
	recent.Unlock()
	if f != nil {
		return f, nil
	}
	args, err := parseArgs(s.args)
	if err != nil {
		return nil, execution.Errorf("InvalidArgument", "args: %v", err)
	}
	f = &Expression{source: s}
	if err := f.compile(args); err != nil {
		return nil, f.fail("%v", err)
	}
	f.fields, f.conditions = f.findFields(), f.findConditions()
	recent.Lock()
	defer recent.Unlock()
	if len(recent.compiled) >= 128 || recent.length > maxExpressions {
		clear(recent.compiled)
		recent.length = 0
	}
	recent.compiled[s] = f
	recent.length += len(s.text) + len(s.args)
	return f, nil
}

func (f *Expression) fail(format string, args ...any) *sfc.Error {
	quoted := fmt.Sprintf("%.*q", MaxLength, f.text)
	if len(f.text) > MaxLength {
		quoted = fmt.Sprintf("%.60q…", f.text)
	}
	return execution.Errorf("InvalidArgument", "%s %s: %s", f.clause, quoted, fmt.Sprintf(format, args...))
}

func (f *Expression) compile(args arguments) (err error) {
	// Turn a panic into an error. Otherwise the server would crash, and if a process had sent the
	// filter, the process would send it again after each restart.
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("a fault in sfc prevents compiling it, so write it in another way: %v", p)
		}
	}()
	if len(f.text) > MaxLength {
		return fmt.Errorf("it has %d bytes, more than %d", len(f.text), MaxLength)
	}
	env, err := f.types.env()
	if err != nil {
		return err
	}
	checked, err := f.check(env, args)
	if err != nil {
		return err
	}
	f.checked = checked.NativeRep()
	t := checked.OutputType()
	if f.clause == "where" && !t.IsExactType(cel.BoolType) && !t.IsExactType(cel.DynType) {
		return errors.New("it gives " + article(t.String()) + ", not true or false")
	}
	f.program, err = env.Program(checked, cel.CostLimit(MaxCost), cel.CostTracking(costs{}))
	return err
}

// findFields returns the Go names of the state's fields that the expression may read.
func (f *Expression) findFields() (names []string) {
	all := f.types.structs[f.types.form.Name]
	for _, x := range ast.MatchDescendants(ast.NavigateAST(f.checked), ast.KindMatcher(ast.IdentKind)) {
		_, name := cutView(strings.TrimPrefix(x.AsIdent(), "."))
		isState := name == rootName && all[name] == nil
		parent, hasParent := x.Parent()
		if isState && hasParent && parent.Kind() == ast.SelectKind && !parent.AsSelect().IsTestOnly() {
			_, name = cutView(parent.AsSelect().FieldName())
			isState = false
		}
		for _, m := range all {
			if isState || m.Name == name {
				names = append(names, m.outermost())
			}
		}
	}
	return names
}

// eval returns the value of the expression for a state, and the cost in CEL's units.
func (f *Expression) eval(state *object) (out ref.Val, cost uint64, err error) {
	out, details, err := f.program.Eval((*variables)(state))
	if details != nil && details.ActualCost() != nil {
		cost = *details.ActualCost()
	}
	if err != nil {
		return nil, cost, errors.New(evaluation(err))
	}
	if _, isBool := out.(types.Bool); f.clause == "where" && !isBool {
		return nil, cost, fmt.Errorf("it gives %s, not true or false", article(out.Type().TypeName()))
	}
	return out, cost, nil
}

// Match reports whether the filter is true for a state, which is given as JSON. It also returns the
// cost of the evaluation. An error has the code InvalidArgument and mentions name, the entity's
// name.
func (f *Expression) Match(name string, state []byte) (ok bool, cost uint64, fail *sfc.Error) {
	root := &object{reader: &reader{schema: f.types}, form: f.types.form, text: append([]byte{}, state...)}
	if err := root.encode(); err != nil {
		return false, 0, f.fail("%s: %v", name, err)
	}
	out, cost, err := f.eval(root)
	if err != nil {
		return false, cost, f.fail("%s: %v", name, err)
	}
	return out == types.True, cost, nil
}

// evaluation returns the message that users see for an error of CEL.
func evaluation(err error) string {
	text := err.Error()
	if strings.Contains(text, "actual cost limit exceeded") {
		return "it does more work than one entity may take"
	}
	if text == "no such overload" {
		return "an operator does not take what it is given here: convert its operands, as in double(Price) * 2"
	}
	if name, ok := strings.CutPrefix(text, "no such overload: "); ok {
		return symbol(name) + " does not take what it is given here: is it null?"
	}
	return text
}

func article(noun string) string {
	if strings.ContainsRune("aeio", rune(noun[0])) { // u is left out because of "a uint"
		return "an " + noun
	}
	return "a " + noun
}
