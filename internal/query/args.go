// This file encodes the arguments of expressions, and puts them into syntax trees.
//
// The arguments are a JSON object. Each member acts like a literal: a string, a number, a boolean,
// null, or a list of such values. Three kinds of objects stand for values that JSON lacks:
//
//	{"$time": "2027-01-02T03:04:05Z"}
//	{"$float": "NaN"}
//	{"$shown": "12.50", "$go": 1250, "$type": "shop.Cents"}
//
// The last object describes a number whose type has a marshaler: $shown is what the marshaler
// writes, and $go is the underlying Go value. For a decimal, $go is a string with its digits.

package query

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/query/refs"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// maxArgs is the maximum length of the arguments of a query, in bytes.
const maxArgs = 64 << 10

// arguments has the decoded JSON of each argument.
type arguments struct {
	values map[string]any
	more   bool // at compile time: any other name may be an argument too
}

// unknown is, at compile time, the value of an argument whose type is not known.
type unknown struct{}

var errNoLiteral = errors.New("want a string, a number, a boolean, a time, a reference, nil, or a list of such values")

// Args encodes Go values as the arguments of a selection.
func Args(c *jsonvalue.Codec, values map[string]any) (api.Args, error) {
	if len(values) == 0 {
		return "", nil
	}
	encoded := map[string]any{}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		x, err := encodeArg(c, reflect.ValueOf(values[name]), 0)
		if err != nil {
			return "", fmt.Errorf("argument %q: %w", name, err)
		}
		encoded[name] = x
	}
	text, err := json.Marshal(encoded)
	return api.Args(text), err
}

func encodeArg(c *jsonvalue.Codec, v reflect.Value, depth int) (any, error) {
	switch {
	case !v.IsValid():
		return nil, nil
	case depth > maxDepth:
		return nil, errNoLiteral
	case refs.IsPlain(v.Type()): // It stands for its key, and not for the state that it points to.
	case v.Kind() == reflect.Interface, v.Kind() == reflect.Pointer && v.Type() != reflect.TypeFor[*time.Location]():
		return encodeArg(c, v.Elem(), depth+1)
	}
	v = variable(v)
	text, err := c.Result(v.Addr().Interface(), maxArgs)
	if err != nil {
		return nil, err
	}
	shown, of := json.RawMessage(text), codedOf(v.Type())
	isList := v.Kind() == reflect.Slice || v.Kind() == reflect.Array
	switch {
	case v.Type() == reflect.TypeFor[time.Time]():
		return map[string]any{"$time": shown}, nil
	case v.Kind() == reflect.Slice && v.IsNil() && v.Type().Elem() == reflect.TypeFor[byte]():
		return "", nil // Encode a nil []byte like an empty []byte.
	case string(text) == "null" && !isList:
		return nil, nil
	case of.isOrdered():
		return map[string]any{"$shown": shown, "$go": native(of.value(v)), "$type": v.Type().String()}, nil
	case v.CanFloat():
		return map[string]any{"$float": unquoted(text)}, nil
	case isList && text[0] != '"':
		list := make([]any, v.Len())
		for i := range list {
			list[i], err = encodeArg(c, v.Index(i), depth+1)
			if err != nil {
				return nil, err
			}
		}
		return list, nil
	case text[0] == '{':
		return nil, errNoLiteral
	}
	return shown, nil
}

func parseArgs(text api.Args) (a arguments, err error) {
	if text == "" {
		return a, nil
	}
	d := json.NewDecoder(strings.NewReader(string(text)))
	d.UseNumber()
	if err := d.Decode(&a.values); err != nil {
		return a, fmt.Errorf("want a JSON object, got %.60q", text)
	}
	return a, nil
}

// A literalInfo holds the facts about an argument or a folded constant that its CEL literal cannot
// represent.
type literalInfo struct {
	digits  string // a number as it was written in the JSON
	goValue any    // the member $go
	goType  string // the member $type

	exact      *big.Rat // the exact result of constant folding, or nil
	isInteger  bool     // also set beyond 64 bits, where the literal is a float
	isArgument bool
	isFloat    bool // never converted to an integer, so 1 / x is not an integer division
}

func (l literalInfo) isDecimal() bool {
	digits, _ := l.goValue.(string)
	_, ok := parseDecimal(digits)
	return ok
}

// substitute replaces the name of an argument with the argument's value, and returns its form.
func (r *rewriter) substitute(e ast.Expr, value any) *jsonvalue.Form {
	name := e.AsIdent()
	if err := r.setValue(e, value, 0); err != nil {
		r.fail(e, "argument %q: %v", name, err)
	}
	return r.formOfArgument(e)
}

// formOfArgument returns the form of the argument e. For a single value, the form is nil unless the
// value is a string that a marshaler wrote for a number, such as "12.50". For a list, it is a list
// form, and the forms of the elements are recorded in r.forms.
func (r *rewriter) formOfArgument(e ast.Expr) *jsonvalue.Form {
	if e.Kind() == ast.ListKind {
		var forms []*jsonvalue.Form
		for _, elem := range e.AsList().Elements() {
			r.forms[elem.ID()] = r.formOfArgument(elem)
			forms = append(forms, r.forms[elem.ID()])
		}
		return &jsonvalue.Form{Is: jsonvalue.List, Elem: r.either(forms)}
	}
	shown, isText := e.AsLiteral().(types.String)
	given := r.literals[e.ID()].goValue
	digits, _ := given.(string)
	switch d, isDecimal := parseDecimal(digits); {
	case !isText || given == nil:
		return nil
	case isDecimal && d.Equal(shown) == types.True:
		return exactForm
	}
	return argumentForm
}

// setValue turns e into the literal for value, which is decoded JSON. depth is the number of lists
// and objects that enclose value.
func (r *rewriter) setValue(e ast.Expr, value any, depth int) error {
	if depth > maxDepth || r.lastID > maxArgs/2 {
		return errors.New("it has too many values")
	}
	switch v := value.(type) {
	case unknown:
		e.SetKindCase(factory.NewIdent(0, unknownName))
	case []any:
		list := make([]ast.Expr, len(v))
		for i := range v {
			list[i] = r.literal(types.NullValue)
			if err := r.setValue(list[i], v[i], depth+1); err != nil {
				return err
			}
		}
		e.SetKindCase(factory.NewList(0, list, nil))
	case map[string]any:
		return r.setObject(e, v, depth)
	default:
		digits, _ := v.(json.Number)
		isInteger := digits != "" && !strings.ContainsAny(string(digits), ".eE")
		r.literals[e.ID()] = literalInfo{digits: string(digits), isInteger: isInteger, isArgument: true}
		setLiteral(e, r.types.NativeToValue(natural(v)))
	}
	return nil
}

func (r *rewriter) setObject(e ast.Expr, v map[string]any, depth int) error {
	if text, ok := v["$time"].(string); ok {
		e.SetKindCase(factory.NewCall(0, overloads.TypeConvertTimestamp, r.literal(types.String(text))))
		return nil
	}
	if text, ok := v["$float"].(string); ok {
		x, err := strconv.ParseFloat(text, 64)
		setLiteral(e, types.Double(x))
		r.literals[e.ID()] = literalInfo{isFloat: true}
		return err
	}
	shown, ok := v["$shown"]
	if !ok {
		return errNoLiteral
	}
	err := r.setValue(e, shown, depth+1)
	goType, _ := v["$type"].(string)
	r.literals[e.ID()] = literalInfo{digits: r.literals[e.ID()].digits, goValue: v["$go"], goType: goType}
	return err
}

// simplify removes the parts of e whose value follows from comparing an argument with null. This
// lets an argument be optional: `city == null || City == city` becomes true if city is null, and
// otherwise becomes `City == city`, which can use an index.
func (r *rewriter) simplify(e ast.Expr, vars scope) {
	if value := r.decided(e, vars); value != nil {
		setLiteral(e, value)
		return
	}
	op, args := e.AsCall().FunctionName(), e.AsCall().Args()
	if op != operators.LogicalAnd && op != operators.LogicalOr {
		return
	}
	for i, arg := range args {
		if r.decided(arg, vars) != nil {
			at, _ := r.ast.SourceInfo().GetOffsetRange(args[1-i].ID())
			r.ast.SourceInfo().SetOffsetRange(e.ID(), at)
			e.SetKindCase(args[1-i])
			r.simplify(e, vars)
			return
		}
	}
}

// decided returns the value of e if it follows from comparisons of arguments with null alone, as in
// `city == null`. Otherwise it returns nil.
func (r *rewriter) decided(e ast.Expr, vars scope) ref.Val {
	switch op, args := e.AsCall().FunctionName(), e.AsCall().Args(); op {
	case operators.Equals, operators.NotEquals:
		name := args[0].AsIdent()
		value, isArg := r.args.values[name]
		isHidden := vars[name] != nil || member(r.types.form, name) != nil
		if name != "" && isArg && !isHidden && args[1].AsLiteral() == types.NullValue {
			return types.Bool((value == nil) == (op == operators.Equals))
		}
	case operators.LogicalAnd, operators.LogicalOr:
		a, b := r.decided(args[0], vars), r.decided(args[1], vars)
		if absorbing := types.Bool(op == operators.LogicalOr); a == absorbing || b == absorbing {
			return absorbing
		}
		if a == b {
			return a
		}
	}
	return nil
}
