// This file runs programs on the data folders and backups that releases have written on the target native.

package released

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/native/engine"
	"github.com/stateful-entities/sfc/internal/data/backup"
	"github.com/stateful-entities/sfc/internal/deploy/child"
	"github.com/stateful-entities/sfc/internal/project/calls"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

var nativeSamples = []stored{
	{"d2c7477", "kinds"}, {"d2c7477", "codes"},
	{"6a4b7a0", "kinds"}, {"6a4b7a0", "orders"}, {"6a4b7a0", "notices"},
	{"4239056", "routes"}, jobs, desks,
	{"971087c0", "kinds"}, {"971087c0", "desks"}, errands, visits,
}

var visits = stored{"66d4a124", "visits"}

// TestNative opens each sample with the program in each of its forms, checks the values, and lets the processes go on.
func TestNative(t *testing.T) {
	sample.Slow(t, "it builds each sample in three forms")
	exe := build(t, append(nativeSamples, mistaken))
	for _, s := range nativeSamples {
		check := map[string]func(*testing.T, start){"kinds": checkKinds, "codes": checkCodes, "orders": checkOrders, "notices": checkNotices, "routes": checkRoutes, "jobs": checkJobs, "desks": checkDesks, "errands": checkErrands, "visits": checkVisits}[s.program]
		for name, c := range map[string]struct {
			fill     func(t *testing.T, dir string)
			programs []string // all but the last only open the folder
		}{
			"folder":              {s.folder, []string{s.fromSource()}},
			"backup":              {s.restore, []string{s.fromSource()}},
			"IR":                  {s.folder, []string{s.fromIR()}},
			"library":             {s.folder, []string{s.library()}},
			"IR then source":      {s.folder, []string{s.fromIR(), s.fromSource()}},
			"library then source": {s.folder, []string{s.library(), s.fromSource()}},
		} {
			isBasic := len(c.programs) == 1 && c.programs[0] != s.library()
			if !isBasic && !s.inAllForms() {
				continue
			}
			t.Run(s.String()+"/"+name, func(t *testing.T) {
				dir := filepath.Join(t.TempDir(), "data")
				c.fill(t, dir)
				last := len(c.programs) - 1
				for _, program := range c.programs[:last] {
					s.serve(t, exe, program, dir, func(*calls.Client) {})
				}
				check(t, func(use func(*calls.Client)) { s.serve(t, exe, c.programs[last], dir, use) })
			})
		}
	}
	t.Run(mistaken.String(), func(t *testing.T) { testMistaken(t, exe) })
	t.Run(divided.String(), func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "data")
		divided.folder(t, dir)
		require.NoError(t, divided.tryServe(t, exe, divided.upgraded(), dir, func(c *calls.Client) { finish(t, c, "divided/check.txt") }))
	})
	t.Run(jobs.String()+"/edited", func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "data")
		jobs.folder(t, dir)
		checkEditedJobs(t, func(use func(*calls.Client)) { jobs.serve(t, exe, jobs.upgraded(), dir, use) }, afterWaits)
	})
	for _, s := range []stored{{"fab77b21", "jobs"}, {"971087c0", "jobs"}} {
		// The sample desks already covers the IR and the library of these releases.
		t.Run(s.String()+"/folder", func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "data")
			s.folder(t, dir)
			checkJobs(t, func(use func(*calls.Client)) { s.serve(t, exe, s.fromSource(), dir, use) })
		})
	}
	t.Run(errands.String()+"/real calls", func(t *testing.T) { testRealCalls(t, exe) })
	t.Run(errands.String()+"/archive", func(t *testing.T) { testArchive(t, exe) })
	t.Run(visits.String()+"/real calls", func(t *testing.T) {
		for _, program := range []string{visits.fromIR(), visits.library()} {
			use := func(c *calls.Client) { play(t, c, "visits/real.txt") }
			require.NoError(t, visits.tryServe(t, exe, program, t.TempDir(), use, "--virtual-clock=false"))
		}
	})
	t.Run("backend of d2c7477", func(t *testing.T) {
		dir := t.TempDir()
		start := func(use func(*calls.Client)) { nativeSamples[0].serve(t, exe, "journal", dir, use) }
		start(func(c *calls.Client) {
			play(t, c, "kinds/earlier.txt")
			play(t, c, "kinds/write.txt")
		})
		checkKinds(t, start)
	})
}

// A start runs a program on a folder while the function use sends it requests.
type start func(use func(*calls.Client))

func checkKinds(t *testing.T, start start) {
	start(func(c *calls.Client) {
		play(t, c, "kinds/check.txt")
		record, err := c.Recorded(t.Context(), "add")
		require.NoError(t, err)
		assert.Regexp(t, `"arguments":\{"s":\{.*"Side":3.*\},"times":\[1,1\]\}`, string(record.Body))
	})
	start(func(c *calls.Client) { play(t, c, "kinds/again.txt") })
}

func checkCodes(t *testing.T, start start) {
	start(func(c *calls.Client) { play(t, c, "codes/check.txt") })
}

func checkVisits(t *testing.T, start start) {
	start(func(c *calls.Client) {
		_, err := c.ResumeProcesses(t.Context())
		require.NoError(t, err)
		play(t, c, "visits/check.txt")
	})
}

func checkRoutes(t *testing.T, start start) {
	start(func(c *calls.Client) {
		_, err := c.ResumeProcesses(t.Context())
		require.NoError(t, err)
		play(t, c, "routes/check.txt")
	})
}

// checkNotices checks that both processes make their calls outside, and end when these have an outcome.
func checkNotices(t *testing.T, start start) {
	start(func(c *calls.Client) {
		_, err := c.ResumeProcesses(t.Context())
		require.NoError(t, err)
		play(t, c, "notices/check.txt")
		list, err := c.Processes(t.Context(), 0, false)
		require.NoError(t, err)
		require.Len(t, list.Processes, 2)
		play(t, c, "notices/answer.txt")
		for _, p := range list.Processes {
			require.Contains(t, p.Detail, "bank.Notify has no answer")
			_, err := c.ChangeProcess(t.Context(), p.ID, "retry")
			require.NoError(t, err)
		}
		play(t, c, "notices/check.txt")
		list, err = c.Processes(t.Context(), 0, false)
		require.NoError(t, err)
		assert.Empty(t, list.Processes)
	})
}

func checkOrders(t *testing.T, start start) {
	start(func(c *calls.Client) {
		list, err := c.Processes(t.Context(), 0, false)
		require.NoError(t, err)
		var waits []string
		for _, p := range list.Processes {
			waits = append(waits, p.Waits+p.Code)
		}
		require.Equal(t, []string{"Panic", "Panic", "", "", "", "", "", "time.Sleep", "time.Sleep", "bank.Charge"}, waits)

		play(t, c, "orders/prepare.txt")
		a, err := c.ResumeProcesses(t.Context())
		require.NoError(t, err)
		require.Empty(t, a.Detail)
		for id := range uint64(2) {
			a, err := c.ChangeProcess(t.Context(), id+1, "retry")
			require.NoError(t, err)
			require.Empty(t, a.Detail)
		}
		play(t, c, "orders/check.txt")

		list, err = c.Processes(t.Context(), 0, false)
		require.NoError(t, err)
		assert.Empty(t, list.Processes)
	})
}

// folder copies the data folder of the sample to dir.
func (s stored) folder(t *testing.T, dir string) { s.extract(t, "data", dir) }

// restore restores the backup of the sample to dir, as sfc restore does.
func (s stored) restore(t *testing.T, dir string) {
	check := func(folder string, _ *backup.List) error {
		return engine.Check(folder, func(int64) {}, func(*engine.Contents) error { return nil })
	}
	require.NoError(t, backup.Restore(bytes.NewReader(s.read(t, "backup.tar")), dir, func(*backup.List) {}, check))
	require.NoError(t, os.WriteFile(filepath.Join(dir, engine.HeldFile), nil, 0o600))
}

// serve runs a program of exe on the folder dir while use sends it requests, and then kills it. Its clock stands at the time at which the
// sample was written.
func (s stored) serve(t *testing.T, exe, program, dir string, use func(*calls.Client)) {
	require.NoError(t, s.tryServe(t, exe, program, dir, use))
}

// tryServe is like serve. If the program does not start, it returns an error with the program's output.
func (s stored) tryServe(t *testing.T, exe, program, dir string, use func(*calls.Client), flags ...string) error {
	cmd, said := exec.Command(exe, "--listen", "127.0.0.1:0", "--data", dir), &child.Tail{}
	if program != "journal" { // only targets with processes have a virtual clock
		cmd.Args = append(cmd.Args, "--virtual-clock")
	}
	// Hold the processes of errands: their outside calls would be due before a script can answer them.
	if strings.HasPrefix(s.program, errands.program) {
		cmd.Args = append(cmd.Args, "--hold")
	}
	cmd.Args = append(cmd.Args, flags...)
	cmd.Env, cmd.Stderr = append(os.Environ(), "PROGRAM="+program, "NOW="+strings.TrimSpace(string(s.read(t, "time")))), said
	running, err := child.Serve(t.Context(), cmd)
	if err != nil {
		return fmt.Errorf("%w\n%s", err, said)
	}
	defer func() { assert.EqualError(t, running.End(syscall.SIGKILL), "signal: killed", "%s", said) }()
	use(calls.NewClient(running.URL, ""))
	return nil
}

// play sends the requests of a script in testdata, and checks the answers. edits are pairs of a text in the script and its replacement.
func play(t *testing.T, c *calls.Client, name string, edits ...string) {
	text, err := os.ReadFile(filepath.Join("testdata", name))
	require.NoError(t, err)
	script, err := calls.Parse(name, []byte(strings.NewReplacer(edits...).Replace(string(text))))
	require.NoError(t, err)
	failures, err := calls.Run(t.Context(), script, c.Do, nil)
	require.NoError(t, err)
	for _, f := range failures {
		t.Error(f)
	}
}
