// This file writes the text of a generated file. Some lines belong to a line of the user's source, others are glue
// code that belongs to none. The //line directives make the difference.

package codegen

import (
	"bytes"
	"fmt"
	"go/format"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
)

// file is a generated file that is being written.
type file struct {
	name    string
	body    bytes.Buffer
	imports map[string]string // import path → identifier
	at      place             // position that the compiler assigns to the next line

	exact  bool  // for debuggers: lines whose position does not matter to panics get that of the last statement
	last   place // of that statement
	glue   place // of glue code; see body.prologue
	labels int   // number of labels so far
}

// place is a line in a user's file. The zero place means the generated file itself.
type place struct {
	file string
	line int
}

// glueLine marks the place of a //line directive that leads back to the generated file. The method restore replaces it,
// because the line numbers are known only after formatting.
const glueLine = "//line :1"

// lines writes lines of glue code, which belong to no line of the user's source.
func (f *file) lines(lines ...string) {
	f.move(f.glue)
	f.write(f.glue, lines...)
	if !f.exact { // only the first line of a function matters
		f.glue = place{}
	}
}

// linef formats and writes glue code.
func (f *file) linef(form string, args ...any) { f.lines(fmt.Sprintf(form, args...)) }

// write writes lines that all belong to the same place.
func (f *file) write(at place, lines ...string) {
	f.last = at
	for _, text := range lines {
		for _, line := range strings.Split(text, "\n") {
			if f.exact || !quiet(line) {
				f.move(at)
			}
			f.body.WriteString(line)
			f.body.WriteByte('\n')
			if f.at.file != "" {
				f.at.line++
			}
		}
	}
}

// quiet reports whether a line cannot panic and therefore needs no position.
func quiet(line string) bool {
	return line == "{" || line == "}" || line == "default:" || strings.HasPrefix(line, "f.pc = ") || strings.HasPrefix(line, "t.Free(") ||
		strings.HasPrefix(line, "case ") || line == "if steps--; steps < 0 {"
}

// same writes lines whose position does not matter, such as labels and jumps.
func (f *file) same(lines ...string) {
	for _, line := range lines {
		if strings.HasSuffix(line, ":") && !strings.HasPrefix(line, "case ") {
			f.labels, f.last = f.labels+1, place{}
		}
		if f.exact {
			f.move(f.last)
		}
		f.body.WriteString(line)
		f.body.WriteByte('\n')
		if f.at.file != "" {
			f.at.line++
		}
	}
}

// append appends the text of body, which must start with glue code.
func (f *file) append(body *file) {
	f.move(place{})
	f.body.Write(body.body.Bytes())
	f.at = body.at
}

// move writes a //line directive that assigns the next line to the given place. It omits the directive if the compiler
// would do so anyway.
func (f *file) move(at place) {
	if at.line == 0 {
		at = place{}
	}
	if f.at == at {
		return
	}
	if at.file == "" {
		f.body.WriteString(glueLine + "\n")
	} else {
		fmt.Fprintf(&f.body, "//line %s:%d\n", at.file, at.line)
	}
	f.at = at
}

// text returns the formatted file.
func (f *file) text(header, pkg string) ([]byte, error) {
	var b bytes.Buffer
	b.WriteString(header)
	fmt.Fprintf(&b, "\npackage %s\n\n", pkg)
	var library, others []string
	for _, p := range slices.Sorted(maps.Keys(f.imports)) {
		spec := fmt.Sprintf("%s %q", f.imports[p], p)
		if f.imports[p] == path.Base(p) {
			spec = strconv.Quote(p)
		}
		if strings.Contains(p, ".") {
			others = append(others, spec)
		} else {
			library = append(library, spec)
		}
	}
	if len(f.imports) > 0 {
		fmt.Fprintf(&b, "import (\n%s\n\n%s\n)\n\n", strings.Join(library, "\n"), strings.Join(others, "\n"))
	}
	b.Write(f.body.Bytes())
	out, err := format.Source(b.Bytes())
	if err != nil {
		return nil, fmt.Errorf("generated file %s does not parse: %w\n%s", f.name, err, numbered(b.Bytes()))
	}
	return f.restore(out), nil
}

// restore replaces each glueLine in the formatted text by a //line directive with the name and the line of the generated
// file.
func (f *file) restore(text []byte) []byte {
	lines := bytes.Split(text, []byte("\n"))
	for i, line := range lines {
		if string(bytes.TrimSpace(line)) == glueLine {
			lines[i] = []byte("//line " + f.name + ":" + strconv.Itoa(i+2))
		}
	}
	return bytes.Join(lines, []byte("\n"))
}

func numbered(text []byte) string {
	lines := strings.Split(string(text), "\n")
	for i := range lines {
		lines[i] = fmt.Sprintf("%4d %s", i+1, lines[i])
	}
	return strings.Join(lines, "\n")
}
