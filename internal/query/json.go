// This file converts JSON to CEL values.

package query

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// zero returns the CEL value of a field that is null in the JSON text.
func (r *reader) zero(f *jsonvalue.Form) ref.Val {
	switch f.Is {
	case jsonvalue.List:
		return types.NewRefValList(r, nil)
	case jsonvalue.Map:
		return types.NewRefValMap(r, map[ref.Val]ref.Val{})
	}
	if zero := scalars[f.Is].zero; zero != nil && !f.Null {
		return zero
	}
	return types.NullValue
}

// value converts JSON text of the form f to a CEL value. If the conversion fails, it returns a CEL
// error value.
func (r *reader) value(f *jsonvalue.Form, text json.RawMessage) ref.Val {
	if string(text) == "null" {
		return r.zero(f)
	}
	v, err := r.read(f, text)
	if err != nil {
		return types.WrapErr(err)
	}
	return v
}

func (r *reader) read(f *jsonvalue.Form, text json.RawMessage) (ref.Val, error) {
	switch f.Is {
	case jsonvalue.Bool:
		return types.Bool(string(text) == "true"), nil
	case jsonvalue.Int:
		n, err := strconv.ParseInt(string(text), 10, 64)
		return types.Int(n), err
	case jsonvalue.Uint:
		n, err := strconv.ParseUint(string(text), 10, 64)
		return types.Uint(n), err
	case jsonvalue.Float:
		// NaN and the infinities are strings in JSON.
		x, err := strconv.ParseFloat(strings.Trim(string(text), `"`), 64)
		return types.Double(x), err
	case jsonvalue.Text:
		var t string
		err := json.Unmarshal(text, &t)
		return types.String(t), err
	case jsonvalue.Time:
		var t time.Time
		err := json.Unmarshal(text, &t)
		return types.Timestamp{Time: t}, err
	case jsonvalue.List:
		return r.list(f, text)
	case jsonvalue.Map:
		return r.mapping(f, text)
	case jsonvalue.Object:
		o := &object{reader: r, form: f, text: text}
		return o, o.encode()
	}
	v, err := r.anything(text)
	if _, isFloat := v.(types.Double); isFloat && r.coded[f].mayBeRounded() {
		return unrounded(v, string(text)), nil
	}
	return v, err
}

func (r *reader) list(f *jsonvalue.Form, text json.RawMessage) (ref.Val, error) {
	if text[0] == '{' {
		return nil, errCycle
	}
	var texts []json.RawMessage
	if err := json.Unmarshal(text, &texts); err != nil {
		return nil, err
	}
	values := make([]ref.Val, len(texts))
	for i, t := range texts {
		values[i] = r.value(f.Elem, t)
		if err, bad := values[i].(*types.Err); bad {
			return nil, err
		}
	}
	return types.NewRefValList(r, values), nil
}

func (r *reader) mapping(f *jsonvalue.Form, text json.RawMessage) (ref.Val, error) {
	var texts map[string]json.RawMessage
	if err := json.Unmarshal(text, &texts); err != nil {
		return nil, err
	}
	values := make(map[ref.Val]ref.Val, len(texts))
	for name, t := range texts {
		key, err := readKey(f.Key, name)
		if err != nil {
			return nil, err
		}
		v := r.value(f.Elem, t)
		if err, bad := v.(*types.Err); bad {
			return nil, err
		}
		values[key] = v
	}
	return types.NewRefValMap(r, values), nil
}

// readKey converts a member name of a JSON object to the key of a map. f is the form of the map's
// keys.
func readKey(f *jsonvalue.Form, name string) (ref.Val, error) {
	if f.Is == jsonvalue.Text {
		return types.String(name), nil
	}
	if n, err := strconv.ParseInt(name, 10, 64); f.Is == jsonvalue.Int && err == nil {
		return types.Int(n), nil
	}
	n, err := strconv.ParseUint(name, 10, 64)
	if err != nil && name == "$cycle" {
		return nil, errCycle
	}
	return types.Uint(n), err
}

// anything converts JSON of an unknown type to a CEL value. Numbers without a fraction become
// integers.
func (s *schema) anything(text json.RawMessage) (ref.Val, error) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var v any
	if err := d.Decode(&v); err != nil {
		return nil, err
	}
	return s.NativeToValue(natural(v)), nil
}

func natural(v any) any {
	switch v := v.(type) {
	case json.Number:
		if n, err := strconv.ParseInt(string(v), 10, 64); err == nil {
			return n
		}
		if n, err := strconv.ParseUint(string(v), 10, 64); err == nil {
			return n
		}
		x, _ := v.Float64() // a number out of range becomes an infinity
		return x
	case []any:
		for i := range v {
			v[i] = natural(v[i])
		}
	case map[string]any:
		for k := range v {
			v[k] = natural(v[k])
		}
	}
	return v
}
