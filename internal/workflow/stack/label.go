// This file defines how the compiler describes outside calls to the runner.

package stack

import (
	"strconv"
	"strings"
)

// Keys and values in the tags of generated structs.
const (
	// BackTag and the number of a continuation are a key in the tag of a frame's field pc, if the call there has ir.Call.Back.
	// Its words are the labels of ir.Call.Shared, and Lossy if ir.Call.Lossy is set.
	BackTag = "b"
	Lossy   = "lossy"
	// Shortened follows a label there if the spare capacity of its slices is shared too.
	Shortened = "+"
	// ValuesTag is a key there for an outside function, if the contexts of the program may have values.
	ValuesTag = "values"
	// LendsTag is another such key, if the writes of any of its calls come back. Its value is Maps unless all of these have ir.Call.Gives.
	LendsTag = "lends"
	Maps     = "maps"
	// OmittedTag is the whole tag of a field that is not copied to or from outside functions.
	OmittedTag = `json:"-" sfc:"omitted"`
)

// A Label names the pointers, slices and maps at some places in the arguments of a call. It consists of the index of the argument, the last field
// on the way that is not embedded, and a star for each later pointer, slice or map, but at most four. So a recursive type has few labels.
// In an interface, a colon and the dynamic type follow, if that is known. The values of a context count as a further argument.
//
// In f(n, &Cart{Lines: []*Line{l}}), the pointer to the cart has the label 1, the slice has 1.Lines, and l has 1.Lines*.
type Label string

// LabelOf returns the label of an argument.
func LabelOf(argument int) Label { return Label(strconv.Itoa(argument)) }

func (l Label) split() (argument, field string) {
	argument, field, _ = strings.Cut(strings.TrimRight(string(l.Untyped()), "*"), ".")
	return argument, field
}

// Field returns the label of a field of a struct with the label l.
func (l Label) Field(name string, embedded bool) Label {
	if embedded {
		return l
	}
	argument, _ := l.split()
	return Label(argument + "." + name)
}

// Behind returns the label of what a pointer, slice or map with the label l refers to.
func (l Label) Behind() Label {
	l = l.Untyped()
	if strings.HasSuffix(string(l), "****") {
		return l
	}
	return l + "*"
}

// Holding returns the label of a value of the named type in an interface with the label l.
func (l Label) Holding(typ string) Label {
	return l.Untyped() + ":" + Label(strings.ReplaceAll(typ, " ", "_"))
}

// Untyped returns l without a dynamic type.
func (l Label) Untyped() Label {
	place, _, _ := strings.Cut(string(l), ":")
	return Label(place)
}

// InWords describes l for a message.
func (l Label) InWords() string {
	if _, field := l.split(); field != "" {
		return "the field " + field + " of an argument"
	}
	return "an argument"
}
