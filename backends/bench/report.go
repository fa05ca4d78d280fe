// This file defines and writes the report.

package bench

import (
	"encoding/json"
	"fmt"
	"io"
	"math"
	"runtime"
	"strings"
	"unicode/utf8"

	"github.com/stateful-entities/sfc/backends/bench/plan"
)

// A Report is the result of a benchmark.
type Report struct {
	Version   int        `json:"version"` // of the report's format
	Plan      plan.Plan  `json:"plan"`
	Machine   Machine    `json:"machine"`
	Rows      []Row      `json:"rows,omitempty"`
	Overhead  []Overhead `json:"overhead,omitempty"`
	Growth    []Growth   `json:"growth,omitempty"`
	Points    []Point    `json:"points,omitempty"` // of the paper's figures
	Pipelines []Pipeline `json:"pipelines,omitempty"`

	costs       []cost
	warmups     []string
	serialShare float64 // of the suite parallel
}

// Machine describes the machine that ran the benchmark.
type Machine struct {
	OS   string `json:"os"`
	Arch string `json:"arch"`
	CPUs int    `json:"cpus"` // available to the process
	Go   string `json:"go"`
}

// A Row is the result of one comparison: what was measured, its baseline, and the ratio of the two.
type Row struct {
	Way      string  `json:"way"`
	Workload string  `json:"workload"`
	Keys     string  `json:"keys"`
	Clients  int     `json:"clients"`
	Rate     float64 `json:"rate,omitempty"` // requests per second of an open loop
	Measured Side    `json:"measured"`
	Baseline Side    `json:"baseline"` // zero if there is none, and so are the ratios
	Of       string  `json:"of"`       // what Ratio compares: throughput or p50
	Ratio    float64 `json:"ratio"`    // median over all rounds of the measured side, divided by that of the baseline
	Least    float64 `json:"least"`    // least ratio of a single round
	Greatest float64 `json:"greatest"` // greatest ratio of a single round
	Aim      *Aim    `json:"aim,omitempty"`
	Met      bool    `json:"met"` // whether the aim, if any, is met
}

// A Side contains the results of one side of a row. Times are in microseconds. Unless a field says otherwise, its value
// is the median over all rounds.
type Side struct {
	Name      string  `json:"name"`
	PerSecond float64 `json:"per_second"`
	P50       float64 `json:"p50"`
	P99       float64 `json:"p99"`
	P999      float64 `json:"p999"`
	CPU       float64 `json:"cpu"`      // processor time per request, of clients, program and engines; 0 if not known
	Group     float64 `json:"group"`    // average number of requests per commit; 0 without groups
	Requests  int64   `json:"requests"` // in all rounds
	Aborted   int64   `json:"aborted"`  // transfers without sufficient funds; included in Requests
	Late      int64   `json:"late"`     // requests that an open loop could not start
}

// Values of Row.Of and Aim.Of.
const (
	Throughput = "throughput"
	Median     = "p50"
)

// An Aim is the expected result of a row. Exactly one of the fields AtLeast, AtMost and Within is set.
type Aim struct {
	Of      string  `json:"of"`
	AtLeast float64 `json:"at_least,omitempty"`
	AtMost  float64 `json:"at_most,omitempty"`
	Within  float64 `json:"within,omitempty"` // limit for the measured side itself, regardless of the baseline
}

// met reports whether a row meets the aim. measured is the result of the measured side, and ratio is that result
// divided by the result of the baseline.
func (a Aim) met(ratio, measured float64) bool {
	switch {
	case a.Within > 0:
		return measured <= a.Within
	case a.AtMost > 0:
		return ratio <= a.AtMost
	}
	return ratio >= a.AtLeast
}

func (a Aim) String() string {
	switch {
	case a.Within > 0:
		return "p50 ≤ " + duration(a.Within)
	case a.AtMost > 0:
		return fmt.Sprintf("≤ %.2f", a.AtMost)
	}
	return fmt.Sprintf("≥ %.2f", a.AtLeast)
}

func newReport(p plan.Plan) *Report {
	p.Data, p.Profile, p.Plot, p.Programs = "", "", "", nil // paths on the machine are private
	return &Report{
		Version: 1, Plan: p,
		Machine: Machine{runtime.GOOS, runtime.GOARCH, runtime.GOMAXPROCS(0), runtime.Version()},
	}
}

// write writes the report as text with Markdown tables, or as JSON.
func (r *Report) write(w io.Writer, format string) error {
	if format == "json" {
		e := json.NewEncoder(w)
		e.SetEscapeHTML(false)
		e.SetIndent("", "  ")
		return e.Encode(struct {
			*Report
			Costs   []cost   `json:"costs,omitempty"`
			Warmups []string `json:"warmups,omitempty"`
			Serial  float64  `json:"serial_share,omitempty"`
		}{r, r.costs, r.warmups, r.serialShare})
	}
	_, err := io.WriteString(w, r.text())
	return err
}

func (r *Report) text() string {
	var b strings.Builder
	b.WriteString(r.Plan.Command + "\n")
	if r.Plan.Suite != plan.Growth { // it has no accounts
		fmt.Fprintf(&b, "%d accounts of 10 fields of %d bytes, ", r.Plan.Accounts, r.Plan.Field)
	}
	if fmt.Fprintf(&b, "%d rounds", r.Plan.Rounds); r.Plan.Suite != plan.Pipelines { // a pipeline runs to its end
		fmt.Fprintf(&b, " of %v each", r.Plan.Duration)
	}
	fmt.Fprintf(&b, ", seed %d; %s on %s/%s, %d CPUs\n", r.Plan.Seed, r.Machine.Go, r.Machine.OS, r.Machine.Arch, r.Machine.CPUs)
	for _, note := range r.warmups {
		b.WriteString(note + "\n")
	}
	if len(r.Rows) > 0 {
		rows := [][]string{{"measured", "requests/s", "p50", "p99", "CPU", "baseline", "requests/s", "p50", "CPU", "groups", "ratio", "rounds", "aim", ""}}
		for _, row := range r.Rows {
			rows = append(rows, row.cells())
		}
		b.WriteString("\n" + table(rows))
	}
	if r.serialShare > 0 {
		b.WriteString("\n" + serialShareText(r.serialShare))
	}
	if len(r.Overhead) > 0 {
		rows := [][]string{{"state", "request", "splitting", "instrumentation", "codec", "storage", "rest", "splitting + instrumentation", "aim", ""}}
		for _, row := range r.Overhead {
			rows = append(rows, row.cells())
		}
		b.WriteString("\n" + table(rows))
	}
	if len(r.Growth) > 0 {
		rows := [][]string{{"elements", "append", "change an entry", "read an element", "append with a list", "change through a pointer", "aim", ""}}
		for _, row := range r.Growth {
			rows = append(rows, row.cells(r.Growth[0]))
		}
		b.WriteString("\n" + table(rows))
	}
	if len(r.Pipelines) > 0 {
		rows := [][]string{{"input", "requests", "time", "memory", "hand-written", "memory", "ratio", "rounds", "aim", ""}}
		for _, row := range r.Pipelines {
			rows = append(rows, row.cells())
		}
		b.WriteString("\n" + table(rows))
	}
	if len(r.Points) > 0 {
		b.WriteString("\n" + r.figuresText())
	}
	if len(r.costs) > 0 {
		b.WriteString("\n" + costTable(r.costs))
	}
	return b.String()
}

func (r Row) cells() []string {
	m, base := r.Measured, r.Baseline
	aim, met := "", ""
	if r.Aim != nil {
		aim, met = r.Aim.String(), "missed"
		if r.Met {
			met = "met"
		}
	}
	ratio := fmt.Sprintf("%.2f", r.Ratio)
	if r.Of == Median {
		ratio += " of p50"
	}
	if m.Late > 0 {
		met = fmt.Sprintf("cannot keep up: %d never began", m.Late)
	}
	groups := "" // measured / baseline
	if m.Group > 0 && base.Group > 0 {
		groups = fmt.Sprintf("%.0f / %.0f", m.Group, base.Group)
	} else if m.Group > 0 {
		groups = fmt.Sprintf("%.0f", m.Group)
	}
	cells := []string{
		r.title(), count(m.PerSecond), duration(m.P50), duration(m.P99), duration(m.CPU),
		base.Name, count(base.PerSecond), duration(base.P50), duration(base.CPU), groups,
		ratio, fmt.Sprintf("%.2f–%.2f", r.Least, r.Greatest), aim, met,
	}
	if base == (Side{}) {
		clear(cells[5:12]) // from the baseline to the rounds
	}
	return cells
}

// count formats a number with spaces between groups of three digits.
func count(v float64) string {
	s := fmt.Sprintf("%.0f", v)
	for i := len(s) - 3; i > 0; i -= 3 {
		s = s[:i] + " " + s[i:]
	}
	return s
}

// duration formats a time in microseconds with a suitable unit and three digits.
func duration(us float64) string {
	unit := "µs"
	switch {
	case math.Abs(us) >= 1e6:
		us, unit = us/1e6, "s"
	case math.Abs(us) >= 1e3:
		us, unit = us/1e3, "ms"
	}
	switch a := math.Abs(us); {
	case a >= 100:
		return fmt.Sprintf("%.0f %s", us, unit)
	case a >= 10:
		return fmt.Sprintf("%.1f %s", us, unit)
	}
	return fmt.Sprintf("%.2f %s", us, unit)
}

// table formats rows as a Markdown table with aligned columns. The first row is the header.
func table(rows [][]string) string {
	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, cell := range row {
			widths[i] = max(widths[i], utf8.RuneCountInString(cell))
		}
	}
	var b strings.Builder
	for n, row := range rows {
		for i, cell := range row {
			b.WriteString("| " + cell + strings.Repeat(" ", widths[i]-utf8.RuneCountInString(cell)+1))
		}
		b.WriteString("|\n")
		if n > 0 {
			continue
		}
		for _, width := range widths {
			b.WriteString("|" + strings.Repeat("-", width+2))
		}
		b.WriteString("|\n")
	}
	return b.String()
}
