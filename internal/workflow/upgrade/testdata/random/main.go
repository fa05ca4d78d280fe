// Random stops each process of a random program at each split point, continues it in later versions, and compares its effects with those of plain Go.
// TestRandomEdits adds the packages vN and plainN. It is a command, and no test, so that it is built like a server.
package main

import (
	"fmt"
	"io"
	"log"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/internal/workflow/upgrade"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/random/out"
	plain0 "github.com/stateful-entities/sfc/random/plain0"
	plain1 "github.com/stateful-entities/sfc/random/plain1"
	plain2 "github.com/stateful-entities/sfc/random/plain2"
	plain3 "github.com/stateful-entities/sfc/random/plain3"
	v0 "github.com/stateful-entities/sfc/random/v0"
	v1 "github.com/stateful-entities/sfc/random/v1"
	v2 "github.com/stateful-entities/sfc/random/v2"
	v3 "github.com/stateful-entities/sfc/random/v3"
	"github.com/stateful-entities/sfc/runner"
)

const (
	last            = 3
	randomProcesses = 12 // the others are written by hand
)

var (
	programs = []*runner.Program{v0.Program(), v1.Program(), v2.Program(), v3.Program()}
	plain    = [][]func(){plain0.Starts, plain1.Starts, plain2.Starts, plain3.Starts}
	irs      []*ir.Program
	hashes   []string
	chains   []*upgrade.Chain // by their last version
	censuses = map[outcome]*upgrade.Census{}
	counts   = map[string]int{}
)

// An outcome is the code in which processes have continued in a version.
type outcome struct {
	version    int
	old        bool
	goroutines bool
}

func main() {
	log.SetOutput(io.Discard)
	for v := range programs {
		irs = append(irs, must(ir.Decode(must(os.ReadFile(fmt.Sprintf("v%d/ir.json", v))), "ir.json")))
		hashes = append(hashes, ir.Hash(irs[v]))
		chains = append(chains, upgrade.NewChain(irs...))
	}
	testing.Main(func(_, _ string) (bool, error) { return true, nil }, []testing.InternalTest{{Name: "processes", F: func(t *testing.T) {
		for number := range plain[0] {
			t.Run(fmt.Sprint(number), func(t *testing.T) { testProcess(t, number) })
		}
		t.Log(counts)
		testAnnouncements(t)
		require.Positive(t, counts["planted and caught"])
	}}}, nil, nil)
}

func testProcess(t *testing.T, number int) {
	var want []out.Effects
	for _, starts := range plain {
		out.Log = out.Effects{}
		synctest.Test(t, func(*testing.T) { starts[number](); time.Sleep(1000 * time.Hour) })
		want = append(want, out.Log)
	}
	check := func(r run) {
		if r = r.finish(); r.process != nil {
			t.Fatal(r.history, r.process.Failure)
		}
		require.Equal(t, want[r.code], r.effects, r.history)
	}
	random, harmless := sample.Rand(t, uint64(number)), number%3 == 1 && number < randomProcesses
	for v := range last {
		check(start(v, number))
		for stop := start(v, number); !stop.isOver(); stop = stop.step() {
			for r := stop; r.version < last && !r.isOver(); {
				r = r.adopt(t, r.version+1, harmless)
				check(r)
				for !r.isOver() && random.IntN(3) > 0 {
					r = r.step()
				}
			}
			if v+1 < last { // on a cluster, it may have no turn in the versions in between
				check(stop.adopt(t, last, harmless))
			}
			if r, ok := stop.byPosition(); ok {
				if r = r.finish(); r.process == nil && !maps.Equal(r.effects, want[v]) && !maps.Equal(r.effects, want[v+1]) {
					counts["planted and caught"]++
				}
			}
		}
	}
}

// adopt takes a process to a later version. After harmless edits it must take the new code, unless it has made its last call.
func (r run) adopt(t *testing.T, version int, harmless bool) run {
	p := *r.process
	require.NoError(t, chains[version].Adopt(&p, r.version, programs[version]), "%s to plain%d", r.history, version)
	o := outcome{version, p.OldVersion() > 0, p.Goroutines}
	if p.Past.Changed != "" && harmless && !strings.Contains(r.effects["0"], "end") {
		t.Fatalf("%s does not take the code of plain%d: %s", r.history, version, counted(r.addTo(nil, version))[0].Why)
	}
	censuses[o] = r.addTo(censuses[o], version)
	counts[map[bool]string{false: "runs in new code", true: "runs in old code"}[o.old]]++
	if p.Past.Changed == "" {
		r.code = version
	} else if p.Past.Program != "" {
		r.code = slices.IndexFunc(hashes, func(hash string) bool { return strings.HasPrefix(hash, p.Past.Program) })
	}
	r.process, r.version, r.history = &p, version, fmt.Sprintf("%s as %s of plain%d ", r.history, p.Function, version)
	return r
}

// addTo counts the process in a census of the versions before next. c may be nil.
func (r run) addTo(c *upgrade.Census, next int) *upgrade.Census {
	if c == nil {
		c = &upgrade.Census{}
		for _, p := range irs[:next] {
			c.Versions = append(c.Versions, &upgrade.Version{Program: p})
		}
	}
	c.Add(chains[next-1], r.process, r.version)
	return c
}

// counted returns what is announced for the processes of a census.
func counted(c *upgrade.Census) (waits []upgrade.Wait) {
	for _, w := range upgrade.Compare(c, irs[len(c.Versions)]).Waits {
		if w.Count > 0 {
			waits = append(waits, w)
		}
	}
	return waits
}

// testAnnouncements compares the outcomes with the reports. Without a census, a report decides only for processes that have one goroutine.
func testAnnouncements(t *testing.T) {
	for o, c := range censuses {
		listed := map[string][]upgrade.Verdict{}
		if !o.goroutines && o.version == 1 {
			for _, w := range upgrade.Compare(upgrade.Of(irs[0]), irs[1]).Waits {
				listed[w.String()] = append(listed[w.String()], w.Verdict)
			}
		}
		for _, w := range counted(c) {
			require.NotEqual(t, upgrade.Refused, w.Verdict, "%+v: %v: %s", o, w, w.Why)
			require.Equal(t, o.old, w.Verdict == upgrade.Old, "%+v: %v: %s", o, w, w.Why)
			if verdicts := listed[w.String()]; verdicts != nil {
				require.Contains(t, verdicts, w.Verdict, "%v: %s", w, w.Why)
			}
		}
	}
}

// byPosition is the planted fault: a sleeping process continues at the split point with the same number in the next version, if its variables fit there.
func (r run) byPosition() (_ run, ok bool) {
	p := *r.process
	if p.Goroutines || p.Waits != "time.Sleep" {
		return r, false
	}
	outline := r.addTo(nil, r.version+1).Versions[r.version].Groups[0].Outline
	var err error
	r.process, r.version = &p, r.version+1
	p.Stack, err = runner.RemapStack(programs[r.version], p.Stack, stack.Same(outline))
	return r, err == nil
}
