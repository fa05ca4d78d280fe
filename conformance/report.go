// This file creates the report of a run, as YAML and as an HTML page.

package conformance

import (
	"bytes"
	_ "embed"
	"html/template"
	"runtime"
	"strings"
	"time"

	"gopkg.in/yaml.v3"

	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/ir"
)

// ReportSchema identifies the format of the report. Fields may be added to it; other changes require a new name.
const ReportSchema = "sfc/conformance/v1"

// A Report contains the results of a run and how to repeat it.
type Report struct {
	Schema   string       `yaml:"schema"` // ReportSchema
	Target   string       `yaml:"target"`
	Features []string     `yaml:"features,flow"` // features of the target
	Command  string       `yaml:"command"`       // repeats the run
	Versions Versions     `yaml:"versions"`
	Seed     int64        `yaml:"seed"`
	Effort   float64      `yaml:"effort"` // factor for the amount of work; 1 is normal
	Began    time.Time    `yaml:"began"`
	Took     float64      `yaml:"seconds"`
	Core     Summary      `yaml:"core"`
	Extended Summary      `yaml:"extended"`
	Results  []TestResult `yaml:"results"`
}

// Versions are the versions of everything that a run depends on.
type Versions struct {
	Tool    string `yaml:"sfc"`
	Go      string `yaml:"go"`
	System  string `yaml:"system"`  // os/arch
	Program string `yaml:"program"` // hash of the suite's application
}

// A Summary counts the results of one set of tests.
type Summary struct {
	Passed  int `yaml:"passed"`
	Failed  int `yaml:"failed"`
	Skipped int `yaml:"skipped"`
}

// A TestResult is the result of one test.
type TestResult struct {
	Name    string   `yaml:"name"`
	Promise Promise  `yaml:"promise"`
	Set     Set      `yaml:"set"`
	Says    string   `yaml:"says"`
	Needs   []string `yaml:"needs,omitempty,flow"` // required features and abilities
	Outcome Outcome  `yaml:"outcome"`
	Reason  string   `yaml:"reason,omitempty"` // why it was skipped
	Took    float64  `yaml:"seconds"`
	Log     string   `yaml:"log,omitempty"` // of a failed test
}

func newReport(target Target, o Options) *Report {
	r := &Report{
		Schema: ReportSchema, Target: target.Name(), Command: o.Command, Seed: o.Seed, Effort: o.Effort, Began: time.Now().UTC(),
		Versions: Versions{Tool: module.Version(), Go: runtime.Version(), System: runtime.GOOS + "/" + runtime.GOARCH},
	}
	for _, f := range target.Features() {
		r.Features = append(r.Features, string(f))
	}
	return r
}

func (r *Report) add(test Test, result Result) {
	one := TestResult{
		Name: test.Name, Promise: test.Promise, Set: test.Set, Says: test.Says,
		Outcome: result.Outcome, Reason: result.Reason, Took: result.Took.Seconds(),
	}
	for _, f := range test.Needs {
		one.Needs = append(one.Needs, string(f))
	}
	for _, a := range test.Able {
		one.Needs = append(one.Needs, string(a))
	}
	if result.Outcome == Failed {
		one.Log = strings.ToValidUTF8(result.Log, "�")
	}
	r.Results = append(r.Results, one)
	sum := &r.Core
	if test.Set == Extended {
		sum = &r.Extended
	}
	switch result.Outcome {
	case Passed:
		sum.Passed++
	case Failed:
		sum.Failed++
	case Skipped:
		sum.Skipped++
	}
}

func (r *Report) end() { r.Took = time.Since(r.Began).Seconds() }

// Passed reports whether no test failed.
func (r *Report) Passed() bool { return r.Core.Failed+r.Extended.Failed == 0 }

// complete compiles the suite's application and sets its hash in the report.
func (r *Report) complete() error {
	if r.Versions.Program != "" {
		return nil
	}
	p, err := CompileApp()
	if err != nil {
		return err
	}
	r.Versions.Program = ir.Hash(p)
	return nil
}

// YAML returns the report as YAML.
func (r *Report) YAML() ([]byte, error) {
	if err := r.complete(); err != nil {
		return nil, err
	}
	var b bytes.Buffer
	e := yaml.NewEncoder(&b)
	e.SetIndent(2)
	if err := e.Encode(r); err != nil {
		return nil, err
	}
	return b.Bytes(), e.Close()
}

//go:embed report.html
var reportPage string

// HTML returns the report as a self-contained HTML page.
func (r *Report) HTML() ([]byte, error) {
	if err := r.complete(); err != nil {
		return nil, err
	}
	page, err := template.New("report").Parse(reportPage)
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	err = page.Execute(&b, r)
	return b.Bytes(), err
}

// A Group contains the results for one promise.
type Group struct {
	Promise Promise
	Results []TestResult
}

// Groups returns the results by promise, in the order of the run.
func (r *Report) Groups() []*Group {
	var groups []*Group
	at := map[Promise]*Group{}
	for _, x := range r.Results {
		if at[x.Promise] == nil {
			at[x.Promise] = &Group{Promise: x.Promise}
			groups = append(groups, at[x.Promise])
		}
		at[x.Promise].Results = append(at[x.Promise].Results, x)
	}
	return groups
}

// Count returns the number of results with the outcome o.
func (g *Group) Count(o Outcome) (n int) {
	for _, x := range g.Results {
		if x.Outcome == o {
			n++
		}
	}
	return n
}
