// This file implements the command ps show.

package main

import (
	"cmp"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/internal/base/progress"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/project/calls"
)

// longestShown is the number of characters that ps show prints of arguments and results.
const longestShown = 400

func showProcess(c *cli.Context, client *calls.Client, id uint64) (api.Answer, error) {
	d, a, err := client.ShowProcess(c.Context, id)
	switch {
	case err != nil || a.Code != "":
		return a, err
	case c.String("format") == "json":
		return a, writeJSON(c.App.Writer, d)
	}
	w := dumpWriter{c.App.Writer}
	w.summary(&d)
	if d.Code != "" && len(d.Goroutines) > 0 {
		w.line("  a retry continues from here; only a restart repeats an outside call that has returned, even with an error:")
	}
	for i, g := range d.Goroutines {
		w.goroutine(i+1, g, d.Code != "")
	}
	if len(d.History) > 0 {
		w.line("")
		w.line("history%s:", ifSet(", without %d earlier steps", d.Omitted))
	}
	for _, e := range d.History {
		w.event(e)
	}
	w.line("")
	return a, nil
}

type dumpWriter struct{ io.Writer }

// line writes a line, with escapes for the characters that a terminal would interpret.
func (w dumpWriter) line(format string, args ...any) {
	var b strings.Builder
	for _, r := range fmt.Sprintf(format, args...) {
		if unicode.IsGraphic(r) {
			b.WriteRune(r)
		} else {
			b.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		}
	}
	fmt.Fprintln(w, b.String())
}

// ifSet formats x, unless it is zero.
func ifSet[T comparable](format string, x T) string {
	if x == *new(T) {
		return ""
	}
	return fmt.Sprintf(format, x)
}

func moment(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339)
}

func (w dumpWriter) summary(d *api.Dump) {
	if d.Dropped {
		d.State = "dropped"
	}
	w.line("process %d [%s]: %s%s%s", d.ID, d.State, d.Method, ifSet(" of %s", d.Entity), ifSet(" (old code of version %d)", d.OldVersion))
	hidden, problem := "", "failure"
	if d.Code == "" {
		problem = "last error"
	}
	if !d.Variables {
		hidden = "not shown: the token lacks the scope for states, or the entity is internal"
	}
	for _, x := range [][2]string{
		{"arguments", progress.Shorten(string(d.Arguments), longestShown)},
		{"started", moment(d.Started) + ifSet(" by request %s", d.Request) + ifSet(" by process %d", d.Parent)},
		{"caller", d.Caller}, {"due", moment(d.Until)}, {"ended", moment(d.Ended)},
		{"result", progress.Shorten(string(d.Result), longestShown)}, {"error", d.Error},
		{problem, ifSet("%s: ", d.Code) + d.Detail + ifSet(" (%s)", d.At)},
		{"goroutines", ifSet("unreadable: %s", d.Unreadable)}, {"variables", hidden},
	} {
		if x[1] != "" {
			w.line("  %s: %s", x[0], x[1])
		}
	}
}

func (w dumpWriter) goroutine(n int, g api.Goroutine, failed bool) {
	wait := cmp.Or(g.Waits, &api.Wait{Kind: "runnable"})
	if failed && g.Waits == nil {
		wait.Kind = "stopped"
	}
	w.line("")
	w.line("goroutine %d [%s%s%s]:", n, wait.Kind, ifSet(", until %s", moment(wait.Until)), ifSet(", failed attempts: %d", wait.Attempts))
	if wait.Source != "" && len(wait.Cases) == 0 {
		w.line("  %s", wait.Source)
	}
	for _, c := range wait.Cases {
		w.line("  case %s%s", c.Source, ifSet("  // at %s", moment(c.Until)))
	}
	if w.variables(wait.Arguments); wait.Last != "" {
		w.line("      last error: %s", wait.Last)
	}
	for _, f := range g.Frames {
		w.line("  in %s at %s", f.Function, f.At)
		w.variables(f.Variables)
	}
}

func (w dumpWriter) variables(list []api.Variable) {
	for _, v := range list {
		w.line("      %s = %s", v.Name, v.Value)
	}
}

func (w dumpWriter) event(e api.Event) {
	details := ""
	if !e.Since.IsZero() {
		details = " after " + e.Time.Sub(e.Since).Round(time.Millisecond).String()
	}
	if e.Attempts > 1 || e.Last != "" {
		details += fmt.Sprintf(", attempts: %d", e.Attempts)
	}
	if e.Last != e.Error {
		details += ifSet(" (%s)", e.Last)
	}
	w.line("  %s  %s%s%s%s%s%s", e.Time.UTC().Format("2006-01-02T15:04:05.000Z"), e.Kind, ifSet(" %s", e.Function), ifSet(" on %s", e.Entity), ifSet(" at %s", e.At), details, ifSet(": %s", e.Error))
}
