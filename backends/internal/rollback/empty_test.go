package rollback

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
)

func TestIsEmpty(t *testing.T) {
	number, pair := ir.Basic(ir.Int), ir.NamedType("Pair")
	version := &ir.Program{Types: []*ir.TypeDef{{Name: "Pair", Struct: []*ir.FieldDef{{Name: "N", Type: number}, {Name: "S", Type: ir.Basic(ir.String)}}}}}
	pairOf := func(n int64, s string) func(*runner.Enc) {
		return func(e *runner.Enc) { e.Map(2); e.String("N"); e.Int(n); e.String("S"); e.String(s) }
	}
	oneZero := func(e *runner.Enc) { e.Array(1); e.Int(0) }
	for name, c := range map[string]struct {
		t     *ir.Type
		write func(*runner.Enc)
		empty bool
	}{
		"zero":             {number, func(e *runner.Enc) { e.Int(0) }, true},
		"minus one":        {number, func(e *runner.Enc) { e.Int(-1) }, false},
		"false":            {ir.Basic(ir.Bool), func(e *runner.Enc) { e.Bool(false) }, true},
		"true":             {ir.Basic(ir.Bool), func(e *runner.Enc) { e.Bool(true) }, false},
		"zero float":       {ir.Basic(ir.F64), func(e *runner.Enc) { e.Float(0) }, true},
		"half":             {ir.Basic(ir.F64), func(e *runner.Enc) { e.Float(0.5) }, false},
		"zero time":        {ir.Basic(ir.Time), func(e *runner.Enc) { e.Time(time.Time{}) }, true},
		"1970":             {ir.Basic(ir.Time), func(e *runner.Enc) { e.Time(time.Unix(0, 0).UTC()) }, false},
		"zero struct":      {pair, pairOf(0, ""), true},
		"first field":      {pair, pairOf(1, ""), false},
		"last field":       {pair, pairOf(0, "x"), false},
		"nil pointer":      {ir.PtrType(number), func(e *runner.Enc) { e.Nil() }, true},
		"pointer to zero":  {ir.PtrType(number), func(e *runner.Enc) { e.Int(0) }, false},
		"empty map":        {ir.MapType(number, number), func(e *runner.Enc) { e.Map(0) }, true},
		"map with zeros":   {ir.MapType(ir.Basic(ir.String), number), func(e *runner.Enc) { e.Map(1); e.String(""); e.Int(0) }, false},
		"array of zeros":   {&ir.Type{Kind: ir.ArrayKind, Len: 1, Elem: number}, oneZero, true},
		"slice with zeros": {ir.ListType(number), oneZero, false},
		"another type":     {pair, oneZero, false},
	} {
		p := &runner.Program{}
		value, err := p.Encode(false, c.write)
		require.NoError(t, err)
		require.Equal(t, c.empty, isEmpty(p, version, c.t, value), name)
	}
}

func TestShownNames(t *testing.T) {
	for name, want := range map[string]string{
		"crm.Customer.Tier": "crm.Customer.Tier", "struct@5c1e09a2.Zip": "struct.Zip", "Pair[int,sfc.Chan[int]].B": "Pair.B", "SfcSignal.missed": "internal",
	} {
		require.Equal(t, want, shown(name))
	}
}
