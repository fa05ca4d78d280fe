// This file tests each operator with each kind of amount, against arithmetic on integers.

package query

import (
	"fmt"
	"math/big"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// tenths is an amount whose unit differs from the units of all fields of row.
type tenths int

func (x tenths) MarshalText() ([]byte, error) { return fmt.Appendf(nil, "%.3f", float64(x)/10), nil }

func TestAmountsGiveTheRightAnswerOrARefusal(t *testing.T) {
	state := &row{
		Name: "a", Price: 9500, Prices: []mills{10000}, Exact: num("9.5"), Fixed: fixed{num("10")}, Big: big.NewInt(10),
	}
	args, err := Args(codec, map[string]any{
		"price": mills(10000), "exact": num("10.0"), "big": big.NewInt(10), "tenths": tenths(95), "text": "9.5",
	})
	require.NoError(t, err)
	// The maps give the value of each operand in tenths. Only the operands in fields and typed have
	// types that make them amounts.
	fields := map[string]int{"Price": 95, "Prices[0]": 100, "Exact": 95, "Fixed": 100, "Big": 100}
	typed := map[string]int{"price": 100, "exact": 100, "tenths": 95}
	plain := map[string]int{"big": 100, "text": 95, `"10.0"`: 100, "9.5": 95, "(0.1 * 3 + 9.2)": 95}

	equal := func(a, b int) bool { return a == b }
	less := func(a, b int) bool { return a < b }
	forms := map[string]func(a, b int) bool{
		`A == B`:                           equal,
		`!(A != B)`:                        equal,
		`A in [B]`:                         equal,
		`A in [B, Exact * 7]`:              equal,
		`A in [Fixed, B]`:                  func(a, b int) bool { return a == b || a == 100 },
		`[A] == [B]`:                       equal,
		`{"k": A} == {"k": B}`:             equal,
		`A == (Name == "a" ? B : B)`:       equal,
		`dyn(A) == dyn(B)`:                 equal,
		`[A].exists(a, a == B)`:            equal,
		`A < B`:                            less,
		`dyn(A) < dyn(B)`:                  less,
		`A < (Name == "a" ? B : B)`:        less,
		`-A > -B`:                          less,
		`Exact * 2 == A + B`:               func(a, b int) bool { return a+b == 190 },
		`(Name == "a" ? A : B) == Fixed`:   func(a, _ int) bool { return a == 100 },
		`Price in (Name == "" ? [] : [A])`: func(a, _ int) bool { return a == 95 },
	}
	check := func(a, b string, x, y int, mustRun bool) {
		for form, want := range forms {
			filter := strings.NewReplacer("A", a, "B", b).Replace(form)
			got := run(t, execution.Selection{Where: filter, Args: args}, state)
			isRefused := got != "a" && got != ""
			isTestOfEquality := !strings.ContainsAny(form, "<>+")
			assert.NotContains(t, got, "a fault in sfc")
			assert.False(t, isRefused && mustRun && isTestOfEquality, "%s: %s", filter, got)
			assert.True(t, isRefused || (got == "a") == want(x, y), "%s gives %q", filter, got)
		}
	}
	for a, x := range fields {
		for i, others := range []map[string]int{fields, typed, plain} {
			for b, y := range others {
				check(a, b, x, y, i < 2)
				check(b, a, y, x, i < 2)
			}
		}
	}
	for a, x := range typed {
		for b, y := range typed {
			check(a, b, x, y, true)
		}
	}
}

// version is shown like a number, but 1.1 and 1.10 differ.
type version int

func (v version) MarshalText() ([]byte, error) { return fmt.Appendf(nil, "%d.%d", v/100, v%100), nil }

type hexID int

func (id hexID) MarshalText() ([]byte, error) { return fmt.Appendf(nil, "%x", int(id)), nil }

// charge is an amount, although not all of its texts are numerals.
type charge int

func (c charge) MarshalText() ([]byte, error) {
	if c == 0 || c > 999 {
		return []byte("ask"), nil
	}
	return fmt.Appendf(nil, "%d.00", c), nil
}

// month is shown like a number, but 2024.1 and 2024.10 differ.
type month int

func (m month) MarshalText() ([]byte, error) {
	return fmt.Appendf(nil, "%d.%d", 2024+m/12, m%12+1), nil
}

type shortID int

func (id shortID) MarshalText() ([]byte, error) { return strconv.AppendInt(nil, int64(id), 36), nil }

// micros is an amount, although its smallest values are shown as "<0.01", which is not a numeral.
type micros int

func (m micros) MarshalText() ([]byte, error) {
	if m < 10_000 {
		return []byte("<0.01"), nil
	}
	return fmt.Appendf(nil, "%.2f", float64(m)/1e6), nil
}

// stage is not an amount, although it shows unknown values as numerals.
type stage int

func (s stage) MarshalText() ([]byte, error) {
	if s <= 1 {
		return []byte("new"), nil
	}
	return strconv.AppendInt(nil, int64(s), 10), nil
}

func TestTextsThatOnlyLookLikeNumbers(t *testing.T) {
	type state struct {
		Version version
		ID      hexID
		Charge  charge
		Month   month
		Short   shortID
		Micros  micros
		Stage   stage
	}
	ty := &runner.EntityType{Name: "T", New: func() any { return new(state) }}
	args, err := Args(codec, map[string]any{"first": version(101), "tenth": version(110), "all": []version{110}})
	require.NoError(t, err)
	for filter, want := range map[string]int{
		`["1.1"].exists(v, v == Version)`:   1,
		`["1.10"].exists(v, v == Version)`:  0,
		`["1e2"].exists(id, id == ID)`:      0,
		`all.exists(v, v == Version)`:       0,
		`["7"].exists(c, c == Charge)`:      1,
		`["2024.10"].exists(m, m == Month)`: 0,
		`["1e2"].exists(id, id == Short)`:   0,
		`Micros == Charge`:                  1,
		`["7.0"].exists(s, s == Stage)`:     0,
		`first == tenth`:                    0,
	} {
		p, fail := NewPicker(codec, ty, execution.Selection{Where: filter, Args: args, KeysOnly: true}, new(Work))
		require.Nil(t, fail)
		require.NoError(t, p.Take(t.Context(), "a", &state{101, 0x100, 7, 0, 36 * 36, 7e6, 7}))
		assert.Len(t, p.found.Entities, want, filter)
	}
}
