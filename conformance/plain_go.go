// This file contains the tests that compare results and states with those of plain Go. The scripts contain the
// expected results; go test checks that plain Go yields them.

package conformance

import (
	"bytes"
	"embed"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/internal/project/calls"
)

//go:embed cases
var caseFiles embed.FS

// CasesModule is the path of the module for the language cases.
const CasesModule = "cases"

// A Case is a small program that demonstrates one language feature, with requests to it.
type Case struct {
	Name   string            // such as calls/and_or; also its folder in the module
	Says   string            // the feature that it demonstrates
	Files  map[string]string // contents by path relative to the folder
	Script []*calls.Request
}

// Cases returns the language cases, sorted by name.
func Cases() ([]*Case, error) {
	var all []*Case
	err := fs.WalkDir(caseFiles, "cases", func(name string, d fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != ".txtar" {
			return err
		}
		text, err := fs.ReadFile(caseFiles, name)
		if err != nil {
			return err
		}
		c, err := readCase(strings.TrimSuffix(strings.TrimPrefix(name, "cases/"), ".txtar"), text)
		all = append(all, c)
		return err
	})
	return all, err
}

func readCase(name string, text []byte) (*Case, error) {
	archive := txtar.Parse(text)
	c := &Case{Name: name, Says: strings.Join(strings.Fields(string(archive.Comment)), " "), Files: map[string]string{}}
	for _, f := range archive.Files {
		if f.Name != "calls.txt" {
			c.Files[f.Name] = string(f.Data)
			continue
		}
		var err error
		if c.Script, err = calls.Parse(name+"/calls.txt", f.Data); err != nil {
			return nil, err
		}
	}
	if len(c.Script) == 0 {
		return nil, fmt.Errorf("case %s has no calls.txt", name)
	}
	return c, nil
}

// Answers contains the results of plain Go for the script of a case.
type Answers struct {
	// Requests has a result for each request: JSON, or `error CODE "message"`. It is empty if the result depends on
	// the time of the request. The messages of InvalidArgument and LimitExceeded are omitted, because they differ
	// from those of plain Go.
	Requests []string `json:"requests"`
	// States contains the final states by Type/key, without those that depend on the time of the requests.
	States map[string]json.RawMessage `json:"states"`
}

// answersFile is the file with the results of plain Go for all cases. To update it run
// SFC_UPDATE=1 go test ./conformance -run TestGenerated.
const answersFile = "cases/answers.json"

// readAnswers returns the contents of answersFile. Callers must not modify them.
var readAnswers = sync.OnceValues(func() (map[string]Answers, error) {
	text, err := caseFiles.ReadFile(answersFile)
	if err != nil {
		return nil, err
	}
	var all map[string]Answers
	return all, json.Unmarshal(text, &all)
})

// scriptSays describes what each script of the application verifies.
var scriptSays = map[string]string{
	"bank":      "money moves as in plain Go, and errors keep their identity on the way",
	"cells":     "what is written before an error or a recovered panic is what plain Go leaves",
	"language":  "evaluation order, closures, defers, panics, maps, generics, interfaces and errors mean what they mean in Go",
	"lifecycle": "entities come and go within requests as the language says",
	"peers":     "entities that call back, or themselves, see what plain Go sees",
	"tree":      "recursion up and down a tree of entities gives plain Go's results",
	"values":    "values of all types arrive and return unchanged, as copies",
}

// plainGo returns a test for each script of the application.
func plainGo() []Test {
	var tests []Test
	for _, name := range slices.Sorted(maps.Keys(scriptSays)) {
		tests = append(tests, Test{
			Name: "plain_go/" + name, Promise: PlainGo, Set: Core, Says: scriptSays[name],
			Needs: backends.Features{backends.Transactions, backends.Recursion, backends.Lifecycle},
			Run:   func(t T, r *Bench) { playScript(t, r, name) },
		})
	}
	return tests
}

// AppScript returns a script of the application. Each @ in it is replaced by prefix, so that keys and ids are unique.
func AppScript(name, prefix string) ([]*calls.Request, error) {
	text, err := appFiles.ReadFile("app/" + name + ".txt")
	if err != nil {
		return nil, err
	}
	return calls.Parse(name+".txt", bytes.ReplaceAll(text, []byte("@"), []byte(prefix)))
}

func playScript(t T, r *Bench, name string) {
	script, err := AppScript(name, r.Name(name)+".")
	if err != nil {
		fatal(t, "%v", err)
	}
	s := r.Session(t)
	surface := surfaceOf(t, s)
	for _, request := range script {
		a := playOne(t, s, surface, request, request.ID)
		if f := calls.Check(request, a); f != nil {
			t.Errorf("%v", f)
		}
	}
}

// surfaceOf reads the description of a service's API from /openapi.json.
func surfaceOf(t T, s Session) calls.Surface {
	_, body, err := s.Raw(t.Context(), http.MethodGet, "/openapi.json", nil, nil)
	if err != nil {
		fatal(t, "/openapi.json: %v", err)
	}
	surface, err := calls.ReadSurface(body)
	if err != nil {
		fatal(t, "%v", err)
	}
	return surface
}

// playOne runs one line of a script and returns the answer. The line is a request, which gets the given id, reads the
// state of an entity, or moves the clock.
func playOne(t T, s Session, surface calls.Surface, r *calls.Request, id string) Answer {
	switch {
	case r.Get:
		return mustAnswer(t, r.Text)(s.State(t.Context(), r.Type, r.Key))
	case r.Advance != nil:
		return mustAnswer(t, r.Text)(s.Advance(t.Context(), *r.Advance))
	case surface.IsProcess(r):
		return mustAnswer(t, r.Text)(surface.DoProcess(t.Context(), s.Raw, r, id))
	}
	request := Request(surface.Request(r)).With(id)
	return mustAnswer(t, r.Text)(s.Call(t.Context(), request))
}

// Quick reports whether a test is neither a language case nor the test of hostile clients. The language cases take minutes to
// build the first time. To skip them, use Quick as [Options].Only. Targets that link with package runner need not run them, because the
// compiler's own tests do so.
func Quick(test Test) bool {
	return !strings.HasPrefix(test.Name, casePrefix) && test.Name != hostileTest
}

// casePrefix precedes the name of a language case in the name of its test.
const casePrefix = "plain_go/cases/"

// languageCases returns a test for each language case.
func languageCases() []Test {
	all, err := Cases()
	if err != nil {
		panic(err) // cannot happen: the cases are embedded and tested
	}
	var tests []Test
	for _, c := range all {
		needs := backends.Features{backends.Transactions, backends.Recursion, backends.Lifecycle}
		if c.startsProcesses() || outsideOf(c.Name) != nil {
			needs = append(needs, backends.Processes)
		}
		if c.callsProcesses() {
			needs = append(needs, backends.Results)
		}
		tests = append(tests, Test{
			Name: casePrefix + c.Name, Promise: PlainGo, Set: Extended, Says: c.Says, Able: []Ability{CanPrograms}, Needs: needs,
			Run: func(t T, r *Bench) { playCase(t, r, c) },
		})
	}
	return tests
}

// playCase runs the program of a case, and compares its results and final states with those of plain Go.
func playCase(t T, r *Bench, c *Case) {
	all, err := readAnswers()
	if err != nil {
		fatal(t, "%v", err)
	}
	want, ok := all[c.Name]
	if !ok || len(want.Requests) != len(c.Script) {
		fatal(t, "%s has no entry of this case: run SFC_UPDATE=1 go test ./conformance -run TestGenerated", answersFile)
	}
	ctx := t.Context()
	if !isCrashCase(c.Name) {
		ctx = withSharing(ctx)
	}
	service, err := r.target.(Programs).StartProgram(ctx, c.Name, Settings{Virtual: c.startsProcesses()})
	if err != nil {
		fatal(t, "%v", err)
	}
	defer stop(t, service)
	s := service.Session()
	surface := surfaceOf(t, s)
	ids := c.IDs()
	crashDuring(t, r, service, c)
	for i, request := range c.Script {
		a := playOne(t, s, surface, request, ids[i])
		if outsideOf(c.Name) != nil {
			a = awaited(t, s, a, ids[i])
		}
		if want.Requests[i] == "" || request.Get && isUnwritten(want.Requests[i], a) {
			continue
		}
		if got := normal(a); got != want.Requests[i] {
			t.Errorf("%s:%d: %s\n  plain Go: %s\n  got:      %s", request.File, request.Line, request.Text, want.Requests[i], got)
		}
	}
	checkStates(t, s, want.States)
}

// IDs returns an id for each request of the script. Lines that begin with the same id, such as [r-1], also get the same id
// here. The ids are the same in every run, because random numbers in the program depend on them.
func (c *Case) IDs() []string {
	ids, given := make([]string, len(c.Script)), map[string]string{}
	for i, r := range c.Script {
		ids[i] = fmt.Sprint(i, r.ID)
		if r.ID == "" {
			continue
		}
		if first, again := given[r.ID]; again {
			ids[i] = first
		}
		given[r.ID] = ids[i]
	}
	return ids
}

func checkStates(t T, s Session, states map[string]json.RawMessage) {
	for _, name := range slices.Sorted(maps.Keys(states)) {
		typ, key, _ := strings.Cut(name, "/")
		a := mustAnswer(t, "get "+name)(s.State(t.Context(), typ, key))
		if isUnwritten(string(states[name]), a) {
			continue
		}
		if got, want := normal(a), canonical(states[name]); got != want {
			t.Errorf("final state of %s\n  plain Go: %s\n  got:      %s", name, want, got)
		}
	}
}

// isUnwritten reports whether a state has no JSON form. For such a state plain Go yields null, and the API an error.
func isUnwritten(state string, a Answer) bool { return state == "null" && a.Code == "Panic" }

// normal returns an answer in a canonical form for comparisons.
func normal(a Answer) string {
	if a.Code == "" {
		return canonical(a.Value)
	}
	if a.Stopped() { // without the advice, which has the id of the process
		a.Detail, _, _ = strings.Cut(a.Detail, " (process ")
	}
	return NormalError(a.Code, a.Detail)
}

// NormalError returns an error in a canonical form. It omits messages that may differ between implementations.
func NormalError(code, message string) string {
	if code == "InvalidArgument" || code == "LimitExceeded" || code == "NotFound" && !strings.Contains(message, " does not exist") {
		return "error " + code
	}
	return fmt.Sprintf("error %s %q", code, message)
}

// canonical returns JSON with sorted object members. Numbers keep their text.
func canonical(text json.RawMessage) string {
	var v any
	if err := readNumbers(text, &v); err != nil {
		return fmt.Sprintf("no JSON: %q", text)
	}
	sorted, err := json.Marshal(v)
	if err != nil {
		return err.Error()
	}
	return string(sorted)
}
