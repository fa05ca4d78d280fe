// This file writes a tree of nodes as YAML or JSON.

package ir

import (
	"bytes"
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// width is the length in bytes above which a line is split, unless its layout forbids that.
const width = 120

// A writer writes a tree of nodes as YAML or as JSON.
type writer struct {
	b     []byte
	quote func(b []byte, s string) []byte // appends s
	json  bool
}

func writeYAML(n *node) []byte {
	w := &writer{quote: appendYAML}
	w.block(n, 0)
	return w.b
}

func writeJSON(n *node) []byte {
	w := &writer{quote: appendJSON, json: true}
	w.broken(n, 0)
	return append(w.b, '\n')
}

func (w *writer) write(s string) { w.b = append(w.b, s...) }

// label writes what stands before the item i of a list or mapping: its key and a colon, or nothing in a list.
func (w *writer) label(n *node, i int) {
	switch {
	case n.kind != mapNode:
		return
	case n.keys[i].word && !w.json:
		w.write(n.keys[i].text)
	default:
		w.b = w.quote(w.b, n.keys[i].text)
	}
	w.write(": ")
}

// brackets returns what stands around the items of a list or mapping.
func brackets(n *node) (open, end string) {
	if n.kind == mapNode {
		return "{", "}"
	}
	return "[", "]"
}

// oneLine writes a node as one line of text.
func (w *writer) oneLine(n *node) {
	switch n.kind {
	case nullNode:
		w.write("null")
	case textNode:
		w.b = w.quote(w.b, n.text)
	case listNode, mapNode:
		open, end := brackets(n)
		w.write(open)
		for i, item := range n.items {
			if i > 0 {
				w.write(", ")
			}
			w.label(n, i)
			w.oneLine(item)
		}
		w.write(end)
	default:
		w.write(n.text)
	}
}

// fits writes n as one line and returns true, unless n must be written on several lines. used is the number of bytes that precede n on its first
// line.
func (w *writer) fits(n *node, used int) bool {
	if w.mustBreak(n) {
		return false
	}
	start := len(w.b)
	w.oneLine(n)
	if len(n.items) > 0 && n.layout != line && (w.json || n.kind == mapNode) && used+len(w.b)-start > width {
		w.b = w.b[:start]
		return false
	}
	return true
}

// mustBreak reports whether a node is written on several lines even if it is short. This is so if the node, or a node
// inside it, has the layout called lines.
func (w *writer) mustBreak(n *node) bool {
	if n.layout == line || len(n.items) == 0 {
		return false
	}
	return n.layout == lines || slices.ContainsFunc(n.items, w.mustBreak)
}

// block writes a YAML mapping or list with one item on each line.
func (w *writer) block(n *node, indent int) {
	for i, item := range n.items {
		start := len(w.b)
		w.write(strings.Repeat(" ", indent))
		w.label(n, i)
		switch {
		case n.kind == listNode:
			w.write("- ")
			w.oneLine(item)
		case !w.fits(item, len(w.b)-start):
			w.b[len(w.b)-1] = '\n' // in place of the space after the colon
			w.block(item, indent+2)
			continue
		}
		w.write("\n")
	}
}

// broken writes a node as JSON, on several lines if necessary.
func (w *writer) broken(n *node, indent int) {
	if w.fits(n, indent) {
		return
	}
	open, end := brackets(n)
	pad := "\n" + strings.Repeat(" ", indent+2)
	w.write(open)
	for i, item := range n.items {
		if i > 0 {
			w.write(",")
		}
		w.write(pad)
		w.label(n, i)
		w.broken(item, indent+2)
	}
	w.write(pad[:1+indent] + end)
}

// plainYAML matches strings that need no quotes in YAML, not even inside of [] and {}. The exceptions are in notPlain.
var plainYAML = regexp.MustCompile(`^[A-Za-z_$/][A-Za-z0-9_$@./:()*+-]*( [A-Za-z0-9_$./()][A-Za-z0-9_$@./:()*+-]*)*$`)

// notPlain matches strings that need quotes although plainYAML matches them: words such as "no", which some YAML parsers
// do not read as a string, and strings with a colon that would end a key.
var notPlain = regexp.MustCompile(`^(?i:yes|no|on|off|true|false|null|nan|inf|infinity)$|:( |$)`)

func appendYAML(b []byte, s string) []byte {
	if plainYAML.MatchString(s) && !notPlain.MatchString(s) {
		return append(b, s...)
	}
	return append(b, strings.ReplaceAll(strconv.Quote(s), "\ufffd", `\ufffd`)...) // YAML has the escapes of Go
}

func appendJSON(b []byte, s string) []byte {
	if !strings.ContainsFunc(s, func(r rune) bool { return r < ' ' || r > '~' || r == '"' || r == '\\' }) { // nearly all are names
		return append(append(append(b, '"'), s...), '"')
	}
	out := bytes.NewBuffer(b)
	enc := json.NewEncoder(out)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(s); err != nil {
		panic(err) // cannot happen: every string has a JSON form
	}
	return bytes.TrimSuffix(out.Bytes(), []byte("\n"))
}
