// This file declares the variables and functions that expressions can use.

package query

import (
	"fmt"
	"sync"
	"time"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
)

// These names occur only in rewritten expressions; users cannot write them.
const (
	decimalFunction    = "@decimal"    // converts a number or numeral to a decimal; keeps the rest
	calculateFunction  = "@calculate"  // see calculate
	numeralsFunction   = "@numerals"   // see normalNumerals
	roundFunction      = "@round"      // converts a decimal to a float; keeps other values
	noDecimalsFunction = "@nodecimals" // see refuseDecimals
	unknownName        = "@unknown"    // at compile time, an argument of an unknown type
)

func (s *schema) newEnv() (*cel.Env, error) {
	text, at, same := cel.StringType, cel.TimestampType, cel.TypeParamType("T")
	options := []cel.EnvOption{
		cel.CustomTypeProvider(s), cel.CustomTypeAdapter(s),
		cel.CrossTypeNumericComparisons(true), cel.DefaultUTCTimeZone(true), cel.EnableIdentifierEscapeSyntax(),
		cel.ParserRecursionLimit(maxDepth), cel.RegexProgramSizeLimit(maxRegexp),
		cel.Variable(unknownName, cel.DynType),
		cel.Function(decimalFunction, cel.Overload("decimal", []*cel.Type{cel.DynType}, cel.DynType, cel.UnaryBinding(decimalOrSame))),
		cel.Function(calculateFunction, cel.Overload("calculate", []*cel.Type{text, cel.DynType, cel.DynType}, cel.DynType, cel.FunctionBinding(calculate))),
		cel.Function(numeralsFunction, cel.Overload("numerals", []*cel.Type{same}, same, cel.UnaryBinding(s.normalNumerals))),
		cel.Function(roundFunction, cel.Overload("round", []*cel.Type{same}, same, cel.UnaryBinding(round))),
		cel.Function(noDecimalsFunction, cel.Overload("nodecimals", []*cel.Type{same}, same, cel.UnaryBinding(refuseDecimals))),
		cel.Function(overloads.TypeConvertString, cel.Overload("decimal_to_string", []*cel.Type{decimalType}, text, cel.UnaryBinding(digitsOf))),
		cel.Function("format",
			cel.MemberOverload("format_in_utc", []*cel.Type{at, text}, text, cel.FunctionBinding(formatTime)),
			cel.MemberOverload("format_in_zone", []*cel.Type{at, text, text}, text, cel.FunctionBinding(formatTime))),
	}
	if s.structs[s.form.Name][rootName] == nil {
		options = append(options, cel.Variable(rootName, s.celType(s.form)))
	}
	for _, f := range s.form.Fields {
		options = append(options, cel.Variable(f.Name, s.celType(f.Form)),
			cel.Variable(string(goView)+f.Name, cel.DynType), cel.Variable(string(bothViews)+f.Name, cel.DynType))
	}
	return cel.NewEnv(options...)
}

func decimalOrSame(v ref.Val) ref.Val {
	if d, ok := toDecimal(v); ok {
		return d
	}
	return v
}

// formatTime implements t.format(layout) and t.format(layout, zone), with the layouts of Go.
func formatTime(args ...ref.Val) ref.Val {
	t, isTime := args[0].(types.Timestamp)
	if !isTime {
		return types.NewErr("no such overload: format")
	}
	zone := time.UTC
	if len(args) == 3 {
		var err error
		zone, err = loadZone(fmt.Sprint(args[2].Value()))
		if err != nil {
			return types.WrapErr(err)
		}
	}
	return types.String(t.In(zone).Format(fmt.Sprint(args[1].Value())))
}

// zones caches time zones, which would otherwise be read from a file for each entity.
var zones = struct {
	sync.Mutex
	named map[string]*time.Location
}{named: map[string]*time.Location{}}

func loadZone(name string) (*time.Location, error) {
	zones.Lock()
	defer zones.Unlock()
	if zone := zones.named[name]; zone != nil {
		return zone, nil
	}
	zone, err := time.LoadLocation(name)
	if err != nil || zone == time.Local {
		return nil, fmt.Errorf(`unknown time zone %.60q: want a name such as "Europe/Amsterdam"`, name)
	}
	if len(zones.named) < maxCached {
		zones.named[name] = zone
	}
	return zone, nil
}

// costs tells CEL the costs of the functions above.
type costs struct{}

// CallCost charges for the length of a text, as CEL does for its own functions.
func (costs) CallCost(function, _ string, args []ref.Val, result ref.Val) *uint64 {
	var text types.String
	switch function {
	case numeralsFunction, noDecimalsFunction:
		return new(costOfNumerals(args[0]))
	case decimalFunction:
		text, _ = args[0].(types.String)
	case "format", calculateFunction:
		text, _ = result.(types.String)
	default:
		return nil
	}
	return new(uint64(1 + len(text)/10))
}
