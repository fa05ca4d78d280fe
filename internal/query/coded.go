// This file describes the types that have both a marshaler and an order.

package query

import (
	"encoding"
	"encoding/json"
	"fmt"
	"math/big"
	"reflect"
	"sync"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// A coded describes a "coded type": a number, string or decimal type that has a marshaler. Each
// value of such a type has two views. For Cents(1250), the shown view is "12.50", which the
// marshaler writes, and the Go value is 1250.
type coded struct {
	kind   jsonvalue.FormKind // of the Go value: Int, Uint, Float, Text or decimalKind
	reads  bool               // the type has an unmarshaler
	typ    reflect.Type       // nil at compile time
	format func() format

	// For decimals:
	inner []int // the path to the decimal, if the type embeds one
	valid []int // the path to the field Valid of a NullDecimal; nil for other types
	mixed bool  // the type has further fields, such as a currency
}

// decimalKind extends jsonvalue.FormKind with a kind for decimals, which JSON does not have.
const decimalKind = jsonvalue.Map + 1

// A format says what the marshaler of a coded type writes. It is found by marshaling samples.
type format struct {
	number bool // a JSON number
	text   bool // a JSON string
	exact  bool // all digits of a decimal and nothing else, so both views are the same number
	amount bool // a decimal in any form, or a numeral such as "12.50"
}

var (
	bigIntType = reflect.TypeFor[big.Int]()
	zeroUnits  = new(big.Int)
)

func implements[I any](t reflect.Type) bool {
	return reflect.PointerTo(t).Implements(reflect.TypeFor[I]())
}

// codedOf returns the description of a type, or nil if the type is not coded.
func codedOf(t reflect.Type) *coded {
	if t == nil || t.Implements(refType) || !implements[json.Marshaler](t) && !implements[encoding.TextMarshaler](t) {
		return nil
	}
	c := &coded{typ: t, reads: implements[json.Unmarshaler](t) || implements[encoding.TextUnmarshaler](t)}
	switch zero := reflect.Zero(t); {
	case zero.CanInt():
		c.kind = jsonvalue.Int
	case zero.CanUint():
		c.kind = jsonvalue.Uint
	case zero.CanFloat():
		c.kind = jsonvalue.Float
	case t.Kind() == reflect.String:
		c.kind = jsonvalue.Text
	case c.findDecimals(t, nil) == 1:
		c.kind = decimalKind
	default:
		return nil
	}
	c.format = sync.OnceValue(c.sample)
	return c
}

// findDecimals returns the number of decimals that t is, embeds, or has as its only field, and
// records their location in c. at is the index path that leads to t.
//
// The decimal library is compiled into the generated program, so its types cannot be recognized by
// their identity. They are recognized by their fields instead.
func (c *coded) findDecimals(t reflect.Type, at []int) (n int) {
	if t.Kind() != reflect.Struct {
		return 0
	}
	at = at[:len(at):len(at)]
	has := func(first, second string, kind reflect.Kind) bool {
		return t.NumField() == 2 && t.Field(0).Name == first && t.Field(1).Name == second && t.Field(1).Type.Kind() == kind
	}
	switch {
	case t.ConvertibleTo(bigIntType), has("value", "exp", reflect.Int32) && t.Field(0).Type == reflect.PointerTo(bigIntType):
		c.inner = at
		return 1
	case has("Decimal", "Valid", reflect.Bool):
		c.valid = append(at, 1)
		return c.findDecimals(t.Field(0).Type, append(at, 0))
	}
	c.mixed = c.mixed || t.NumField() > 1
	for i := range t.NumField() {
		if f := t.Field(i); f.Anonymous || f.Tag.Get("sfc") == "embedded" || t.NumField() == 1 {
			n += c.findDecimals(f.Type, append(at, i))
		}
	}
	return n
}

func (c *coded) sample() (f format) {
	samples := []ref.Val{types.IntZero, types.IntOne} // an enumeration may have no text for 0 or 1
	if c.kind == decimalKind {
		samples = nil
		for _, text := range []types.String{"0", "1", "-1", "-0.0123456789012345678901234567890123456789", "123456789012345678901234567890"} {
			samples = append(samples, decimalOrSame(text))
		}
	}
	f.exact = c.kind == decimalKind && !c.mixed
	for _, x := range samples {
		text, err := c.show(x)
		if err != nil { // for example, a big.Int cannot hold a sample with a fraction
			continue
		}
		_, f.number = parseDecimal(string(text))
		f.text = text[0] == '"'
		_, isNumeral := parseDecimal(unquoted(text))
		f.amount = isNumeral || c.kind == decimalKind
		f.exact = f.exact && x.Equal(types.String(unquoted(text))) == types.True
	}
	if c.kind != decimalKind {
		hasUnit, hasTwoSpellings := c.probeNumerals()
		f.amount = (f.amount || hasUnit) && !hasTwoSpellings
	}
	return f
}

// probes returns the values that probeNumerals marshals to distinguish an amount from a version or
// an id. No value exceeds a million, because a text can grow with its value: the marshaler of a
// rating may write one star per unit.
var probes = sync.OnceValue(func() []types.Int {
	values := []types.Int{0xa00, 0x10000, 0xa0000, 10_000, 100_000, 1_000_000}
	for n := range types.Int(2000) { // includes the value written as "1e2" in every base up to 36
		values = append(values, n+1)
	}
	return values
})

// probeNumerals marshals the [probes], and examines the resulting texts that are numerals.
//
// hasUnit reports that some numeral differs from its Go value, as when 10000 is shown as "0.01".
// Such a type is an amount even if some of its texts are not numerals, such as "<0.01" for 1. In
// contrast, an enumeration that shows unknown values as plain numbers has no unit.
//
// hasTwoSpellings reports that two different texts denote the same number, such as the versions
// "0.1" and "0.10", or the hexadecimal ids "100" and "1e2". Such a type is not an amount.
func (c *coded) probeNumerals() (hasUnit, hasTwoSpellings bool) {
	texts := map[string]string{} // keyed by the number that the text denotes
	for _, n := range probes() {
		shown, err := c.show(n)
		text := unquoted(shown)
		number, isNumeral := parseDecimal(text)
		if err != nil || !isNumeral {
			continue
		}
		key := string(number.appendKey(nil))
		earlier, isKnown := texts[key]
		texts[key] = text
		hasUnit = hasUnit || text != fmt.Sprint(n)
		hasTwoSpellings = hasTwoSpellings || isKnown && earlier != text
	}
	return hasUnit, hasTwoSpellings
}

// readsAnyText reports whether the unmarshaler accepts an unknown text instead of returning an
// error.
func (c *coded) readsAnyText() bool {
	if c.typ == nil || !c.reads {
		return false
	}
	_, err := c.read("no such text")
	return err == nil
}

// isOrdered reports whether queries may order the type by its Go values. That is true for every
// coded type except strings. The marshaler of a string may mask a secret, and comparisons with < or
// > would reveal the secret. So the Go value of a string is only used in an index, to answer tests
// for equality.
func (c *coded) isOrdered() bool { return c != nil && c.kind != jsonvalue.Text }

func (c *coded) isExact() bool  { return c != nil && c.kind == decimalKind && c.format().exact }
func (c *coded) isAmount() bool { return c.isOrdered() && c.format().amount }

// mayBeRounded reports whether the type is a decimal that is written as a JSON number with all its
// digits, as a big.Int is. Such a number may not fit into any numeric type of CEL; see [unrounded].
func (c *coded) mayBeRounded() bool { return c.isExact() && c.format().number }

// mayBeDecimal reports whether a CEL value of the type may be a [decimal] that [unrounded] returned
// in place of a float.
func (c *coded) mayBeDecimal() bool { return c.mayBeRounded() || c == exactType }

// These coded types and forms describe values that are not fields, such as arguments and the
// results of calculations. They keep operators from treating those values as plain strings.
var (
	// An exact value is a number, or a string with the digits of a decimal. It is treated like a
	// decimal field whose marshaler writes all digits.
	exactType = &coded{kind: decimalKind, format: func() format { return format{exact: true, amount: true} }}
	exactForm = &jsonvalue.Form{Is: jsonvalue.Text, Coded: true}

	// An opaque value is the output of a marshaler whose Go type is unknown, so the value cannot be
	// ordered.
	opaqueType   = &coded{kind: jsonvalue.Int, format: func() format { return format{amount: true} }}
	argumentForm = &jsonvalue.Form{Is: jsonvalue.Text, Coded: true}
	mixtureForm  = &jsonvalue.Form{Coded: true} // for example, the form of `Paid ? Fee : Balance`
)

// unquoted returns the content of a JSON string. It returns any other JSON as it is.
func unquoted(text []byte) string {
	var s string
	if json.Unmarshal(text, &s) != nil {
		return string(text)
	}
	return s
}

// value returns the Go value of v, which must be addressable.
func (c *coded) value(v reflect.Value) ref.Val {
	if c.kind == jsonvalue.Text {
		// Keep bytes that are not valid UTF-8, which basic would replace: the marshaler sees them.
		return types.String(v.String())
	}
	if c.kind != decimalKind {
		return basic(v)
	}
	if d, isValid := c.decimal(v); isValid {
		return d
	}
	return types.NullValue
}

// decimal is like value for a decimal type, but allocates nothing. It returns false for null.
func (c *coded) decimal(v reflect.Value) (_ decimal, isValid bool) {
	if c.valid != nil && !v.FieldByIndex(c.valid).Bool() {
		return decimal{}, false
	}
	v = v.FieldByIndex(c.inner)
	switch units := v.Field(0); {
	case units.Kind() != reflect.Pointer:
		return decimal{units: (*big.Int)(v.Addr().UnsafePointer())}, true
	case units.IsNil():
		return decimal{units: zeroUnits}, true
	default:
		return decimal{(*big.Int)(units.UnsafePointer()), v.Field(1).Int()}, true
	}
}

// show returns the JSON that the marshaler writes for a Go value.
func (c *coded) show(x ref.Val) ([]byte, error) {
	v := reflect.New(c.typ).Elem()
	if !c.set(v, x) {
		return nil, fmt.Errorf("%v does not fit into the type %s", x.Value(), c.typ.Name())
	}
	return marshal(v, true)
}

// set stores a Go value in v, and reports whether the value fits.
func (c *coded) set(v reflect.Value, x ref.Val) bool {
	d, isDecimal := x.(decimal)
	if isDecimal != (c.kind == decimalKind) {
		return false
	}
	if !isDecimal {
		from := reflect.ValueOf(x.Value())
		if !from.CanConvert(c.typ) {
			return false
		}
		v.Set(from.Convert(c.typ))
		return c.kind == jsonvalue.Float || c.value(v).Equal(x) == types.True
	}
	if c.valid != nil {
		reach(v, c.valid).SetBool(true)
	}
	v = reach(v, c.inner)
	if v.Field(0).Kind() != reflect.Pointer {
		(*big.Int)(v.Addr().UnsafePointer()).Set(d.units)
		return d.exp == 0
	}
	reach(v, []int{0}).Set(reflect.ValueOf(new(big.Int).Set(d.units)))
	reach(v, []int{1}).SetInt(d.exp)
	return true
}

// read returns the value that the unmarshaler makes of a text.
func (c *coded) read(text string) (reflect.Value, error) {
	quoted, _ := json.Marshal(text) // a string always has a JSON form
	if _, isNumeral := parseDecimal(text); isNumeral && c.format().number {
		quoted = []byte(text)
	}
	p := reflect.New(c.typ)
	return p.Elem(), codec.Decode(quoted, "", p.Interface())
}

// checkText returns an error unless text survives a round trip through the unmarshaler and the
// marshaler. The text of the zero value is always accepted, because unmarshalers often refuse it
// although states can contain it.
func (c *coded) checkText(text string) error {
	zero, err := marshal(reflect.New(c.typ).Elem(), true)
	if err == nil && unquoted(zero) == text {
		return nil
	}
	v, err := c.read(text)
	if err != nil {
		return err
	}
	shown, err := marshal(v, true)
	if err == nil && unquoted(shown) != text {
		return fmt.Errorf("its value is shown as %s", shown)
	}
	return err
}
