// This file tests that the values of all library types that the table declares as storable survive encoding and
// decoding.

package library

import (
	"bytes"
	"encoding/json"
	"hash/crc32"
	"html/template"
	"log/slog"
	"maps"
	"math/big"
	rand1 "math/rand"
	"math/rand/v2"
	"net/http"
	"net/mail"
	"net/netip"
	"reflect"
	"regexp"
	"slices"
	"sort"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

// keptValues returns some values of each library type that can be stored. Each is a pointer to a variable of the type,
// or to an interface that holds the value.
func keptValues(r *rand.Rand) map[string][]any {
	number := new(big.Int).Lsh(big.NewInt(r.Int64()), r.UintN(200))
	text := strings.Repeat("xü", r.IntN(20))
	var builder strings.Builder
	builder.WriteString(text)
	read := bytes.NewBufferString("üx" + text)
	_, _, _ = read.ReadRune()
	runeRead := strings.NewReader("üx" + text)
	_, _, _ = runeRead.ReadRune()
	byteRead := bytes.NewReader([]byte("üx" + text))
	_, _ = byteRead.ReadByte()
	berlin, _ := runner.LoadLocation(nil, "Europe/Berlin")
	longest := regexp.MustCompile(`a+?|a\d`)
	longest.Longest()
	_, noNumber := strconv.Atoi(text)
	_, noTime := time.Parse(time.DateOnly, text)
	return map[string][]any{
		"strings.Builder":                     {&builder, new(strings.Builder)},
		"bytes.Buffer":                        {bytes.NewBufferString(text), new(bytes.Buffer), read},
		"bytes.Reader":                        {bytes.NewReader([]byte(text)), new(bytes.Reader), byteRead},
		"strings.Reader":                      {strings.NewReader(text), new(strings.Reader), runeRead},
		"sort.IntSlice":                       {&sort.IntSlice{3, -1}, new(sort.IntSlice), &sort.IntSlice{}},
		"sort.Float64Slice":                   {&sort.Float64Slice{0.5}, new(sort.Float64Slice)},
		"sort.StringSlice":                    {&sort.StringSlice{"b", text}, new(sort.StringSlice)},
		"time.Month":                          {ptrTo(time.May), ptrTo(time.Month(r.IntN(99)))},
		"time.Weekday":                        {ptrTo(time.Sunday), ptrTo(time.Weekday(-r.IntN(9)))},
		"encoding/json.Number":                {ptrTo(json.Number("0.10")), ptrTo(json.Number("no number"))},
		"encoding/json.RawMessage":            {ptrTo(json.RawMessage(` {"a" : 1}`)), new(json.RawMessage), &json.RawMessage{}},
		"net/netip.Addr":                      {new(netip.Addr), ptrTo(netip.MustParseAddr("10.1.2.3")), ptrTo(netip.MustParseAddr("::ffff:1.2.3.4")), ptrTo(netip.MustParseAddr("fe80::1%eth0"))},
		"net/netip.AddrPort":                  {new(netip.AddrPort), ptrTo(netip.AddrPortFrom(netip.Addr{}, 80)), ptrTo(netip.MustParseAddrPort("[::1]:80"))},
		"net/netip.Prefix":                    {new(netip.Prefix), ptrTo(netip.PrefixFrom(netip.IPv6Loopback(), 200)), ptrTo(netip.MustParsePrefix("10.0.0.0/8"))},
		"net/http.Header":                     {new(http.Header), &http.Header{"A": {text, ""}}},
		"net/mail.Address":                    {new(mail.Address), &mail.Address{Name: text, Address: "a@b"}},
		"html/template.CSS":                   {ptrTo(template.CSS(text))},
		"html/template.HTML":                  {ptrTo(template.HTML(text))},
		"html/template.HTMLAttr":              {ptrTo(template.HTMLAttr(text))},
		"html/template.JS":                    {ptrTo(template.JS(text))},
		"html/template.JSStr":                 {ptrTo(template.JSStr(text))},
		"html/template.Srcset":                {ptrTo(template.Srcset(text))},
		"html/template.URL":                   {ptrTo(template.URL(text))},
		"math/big.Word":                       {ptrTo(big.Word(r.Uint64()))},
		"math/big.Int":                        {number, new(big.Int).Neg(number), new(big.Int)},
		"math/big.Rat":                        {new(big.Rat).SetFrac(number, big.NewInt(1+r.Int64N(1000))), new(big.Rat)},
		"regexp.Regexp":                       {regexp.MustCompile(`a+?|a\d`), longest, regexp.MustCompilePOSIX(`^a|ab$`)},
		"strconv.NumError":                    {&noNumber, noNumber},
		"time.ParseError":                     {&noTime, noTime},
		"time.Location":                       {ptrTo(any(time.UTC)), ptrTo(any(berlin))},
		"strings.Replacer":                    replacers(r),
		"math/rand.Rand":                      {rand1.New(rand1.NewSource(r.Int64()))},
		"math/rand/v2.Rand":                   {rand.New(rand.NewPCG(r.Uint64(), 1)), rand.New(rand.NewChaCha8([32]byte{1}))},
		"math/rand/v2.PCG":                    {ptrTo(any(rand.NewPCG(r.Uint64(), 1)))},
		"math/rand/v2.ChaCha8":                {ptrTo(any(rand.NewChaCha8([32]byte{byte(r.Int())})))},
		"unicode.RangeTable":                  {ptrTo(any(unicode.Latin))},
		"hash/crc32.Table":                    {ptrTo(any(crc32.IEEETable))},
		"log/slog.Attr":                       {ptrTo(any(slog.Int("n", r.Int()))), ptrTo(slog.Any("v", []any{text})), ptrTo(slog.Group("g", "a", 1, slog.Group("h", "b", text)))},
		"log/slog.Value":                      {ptrTo(any(slog.IntValue(7))), ptrTo(slog.StringValue(text)), new(slog.Value)},
		"log/slog.Kind":                       {ptrTo(slog.KindGroup)},
		"log/slog.Level":                      {ptrTo(slog.LevelWarn)},
		"math/big.Accuracy":                   {ptrTo(big.Above)},
		"math/big.RoundingMode":               {ptrTo(big.ToZero)},
		"encoding/json.Delim":                 {ptrTo(json.Delim('['))},
		"encoding/json.SyntaxError":           {ptrTo(json.Unmarshal([]byte("{"), new(any)))},
		"encoding/json.UnmarshalTypeError":    {ptrTo(json.Unmarshal([]byte("7"), new(string)))},
		"encoding/json.UnsupportedTypeError":  {ptrTo(error(&json.UnsupportedTypeError{Type: reflect.TypeFor[func()]()}))},
		"encoding/json.UnsupportedValueError": {ptrTo(error(&json.UnsupportedValueError{Str: text}))},
		"encoding/json.InvalidUnmarshalError": {ptrTo(error(&json.InvalidUnmarshalError{}))},
		"encoding/json.MarshalerError":        {ptrTo(error(&json.MarshalerError{Type: reflect.TypeFor[int](), Err: noNumber}))},
	}
}

func ptrTo[T any](v T) *T { return &v }

// replacers returns replacers of all kinds, half of them used before.
func replacers(r *rand.Rand) (list []any) {
	letters := func(most int) string {
		return strings.Repeat("ab", 3)[r.IntN(3):][:r.IntN(most+1)] + strings.Repeat("c", r.IntN(2))
	}
	for i := range 200 {
		var pairs []string
		for range r.IntN(5) {
			switch i % 4 {
			case 0:
				pairs = append(pairs, string("abc"[r.IntN(3)]), string("xyz"[r.IntN(3)]))
			case 1:
				pairs = append(pairs, string("abc"[r.IntN(3)]), letters(3))
			default:
				pairs = append(pairs, letters(3), letters(2))
			}
		}
		made := strings.NewReplacer(pairs...)
		if r.IntN(2) == 0 {
			made.Replace("abc")
		}
		list = append(list, made)
	}
	return list
}

func TestKeptLibraryTypes(t *testing.T) {
	seed := sample.Seed(t)
	values := keptValues(rand.New(rand.NewPCG(seed, 0)))
	for name, save := range table().types {
		switch save {
		case SaveValue, SaveText, SaveBinary, SaveSaver, SaveBoxed:
			assert.NotEmpty(t, values[name], "%s is kept: keptValues has no value of it", name)
		}
	}
	p := &runner.Program{}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		for i, v := range values[name] {
			got := reflect.New(reflect.TypeOf(v).Elem()).Interface()
			b, err := p.Encode(true, func(e *runner.Enc) {
				switch v := v.(type) {
				case *any:
					e.Any(*v)
				case *error:
					e.Any(*v)
				default:
					e.Host(v)
				}
			})
			require.NoError(t, err, "%s %d", name, i)
			require.NoError(t, p.Decode(b, func(d *runner.Dec) {
				switch got := got.(type) {
				case *any:
					*got = d.Any()
				case *error:
					*got = d.Any().(error)
				default:
					d.Host(got)
				}
			}), "%s %d", name, i)
			switch v := v.(type) {
			case *strings.Builder:
				assert.Equal(t, v.String(), got.(*strings.Builder).String())
			case *bytes.Buffer:
				assert.Equal(t, v.String(), got.(*bytes.Buffer).String())
				assert.Equal(t, v.UnreadRune(), got.(*bytes.Buffer).UnreadRune())
				assert.Equal(t, v.String(), got.(*bytes.Buffer).String())
			case *strings.Replacer:
				for _, text := range []string{"", "a", "abcabcab", "bbbabaccabab", "cab xyz"} {
					assert.Equal(t, v.Replace(text), got.(*strings.Replacer).Replace(text), "%s %d", text, i)
				}
			case *big.Int:
				assert.Zero(t, v.Cmp(got.(*big.Int)))
			case *big.Rat:
				assert.Zero(t, v.Cmp(got.(*big.Rat)))
			default:
				assert.Equal(t, v, got, "%s %d", name, i)
			}
		}
	}
}
