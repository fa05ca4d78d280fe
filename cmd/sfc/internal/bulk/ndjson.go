// This file reads files with a JSON object on each line.

package bulk

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/base/textfile"
)

// readNDJSON reads the file twice, as readCSV does.
func (f *File) readNDJSON(inputs []input, yield func(Request) bool) error {
	n := &notation{File: f}
	learn := func(s schema, value json.RawMessage) (json.RawMessage, error) {
		if text, ok := cellIn(s, value); ok {
			n.learn(s.target(), text)
		}
		return value, nil
	}
	if err := f.objects(inputs, learn, func(Request) bool { return true }); err != nil {
		return err
	}
	return f.objects(inputs, n.member, yield)
}

// A converter returns the argument for the value of a member.
type converter func(schema, json.RawMessage) (json.RawMessage, error)

// objects calls yield for each line that is not empty.
func (f *File) objects(inputs []input, convert converter, yield func(Request) bool) error {
	rows := f.rowReader()
	lines := bufio.NewReaderSize(rows, startSize)
	for line := 1; ; line++ {
		text, end := lines.ReadString('\n')
		if rows.start += int64(len(text)); rows.exceeded {
			return rows.tooLong(line, "write one object on each line")
		}
		if end != nil && end != io.EOF {
			return end
		}
		if err := checkText(line, text); err != nil {
			return err
		}
		text = strings.Trim(text, textfile.Mark+" \t\n\x1a")
		if text != "" && !yield(f.objectRequest(line, inputs, convert, []byte(text))) || end != nil {
			return nil
		}
	}
}

// objectRequest returns the request for a line with a JSON object.
func (f *File) objectRequest(line int, inputs []input, convert converter, text []byte) Request {
	if err := json.Unmarshal(text, new(json.RawMessage)); err != nil {
		return f.bad(line, "want a whole JSON object on each line: %v", err)
	}
	names, values, err := Members(text)
	if err != nil {
		return f.bad(line, "%v", err)
	}
	if slices.Equal(names, []string{"type", "key", "state"}) && values[2][0] == '{' { // as `sfc query` writes it
		fields, state, err := Members(values[2])
		if err != nil {
			return f.bad(line, "%v", err)
		}
		wanted := slices.ContainsFunc(inputs, func(in input) bool { return in.find(names[2:]) != nil && in.find(fields) == nil })
		if !wanted {
			names, values = f.entityMembers(values[0], values[1], fields, state)
		}
	}
	at, err := f.match(inputs, names, "member")
	if err != nil {
		return f.bad(line, "%v", err)
	}
	return f.request(line, inputs, func(i int) (json.RawMessage, error) {
		if at[i] < 0 {
			return nil, nil
		}
		return convert(inputs[i].Schema, values[at[i]])
	})
}

// entityMembers returns the members that stand for an exported entity: the fields of its state, and its key.
func (f *File) entityMembers(entity, key json.RawMessage, names []string, values []json.RawMessage) ([]string, []json.RawMessage) {
	entityName, _ := keyOf(entity)
	for i, name := range names {
		s, _ := f.types.field(entityName, name)
		values[i] = s.unquoted(values[i])
	}
	for _, name := range f.types.state(entityName).Omitted {
		if zero := f.types.omitted(entityName, name); zero != nil && !slices.Contains(names, name) {
			names, values = append(names, name), append(values, zero)
		}
	}
	if i := slices.Index(names, "key"); i >= 0 && bytes.Equal(bytes.Trim(values[i], `"`), bytes.Trim(key, `"`)) {
		return names, values
	}
	return append(names, "key"), append(values, key)
}

// member returns the argument for the value of a member. A number or time in a string is read like a cell, and 5.0 is an integer.
func (n *notation) member(s schema, value json.RawMessage) (json.RawMessage, error) {
	text, isCell := cellIn(s, value)
	switch t := s.target(); {
	case isCell && t.isExact() && !t.isInteger() && isJSONNumber(text) && !n.mayHaveComma(): // the JSON form of a decimal
	case isCell:
		return n.value(s, text)
	case t.Type == "integer" && bytes.HasSuffix(value, []byte(".0")):
		return bytes.TrimSuffix(value, []byte(".0")), nil
	}
	return value, nil
}

// cellIn returns the text of a string that stands for a number or a time.
func cellIn(s schema, value json.RawMessage) (text string, ok bool) {
	t := s.target()
	ok = value[0] == '"' && (t.isNumber() || t.Format == "date-time") && json.Unmarshal(value, &text) == nil
	return text, ok
}

// Members returns the names and values in a JSON object, in their order.
func Members(object []byte) (names []string, values []json.RawMessage, err error) {
	d := json.NewDecoder(bytes.NewReader(object))
	if start, err := d.Token(); err != nil || start != json.Delim('{') {
		return nil, nil, errors.New("want a JSON object")
	}
	for d.More() {
		name, err := d.Token()
		if err != nil {
			return nil, nil, err
		}
		var value json.RawMessage
		if err := d.Decode(&value); err != nil {
			return nil, nil, err
		}
		names, values = append(names, name.(string)), append(values, value)
	}
	return names, values, nil
}
