// This file implements exact decimal numbers as CEL values.

package query

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"math/big"
	"reflect"
	"strconv"
	"strings"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
)

// maxDigits limits the length of a decimal's text, and the number of zeros with which an addition
// may pad an operand. A client can store 1e1000000000 in a few bytes, but adding 1 to that number
// would take gigabytes.
const maxDigits = 10_000

// A decimal is the number units × 10^exp. units may belong to a state, and must not be changed.
type decimal struct {
	units *big.Int
	exp   int64
}

var decimalType = types.NewObjectType("decimal", traits.ComparerType)

// parseDecimal reads a text such as -12.50 or 1e3.
func parseDecimal(text string) (d decimal, ok bool) {
	if len(text) > maxDigits {
		return d, false
	}
	if at := strings.IndexAny(text, "eE"); at >= 0 {
		exp, err := strconv.ParseInt(text[at+1:], 10, 32)
		if err != nil {
			return d, false
		}
		text, d.exp = text[:at], exp
	}
	whole, fraction, _ := strings.Cut(text, ".")
	d.exp -= int64(len(fraction))
	d.units, ok = new(big.Int).SetString(whole+fraction, 10)
	return d, ok && !strings.ContainsAny(fraction, "+-")
}

// toDecimal converts a number or the text of a number. A float stands for its shortest text.
func toDecimal(v ref.Val) (decimal, bool) {
	switch v := v.(type) {
	case decimal:
		return v, true
	case types.Int:
		return decimal{units: big.NewInt(int64(v))}, true
	case types.String:
		return parseDecimal(string(v))
	case types.Uint, types.Double:
		return parseDecimal(fmt.Sprint(v.Value()))
	}
	return decimal{}, false
}

// scientific returns d in a form such as 125e-1, which parseDecimal reads. Unlike String, it never
// writes out the zeros that a large exponent stands for.
func (d decimal) scientific() string { return fmt.Sprintf("%se%d", d.units, d.exp) }

// String returns the number without trailing zeros in its fraction.
func (d decimal) String() string {
	if d.exp > maxDigits || d.exp < -maxDigits {
		return d.scientific()
	}
	if d.exp >= 0 {
		return d.scaled(0).String()
	}
	text := new(big.Rat).SetFrac(d.units, powerOfTen(-d.exp)).FloatString(int(-d.exp))
	return strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
}

// smallPowers caches 10^0 to 10^18, which are enough to scale ordinary amounts of money to a common
// exponent.
var smallPowers = func() (powers [19]*big.Int) {
	for i, n := 0, uint64(1); i < len(powers); i, n = i+1, n*10 {
		powers[i] = new(big.Int).SetUint64(n)
	}
	return powers
}()

// powerOfTen returns 10^n. The result must not be changed.
func powerOfTen(n int64) *big.Int {
	if n < int64(len(smallPowers)) {
		return smallPowers[n]
	}
	return new(big.Int).Exp(big.NewInt(10), big.NewInt(n), nil)
}

// scaled returns the units that d would have with the exponent exp, which must not exceed d.exp.
func (d decimal) scaled(exp int64) *big.Int {
	if exp == d.exp {
		return d.units
	}
	return new(big.Int).Mul(d.units, powerOfTen(d.exp-exp))
}

// add adds x to d. It changes d.units in place, so d.units must not be shared.
func (d *decimal) add(x decimal) error {
	if x.exp > maxDigits || x.exp < -maxDigits {
		return fmt.Errorf("a decimal has more than %d digits", maxDigits)
	}
	exp := min(d.exp, x.exp)
	d.units.Add(d.scaled(exp), x.scaled(exp))
	d.exp = exp
	return nil
}

// The first bytes of the keys of decimals.
const (
	decimalNegative = iota
	decimalZero
	decimalPositive
)

// appendKey appends the index key of d to k. The key consists of the sign, the position of the
// decimal point, the digits without trailing zeros, and a zero byte. So 12.5 and 12.50 have the
// same key. For a negative number, all bytes after the sign are inverted, which reverses the order.
func (d decimal) appendKey(k []byte) []byte {
	k = append(k, byte(decimalZero+d.units.Sign()))
	if d.units.Sign() == 0 {
		return k
	}
	start := len(k)
	digits := strings.TrimPrefix(d.units.String(), "-")
	k = binary.BigEndian.AppendUint64(k, uint64(d.exp+int64(len(digits)))^1<<63)
	k = append(append(k, strings.TrimRight(digits, "0")...), 0)
	if d.units.Sign() < 0 {
		for i := start; i < len(k); i++ {
			k[i] = ^k[i]
		}
	}
	return k
}

// decimalKeyLength returns the length of the decimal's key with which k begins.
func decimalKeyLength(k []byte) int {
	const head = 9
	switch k[0] {
	case decimalNegative:
		return head + bytes.IndexByte(k[head:], 0xff) + 1
	case decimalPositive:
		return head + bytes.IndexByte(k[head:], 0) + 1
	}
	return 1
}

// Compare implements traits.Comparer.
func (d decimal) Compare(other ref.Val) ref.Val {
	if f, isFloat := other.(types.Double); isFloat && math.IsInf(float64(f), 0) {
		return types.Double(0).Compare(f)
	}
	x, ok := toDecimal(other)
	switch exp := min(d.exp, x.exp); {
	case !ok:
		return types.NewErr("a decimal cannot be compared with this %s", strings.TrimSuffix(other.Type().TypeName(), "_type"))
	case max(d.exp, x.exp)-exp < int64(len(smallPowers)):
		return types.Int(d.scaled(exp).Cmp(x.scaled(exp)))
	}
	var a, b [32]byte
	return types.Int(bytes.Compare(d.appendKey(a[:0]), x.appendKey(b[:0])))
}

// Equal reports whether other is the same number as d, or a string that denotes that number.
func (d decimal) Equal(other ref.Val) ref.Val { return types.Bool(d.Compare(other) == types.IntZero) }

// ConvertToNative returns an error: decimals are only compared.
func (d decimal) ConvertToNative(t reflect.Type) (any, error) {
	return nil, fmt.Errorf("a decimal cannot become %s", t)
}

// ConvertToType returns an error: decimals are only compared.
func (d decimal) ConvertToType(t ref.Type) ref.Val {
	return types.NewErr("a decimal cannot become %s", t.TypeName())
}

// Type returns the type of all decimals.
func (d decimal) Type() ref.Type { return decimalType }

// Value returns the text of the number.
func (d decimal) Value() any { return d.String() }
