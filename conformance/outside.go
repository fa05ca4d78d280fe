// This file builds the language cases that call outside functions.

package conformance

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/http/api"
)

// outsideOf returns the import paths of the outside packages of the named case. Each case in the folder outside has one, in its folder sdk.
// These cases run with the real clock, since a virtual one calls no outside functions.
func outsideOf(name string) []string {
	if !strings.HasPrefix(name, "outside/") {
		return nil
	}
	return []string{CasesModule + "/" + name + "/sdk"}
}

// compileAlone compiles the named case in the module in dir.
func compileAlone(dir, name string) (*frontend.Result, error) {
	return frontend.Compile(frontend.Options{Dir: dir, Pattern: "./" + name, Outside: outsideOf(name)})
}

// awaited returns a, the answer to the request with the given id, or the result of its process if that has not returned yet.
func awaited(t T, s Session, a Answer, id string) Answer {
	const patience, pause = 2 * time.Minute, 20 * time.Millisecond
	for end := time.Now().Add(patience); a.Running() && time.Now().Before(end); time.Sleep(pause) {
		a = mustAnswer(t, "attach "+id)(api.Sender(s.Raw).Poll(t.Context(), id))
	}
	return a
}

// isCrashCase reports whether the named case only has workflows without parameters, which can run at the same time.
func isCrashCase(name string) bool {
	return name == "outside/writes_come_back" || name == "outside/data_and_contexts"
}

// crashDuring starts the workflows of such a case, and kills the service during their calls, if it is durable. Its script then repeats the requests.
func crashDuring(t T, b *Bench, service Service, c *Case) {
	k, canKill := service.(Killer)
	if !canKill || !isCrashCase(c.Name) || !slices.Contains(b.target.Features(), backends.Durable) {
		return
	}
	s := service.Session()
	surface := surfaceOf(t, s)
	for i, id := range c.IDs() {
		playOne(t, s, surface, c.Script[i], id)
	}
	time.Sleep(time.Duration(b.Rand(t, c.Name).IntN(100)) * time.Millisecond)
	if err := k.Kill(); err != nil {
		fatal(t, "the process does not stop: %v", err)
	}
	restart(t, k)
}

// withSources returns the root of a module that can import those of the cases that have outside packages.
func withSources(root files, cases []source) files {
	all := maps.Clone(root)
	for _, s := range cases {
		for name, text := range s.files {
			if outsideOf(s.folder) != nil {
				all["source/"+s.folder+"/"+name] = []byte(text)
			}
		}
	}
	if len(all) > len(root) {
		all["source/go.mod"] = []byte("module " + CasesModule + "\n\ngo 1.27\n")
		all["go.mod"] = slices.Concat(root["go.mod"], []byte("\nrequire "+CasesModule+" v0.0.0\n\nreplace "+CasesModule+" => ./source\n"))
	}
	return all
}
