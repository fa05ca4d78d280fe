// This file tests calculations on literals, against the constants of Go.

package query

import (
	"fmt"
	goconstant "go/constant"
	"go/token"
	gotypes "go/types"
	"math/big"
	"math/rand/v2"
	"strings"
	"testing"

	shop "github.com/shopspring/decimal"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// numbers has a field of each numeric type.
type numbers struct {
	Paid    bool
	Count   int64
	Size    uint64
	Ratio   float64
	Balance shop.Decimal
	Big     *big.Int
	Bigs    []*big.Int
}

func (n *numbers) satisfy(t *testing.T, sel execution.Selection) bool {
	t.Helper()
	sel.KeysOnly = true
	ty := &runner.EntityType{Name: "T", New: func() any { return new(numbers) }}
	p, fail := NewPicker(codec, ty, sel, new(Work))
	require.Nil(t, fail, sel.Where)
	require.NoError(t, p.Take(t.Context(), "a", n), sel.Where)
	return len(p.found.Entities) == 1
}

// randomConstant returns an expression that is nested at most depth times.
func randomConstant(random *rand.Rand, depth int) string {
	literals := []string{"0", "1", "2", "3", "7", "100", "0.07", "0.1", "1.1", "2.0", "3.0", "1e3", "4294967296", "9223372036854775807"}
	switch choice := random.IntN(7); {
	case depth == 0 || choice == 6:
		return literals[random.IntN(len(literals))]
	case choice == 5:
		return "(-" + randomConstant(random, depth-1) + ")"
	default:
		return fmt.Sprintf("(%s %c %s)", randomConstant(random, depth-1), "+-*/%"[choice], randomConstant(random, depth-1))
	}
}

func TestConstantsEqualThoseOfGo(t *testing.T) {
	const seed = 1
	t.Log("seed", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	for range 600 {
		text := randomConstant(random, 3)
		want, err := gotypes.Eval(token.NewFileSet(), nil, token.NoPos, text)
		if err != nil { // such as a division by zero
			continue
		}
		state, fields := new(numbers), []string{}
		isInteger := want.Value.Kind() == goconstant.Int
		if x, isExact := goconstant.Float64Val(want.Value); isExact || !isInteger {
			state.Ratio, fields = x, append(fields, "Ratio")
		}
		if n, fits := goconstant.Int64Val(goconstant.ToInt(want.Value)); fits && (isInteger || max(n, -n) < 1<<53) {
			state.Count, fields = n, append(fields, "Count")
		}
		if n, fits := goconstant.Uint64Val(goconstant.ToInt(want.Value)); fits && (isInteger || n < 1<<53) {
			state.Size, fields = n, append(fields, "Size")
		}
		exact, _ := new(big.Rat).SetString(want.Value.ExactString())
		if digits, ends := exact.FloatPrec(); ends {
			state.Balance, fields = num(exact.FloatString(digits)), append(fields, "Balance")
		}
		for _, field := range fields {
			filter := strings.NewReplacer("F", field, "C", text).Replace("F == C && F <= C && F >= C && F in [C]")
			assert.True(t, state.satisfy(t, execution.Selection{Where: filter}), filter)
		}
	}
}

func TestConstantsInArgumentsAndConditionals(t *testing.T) {
	state := &numbers{Paid: true, Count: 110, Size: 3, Ratio: 3, Balance: num("0.5"), Big: new(big.Int).Lsh(big.NewInt(1), 64)}
	state.Bigs = []*big.Int{new(big.Int).Add(state.Big, big.NewInt(1))}
	args := `{"huge": 1` + strings.Repeat("0", 400) + `, "rate": 1.1, "typed": {"$float": "1.1"}, "five": 5, "zero": 0, "odd": 36893488147419103233}`
	for _, filter := range []string{
		`Count == 100 * rate`,
		`Count < 100 * typed`, // 110.00000000000001, as for a variable in Go
		`Balance == five % 2 / 2.0`,
		`zero == 0 || Count > 100 / zero`,
		`Big == odd / 2`,
		`Ratio < 1e300 * 1e300`,
		`Balance < huge * 2 && Big > -huge`,
		`zero == 0u || Size + (zero - 1u) > 2u`,
		`[Big] != [18446744073709551615u] && [Big] == [odd / 2] && Bigs != [Big]`,
		`(Paid ? Big : 0) != 18446744073709551615u && (Paid ? Big : Balance) < Bigs[0]`,
		`Big in (Paid ? [Big] : []) && !(Big in Bigs) && Bigs.exists(b, [b] != [Big])`,
		`(Paid ? Ratio : 0) == 3`,
		`(Paid ? 1 : 0.5) == 1`,
		`(Paid ? Count : 0) == 110.0`,
		`3 in (Paid ? [Ratio] : [0.0])`,
		`Size * (Paid ? 1u + 1u : 2u * 2u) == 6u`,
		`[1u + 2u].exists(x, x == Size)`,
		`Ratio == (Paid ? 3.0 : 0)`,
		`Ratio != (Paid ? 1 : 3)`,
		`Count == (Paid ? 220 / 2.0 : 7)`,
		`Size in (Paid ? [3] : [1, 2])`,
		`Count > 5 - 10000000000 * 1000000000 / 1000000000`,
		`odd + 1 > odd && odd + 1 != odd && huge + 1 > huge && !(odd in [odd + 1]) && odd in [1, odd]`,
	} {
		assert.True(t, state.satisfy(t, execution.Selection{Where: filter, Args: api.Args(args)}), filter)
	}
}

// However an expression passes on a large integer (through a list, a map, a conditional or a
// macro), it must keep enough digits to distinguish n from n+1.
func TestLargeIntegersKeepTheirDigitsOnEachWay(t *testing.T) {
	ways := []string{
		`X`, `[X][0]`, `{"k": X}.k`, `{"k": X}["k"]`, `(Paid ? X : Big)`, `(Paid ? [X] : Bigs)[0]`,
		`[X].filter(x, true)[0]`, `[X].map(x, x)[0]`,
	}
	for _, digits := range []string{"3", "9007199254740993", "18446744073709551616", "-9223372036854775809", "1000000000000000000000000000000"} {
		n, _ := new(big.Int).SetString(digits, 10)
		next := new(big.Int).Add(n, big.NewInt(1))
		state := &numbers{Paid: true, Big: n, Bigs: []*big.Int{n, next}}
		args := api.Args(fmt.Sprintf(`{"n": %s, "both": [%[1]s, %s], "texts": ["%[1]s", "%[2]s"]}`, n, next))
		holds := func(filter string) {
			assert.True(t, state.satisfy(t, execution.Selection{Where: filter, Args: args}), "%s for %s", filter, n)
		}
		for _, way := range ways {
			for _, source := range []string{"Big", "Bigs[0]", "texts[0]"} {
				value := strings.ReplaceAll(way, "X", source)
				holds(strings.ReplaceAll(`V == Big && V != Bigs[1] && V < Bigs[1] && V in Bigs && [V] == [Big]`, "V", value))
			}
			holds(strings.ReplaceAll(`double(V) == double(Big) && type(V) == type(Big)`, "V", strings.ReplaceAll(way, "X", "Big")))
		}
		holds(`Bigs.filter(b, b > Big) == [Bigs[1]] && Bigs.map(b, b) == Bigs && Bigs == both`)
		holds(`Big == n && Big in both && texts.exists_one(x, x == Big) && Bigs.filter(b, true).exists_one(b, b == Big)`)
		holds(fmt.Sprintf(`string(Bigs[1]) == "%s"`, next))
	}
}

func TestRoundedNumbersAreNotComparedWithDecimals(t *testing.T) {
	const args = `{"g": 18446744073709551616, "gs": [18446744073709551617], "rate": {"$float": "0.1"}}`
	for filter, want := range map[string]string{
		`Big == gs[0]`:                                   "…the number 18446744073709551617 would lose digits",
		`gs.exists(x, x == Big)`:                         "…would lose digits",
		`Exact < {"k": g}.k`:                             "…would lose digits",
		`Big in [1].map(x, g)`:                           "…would lose digits",
		`gs.exists(x, [x].exists(y, [y] == [Big]))`:      "…would lose digits",
		`Big > 0 && gs.exists(x, x > double(Big) / 2.0)`: "a b",
		`[Big, Name][0] == 9.0000000000000000001`:        "…would lose digits",
		`[rate * 3].exists(x, Exact > x)`:                "a b",
		`[Big, Name][0] == 1e20`:                         "…18446744073709551616 has too many digits to stand beside",
		`double([Big, Name][0]) > 10.0`:                  "b",
		`[Big, Name][0] == Big`:                          "a b",
	} {
		expect(t, want, run(t, execution.Selection{Where: filter, Args: args}, rows...), filter)
	}
	expect(t, "…would lose digits", run(t, execution.Selection{Group: `[Name, Name == "" ? g : Big]`, Args: args}, rows...), "group")
}

func TestMixturesKeepTheConditionsForIndexes(t *testing.T) {
	f, fail := Compile(rowType, `Name == "a" && At > timestamp("2026-01-01T00:00:00Z") && [Name, Big][1] != 0`)
	require.Nil(t, fail)
	assert.Len(t, f.conditions, 2)
}

func TestLongConstantsAreRefused(t *testing.T) {
	for _, filter := range []string{`Exact > tiny * 2`, `Exact > 1e-300 * 1e-300 * 1e-300 * 1e-300`} {
		got := run(t, execution.Selection{Where: filter, Args: `{"tiny": 1e-999999999}`}, rows...)
		assert.Contains(t, got, "needs more than 1000 digits", filter)
	}
}
