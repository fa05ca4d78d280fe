// This file tests how files and cells are read.

package bulk

import (
	"encoding/json"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/base/textfile/saved"
)

// read returns a line for each request in a file, or for its problem, and one for an error.
func read(t *testing.T, m *Method, f File, text string) string {
	f.Name, f.Data = "f", strings.NewReader(text)
	var lines []string
	for r, err := range f.Requests(m) {
		switch {
		case err != nil:
			lines = append(lines, err.Error())
		case r.Problem != "":
			lines = append(lines, r.Place+": "+r.Problem)
		default:
			arguments, err := json.Marshal(r.Arguments)
			require.NoError(t, err)
			lines = append(lines, r.Key+string(arguments))
		}
	}
	return strings.Join(lines, "\n")
}

func TestFilesAsTheyAreSaved(t *testing.T) {
	m := newServer(t).method(t, "New")
	const want = `["Zoë",1234.5,null]` + "\n" + `["007",1.25,"Zoë"]`
	for _, text := range []string{
		"firstName,price,boss\nZoë,1234.5,\n007,1.250,Zoë\n",
		"sep=;\nStaff of \"Acme\";;\n;;\nFirst name;PRICE;Boss;\nZoë;1.234,50;;\n;;\n\n007;1,250;Zoë;\n",
		"boss\tnote\tprice\tfirst_name\n\tx\t1,234.5\tZoë\nZoë\t\t1.250\t007\n",
		"firstName, price, boss\nZoë, \"1 234,5\", \n007, \"1,25\", Zoë\n",
		"firstName|price|boss\nZoë|1234.5|\n\uFEFFfirstName|price|boss\n007|125e-2|Zoë\n",
		`{"FirstName":"Zoë","price":"1234.50","boss":null}` + "\n\n" + `{"type":"T","key":"k","state":{"first_name":"007","Price":1.25,"Boss":"Zoë"}}` + "\n",
	} {
		for form, data := range saved.Forms(text) {
			require.Equal(t, want, read(t, m, File{}, string(data)), "%s: %s", form, text)
		}
	}
	require.Equal(t, want, read(t, m, File{Encoding: Encoding("windows-1252"), Columns: map[string]string{"price": "Prijs"}},
		"firstName;prijs;boss\nZo\xeb;1234,5;\n007;1,25;Zo\xeb\n"))
	require.Equal(t, `[" a\nb ",1,null,["x"]]`, read(t, m, File{}, "firstName,price,boss,tags\n\" a\nb \",1,,\"[\"\"x\"\"]\"\n"))
}

func TestBadFiles(t *testing.T) {
	m := newServer(t).method(t, "User.Add")
	for text, want := range map[string]string{
		"user,amount\n\"a\nb\",1\nc\nd,1,5\n,2\ne\"f,3\ng,\nh,4\n": `a
b[1]
f:4: it has only 1 of the 2 cells that the header has
f:5: it has 3 cells, and the header has 2: put a cell that contains ',' in quotes
f:6: key: want the key of an entity, got ""
f:7: a cell has a quote but is not in quotes: write it as in "5"" disk"
f:8: amount: the cell is empty
h[4]`,
		"{\"key\":7,\"amount\":1.0}\n{\"key\":\n[1]\n{\"key\":\"a\"}\n{\"key\":\"a\",\"amount\":1,\"amount\":2}": `7[1]
f:2: want a whole JSON object on each line: unexpected end of JSON input
f:3: want a JSON object
f:4: no member for amount among ["key"]: name one with --column amount=NAME
f:5: the members "amount" and "amount" both match amount: rename one`,
		"key,amount\na,1\n\"b,2\nc,3\n": `f: line 3: a cell in quotes does not end properly: close it, and write each quote in it as ""`,
		"Title\nkey;sum\na;1\n":         `f: the header in line 2: no column for amount among ["key" "sum"]: name one with --column amount=NAME`,
		"key,Amount,AMOUNT\n":           `f: the header in line 1: the columns "Amount" and "AMOUNT" both match amount: rename one`,
		"key,amount\na,1\n\xe9,2\n":     "f: line 3 is not valid UTF-8: save the file in that encoding, or name its own, as in --encoding=windows-1252",
		"\n":                            "f: it is empty",
		"// exported\n{\"key\":1}":      "f: the JSON objects only begin in line 2: remove the text above them",
		"PK\x03\x04":                    "f: it is a workbook or an archive: save the sheet as CSV",
		"[\n {}]":                       "f: it is a JSON array: write one object on each line, as `jq -c '.[]'` does",
		"key;amount\na;1.000\n":         `f:2: amount: "1.000" is 1.000 with --decimal=point and 1000 with --decimal=comma: give one of them`,
		`{"key":"a","amount":"1.000"}` + "\n" + `{"key":"b","amount":"2,0"}`: "a[1000]\nb[2]",

		"key;amount\na;1.000\nb;2,0\n": "a[1000]\nb[2]",
	} {
		require.Equal(t, want, read(t, m, File{}, text))
	}
}

func TestCells(t *testing.T) {
	amsterdam, err := time.LoadLocation("Europe/Amsterdam")
	require.NoError(t, err)
	integer, float, date := schema{Type: "integer"}, schema{OneOf: []schema{{Type: "number"}}}, schema{Type: "string", Format: "date-time"}
	decimal, own := schema{Description: "as decimal.Decimal marshals itself"}, schema{Description: "as Money marshals itself"}
	library := func(name string) schema { return schema{Description: "as encoding/json writes a " + name} }
	for _, c := range []struct {
		schema
		File
		cells, want string // want is the value of the first cell, or a part of its error; the other cells are in the same file
	}{
		{integer, File{}, "9007199254740993", "9007199254740993"},
		{integer, File{}, " −0012 ", "-12"},
		{integer, File{}, "12,34,567", "1234567"},
		{integer, File{}, "1'234.00", "1234"},
		{integer, File{}, "1,5", "want a whole number"},
		{integer, File{}, "1.23457E+11", "may have lost digits"},
		{integer, File{}, "12 34", "want a number"},
		{integer, File{}, "１２", "12"},
		{integer, File{}, "12-", "-12"},
		{integer, File{}, "(-12)", "want a number"},
		{float, File{}, "(1,234.5)", "-1234.5"},
		{date, File{Zone: time.UTC}, "1 Feb 2024", `"2024-02-01T00:00:00Z"`},
		{date, File{Zone: time.UTC}, "February 1, 2024 3:04 PM", `"2024-02-01T15:04:00Z"`},
		{date, File{Zone: time.UTC}, "1 Mai 2024", "in English"},
		{float, File{}, "0,125", "0.125"},
		{float, File{}, "1,234", "give one of them"},
		{float, File{}, "1,234|0.5", "1234"},
		{float, File{}, "1,234|0.5|0,5", "give one of them"},
		{float, File{Decimal: ","}, "1,234", "1.234"},
		{float, File{Decimal: ","}, "1.5", `want a number with the decimal separator ","`},
		{float, File{}, "'-Inf", `"-Inf"`},
		{float, File{}, "5 €", "want a number"},
		{decimal, File{Decimal: ","}, "1.250", "1250"},
		{decimal, File{}, "1.250|12,50", "1250"},
		{decimal, File{}, "1.250", "give one of them"},
		{decimal, File{}, "12.345.678.901.234.567,10", "12345678901234567.10"},
		{own, File{Decimal: ","}, "1.250", "1250"},
		{own, File{}, "1.250", "give one of them"},
		{own, File{}, "12 EUR", `"12 EUR"`},
		{library("encoding/json.Number"), File{Decimal: ","}, "1.250", "1250"},
		{library("encoding/json.RawMessage"), File{Decimal: ","}, "1.250", "1.250"},
		{library("math/big.Int"), File{}, "1,000,000", "1000000"},
		{library("math/big.Rat"), File{}, "0,5", `"0.5"`},
		{schema{Description: "any value"}, File{}, "123", "may be text or JSON"},
		{schema{Description: "any value"}, File{}, "abc", `"abc"`},
		{schema{Type: "boolean"}, File{}, "WAHR", "true"},
		{schema{Type: "boolean"}, File{}, "maybe", "want true or false"},
		{schema{Nullable: true, AllOf: []schema{integer}}, File{}, " ", "null"},
		{schema{Nullable: true, AllOf: []schema{{Type: "string"}}}, File{}, "null", `"null"`},
		{date, File{}, "2024-02-01T10:00:00.5+01:00", `"2024-02-01T10:00:00.5+01:00"`},
		{date, File{}, "2024-02-01 10:00", "has no time zone"},
		{date, File{Zone: amsterdam}, "2024/7/1", `"2024-07-01T00:00:00+02:00"`},
		{date, File{Zone: amsterdam}, "2024-10-27 02:30", "skip or repeat"},
		{date, File{Zone: amsterdam}, "2024-03-31 02:30", "skip or repeat"},
		{date, File{Zone: time.UTC}, "01/02/2024", "is on 2024-02-01 with --dates=dmy and on 2024-01-02 with --dates=mdy"},
		{date, File{Zone: time.UTC}, "01.02.2024|13.02.2024", `"2024-02-01T00:00:00Z"`},
		{date, File{Zone: time.UTC, Dates: "mdy"}, "1/2/2024 3:04 pm", `"2024-01-02T15:04:00Z"`},
		{date, File{Zone: time.UTC}, "31.02.2024", "the calendar has no day"},
		{date, File{Zone: time.UTC}, "13/02/24", "with all digits of the year"},
		{date, File{Zone: time.UTC}, "2023-02-29", "the calendar has no day"},
	} {
		n, cells := notation{File: &c.File}, strings.Split(c.cells, "|")
		for _, cell := range cells {
			n.learn(c.schema, cell)
		}
		if got, err := n.value(c.schema, cells[0]); json.Valid([]byte(c.want)) {
			require.NoError(t, err, c.cells)
			require.Equal(t, c.want, string(got), c.cells)
		} else {
			require.ErrorContains(t, err, c.want, c.cells)
		}
	}
}

func TestTextStaysText(t *testing.T) {
	for text, cell := range map[string]string{
		"=1+1": "'=1+1", "+31 6": "'+31 6", "-x": "'-x", "@a": "'@a", " =1": "' =1", "\tx": "'\tx", "'=1": "''=1", "'t Gooi": "'t Gooi", "-1.50": "-1.50", "a=b": "a=b",
	} {
		require.Equal(t, cell, Protect(text))
		value, err := quote(cell)
		require.NoError(t, err)
		var back string
		require.NoError(t, json.Unmarshal(value, &back))
		require.Equal(t, text, back)
	}
}

func TestKeysThatARequestNames(t *testing.T) {
	m := newServer(t).method(t, "New")
	require.Equal(t, []string{"ann", "bob"}, m.keysOf(Request{Arguments: []json.RawMessage{[]byte(`"ann"`), []byte(`1`), []byte(`"bob"`), []byte(`["x"]`)}}))
	require.Equal(t, []string{"ann"}, m.keysOf(Request{Arguments: []json.RawMessage{[]byte(`"ann"`), []byte(`1`), []byte(`null`)}}))
}

func TestRowsThatDeserveAWarning(t *testing.T) {
	m := newServer(t).method(t, "New")
	for rows, want := range map[string]struct{ total, spaced int }{
		"a;2500;\nb;7;\nAll;2507;\n;;\n":  {total: 4},
		"a;0,10;\nb;0,20;\nSumme;0,30;\n": {total: 4},
		"a;5;\nb;-5;\nTotal;0;\n":         {total: 4},
		"a;5;\nGrand total;5;\n":          {total: 3},
		"a;3,33;\nb;6,66;\nTotal;10;\n":   {total: 4},
		"a;5;\nb;5;\n":                    {},
		"a;0;\nb;0;\nc;0;\n":              {},
		"a;1;\nb;2;\nc;3;\n":              {},
		"a;4;\nb;2;\nc;6;\nd;1;\n":        {},
		"a;4;\n b;1;\n":                   {spaced: 3},
		"a\u00a0;4;\n":                    {spaced: 2},
		"a\t;4;\n":                        {spaced: 2},
	} {
		f := File{Data: strings.NewReader("firstName;price;boss\n" + rows)}
		for range 2 { // a job reads its file more than once
			for r, err := range f.Requests(m) {
				require.NoError(t, err)
				require.Empty(t, r.Problem)
			}
			require.Equal(t, []int{want.total, want.spaced}, []int{f.Total, f.Spaced}, rows)
		}
	}
}
