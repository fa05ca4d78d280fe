// This file exports entities with fields of random types, imports them again, and compares the states.

//go:build unix

package main

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/child"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

const roundTripHead = `package p

import (
	"encoding/json"
	"math/big"
	"time"

	"github.com/shopspring/decimal"

	"github.com/stateful-entities/sfc"
)

type Blob []byte

type Code struct{ text string }

func (c Code) MarshalText() ([]byte, error)  { return []byte(c.text), nil }
func (c *Code) UnmarshalText(b []byte) error { c.text = string(b); return nil }

type Own struct{ text string }

func (o Own) MarshalJSON() ([]byte, error)  { return []byte(o.text), nil }
func (o *Own) UnmarshalJSON(b []byte) error { o.text = string(b); return nil }

func (r *Row) Key() string { return r.key }
func (r *Row) Drop()       { sfc.Delete(r) }
func Take(list []any)      {}
`

const omitZero = " `json:\",omitzero\"`"

// A column is a Go type with an optional tag, and values of it as encoding/json writes them.
type column struct {
	typ    string
	values []string
}

func basicColumns() []column {
	texts := each([]string{"", " ", "a", " a ", "12", " 12", "1.250", "1,5", "-1", "007", "true", "null", "{}", `"q"`, `'"q"`, "'", "=1", "'=1", "-x",
		"a,b;c", "a\nb", "a\r\nb", "\r", "\n", "\t", "\x00", "\x1a", "\uFEFFa", "\u2003", "<é>", "NaN", "2024-02-01"}, jsonText)
	anything := append(strings.Fields(`null 12 1.250 -1e3 true [] [1,"2"] {"a":null} 12345678901234567890`), texts...)
	columns := []column{{"string", texts}, {"Code", texts}, {"json.RawMessage", anything}, {"Own", anything},
		{"*string", append(texts[:3:3], "null")}, {"any", append([]string{"null"}, texts...)}, {"error", append(texts[:5:5], "null")}}
	for line := range strings.Lines(`bool true false
		int64 0 1000 -9223372036854775808 9007199254740993
		uint64 18446744073709551615
		float64 0 -0 1.125 -1e+21 5e-324 "NaN" "-Inf" "+Inf"
		float32 0.1 1.234 3.4028235e+38
		time.Duration 1500000000
		time.Time "0001-01-01T00:00:00Z" "2024-02-01T10:00:00.000000001-03:30"
		[]byte null "" "1234" "+w=="
		Blob null "" "1234" "true"
		[]any null [1.5,"1",true,{"a":null}]
		json.Number 1.250 -0 1e400
		decimal.Decimal "1.125" "-1000" "12345678901234567890.01"
		decimal.NullDecimal null "1.125"
		*big.Int null -123456789012345678901234567890
		*big.Rat null "-1/3" "5"`) {
		words := strings.Fields(line)
		columns = append(columns, column{words[0], words[1:]})
	}
	return append(columns, column{"int" + omitZero, []string{"0", "1"}}, column{"bool" + omitZero, []string{"false", "true"}}, column{"string" + omitZero, texts[:3]})
}

// wrapColumn returns a column of a random type that contains the type of c.
func wrapColumn(r *rand.Rand, c column) column {
	forms := [][]string{ // the type, a value with two elements, and other values
		{"*%s", "%[2]s", "null"}, {"[]%s", "[%s,%s]", "[]", "null"}, {"[2]%s", "[%s,%s]"},
		{"map[string]%s", `{"":%s,"1":%s}`, "{}", "null"}, {"struct{ A, B %s }", `{"A":%s,"B":%s}`},
	}
	form := forms[r.IntN(len(forms))]
	wrapped := column{fmt.Sprintf(form[0], strings.TrimSuffix(c.typ, omitZero)), form[2:]}
	for _, v := range c.values {
		wrapped.values = append(wrapped.values, fmt.Sprintf(form[1], c.values[r.IntN(len(c.values))], v))
	}
	return wrapped
}

// serveColumns starts a program whose type Row has a field for each column, and returns a function that runs sfc against it.
func serveColumns(t *testing.T, columns []column) func(stdin string, args ...string) (string, error) {
	var fields, parameters, arguments string
	for i, c := range columns {
		fields, parameters, arguments = fields+fmt.Sprintf("F%d %s\n", i, c.typ), parameters+fmt.Sprintf(", f%d %s", i, strings.TrimSuffix(c.typ, omitZero)), arguments+fmt.Sprint(", f", i)
	}
	source := roundTripHead + "\n//sfc:entity\ntype Row struct {\nkey string\nQuoted string `json:\",string\"`\n" + fields + "}\n" +
		"func NewRow(key, quoted string" + parameters + ") *Row { return &Row{key, quoted" + arguments + "} }\n"
	checkout, err := filepath.Abs(filepath.Join("..", ".."))
	require.NoError(t, err)
	mod, err := os.ReadFile(filepath.Join(checkout, "go.mod"))
	require.NoError(t, err)
	sum, err := os.ReadFile(filepath.Join(checkout, "go.sum"))
	require.NoError(t, err)
	path, requires, _ := strings.Cut(strings.TrimPrefix(string(mod), "module "), "\n")
	mod = fmt.Appendf(nil, "module example.com/p\n%s\nrequire %s v0.0.0\nreplace %[2]s => %q\n", requires, path, checkout)
	dir := t.TempDir()
	for name, text := range map[string][]byte{"p.go": []byte(source), "go.mod": mod, "go.sum": sum} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), text, 0o600))
	}
	cmd, said := exec.Command("sfc", "run", "--target=local", "--listen=127.0.0.1:0", "."), &child.Tail{}
	cmd.Dir, cmd.Stderr, cmd.Env = dir, said, append(os.Environ(), "SFC_MODULE="+checkout)
	server, err := child.Serve(t.Context(), cmd)
	require.NoError(t, err, "%s", said)
	t.Cleanup(func() { require.NoError(t, server.End(os.Interrupt), "%s", said) })
	return func(stdin string, args ...string) (string, error) {
		cmd, said := exec.CommandContext(t.Context(), "sfc", args...), &child.Tail{}
		cmd.Dir, cmd.Stdin, cmd.Stderr, cmd.Env = dir, strings.NewReader(stdin), said, append(os.Environ(), "SFC_ENDPOINT="+server.URL, "SFC_JOURNAL=.journal")
		out, err := cmd.Output()
		if err != nil {
			err = fmt.Errorf("%w: %s%s", err, out, said)
		}
		return string(out), err
	}
}

func TestExportAndImportKeepValues(t *testing.T) {
	sample.Slow(t, "it builds a program")
	r, columns := sample.Rand(t, 1), basicColumns()
	for range 60 {
		columns = append(columns, wrapColumn(r, columns[r.IntN(len(columns))]))
	}
	try := serveColumns(t, columns)
	run := func(stdin string, args ...string) string {
		out, err := try(stdin, args...)
		require.NoError(t, err, args)
		return out
	}
	decode := func(text string) (object map[string]any) {
		d := json.NewDecoder(strings.NewReader(text))
		d.UseNumber()
		require.NoError(t, d.Decode(&object), text)
		return object
	}
	rows, want := "", map[any]map[string]any{}
	for n := range 60 { // more than any column has values
		row := fmt.Sprintf(`{"key":"=%d","Quoted":"%[1]d"`, n)
		for i, c := range columns {
			row += fmt.Sprintf(`,"F%d":%s`, i, c.values[(n+i)%len(c.values)])
		}
		state := decode(row + "}")
		for i, c := range columns {
			if strings.HasSuffix(c.typ, omitZero) && (n+i)%len(c.values) == 0 {
				state[fmt.Sprint("F", i)] = nil
			}
		}
		rows, want[state["key"]], state["Quoted"] = rows+row+"}\n", state, fmt.Sprintf(`"%d"`, n)
	}
	for _, format := range []string{"first", "csv", "ndjson"} {
		if format != "first" {
			rows = run("", "query", "--format="+format, "Row")
			run("", "backfill", "--job="+format, "Row", "Drop")
		}
		run(rows, "import", "--job="+format, "-", "NewRow")
		got := run("", "query", "--format=ndjson", "Row")
		require.Len(t, want, strings.Count(got, "\n"), format)
		for line := range strings.Lines(got) {
			entity := decode(line)
			for name, value := range want[entity["key"]] {
				require.Equal(t, value, entity["state"].(map[string]any)[name], "%s: field %s", format, name)
			}
		}
	}

	_, err := try(`{"list":[{"a":9007199254740993}]}`, "import", "-", "Take")
	require.ErrorContains(t, err, "9007199254740993 would lose digits")
	run(`{"list":[9007199254740992,{"$type":"int64","$value":9007199254740993}]}`, "import", "-", "Take")
}
