// This file prints diagnostics.

package diag

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"unicode/utf8"
)

// A Format is an output format of [Write].
type Format uint8

// The output formats.
const (
	Plain Format = iota // one line for each diagnostic, and indented lines for related places and help
	Boxed               // with source lines
	JSON
	SARIF
)

// Options control the output of [Write].
type Options struct {
	Format Format
	Color  bool
	Base   string                            // files below this folder are shown relative to it
	Read   func(file string) ([]byte, error) // reads source files; nil means os.ReadFile
}

// Terminal returns the options for output to f. The format is Boxed if f is a terminal, and Plain otherwise. Output to a
// terminal has colours unless NO_COLOR is set.
func Terminal(f *os.File) Options {
	info, err := f.Stat()
	if err != nil || info.Mode()&os.ModeCharDevice == 0 {
		return Options{Format: Plain}
	}
	return Options{Format: Boxed, Color: os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"}
}

// Write prints the diagnostics, sorted by position.
func Write(w io.Writer, l List, o Options) error {
	l = append(List(nil), l...)
	l.Sort()
	p := &printer{Options: o, lines: map[string][]string{}}
	switch o.Format {
	case JSON:
		return p.json(w, l)
	case SARIF:
		return p.sarif(w, l)
	case Boxed:
		for _, d := range l {
			p.boxed(d)
		}
		p.summary(l)
	default:
		for _, d := range l {
			p.plain(d)
		}
	}
	_, err := w.Write(p.out.Bytes())
	return err
}

type printer struct {
	Options
	out   bytes.Buffer
	lines map[string][]string // source lines by file; nil if the file cannot be read
}

func (p *printer) json(w io.Writer, l List) error {
	shown := make([]Diagnostic, len(l))
	for i, d := range l {
		shown[i] = *d
		shown[i].Pos = p.rel(d.Pos)
		shown[i].Related = append([]Related(nil), d.Related...)
		for j := range shown[i].Related {
			shown[i].Related[j].Pos = p.rel(shown[i].Related[j].Pos)
		}
	}
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	return enc.Encode(struct {
		Diagnostics []Diagnostic `json:"diagnostics"`
	}{shown})
}

func (p *printer) plain(d *Diagnostic) {
	shown := *d
	shown.Pos = p.rel(d.Pos)
	fmt.Fprintln(&p.out, shown.Error())
	for _, r := range d.Related {
		fmt.Fprintf(&p.out, "\t%s\n", p.line(r))
	}
	for _, h := range d.Help {
		fmt.Fprintf(&p.out, "\thelp: %s\n", h)
	}
}

// line returns a related place as one line.
func (p *printer) line(r Related) string {
	if at := p.rel(r.Pos).String(); at != "" {
		return at + ": " + r.Message
	}
	return r.Message
}

// boxed prints a diagnostic in the style of rustc: the message, the position, the source line with a mark, the
// related places in the same way, and the help.
func (p *printer) boxed(d *Diagnostic) {
	kind, color := "error", red
	if d.Warning {
		kind, color = "warning", yellow
	}
	fmt.Fprintf(&p.out, "%s: %s\n", p.paint(color, kind+"["+d.Code+"]"), p.paint(bold, d.Message))
	width := p.gutter(d)
	if d.Pos.File != "" {
		fmt.Fprintf(&p.out, "%*s%s %s\n", width, "", p.paint(blue, "-->"), p.rel(d.Pos))
		p.snippet(d.Pos, width, color, "")
	}
	for _, r := range d.Related {
		if !p.snippetOf(d, r, width) {
			fmt.Fprintf(&p.out, "%*s %s %s\n", width, "", p.paint(blue, "="), p.line(r))
		}
	}
	for _, h := range d.Help {
		fmt.Fprintf(&p.out, "%s: %s\n", p.paint(green, "help"), h)
	}
	p.out.WriteByte('\n')
}

// snippetOf prints a related place with its source line. It returns false if there is no source line.
func (p *printer) snippetOf(d *Diagnostic, r Related, width int) bool {
	if p.source(r.Pos) == "" {
		return false
	}
	if r.Pos.File != d.Pos.File {
		fmt.Fprintf(&p.out, "%*s%s %s\n", width, "", p.paint(blue, ":::"), p.rel(r.Pos))
	}
	p.snippet(r.Pos, width, blue, r.Message)
	return true
}

// snippet prints the source line of pos and marks its columns in the next line, followed by a note.
func (p *printer) snippet(pos Position, width int, color, note string) {
	line := p.source(pos)
	if line == "" {
		return
	}
	bar := p.paint(blue, "|")
	fmt.Fprintf(&p.out, "%s %s %s\n", p.paint(blue, fmt.Sprintf("%*d", width, pos.Line)), bar, expand(line))
	from := min(max(pos.Col-1, 0), len(line))
	to := min(max(pos.EndCol-1, from+1), max(len(line), from+1))
	mark := "^"
	if note != "" {
		mark = "-"
	}
	marked := strings.Repeat(mark, max(1, utf8.RuneCountInString(expand(line[from:min(to, len(line))]))))
	if note != "" {
		marked += " " + note
	}
	fmt.Fprintf(&p.out, "%*s %s %s%s\n", width, "", bar, blank(expand(line[:from])), p.paint(color, marked))
}

func expand(s string) string { return strings.ReplaceAll(s, "\t", "    ") }

func blank(s string) string { return strings.Repeat(" ", utf8.RuneCountInString(s)) }

// gutter returns the number of digits in the largest line number of a diagnostic.
func (p *printer) gutter(d *Diagnostic) int {
	n := d.Pos.Line
	for _, r := range d.Related {
		n = max(n, r.Pos.Line)
	}
	return len(fmt.Sprint(n))
}

func (p *printer) summary(l List) {
	errs, code := 0, ""
	for _, d := range l {
		if !d.Warning {
			errs, code = errs+1, cmp.Or(code, d.Code)
		}
	}
	if errs == 0 {
		return
	}
	s := "s"
	if errs == 1 {
		s = ""
	}
	fmt.Fprintf(&p.out, "%d error%s; `sfc explain %s` says more\n", errs, s, code)
}

// source returns the source line of a position, or "" if it is not available.
func (p *printer) source(pos Position) string {
	if pos.File == "" || pos.Line <= 0 {
		return ""
	}
	lines, ok := p.lines[pos.File]
	if !ok {
		read := p.Read
		if read == nil {
			read = os.ReadFile
		}
		if text, err := read(pos.File); err == nil {
			lines = strings.Split(string(text), "\n")
		}
		p.lines[pos.File] = lines
	}
	if pos.Line > len(lines) {
		return ""
	}
	return strings.TrimRight(lines[pos.Line-1], "\r")
}

func (p *printer) rel(pos Position) Position {
	if p.Base == "" {
		return pos
	}
	if r, err := filepath.Rel(p.Base, pos.File); err == nil && filepath.IsLocal(r) {
		pos.File = r
	}
	return pos
}

const (
	bold   = "1"
	red    = "1;31"
	green  = "1;32"
	yellow = "1;33"
	blue   = "1;34"
)

func (p *printer) paint(color, s string) string {
	if !p.Color {
		return s
	}
	return "\x1b[" + color + "m" + s + "\x1b[0m"
}
