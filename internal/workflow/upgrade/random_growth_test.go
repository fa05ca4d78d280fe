// This file applies edits to random programs. None of these edits can affect a process.

package upgrade

import (
	"fmt"
	"strings"
)

// A growth counts how often each kind of declaration has been added, reworded or renamed.
type growth struct{ packages, fields, constants, texts, names int }

// grown holds the declarations that a growth edits. The words in capitals are placeholders.
const grown = `
type event interface{ Kind() int }
func Kinds() (n int) { for _, e := range []event{EVENTS} { n += e.Kind() }; return n }
type status int
const (fresh status = iota; paid CONSTANTS)
var statusNames = []string{"fresh", "paid" NAMES}
func (s status) String() string { return statusNames[s] }
var errHuge = errors.New("huge TEXT")
func validate(n int) error {
	if n < 0 { return fmt.Errorf("negative TEXT: %d", n) }
	if n > 1000 { return errHuge }
	return nil
}
type RECEIPT struct{ n int }
func (j *Job) record(l int, r RECEIPT) { j.add(l, 0, r.n) }
`

// Each process runs usesGrown first, and holdsGrown last.
const (
	usesGrown = "if validate(x′) != nil {\npanic(`TEXT`)\n}\nvar e′ event = events0.Opened{}\n" +
		"r′ := RECEIPT{len(status(x′ % 2).String())}\nj.record(l, r′)\n"
	holdsGrown = "r′.n += e′.Kind()\nj.record(l, r′)\n"
)

// growths returns one growth for each version. Each kind of edit occurs in at least one version.
func (g *generator) growths(versions int) []growth {
	list := make([]growth, versions)
	for kind := range 5 {
		certain, count := 1+g.IntN(versions-1), 0
		for v := 1; v < versions; v++ {
			if v == certain || g.IntN(2) == 0 {
				count++
			}
			x := &list[v]
			*[]*int{&x.packages, &x.fields, &x.constants, &x.texts, &x.names}[kind] = count
		}
	}
	return list
}

// eventsFolder returns the folder of the nth package named events. Packages with a higher n sort
// first, and so are imported first.
func eventsFolder(n int) string { return fmt.Sprintf("team%d/events", 9-n) }

func eventsSource(n int) string {
	return fmt.Sprintf("package events\ntype Opened struct{}\nfunc (Opened) Kind() int { return %d }\n", n)
}

// apply appends grown to the source of a program, and fills in the placeholders.
func (x growth) apply(source string) string {
	each := func(n int, format string) (text string) {
		for i := range n {
			text += fmt.Sprintf(format, i)
		}
		return text
	}
	imports := ""
	for i := range x.packages + 1 {
		imports += fmt.Sprintf("; events%d %q", i, randomModule+"/"+eventsFolder(i))
	}
	return strings.NewReplacer(
		"IMPORTS", imports,
		"EVENTS", each(x.packages+1, "events%d.Opened{},"),
		"FIELDS", each(x.fields, "; added%d int"),
		"CONSTANTS", each(x.constants, "; added%d"),
		"NAMES", each(x.constants, `, "added %d"`),
		"TEXT", fmt.Sprint(x.texts),
		"RECEIPT", fmt.Sprint("receipt", x.names),
	).Replace(source + grown)
}
