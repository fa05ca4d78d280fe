// This file defines diagnostics, and lists of them that are errors.

// Package diag defines the errors and warnings that sfc reports about a program. A [Diagnostic] has a code, a
// position, a message, and advice on how to fix the problem.
//
// A phase of the compiler adds all its diagnostics to a [List] and returns [List.Err]. [Write] prints a list in one
// of three formats: with source lines for people at a terminal, as `file:line:col: message (SF1206)` for editors and
// logs, and as JSON for programs. Each code is listed in [Codes] and has a long explanation ([Explain]).
package diag

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// A Position is a place in a source file. Line, Col and EndCol count from 1, the columns in bytes. EndCol is the
// first column after the marked text, on the same line. Zero means unknown.
type Position struct {
	File   string `json:"file,omitempty"`
	Line   int    `json:"line,omitempty"`
	Col    int    `json:"col,omitempty"`
	EndCol int    `json:"endCol,omitempty"`
}

// String returns file:line:col, without the parts that are unknown.
func (p Position) String() string {
	var parts []string
	if p.File != "" {
		parts = append(parts, p.File)
	}
	for _, n := range []int{p.Line, p.Col} {
		if p.Line > 0 && n > 0 {
			parts = append(parts, strconv.Itoa(n))
		}
	}
	return strings.Join(parts, ":")
}

// A Related is another place in the source that helps to explain a diagnostic, such as a call on the way to the
// problem.
type Related struct {
	Pos     Position `json:"pos"`
	Message string   `json:"message"`
}

// A Diagnostic is an error or a warning. Message is in lower case, has no full stop, and can be understood without
// the source line. Each element of Help is one way to fix the problem.
type Diagnostic struct {
	Code    string    `json:"code"`
	Warning bool      `json:"warning,omitempty"` // does not prevent compilation
	Pos     Position  `json:"pos"`
	Message string    `json:"message"`
	Related []Related `json:"related,omitempty"`
	Help    []string  `json:"help,omitempty"`

	usual bool // Help is the default advice of the code
}

// New returns an error diagnostic with the default advice of its code, if there is any.
func New(code string, pos Position, format string, args ...any) *Diagnostic {
	d := &Diagnostic{Code: code, Pos: pos, Message: fmt.Sprintf(format, args...)}
	if help := find(code).Help; help != "" {
		d.Help, d.usual = []string{help}, true
	}
	return d
}

// WithRelated adds a related place, with a message, to d and returns d.
func (d *Diagnostic) WithRelated(pos Position, format string, args ...any) *Diagnostic {
	d.Related = append(d.Related, Related{Pos: pos, Message: fmt.Sprintf(format, args...)})
	return d
}

// WithHelp adds advice and returns d. The first call replaces the default advice of the code.
func (d *Diagnostic) WithHelp(format string, args ...any) *Diagnostic {
	if d.usual {
		d.Help, d.usual = nil, false
	}
	d.Help = append(d.Help, fmt.Sprintf(format, args...))
	return d
}

// AsWarning makes d a warning and returns it.
func (d *Diagnostic) AsWarning() *Diagnostic {
	d.Warning = true
	return d
}

// Error returns the diagnostic in one line: file:line:col: message (SF1206).
func (d *Diagnostic) Error() string {
	s := d.Message + " (" + d.Code + ")"
	if d.Warning {
		s = "warning: " + s
	}
	if p := d.Pos.String(); p != "" {
		s = p + ": " + s
	}
	return s
}

// A List is a list of diagnostics. It implements error, but a function should return [List.Err], since a list of
// warnings is not an error.
type List []*Diagnostic

// Add appends diagnostics to the list. It skips a diagnostic if the list has one with the same code at the same known
// position.
func (l *List) Add(ds ...*Diagnostic) {
	for _, d := range ds {
		if !l.has(d) {
			*l = append(*l, d)
		}
	}
}

func (l *List) has(d *Diagnostic) bool {
	return slices.ContainsFunc(*l, func(e *Diagnostic) bool { return e.Code == d.Code && e.Pos == d.Pos && d.Pos != Position{} })
}

// Sort sorts the list by file, line, column and code.
func (l List) Sort() {
	slices.SortStableFunc(l, func(a, b *Diagnostic) int {
		return cmp.Or(
			strings.Compare(a.Pos.File, b.Pos.File),
			cmp.Compare(a.Pos.Line, b.Pos.Line),
			cmp.Compare(a.Pos.Col, b.Pos.Col),
			strings.Compare(a.Code, b.Code),
		)
	})
}

// Refused reports whether the list contains an error.
func (l List) Refused() bool {
	return slices.ContainsFunc(l, func(d *Diagnostic) bool { return !d.Warning })
}

// Err sorts the list and returns it if it contains an error. Otherwise it returns nil.
func (l List) Err() error {
	if !l.Refused() {
		return nil
	}
	l.Sort()
	return l
}

// Error returns the diagnostics, one on each line.
func (l List) Error() string {
	lines := make([]string, len(l))
	for i, d := range l {
		lines[i] = d.Error()
	}
	return strings.Join(lines, "\n")
}

// Of returns the diagnostics that err contains. If err contains none, Of returns a diagnostic with the code SF9001 and
// the text of err. If err is nil, it returns nil.
func Of(err error) List {
	if err == nil {
		return nil
	}
	if l, ok := errors.AsType[List](err); ok {
		return l
	}
	if d, ok := errors.AsType[*Diagnostic](err); ok {
		return List{d}
	}
	return List{New("SF9001", Position{}, "%v", err)}
}
