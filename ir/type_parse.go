// This file parses the text form of types.

package ir

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// maxTypeDepth is the maximum nesting of types. It prevents recursive functions from overflowing the stack.
const maxTypeDepth = 300

// typeWords are the keywords of the type syntax, besides the basic types.
var typeWords = []string{"list", "array", "map", "ptr", "ref", "func"}

// ReservedTypeName reports whether a name is a keyword of the type syntax, such as "list" or "time". No declared type can
// have such a name in the IR. If the source has one, the frontend declares it with its package, as in `shop.list`, and
// sets TypeDef.Local to the original name.
func ReservedTypeName(name string) bool {
	_, ok := basics[name]
	return ok || slices.Contains(typeWords, name)
}

// ParseType parses a type in the form that [Type.String] returns. It does not check that the names in it are
// declared.
func ParseType(s string) (*Type, error) {
	p := typeParser{rest: s}
	t, err := p.parse(0)
	if err == nil && p.next() != "" {
		err = fmt.Errorf("unexpected %q", p.rest)
	}
	if err != nil {
		return nil, fmt.Errorf("type %q: %w", s, err)
	}
	return t, nil
}

// parseTypes parses one or more types with commas between them.
func parseTypes(s string) ([]*Type, error) {
	p := typeParser{rest: s}
	var types []*Type
	for len(types) == 0 || p.accept(",") {
		t, err := p.parse(0)
		if err != nil {
			return nil, err
		}
		types = append(types, t)
	}
	if p.next() != "" {
		return nil, fmt.Errorf("unexpected %q", p.rest)
	}
	return types, nil
}

// A typeParser parses a type at the start of rest.
type typeParser struct{ rest string }

// next skips spaces and returns the rest.
func (p *typeParser) next() string {
	p.rest = strings.TrimLeft(p.rest, " ")
	return p.rest
}

// accept consumes text if the rest begins with it, and reports whether it did.
func (p *typeParser) accept(text string) bool {
	if !strings.HasPrefix(p.next(), text) {
		return false
	}
	p.rest = p.rest[len(text):]
	return true
}

// word consumes a name. It ends at a space, comma or parenthesis outside of brackets.
func (p *typeParser) word() (string, error) {
	s, depth := p.next(), 0
	end := len(s)
loop:
	for i, r := range s {
		switch {
		case r == '[':
			depth++
		case r == ']':
			if depth--; depth < 0 {
				return "", fmt.Errorf("unexpected %q", s[i:])
			}
		case r < ' ' || r == 0x7f || r == '\ufffd':
			return "", fmt.Errorf("control or invalid character in %q", s)
		case depth == 0 && strings.ContainsRune(" ,()", r):
			end = i
			break loop
		}
	}
	if depth != 0 {
		return "", fmt.Errorf("unclosed bracket in %q", s)
	}
	if end == 0 {
		return "", fmt.Errorf("a type is missing before %q", s)
	}
	p.rest = s[end:]
	return s[:end], nil
}

func (p *typeParser) parse(depth int) (*Type, error) {
	if depth > maxTypeDepth {
		return nil, fmt.Errorf("nested deeper than %d", maxTypeDepth)
	}
	if p.accept("func(") {
		return p.parseFunc(depth)
	}
	w, err := p.word()
	if err != nil {
		return nil, err
	}
	switch w {
	case "list":
		elem, err := p.parse(depth + 1)
		return ListType(elem), err
	case "ptr":
		elem, err := p.parse(depth + 1)
		return PtrType(elem), err
	case "array":
		return p.parseArray(depth)
	case "map":
		key, err := p.parse(depth + 1)
		if err != nil {
			return nil, err
		}
		elem, err := p.parse(depth + 1)
		return MapType(key, elem), err
	case "ref":
		name, err := p.word()
		return RefType(name), err
	case "func":
		return nil, fmt.Errorf("func needs its parameters at once: func(…)")
	}
	if k, ok := basics[w]; ok {
		return Basic(k), nil
	}
	if IsHostName(w) {
		return HostType(w), nil
	}
	return NamedType(w), nil
}

func (p *typeParser) parseArray(depth int) (*Type, error) {
	w, err := p.word()
	if err != nil {
		return nil, err
	}
	n, err := strconv.ParseUint(w, 10, 31)
	if err != nil || strconv.FormatUint(n, 10) != w {
		return nil, fmt.Errorf("array length %q is not a number below 2^31", w)
	}
	elem, err := p.parse(depth + 1)
	return ArrayType(int(n), elem), err
}

func (p *typeParser) parseFunc(depth int) (*Type, error) {
	t := &Type{Kind: FuncKind}
	for !p.accept(")") {
		if t.Variadic {
			return nil, fmt.Errorf("parameter after ...")
		}
		if len(t.Params) > 0 && !p.accept(",") {
			return nil, fmt.Errorf("unexpected %q", p.rest)
		}
		t.Variadic = p.accept("...")
		param, err := p.parse(depth + 1)
		if err != nil {
			return nil, err
		}
		if t.Variadic {
			param = ListType(param)
		}
		t.Params = append(t.Params, param)
	}
	if !p.accept("(") {
		return t, nil
	}
	for len(t.Results) == 0 || !p.accept(")") {
		if len(t.Results) > 0 && !p.accept(",") {
			return nil, fmt.Errorf("unexpected %q", p.rest)
		}
		r, err := p.parse(depth + 1)
		if err != nil {
			return nil, err
		}
		t.Results = append(t.Results, r)
	}
	return t, nil
}
