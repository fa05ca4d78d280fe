// This file compiles and evaluates filters.

// Package where filters entities by CEL expressions over their fields (Common Expression Language, cel.dev):
//
//	Balance > 10 && owner.startsWith("a")
//	lines.exists(l, l.item == "pen" && l.count >= 2)
//
// A field has the name and value that the API shows in states: a reference is the key of its entity, a time is a
// timestamp, a duration an integer of nanoseconds, and a list of bytes its base64 text. Nil lists and maps are empty;
// nil pointers and references are null; fields that JSON omits are zero. Values of interface types are dynamically
// typed. Fields whose names are no CEL identifiers are accessible through the variable state, as in
// state.`unit-price`, unless there is a field named state. Integer literals can be used with every numeric type.
//
// Values that are encoded as text (MarshalText) can be tested for equality, but not for order, since that would
// compare the texts: Price > "1000.00" is refused. double(Price) > 1000 compares numbers, and string(Price) > "1"
// explicitly compares texts.
//
// An expression cannot build large values: it cannot add lists, or put a list that it has built into another list (size.go).
//
// An expression is type-checked once, against the fields. If it then fails for an entity, the whole query fails;
// examples are an index out of range, a division by zero, and null instead of a number.
package where

import (
	"errors"
	"reflect"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// Limits of filters.
const (
	MaxLength = 4096      // of an expression, in bytes
	MaxCost   = 1_000_000 // per entity, in CEL's units: about one per operation and per ten bytes of text
	maxDepth  = 100       // of nested subexpressions
	maxRegexp = 1000      // instructions of a compiled regular expression
)

// A Filter is a compiled expression for the states of one entity type. It may be used concurrently.
type Filter struct {
	text    string
	types   *schema
	root    ast.Expr // the checked expression
	program cel.Program
}

// Compile compiles an expression. Errors have the code InvalidArgument and quote the expression.
func Compile(c *jsonvalue.Codec, ty *runner.EntityType, text string) (*Filter, *sfc.Error) {
	f := &Filter{text: text, types: newSchema(c.StateForm(reflect.TypeOf(ty.New()).Elem()), ty.Name)}
	if len(text) > MaxLength {
		return nil, execution.Errorf("InvalidArgument", "where %.60q…: it has %d bytes, more than %d", text, len(text), MaxLength)
	}
	if err := f.compile(); err != nil {
		return nil, f.fail("%v", err)
	}
	return f, nil
}

func (f *Filter) fail(format string, args ...any) *sfc.Error {
	return execution.Errorf("InvalidArgument", "where %q: "+format, append([]any{f.text}, args...)...)
}

func (f *Filter) compile() error {
	options := []cel.EnvOption{
		cel.CustomTypeProvider(f.types), cel.CustomTypeAdapter(f.types),
		cel.CrossTypeNumericComparisons(true), cel.DefaultUTCTimeZone(true), cel.EnableIdentifierEscapeSyntax(),
		cel.ParserRecursionLimit(maxDepth), cel.RegexProgramSizeLimit(maxRegexp),
	}
	for name, t := range f.types.variables() {
		options = append(options, cel.Variable(name, t))
	}
	env, err := cel.NewEnv(options...)
	if err != nil {
		return err
	}
	checked, err := f.check(env)
	if err != nil {
		return err
	}
	f.root = checked.NativeRep().Expr()
	if t := checked.OutputType(); !t.IsExactType(cel.BoolType) && !t.IsExactType(cel.DynType) {
		return errors.New("it gives " + article(t.String()) + ", not true or false")
	}
	f.program, err = env.Program(checked, cel.CostLimit(MaxCost), cel.CostTracking(nil))
	return err
}

// Match reports whether the filter's expression is true for a state, which is given as JSON. It also returns the cost
// of the evaluation, in CEL's units. If the evaluation fails, the error has the code InvalidArgument and mentions name,
// the name of the entity.
func (f *Filter) Match(name string, state []byte) (ok bool, cost uint64, fail *sfc.Error) {
	root, err := f.types.root(state)
	if err != nil {
		return false, 0, f.fail("%s: %v", name, err)
	}
	out, details, err := f.program.Eval(root)
	if details != nil && details.ActualCost() != nil {
		cost = *details.ActualCost()
	}
	if err != nil {
		return false, cost, f.fail("%s: %s", name, evaluation(err))
	}
	b, isBool := out.(types.Bool)
	if !isBool {
		return false, cost, f.fail("%s: it gives %s, not true or false", name, article(out.Type().TypeName()))
	}
	return bool(b), cost, nil
}

// evaluation returns the message that users see for an error of CEL.
func evaluation(err error) string {
	text := err.Error()
	if strings.Contains(text, "actual cost limit exceeded") {
		return "it does more work than one entity may take"
	}
	if name, ok := strings.CutPrefix(text, "no such overload: "); ok {
		return symbol(name) + " does not take what it is given here: is it null?"
	}
	return text
}

func article(noun string) string {
	if strings.ContainsRune("aeio", rune(noun[0])) { // not "uint"
		return "an " + noun
	}
	return "a " + noun
}
