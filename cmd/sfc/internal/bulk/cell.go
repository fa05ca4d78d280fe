// This file converts between the text of a cell and a value.

package bulk

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/stateful-entities/sfc/internal/base/textfile"
)

// formula matches text that a spreadsheet may evaluate, with any number of apostrophes before it. negative matches the exception.
var (
	formula  = regexp.MustCompile(`^'*([\t\r]|\s*[-=+@＝＋－＠])`)
	negative = regexp.MustCompile(`^'*-[0-9]+(\.[0-9]+)?$`)
)

func isFormula(text string) bool { return formula.MatchString(text) && !negative.MatchString(text) }

// isLiteral reports whether a cell is an apostrophe and a JSON string. It then stands for that string, whatever the type of its column is.
func isLiteral(cell string) bool {
	return strings.HasPrefix(cell, `'"`) && strings.HasSuffix(cell, `"`) && json.Valid([]byte(cell[1:]))
}

// literal returns such a cell for a text.
func literal(text string) string {
	quoted, _ := json.Marshal(text) // every string can be encoded
	return "'" + string(quoted)
}

// Protect returns the cell for a text. It begins with an apostrophe if a spreadsheet would take the text for a formula, and is also written as
// JSON if a reader would change it. A [File] undoes both.
func Protect(text string) string {
	switch {
	case isLiteral(text), strings.ContainsAny(text, "\r\x00"+textfile.Mark), text != "" && len(trimmed([]string{text})) == 0:
		return literal(text)
	case isFormula(text):
		return "'" + text
	}
	return text
}

// Cell returns the cell for the value of a field of an entity type: nothing for nil, the text of a string, and JSON for others. If the field
// is known, different values get different cells.
func (ts *Types) Cell(entity, field string, value json.RawMessage) string {
	s, known := ts.field(entity, field)
	open := known && s.isOpen()
	var text string
	switch value = s.unquoted(value); {
	case len(value) == 0, string(value) == "null" && (s.Nullable || !open):
		return ""
	case value[0] != '"' || json.Unmarshal(value, &text) != nil:
		return string(value)
	}
	if word := strings.TrimSpace(text); text == "" && s.Nullable || open && (word == "" || json.Valid([]byte(word))) {
		return literal(text)
	}
	return Protect(text)
}

// A notation is what is known about how a file writes numbers and dates.
type notation struct {
	*File
	commas   bool     // whether commas separate the cells
	decimals evidence // for decimal separators
	orders   evidence // for orders of day and month
}

// An evidence collects the conventions that the values in a file prove, of two that exclude each other.
type evidence struct {
	seen  string // the last one
	mixed bool   // whether there were both
}

// readings has the meaning of a text under each convention that gives it one.
type readings map[string]string

func (e *evidence) add(r readings) {
	for convention := range r {
		if len(r) == 1 {
			e.seen, e.mixed = convention, e.mixed || e.seen != "" && e.seen != convention
		}
	}
}

// choose returns the meaning of a text, or "" if it has none under the convention that the user has given. It returns false if the text is ambiguous.
func (e *evidence) choose(r readings, given string) (meaning string, certain bool) {
	if given != "" {
		return r[given], true
	}
	for _, m := range r {
		if meaning != "" && m != meaning {
			return r[e.seen], e.seen != "" && !e.mixed
		}
		meaning = m
	}
	return meaning, true
}

// learn takes note of what a cell proves.
func (n *notation) learn(s schema, cell string) {
	switch cell = strings.TrimSpace(cell); {
	case s.isNumber():
		n.decimals.add(numberReadings(cell))
	case s.Format == "date-time":
		if m := timeForm.FindStringSubmatch(cell); m != nil {
			n.orders.add(dateReadings(m[1]))
		}
	}
}

// truths are the words for booleans, as spreadsheets write them in several languages.
var truths = map[string]bool{
	"true": true, "yes": true, "1": true, "wahr": true, "vrai": true, "verdadero": true, "vero": true, "waar": true,
	"false": false, "no": false, "0": false, "falsch": false, "faux": false, "falso": false, "onwaar": false,
}

// value returns the JSON for a cell.
func (n *notation) value(s schema, cell string) (json.RawMessage, error) {
	t, word := s.target(), strings.TrimSpace(cell)
	isText := t.Type == "string" && t.Format != "date-time"
	switch {
	case cell == "" && s.Nullable, !isText && word == "" && (s.Nullable || s.Ref != ""):
		return json.RawMessage("null"), nil
	case isText, isLiteral(cell):
		return quote(cell)
	case word == "":
		return nil, errors.New("the cell is empty")
	case t.isNumber():
		return n.number(t, word)
	case t.Format == "date-time":
		return n.time(word)
	case t.Type == "boolean":
		if truth, ok := truths[strings.ToLower(word)]; ok {
			return json.Marshal(truth)
		}
		return nil, fmt.Errorf("want true or false, got %.100q", cell)
	case t.isAny() && json.Valid([]byte(word)):
		return nil, fmt.Errorf("the parameter has the type any, so %.100q may be text or JSON: import NDJSON, which tells them apart", cell)
	case t.isOpen() && !t.isJSON() && isJSONNumber(word) && len(numberReadings(word)) > 1: // such as 1.250 for a type of amounts
		return n.number(t, word)
	case json.Valid([]byte(word)):
		return json.RawMessage(word), nil
	case t.isOpen():
		return quote(cell)
	}
	return nil, fmt.Errorf("want JSON, got %.100q", cell)
}

// quote returns a JSON string with the text of a cell. It undoes [Protect].
func quote(cell string) (json.RawMessage, error) {
	if isLiteral(cell) {
		return json.RawMessage(cell[1:]), nil
	}
	if isFormula(cell) {
		cell = strings.TrimPrefix(cell, "'")
	}
	return json.Marshal(cell)
}
