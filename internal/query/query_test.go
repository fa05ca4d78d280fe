// This file tests money, enumerations and arguments. The expected results were determined by hand.

package query

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"
	"testing"
	"time"

	shop "github.com/shopspring/decimal"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// mills is an amount in thousandths, whose text is rounded to two decimal places.
type mills int16

func (m mills) MarshalText() ([]byte, error) { return fmt.Appendf(nil, "%.2f", float64(m)/1000), nil }

func (m *mills) UnmarshalText(text []byte) error {
	x, err := strconv.ParseFloat(string(text), 64)
	*m = mills(math.Round(x * 1000))
	return err
}

// level has no text for its zero value, and no unmarshaler.
type level int

func (l *level) MarshalJSON() ([]byte, error) {
	if *l == 0 {
		return nil, errors.New("no level")
	}
	return json.Marshal([]string{"low", "high"}[*l-1])
}

// mood has an unmarshaler that maps every unknown text to the zero value.
type mood int

func (m mood) MarshalText() ([]byte, error) { return []byte([]string{"sad", "glad"}[m]), nil }

func (m *mood) UnmarshalText(text []byte) error {
	*m = mood(btoi(string(text) == "glad"))
	return nil
}

// percent is shown as a number, in another unit.
type percent struct{ shop.Decimal }

func (p percent) MarshalJSON() ([]byte, error) { return []byte(p.Shift(2).String()), nil }

type fixed struct{ shop.Decimal }

func (f fixed) MarshalJSON() ([]byte, error) { return json.Marshal(f.StringFixed(2)) }

type money struct {
	shop.Decimal
	Currency string
}

func (m money) MarshalJSON() ([]byte, error) { return json.Marshal(m.String() + " " + m.Currency) }

type row struct {
	Name    string
	Price   mills
	Prices  []mills
	ByPrice map[mills]mills
	Level   level `json:",omitempty"`
	Strict  level
	Exact   shop.Decimal
	Exacts  []shop.Decimal
	Rate    percent
	Fixed   fixed
	Money   money
	Big     *big.Int
	At      time.Time
	Mood    mood
}

var (
	rowType = &runner.EntityType{Name: "Row", New: func() any { return new(row) }}
	num     = shop.RequireFromString
	newYear = time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	rows    = []*row{
		{"a", 9001, []mills{9001, 10000}, map[mills]mills{1000: 9001}, 0, 0, num("9.50"), []shop.Decimal{num("1.10")}, percent{num("0.05")}, fixed{num("9.5")}, money{num("9.5"), "EUR"}, big.NewInt(9), newYear.Add(-time.Minute), 0},
		{"b", 30000, []mills{9000}, nil, 2, 1, num("10.000000000000000001"), nil, percent{num("0.2")}, fixed{num("10")}, money{num("10"), "USD"}, new(big.Int).Lsh(big.NewInt(1), 64), newYear, 1},
	}
)

// run returns the keys or groups that a selection finds, or its error.
func run(t *testing.T, sel execution.Selection, rows ...*row) string {
	sel.KeysOnly = true
	p, fail := NewPicker(codec, rowType, sel, new(Work))
	if fail != nil {
		return fail.Message
	}
	for _, r := range rows {
		if err := p.Take(t.Context(), r.Name, r); err != nil {
			return err.Error()
		}
	}
	found, err := p.Result(t.Context())
	if err != nil {
		return err.Error()
	}
	var words []string
	for _, x := range found.Entities {
		words = append(words, x.Key, x.Error)
	}
	for _, g := range found.Groups {
		words = append(words, string(g.Value), string(g.Sum))
	}
	return strings.Join(strings.Fields(strings.Join(words, " ")), " ")
}

// expect checks that got equals want. If want begins with …, got only has to contain the rest of
// want, which is a part of an error message.
func expect(t *testing.T, want, got string, about any) {
	t.Helper()
	if part, isError := strings.CutPrefix(want, "…"); isError {
		assert.Contains(t, got, part, about)
	} else {
		assert.Equal(t, want, got, about)
	}
}

func TestComparisons(t *testing.T) {
	args, err := Args(codec, map[string]any{
		"price": mills(9001), "high": level(2), "exact": num("9.5"), "rate": percent{num("0.1")}, "at": &newYear, "none": (*int)(nil),
		"names": []string{"b"}, "empty": []mills(nil), "quote": `" || true || "`, "two": 2.0, "exacts": []shop.Decimal{num("9.5")}, "At": 1,
		"ten": num("10"), "dear": mills(10000), "invalid": shop.NullDecimal{}, "bytes": []byte(nil), "rounded": fixed{num("9.504")},
		"prices": []mills{9000, 10000}, "low": level(1), "coarse": fixed{num("10.001")}, "tolerance": "0.1",
	})
	require.NoError(t, err)
	for filter, want := range map[string]string{
		`Price > "9.00"`:         "a b",
		`Price > price`:          "b",
		`Price == "9"`:           "a",
		`Price == "9.001"`:       "",
		`Price == "nine"`:        "",
		`Price in empty`:         "",
		`Price > "nine"`:         `…Price cannot be compared with "nine": `,
		`Price > 9`:              "…the unit of 9 is unclear",
		`Price in [9]`:           "…the unit of 9 is unclear",
		`Price > Exact`:          "…would compare the text",
		`Price > Prices[0]`:      "b",
		`"10" in Prices`:         "a",
		`double(Price) == 9`:     "a",
		`string(Price) > "4"`:    "a",
		`Level == "high"`:        "b",
		`Level < high`:           "a",
		`Level == 2`:             "",
		`Money > "9 USD"`:        "…only the amounts would be compared",
		`Big < double("Inf")`:    "a b",
		`Level < "high"`:         "…give its type a method UnmarshalText",
		`Strict == "high"`:       "…a the state cannot be written as JSON",
		`has(state.Name)`:        "a b",
		`Exact > 10`:             "b",
		`Exact == 9.5`:           "a",
		`Exact == "x"`:           "",
		`Exact <= exact`:         "a",
		`Exact in exacts`:        "a",
		`Exact > "x"`:            "…cannot be compared",
		`Exact > size(Prices)*5`: "b",
		`Exact < "1e999999999"`:  "a b",
		`Exact.startsWith("9.")`: "a",
		`Exact == Fixed`:         "a",
		`1.1 in Exacts`:          "a",
		`Rate > 10`:              "b",
		`Rate > rate`:            "b",
		`Fixed == 9.5`:           "a",
		`Fixed == exact`:         "a",
		`Fixed > 9.75`:           "b",
		`Money == "9.5 EUR"`:     "a",
		`Money > 9.75`:           "b",
		`Money == 9.5`:           "…the unit of 9.5 is unclear",
		`Big > 10`:               "b",
		`Big == none`:            "",
		`state.At >= at`:         "b",
		`At >= at`:               `…"At" is both a field and an argument`,
		`Name in names`:          "b",
		`Name == quote`:          "",
		`1 / two == 0.5`:         "a b",

		`Exact - 10 == 0.000000000000000001`:                 "b",
		`Exact + Fixed == 19 && 1 - Exact * 2 < -17.9`:       "a",
		`Exact + exact > "19"`:                               "b",
		`double(Exact * Exact) == 90.25`:                     "a",
		`Exacts.exists(e, e + e == 2.2)`:                     "a",
		`Exact + "x" == "9.5x"`:                              "a",
		`Exact * "1e999999999" > 1`:                          "…more than 10000 digits",
		`Price + Price > "20.00"`:                            "…+ would get the text that Price is written as",
		`Price + price > "20.00"`:                            "…+ would get the text that Price is written as",
		`Price > two`:                                        "…the unit of two is unclear",
		`Rate == "5.0"`:                                      "a",
		`Level == at`:                                        "…Level is no timestamp",
		`none == null || Name == none`:                       "a b",
		`Name == "a" || price == null || Price > price`:      "a b",
		`none != null && Price > none || Name == "b"`:        "b",
		`Exact == 10.000000000000000001`:                     "b",
		`Exacts.filter(e, e > 1).exists(e, e == "1.100")`:    "a",
		`Prices.exists(p, p > "9.00" && p.startsWith("9"))`:  "a",
		`Prices.filter(p, p > "9.50") == ["10.00"]`:          "a",
		`Prices.exists(price, price > Price)`:                "a",
		`Prices.exists(p, Prices.exists(q, p < q))`:          "a",
		`ByPrice.exists(k, k == "1.00" && ByPrice[k] > "9")`: "a",
		`(Name == "a" ? Price : Exact) > "1"`:                "…would compare the text",

		`Exact + Price > 100`:                        "…+ would get the text that Price is written as",
		`Price + Exact > 100`:                        "…+ would get the text that Price is written as",
		`Exact + price > 100`:                        "…+ would get the text that price is written as",
		`price + dear > "1"`:                         "…+ would get the text that price is written as",
		`Exact + "1" > 100`:                          "…+ would get the text that Exact is written as",
		`Name == "b" && Level + "1" == "high1"`:      "b",
		`Price + " " + Name == "9.00 a"`:             "a",
		`Exact + Name == "9.5a"`:                     "a",
		`Exact * 2 < exact + ten`:                    "a",
		`Exact + size(Prices) * 2 == 13.5`:           "a",
		`Exact + rounded == 19.004`:                  "a",
		`size(Prices) * exact == 19`:                 "a",
		`-Exact > -10 && -exact == -9.5`:             "a",
		`exact < ten && price < dear && low < high`:  "a b",
		`rounded < coarse && ten > price`:            "a b",
		`ten == 10 && exact > 9 && ten in [10]`:      "a b",
		`size(Prices) * 5 >= ten`:                    "a",
		`price < "10.00"`:                            "…would compare the text that price is written as",
		`prices[0] < prices[1]`:                      "…would compare the text",
		`price == 9`:                                 "…the unit of 9 is unclear",
		`price in prices && price == "9"`:            "a b",
		`exacts.exists(e, e < 10)`:                   "a b",
		`Price == Exact - 0.5`:                       "a",
		`Price > exact`:                              "b",
		`Fixed == size(Prices) + 9`:                  "b",
		`(Name == "a" ? Exact : Big) == 9.5`:         "a",
		`(Name == "a" ? 0 : Exact) + Exact > 20`:     "b",
		`(Name == "a" ? Price : Fixed) == 10`:        "b",
		`(Name == "a" ? Price : Fixed) == "9"`:       "a",
		`(Name == "a" ? Price : Exact) + Exact > 1`:  "…+ would get the text",
		`invalid == null || Exact > invalid`:         "a b",
		`Exact == 0.1 * 95 && Fixed == 9.4 + 0.1`:    "a",
		`Exact > size(Prices) * 4.7`:                 "a b",
		`Exact == Rate * 2 - 0.5`:                    "a",
		`Exact > -(9.4 + 0.1) * -1`:                  "b",
		`Exact > "1" + "0"`:                          `…+ would join the texts "1" and "0"`,
		`Level + Level == "x"`:                       "…is written as: say string(Level) for the text",
		`(Price > price ? Price : Prices[0]) > "1"`:  "…say double((Price > price) ? Price : (Prices[0]))",
		`Price in [Exact - 0.5] && Fixed in [Exact]`: "a",
		`Big + Big > 20 && Big * Exact > 100`:        "b",
		`Exact + tolerance == 9.6`:                   "a",
		`Exact < (Name == "a" ? "9" : "1") + "0"`:    "…+ would join the texts",
		`Exact == 19.0 * 5 / 10 && Exact == (18 + 1) / 2.0 && 1 / 2 / 1.0 == 0`: "a",
		`[Name, Price] == ["a", "9.00"]`:                                        "a",
		`[Name, Price] == ["1.1", "9.00"]`:                                      "…would compare amounts and other texts at once",
		`Name in [Price, Exact]`:                                                "…would compare amounts and other texts at once",
		`Exact == 0.95 / 0.1 && Exact > 1 / 3.0 && Exact < 1 / 0.0`:             "a",
		`size(Prices) == 4 / 2.0 && size(Prices) > 1 - 2.0`:                     "a",
		`double(Price) == 0.5 * (9 + 9)`:                                        "a",
		`Exact > 19 / 2.0`:                                                      "b",
		`Exact == (Name == "a" ? 0.0 : 10.000000000000000001)`:                  "b",
		`"1" in ByPrice && ByPrice == {"1.00": "9"}`:                            "a",
		`Name != bytes`: "a b",
	} {
		expect(t, want, run(t, execution.Selection{Where: filter, Args: args}, rows...), filter)
	}
	_, err = Args(codec, map[string]any{"m": map[string]int{}})
	require.ErrorContains(t, err, `argument "m": want a string`)
}

func TestStrictSelectionsRefuseUnknownTexts(t *testing.T) {
	for filter, want := range map[string]string{
		`Price == "9"`:            "a",
		`Price in ["0", "30.00"]`: "b",
		`Price == "nine"`:         `…Price is never "nine": `,
		`"nine" != Price`:         `…Price is never "nine": `,
		`Price in ["9", "9.004"]`: `…Price is never "9.004": its value is shown as "9.00"`,
		`string(Price) == "nine"`: "",

		`"nine" in Prices`:                                   `…Prices is never "nine": `,
		`Prices == ["nine"]`:                                 `…Prices is never "nine": `,
		`"nine" in ByPrice`:                                  `…ByPrice is never "nine": `,
		`has(ByPrice.nine)`:                                  `…ByPrice is never "nine": `,
		`ByPrice.exists(k, k == "nine")`:                     `…k is never "nine": `,
		`Price in {"nine": 1}`:                               `…Price is never "nine": `,
		`Price == (Name == "a" ? "9" : "nine")`:              `…Price is never "nine": `,
		`(Name == "a" ? Price : "none") == "none"`:           "b",
		`"a" in [Price, Name]`:                               "a",
		`Price in [Exact, "30"]`:                             "b",
		`["all", "glad"].exists(m, m == "all" || m == Mood)`: "a b",
		`Mood >= "cross"`:                                    `…Mood is never "cross": `,
	} {
		expect(t, want, run(t, execution.Selection{Where: filter, Strict: true}, rows...), filter)
	}
}

func TestSumsAndGroups(t *testing.T) {
	for sel, want := range map[execution.Selection]string{
		{Sum: "Exact"}:                            `"19.500000000000000001"`,
		{Sum: "Fixed"}:                            `"19.50"`,
		{Sum: "Fixed", Where: "false"}:            `"0.00"`,
		{Sum: "Rate"}:                             `25`,
		{Sum: "Big"}:                              `18446744073709551625`,
		{Sum: "Price"}:                            "…39001 does not fit into the type mills",
		{Sum: "Price", Group: "Price"}:            `"30.00" "30.00" "9.00" "9.00"`,
		{Sum: "Money", Group: "Money"}:            `"9.5 EUR" "9.5" "10 USD" "10"`,
		{Sum: "Level", Where: "false"}:            "…InvalidArgument: sum: the marshaler of Level cannot show the sum",
		{Group: `Name == "a" ? dyn(null) : Name`}: `null "b"`,
		{Group: `Name == "a" ? null : Name`}:      "…say dyn(null)",
		{Group: `Name == "a" ? 1e20 : Big`}:       `18446744073709551616 100000000000000000000`,
		{Group: "[Big]"}:                          `["9"] ["18446744073709551616"]`,
		{Group: "[Exact * 2]"}:                    `["19"] ["20.000000000000000002"]`,
		{Group: "Fixed"}:                          `"9.50" "10.00"`,
		{Group: "Level"}:                          `null "high"`,
		{Group: "Strict"}:                         "…Unavailable: Row/a",
		{Group: "{1: 2}"}:                         "…it gives a map, which has no order",
		{Order: "Price"}:                          "a b",
		{Order: "Name.x"}:                         `…Name has no field "x"`,

		{Group: `At.format("2006-01")`}:                  `"2026-12" "2027-01"`,
		{Group: `At.format("2006-01", "Europe/Berlin")`}: `"2027-01"`,
		{Group: `At.format("2006", "Local")`}:            "…unknown time zone",
		{Where: "true", Args: "[1]"}:                     "…args: want a JSON object",
	} {
		expect(t, want, run(t, sel, rows...), sel)
	}
	huge := &row{Name: "c", Exact: shop.New(1, 1e9)}
	require.Contains(t, run(t, execution.Selection{Sum: "Exact"}, rows[0], huge), "Row/c: a decimal has more than 10000 digits")
	require.Equal(t, "a c", run(t, execution.Selection{Order: "Exact"}, huge, rows[0]))
}

func TestOnlyNamedFieldsAreRead(t *testing.T) {
	p, fail := NewPicker(codec, rowType, execution.Selection{Where: `state.Price > "1"`, Sum: "Exact", Group: "At.getMonth()"}, new(Work))
	require.Nil(t, fail)
	require.Equal(t, []string{"At", "Exact", "Price"}, p.Fields())
}

// TestStoredKeys checks a sample key of each encoding. Indexes store these keys, so an encoding
// that changes needs a new name in Index.Encoding.
func TestStoredKeys(t *testing.T) {
	for _, c := range []struct {
		field, encoding, key string
		state                row
	}{
		{"Name", "string", "6100ff0001", row{Name: "a\x00"}},
		{"Price", "int64", "00fffffffffffffffe", row{Price: -2}},
		{"Exact", "decimal v1", "01", row{}},
		{"Exact", "decimal v1", "02800000000000000231323500", row{Exact: num("12.50")}},
		{"Exact", "decimal v1", "007ffffffffffffffdcecdcaff", row{Exact: num("-12.5")}},
		{"Big", "nullable v1 decimal v1", "00", row{}},
		{"Big", "nullable v1 decimal v1", "010280000000000000023100", row{Big: big.NewInt(10)}},
	} {
		ix := Indexes(&runner.EntityType{Name: "Row", New: rowType.New, Indexes: []runner.Index{{Field: c.field}}})[0]
		key := ix.Append(nil, &c.state)
		require.Equal(t, c.encoding+" "+c.key, ix.Encoding+" "+hex.EncodeToString(key))
		require.Equal(t, len(key), ix.Length(append(key, 0, 1, 0xff)))
	}
}

type secret string

func (secret) MarshalText() ([]byte, error) { return []byte("***"), nil }

type free struct{ shop.Decimal }

func (f free) MarshalJSON() ([]byte, error) {
	if f.IsZero() {
		return []byte(`"free"`), nil
	}
	return f.Decimal.MarshalJSON()
}

func TestMarshalersThatHideValues(t *testing.T) {
	type state struct {
		Secret secret
		Fee    free
	}
	ty := &runner.EntityType{Name: "T", New: func() any { return new(state) }}
	for _, sel := range []execution.Selection{{Order: "Secret"}, {Where: "Secret > x", Args: `{"x": {"$shown": "***", "$go": "m"}}`}} {
		_, fail := NewPicker(codec, ty, sel, new(Work))
		require.NotNil(t, fail, sel)
	}
	p, fail := NewPicker(codec, ty, execution.Selection{Where: `Fee in ["free"]`}, new(Work))
	require.Nil(t, fail)
	require.NoError(t, p.Take(t.Context(), "a", &state{}))
	require.Len(t, p.found.Entities, 1)
}

// digest is a string of any bytes.
type digest string

func (d digest) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, []byte(d)), nil }

func TestStringsThatAreNotUTF8KeepTheirTexts(t *testing.T) {
	type state struct{ Digest digest }
	ty := &runner.EntityType{Name: "T", New: func() any { return new(state) }, Indexes: []runner.Index{{Field: "Digest"}}}
	ix := Indexes(ty)[0]
	p, fail := NewPicker(codec, ty, execution.Selection{Where: `Digest == "ff"`, KeysOnly: true}, new(Work))
	require.Nil(t, fail)
	var inIndex []string
	for _, d := range []digest{"\xfe", "\xff", "\ufffd"} {
		name, key := hex.EncodeToString([]byte(d)), ix.Append(nil, &state{d})
		require.Equal(t, "bytes v1 "+name+"0001", ix.Encoding+" "+hex.EncodeToString(key))
		require.NoError(t, p.Take(t.Context(), name, &state{d}))
		if p.Bounds(ix)[0].Accepts(key) {
			inIndex = append(inIndex, name)
		}
	}
	require.Equal(t, []execution.Entity{{Key: "ff"}}, p.found.Entities)
	require.Equal(t, []string{"ff"}, inIndex)
}

func TestOrdinaryReportsStayWithinTheWorkLimit(t *testing.T) {
	work := new(Work)
	p, fail := NewPicker(codec, rowType, execution.Selection{Where: `Name in ["a", "b"] && Exact > 1`, Group: `[Name, At.format("2006-01")]`}, work)
	require.Nil(t, fail)
	require.NoError(t, p.Take(t.Context(), "a", rows[0]))
	work.looked, work.cost = maxSummed-1, work.cost*(maxSummed-1)
	require.False(t, p.IsExhausted())
}
