// This file describes the structure of the text of a program. It reads the struct tags of the nodes, and defines the
// tree that lies between the text, in YAML or JSON, and the program.
//
//	text  <->  node  <->  Program
//
// The files text_read.go and text_write.go handle the first step, text_decode.go and text_encode.go the second.

package ir

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// Limits for the nesting of expressions (maxExprDepth) and of the nodes in a text (maxTreeDepth).
const (
	maxExprDepth = 1000
	maxTreeDepth = 2*maxExprDepth + 50
)

// A shape describes how values of a struct type are written as text. It is derived from the `ir` tags of the fields.
type shape struct {
	name   string // of the struct type
	typ    reflect.Type
	fields []*fieldShape
	op     *fieldShape // for an instruction, terminator or expression: the operation
	key    *fieldShape // for an element of a keyed list or a pair: its name
	short  *fieldShape // field that may stand for the whole element
}

// A fieldShape describes how one field is written as text. It is derived from the `ir` tag of the field.
type fieldShape struct {
	name   string
	index  int
	typ    reflect.Type
	opt    bool // may be absent, which means the zero value
	keyed  bool // a list that is written as a mapping
	pairs  bool // a list that is written as a list of mappings with one key each
	inline bool // has no key of its own: it is the name of an element, or all the rest of it
	local  bool // names one or more locals
	block  bool // names a block
}

// One value of each type of instruction, terminator and expression whose text is defined by struct tags.
var (
	instrNodes = []Instr{&Set{}, &NewCell{}, &Eval{}, &Call{}, &CallInterface{}, &CallFunc{}, &CallExtern{}, &Append{}, &Copy{}, &Clear{},
		&MapSet{}, &MapGet{}, &MapDel{}, &Keys{}, &Assert{}, &New{}, &MakeList{}, &List{}, &ListOf{}, &MakeMap{}, &Closure{}, &Recover{}, &HandPanic{}, &Print{}, &Start{}}
	termNodes = []Term{&Jump{}, &If{}, &Switch{}, &Return{}, &Panic{}, &Repanic{}, &Invoke{}, &Create{}, &Destroy{}, &Exists{}, &Unreachable{}}
	exprNodes = []Expr{&Nil{}, &Zero{}, &Global{}, &FuncVal{}, &Slice{}, &Len{}, &Cap{}, &Deref{}, &Addr{}, &Convert{}, &Box{}, &IsNil{},
		&StructLit{}, &ArrayLit{}, &RefTo{}, &KeyOf{}, &Request{}, &Panicking{}}
)

// The operations of [Unary], [Binary], [Field] and [Index], whose text is not defined by struct tags.
var (
	unaryOps  = []string{"neg", "not", "inv"}
	binaryOps = []string{"add", "sub", "mul", "div", "rem", "and", "or", "xor", "andnot", "shl", "shr",
		"eq", "ne", "lt", "le", "gt", "ge", "land", "lor"}
	selectorOps = []string{"field", "index"}
)

// litOp is the operation in `{lit: 7, as: len}`. A literal has this form if its type has a name that is also a key of
// other expressions, such as len. All other literals have the form `{int: 7}`.
const litOp = "lit"

// bytesKey is the key of a string that is not valid UTF-8: `{b64: …}`.
const bytesKey = "b64"

var (
	shapes     = map[reflect.Type]*shape{} // every struct type that has tags
	instrTable = nodeTable(instrNodes)     // by operation
	termTable  = nodeTable(termNodes)
	exprTable  = nodeTable(exprNodes)
	declared   = addShape(shapes, reflect.TypeFor[Program]()) // the shape of Program
)

// nodeTable returns a map from operations to the shapes of the given nodes.
func nodeTable[N any](nodes []N) map[string]*shape {
	table := map[string]*shape{}
	for _, n := range nodes {
		sh := addShape(shapes, reflect.TypeOf(n).Elem())
		table[sh.op.name] = sh
	}
	return table
}

// isExprOp reports whether a key is the operation of an expression, such as "add" or "len".
func isExprOp(key string) bool {
	return exprTable[key] != nil || key == litOp || slices.Contains(selectorOps, key) ||
		slices.Contains(unaryOps, key) || slices.Contains(binaryOps, key)
}

// isExprKey reports whether a key may occur in an expression, as the operation or as another key. A literal whose type has
// such a name is written with litOp.
func isExprKey(key string) bool {
	for _, sh := range exprTable {
		if sh.field(key) != nil {
			return true
		}
	}
	return isExprOp(key)
}

// addShape returns the shape of the struct type t, which it derives from the tags. It adds this shape to known, and also
// the shapes of the struct types in the fields of t.
func addShape(known map[reflect.Type]*shape, t reflect.Type) *shape {
	if sh := known[t]; sh != nil {
		return sh
	}
	sh := &shape{name: t.Name(), typ: t}
	known[t] = sh
	for i := range t.NumField() {
		tag, ok := t.Field(i).Tag.Lookup("ir")
		if !ok {
			continue
		}
		words := strings.Split(tag, ",")
		has := func(w string) bool { return slices.Contains(words[1:], w) }
		f := &fieldShape{name: words[0], index: i, typ: t.Field(i).Type, opt: has("opt"), keyed: has("keyed"), pairs: has("pairs"),
			local: has("local"), block: has("block")}
		switch {
		case has("op"):
			sh.op = f
		case has("key"):
			sh.key = f
			f.inline = true
		case has("short"):
			sh.short = f
		}
		sh.fields = append(sh.fields, f)
		if elem, ok := structOf(f.typ); ok && elem != reflect.TypeFor[Lit]() {
			addShape(known, elem)
		}
	}
	if sh.key != nil && len(sh.fields) == 2 {
		sh.fields[1].inline = true
	}
	return sh
}

// structOf returns the struct type T for a field of type *T or []*T. The bool is false for other fields, and if T is
// Type, whose text is not defined by tags.
func structOf(t reflect.Type) (reflect.Type, bool) {
	if t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	if t.Kind() != reflect.Pointer || t == reflect.TypeFor[*Type]() {
		return nil, false
	}
	return t.Elem(), true
}

// hasShortList reports whether a list may stand for the whole element.
func (sh *shape) hasShortList() bool { return sh.short != nil && sh.short.typ.Kind() == reflect.Slice }

// sole returns the second field of a struct type that consists only of a name and one other field. For other types it
// returns nil. Elements of such a type are written as `name: value`, without the key of the field.
func (sh *shape) sole() *fieldShape {
	if sh.key != nil && len(sh.fields) == 2 {
		return sh.fields[1]
	}
	return nil
}

// field returns the field with the given key, or nil.
func (sh *shape) field(name string) *fieldShape {
	for _, f := range sh.fields {
		if f.name == name && !f.inline {
			return f
		}
	}
	return nil
}

// A nodeKind is the kind of a node.
type nodeKind uint8

const (
	nullNode nodeKind = iota
	textNode
	numberNode
	boolNode
	listNode
	mapNode
)

func (k nodeKind) String() string {
	return [...]string{"null", "a string", "a number", "a boolean", "a list", "a mapping"}[k]
}

// A layout says how a node is split into lines.
type layout uint8

const (
	fit   layout = iota // on one line, if it is short enough
	lines               // one line for each item
	line                // always on one line
)

// A node is a scalar, a list or a mapping in the text of a program.
type node struct {
	kind   nodeKind
	text   string  // value of a scalar, without quotes
	keys   []*node // of a mapping; keys[i] belongs to items[i]
	items  []*node // of a mapping or list
	layout layout
	word   bool // a key that the format defines, which needs no quotes in YAML
	pos    position
}

// A position is a place in a file. Lines and columns count from 1.
type position struct{ line, col int }

func text(s string) *node { return &node{kind: textNode, text: s} }

// put adds an item to a mapping, under a key that the format defines, such as "args".
func (n *node) put(key string, item *node) {
	n.putName(key, item)
	n.keys[len(n.keys)-1].word = true
}

// putName adds an item to a mapping, under a key that is a name in the program.
func (n *node) putName(key string, item *node) {
	n.keys = append(n.keys, text(key))
	n.items = append(n.items, item)
}

// get returns the value of a key in a mapping, or nil.
func (n *node) get(key string) *node {
	for i, k := range n.keys {
		if k.text == key {
			return n.items[i]
		}
	}
	return nil
}

// A Problem is an error in a program, with its position.
type Problem struct {
	File      string // file that the program was read from, or ""
	Line, Col int    // position in File, from 1; 0 if the program was not read from a text
	Where     string // place in the program: "function User.BuyItem, block b1, instruction 2 (shop.go:41)"
	Message   string
}

// Error returns `file:line:col: where: message`. It leaves out what is unknown.
func (e *Problem) Error() string {
	var b strings.Builder
	if e.Line > 0 {
		fmt.Fprintf(&b, "%s:%d:%d: ", e.File, e.Line, e.Col)
	} else if e.File != "" {
		fmt.Fprintf(&b, "%s: ", e.File)
	}
	if e.Where != "" {
		b.WriteString(e.Where + ": ")
	}
	return b.String() + e.Message
}

// Problems is a list of errors in the order of the program. It is an error itself.
type Problems []*Problem

// Error returns the problems, one on each line.
func (es Problems) Error() string {
	var b strings.Builder
	for i, e := range es {
		if i > 0 {
			b.WriteByte('\n')
		}
		b.WriteString(e.Error())
	}
	return b.String()
}

// maxErrors is the largest number of problems that are reported at once.
const maxErrors = 50
