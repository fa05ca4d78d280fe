// This file reads the arguments of requests.

package jsonvalue

import (
	"bytes"
	"encoding/json"
	"reflect"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/base/textfile"
	"github.com/stateful-entities/sfc/runner"
)

// Frame returns a new frame of a function with the arguments of a request. The text is a JSON array with all
// arguments in order, or a JSON object with the arguments by the names of the parameters. An empty text and null mean
// no arguments. The arguments of a variadic parameter are one array, which may be absent.
func (c *Codec) Frame(text []byte, fn *runner.Func) (runner.Frame, error) {
	return c.FrameWithin(text, fn, func(int) error { return nil })
}

// FrameWithin does the same as Frame, but limits the memory of the arguments, which may take hundreds of times as much as
// their text. Before it allocates much memory, it calls the function grow with a number of bytes. If grow returns an error,
// FrameWithin returns that error. Arguments of up to 64 KiB are decoded without a call.
func (c *Codec) FrameWithin(text []byte, fn *runner.Func, grow func(bytes int) error) (runner.Frame, error) {
	frame := fn.New()
	if given := bytes.TrimSpace(text); len(given) == 0 || string(given) == "null" {
		text = []byte("[]")
	}
	err := c.read(text, func(d *decoder) {
		d.memory.grow, d.client = grow, true
		if textfile.HasLoneSurrogate(text) { // replacing it would make different keys equal
			d.fail("the text is not valid UTF-8: a string holds half a surrogate pair")
		}
		a := arguments{names: fn.Params, into: frame.Args(), needed: len(fn.Params), defaults: fn.Defaults}
		if fn.Variadic {
			a.needed--
		}
		for a.defaults != nil && a.needed > 0 && a.defaults[a.needed-1] != "" {
			a.needed--
		}
		switch token := d.token(); token {
		case json.Delim('['):
			d.argumentList(a)
		case json.Delim('{'):
			d.argumentObject(a)
		default:
			d.fail("want the arguments as a JSON array, or as an object by name, got %s", describe(token))
		}
	})
	return frame, err
}

// arguments describes the parameters of a function: their names, and pointers to the variables that receive the
// values.
type arguments struct {
	names  []string
	into   []any
	needed int // number of arguments that must be present

	defaults []string // as in runner.Func
}

func (d *decoder) argumentList(to arguments) {
	n := 0
	for ; d.json.more(); n++ {
		if n >= len(to.into) {
			d.json.raw()
			continue
		}
		d.within(variable(to.names[n]), func() { d.value(reflect.ValueOf(to.into[n]).Elem()) })
	}
	if n < to.needed || n > len(to.into) {
		d.fail("want %s, got %d", to.wanted(), n)
	}
	for i := n; i < len(to.defaults); i++ {
		d.absent(reflect.ValueOf(to.into[i]).Elem(), to.defaults[i], "argument", to.names[i])
	}
}

// wanted returns the expected arguments, for messages.
func (a arguments) wanted() string {
	text := plural(len(a.names), "argument") + " (" + strings.Join(a.names, ", ") + ")"
	switch {
	case a.needed == len(a.names):
	case a.defaults != nil:
		text += ", of which those from " + a.names[a.needed] + " on may be left out"
	default:
		text += ", of which the last, an array, may be left out"
	}
	return text
}

func (d *decoder) argumentObject(to arguments) {
	given := make([]bool, len(to.names))
	for d.json.more() {
		name := d.name()
		i := slices.Index(to.names, name)
		switch {
		case i < 0:
			d.fail("unknown argument %q (want %s)", name, listed(to.names))
		case given[i]:
			d.fail("argument %q is given twice", name)
		}
		given[i] = true
		d.within(variable(name), func() { d.value(reflect.ValueOf(to.into[i]).Elem()) })
	}
	for i, text := range to.defaults {
		if !given[i] {
			d.absent(reflect.ValueOf(to.into[i]).Elem(), text, "argument", to.names[i])
			given[i] = true
		}
	}
	if i := slices.Index(given[:to.needed], false); i >= 0 {
		d.fail("argument %q is missing", to.names[i])
	}
}
