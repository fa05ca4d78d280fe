// This file reads CSV as spreadsheets save it: with any usual separator, and with other rows above the header.

package bulk

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/base/textfile"
)

// A layout says how a CSV file is written.
type layout struct {
	separator rune
	padded    bool     // whether spaces follow each separator
	line      int      // of the header
	header    []string // without empty cells at its end
}

func (l layout) reader(text io.Reader) *csv.Reader {
	r := csv.NewReader(text)
	r.Comma, r.FieldsPerRecord, r.TrimLeadingSpace = l.separator, -1, l.padded
	return r
}

// trimmed returns a row without the empty cells at its end.
func trimmed(row []string) []string {
	for len(row) > 0 && strings.Trim(row[len(row)-1], " \t\u00a0\x1a"+textfile.Mark) == "" {
		row = row[:len(row)-1]
	}
	return row
}

// maxAbove is the maximum number of rows above the header that are not empty.
const maxAbove = 30

// findLayout returns the layout of a file that begins with start. The header is the first of the rows that match the most inputs.
func findLayout(start []byte, inputs []input) (best layout) {
	most := -1
	for _, separator := range ",;\t|" {
		l := layout{separator: separator, padded: separator != '\t'}
		r := l.reader(bytes.NewReader(start))
		for rows := 0; rows <= maxAbove; {
			row, err := r.Read()
			if err == io.EOF {
				break
			}
			if l.header = trimmed(row); err != nil || len(l.header) == 0 {
				continue
			}
			rows++
			l.line, _ = r.FieldPos(0)
			n := 0
			for _, in := range inputs {
				if in.find(row) != nil {
					n++
				}
			}
			// A row with a single cell yields to a wider one: it is a title, or was split at the wrong separator.
			if n > most || n == most && len(best.header) == 1 && len(l.header) > 1 {
				best, most = l, n
			}
		}
	}
	if best.padded && best.line > 0 {
		line := bytes.SplitN(start, []byte("\n"), best.line+1)[best.line-1]
		n := bytes.Count(line, []byte(string(best.separator)+" "))
		best.padded = n > 0 && n >= len(best.header)-1
	}
	return best
}

// rows calls yield for each row below the header that is neither empty nor a repetition of the header. problem says why the row cannot be read.
func (f *File) rows(l layout, yield func(line int, row []string, problem string) bool) error {
	text := f.rowReader()
	for r := l.reader(text); ; text.start = r.InputOffset() {
		row, err := r.Read()
		var syntax *csv.ParseError
		switch errors.As(err, &syntax); {
		case text.exceeded:
			line := l.line
			if syntax != nil {
				line = syntax.StartLine
			} else if len(row) > 0 {
				line, _ = r.FieldPos(0)
			}
			return text.tooLong(line, "check that each cell in quotes is closed")
		case err == io.EOF:
			return nil
		case syntax != nil && syntax.Line < l.line:
			continue
		case syntax != nil && (syntax.Line > syntax.StartLine || errors.Is(err, csv.ErrQuote)): // where the next row begins is not known
			return fmt.Errorf(`line %d: a cell in quotes does not end properly: close it, and write each quote in it as ""`, syntax.StartLine)
		case syntax != nil:
			if !yield(syntax.Line, nil, `a cell has a quote but is not in quotes: write it as in "5"" disk"`) {
				return nil
			}
			continue
		case err != nil:
			return err
		}
		line, _ := r.FieldPos(0)
		if line < l.line {
			continue
		}
		for _, cell := range row {
			if err := checkText(line, cell); err != nil {
				return err
			}
		}
		row[0] = strings.TrimPrefix(row[0], textfile.Mark) // where files were concatenated
		filled, problem := trimmed(row), ""
		switch {
		case line == l.line, len(filled) == 0, len(filled) > 1 && slices.Equal(filled, l.header):
			continue
		case len(filled) > len(l.header):
			problem = fmt.Sprintf("it has %d cells, and the header has %d: put a cell that contains %q in quotes", len(filled), len(l.header), l.separator)
		case len(row) < len(l.header):
			problem = fmt.Sprintf("it has only %d of the %d cells that the header has", len(row), len(l.header))
		}
		if !yield(line, row, problem) {
			return nil
		}
	}
}

// readCSV reads the file twice: first to learn how it writes numbers and dates, and then for the requests.
func (f *File) readCSV(start []byte, inputs []input, yield func(Request) bool) error {
	l := findLayout(start, inputs)
	if err := checkText(l.line, strings.Join(l.header, "")); err != nil {
		return err
	}
	at, err := f.match(inputs, l.header, "column")
	if above, _, found := bytes.Cut(start, []byte("\n{\"")); err != nil && found {
		return fmt.Errorf("the JSON objects only begin in line %d: remove the text above them", bytes.Count(above, []byte("\n"))+2)
	}
	if err != nil {
		return fmt.Errorf("the header in line %d: %w", l.line, err)
	}
	n := notation{File: f, commas: l.separator == ','}
	err = f.rows(l, func(_ int, row []string, problem string) bool {
		for i, in := range inputs {
			if problem == "" && at[i] >= 0 {
				n.learn(in.Schema.target(), row[at[i]])
			}
		}
		return true
	})
	if err != nil {
		return err
	}
	return f.rows(l, func(line int, row []string, problem string) bool {
		if problem != "" {
			return yield(f.bad(line, "%s", problem))
		}
		return yield(f.request(line, inputs, func(i int) (json.RawMessage, error) {
			if at[i] < 0 {
				return nil, nil
			}
			value, err := n.value(inputs[i].Schema, row[at[i]])
			if err != nil && row[at[i]] == "" && !inputs[len(inputs)-1].isKey { // for a function, only an export begins with a column for an entity type
				if zero := f.types.omitted(l.header[0], l.header[at[i]]); zero != nil {
					return zero, nil
				}
			}
			return value, err
		}))
	})
}
