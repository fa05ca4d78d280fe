// This file opens a file of rows, and matches its columns to the parameters of a method.

package bulk

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"math"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"github.com/stateful-entities/sfc/internal/base/near"
	"github.com/stateful-entities/sfc/internal/base/textfile"
)

// A File is a CSV or NDJSON file with a request in each row. Its other fields say what the file itself may leave open.
type File struct {
	Name string
	Data io.ReaderAt

	Columns  map[string]string // names of columns by those of parameters, where they differ
	Encoding *charmap.Charmap  // nil for Unicode
	Decimal  string            // the decimal separator, "." or ","; empty if it is not known
	Dates    string            // the order in dates that end with the year, "dmy" or "mdy"; empty if it is not known
	Zone     *time.Location    // of times without an offset; nil if it is not known
	MaxRow   int               // the maximum length of a row, in MiB; 0 for DefaultMaxRow

	// Ignored has the first names of columns that belong to no parameter, after the requests have been read.
	Ignored []string
	// Spaced is the first line in which a key or text begins or ends with a space, or 0.
	Spaced int
	// Total is the line of the last row if that row seems to hold the totals of the others, or 0.
	Total int

	totals totals
	types  *Types // the types of the program for which the file is read
}

// maxIgnored is the maximum length of File.Ignored.
const maxIgnored = 20

// Encoding returns the encoding with one byte for each character that has the given name, such as windows-1252. It returns nil if there is none.
func Encoding(name string) *charmap.Charmap {
	for _, e := range charmap.All {
		if m, ok := e.(*charmap.Charmap); ok && fold(m.String()) == fold(name) {
			return m
		}
	}
	return nil
}

// startSize is the length of the part of a file in which its format and its header are looked for, in bytes.
const startSize = 64 << 10

// text returns the text of the file from its beginning, in UTF-8 and without a byte order mark.
func (f *File) text() *bufio.Reader {
	var raw io.Reader = io.NewSectionReader(f.Data, 0, math.MaxInt64)
	if f.Encoding != nil {
		raw = f.Encoding.NewDecoder().Reader(raw)
	}
	text := bufio.NewReaderSize(textfile.NewReader(raw), startSize)
	if start, _ := text.Peek(len(textfile.Mark)); string(start) == textfile.Mark {
		_, _ = text.Discard(len(start)) // it is in the buffer
	}
	return text
}

// Requests returns a request for m for each row. A row that cannot be read gives a request with a Problem. An error concerns the whole file.
func (f *File) Requests(m *Method) iter.Seq2[Request, error] {
	return func(yield func(Request, error) bool) {
		if err := f.read(m, func(r Request) bool { return yield(r, nil) }); err != nil {
			yield(Request{}, fmt.Errorf("%s: %w", f.Name, err))
		}
	}
}

func (f *File) read(m *Method, yield func(Request) bool) error {
	f.types, f.totals = m.types, totals{}
	inputs, err := f.inputs(m)
	if err != nil {
		return err
	}
	var raw [len(textfile.Mark)]byte
	if n, _ := f.Data.ReadAt(raw[:], 0); f.Encoding != nil && (string(raw[:n]) == textfile.Mark || n > 1 && raw[0] >= 0xfe && raw[1] >= 0xfe) {
		return errors.New("it begins with the byte order mark of Unicode: leave out --encoding")
	}
	start, err := f.text().Peek(startSize)
	if err != nil && err != io.EOF {
		return err
	}
	switch text := bytes.TrimSpace(start); {
	case len(text) == 0:
		return errors.New("it is empty")
	case bytes.HasPrefix(text, []byte("PK\x03\x04")), bytes.HasPrefix(text, []byte("\xd0\xcf\x11\xe0")):
		return errors.New("it is a workbook or an archive: save the sheet as CSV")
	case bytes.IndexByte(text, 0) >= 0:
		return errors.New("it has NUL bytes, so it is not text: save it as CSV in UTF-8")
	case text[0] == '[' && bytes.HasPrefix(bytes.TrimSpace(text[1:]), []byte("{")):
		return errors.New("it is a JSON array: write one object on each line, as `jq -c '.[]'` does")
	case text[0] == '{':
		return f.readNDJSON(inputs, yield)
	}
	return f.readCSV(start, inputs, yield)
}

// checkText returns an error if a part of a line is not valid UTF-8.
func checkText(line int, text string) error {
	if utf8.ValidString(text) {
		return nil
	}
	return fmt.Errorf("line %d is not valid UTF-8: save the file in that encoding, or name its own, as in --encoding=windows-1252", line)
}

// An input is a value that each row gives: an argument, or the key of the entity.
type input struct {
	parameter
	isKey   bool
	columns []string // the names that its column can have, the best first
}

// inputs returns the inputs of a method: its parameters, and then the key if it has one.
func (f *File) inputs(m *Method) ([]input, error) {
	var list []input
	at := map[string]int{}
	for i, p := range m.parameters {
		p.Schema = m.types.resolve(p.Schema)
		list, at[p.Name] = append(list, input{parameter: p, columns: []string{p.Name}}), i
	}
	if m.Type != "" {
		key := input{parameter: parameter{Name: "key", Schema: m.key}, isKey: true}
		for _, name := range []string{"key", m.Type} {
			if !slices.ContainsFunc(m.parameters, func(p parameter) bool { return fold(p.Name) == fold(name) }) {
				key.columns = append(key.columns, name)
			}
			if _, taken := at[name]; !taken {
				at[name] = len(list)
			}
		}
		if at["key"] != len(list) {
			key.Name = m.Type
		}
		list = append(list, key)
	}
	if len(list) == 0 {
		return nil, fmt.Errorf("%s has no parameters, so it takes nothing from a row", m.Name)
	}
	for _, name := range slices.Sorted(maps.Keys(f.Columns)) {
		i, ok := at[name]
		if !ok {
			return nil, fmt.Errorf("--column: %s has no parameter %q%s", m.Name, name, near.HintOrList(name, maps.Keys(at)))
		}
		list[i].columns, list[i].Optional = []string{f.Columns[name]}, false
	}
	return list, nil
}

// fold returns a name in lower case, without what is neither a letter nor a digit. So "First name" matches firstName.
func fold(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, name)
}

// find returns the indexes of the names that match the input best.
func (in input) find(names []string) (found []int) {
	for _, want := range in.columns {
		for _, form := range []func(string) string{strings.TrimSpace, fold} {
			want := form(want)
			for i, name := range names {
				if want != "" && form(name) == want {
					found = append(found, i)
				}
			}
			if found != nil {
				return found
			}
		}
	}
	return nil
}

// match returns the index in names for each input, or -1 for an optional one that is absent. what is the word for a name in messages.
func (f *File) match(inputs []input, names []string, what string) ([]int, error) {
	var at []int
	for _, in := range inputs {
		switch found := in.find(names); {
		case len(found) > 1:
			return nil, fmt.Errorf("the %ss %q and %q both match %s: rename one", what, names[found[0]], names[found[1]], in.Name)
		case len(found) == 1:
			at = append(at, found[0])
		case in.Optional:
			at = append(at, -1)
		default:
			return nil, fmt.Errorf("no %s for %s among %.40q: name one with --column %s=NAME", what, in.Name, names, in.Name)
		}
	}
	for i, name := range names {
		if name != "" && !slices.Contains(at, i) && len(f.Ignored) < maxIgnored && !slices.Contains(f.Ignored, name) {
			f.Ignored = append(f.Ignored, name)
		}
	}
	return at, nil
}

// bad returns the request for a line that cannot be read.
func (f *File) bad(line int, format string, args ...any) Request {
	return Request{Place: f.place(line), Problem: fmt.Sprintf(format, args...)}
}

func (f *File) place(line int) string { return fmt.Sprintf("%s:%d", f.Name, line) }

// request returns the request for a line. value returns the JSON for the input with an index, or nil if there is none.
func (f *File) request(line int, inputs []input, value func(i int) (json.RawMessage, error)) Request {
	r := Request{Place: f.place(line)}
	values := make([]json.RawMessage, len(inputs))
	for i, in := range inputs {
		v, err := value(i)
		values[i] = v
		if err == nil {
			err = f.types.checkDigits(in.Schema, v)
		}
		if f.Spaced == 0 && isSpaced(v) {
			f.Spaced = line
		}
		switch {
		case err != nil:
			return f.bad(line, "%s: %v", in.Name, err)
		case textfile.HasLoneSurrogate(v):
			return f.bad(line, "%s: a string holds half a surrogate pair: write whole characters", in.Name)
		case in.isKey:
			var ok bool
			if r.Key, ok = keyOf(v); !ok {
				return f.bad(line, "%s: want the key of an entity, got %.100s", in.Name, v)
			}
		case v != nil:
			r.Arguments = append(r.Arguments, v)
		}
	}
	isTotal := f.totals.add(values)
	f.Total = 0
	if isTotal {
		f.Total = line
	}
	return r
}

// isSpaced reports whether value is a JSON string that begins or ends with white space.
func isSpaced(value json.RawMessage) bool {
	var text string
	if bytes.HasPrefix(value, []byte(`"`)) {
		_ = json.Unmarshal(value, &text) // if it is not a valid string, the server refuses it
	}
	return text != strings.TrimSpace(text)
}
