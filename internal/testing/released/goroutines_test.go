// This file checks the samples with goroutines, signals, and kept contexts and timers.

package released

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/project/calls"
)

// mistaken has processes in functions that the release compiled wrongly, so that the same source gives other code today.
var mistaken = stored{"a210fe60", "mistaken"}

// mistakenKept has the IR of mistaken, compiled with that of the release as the previous version.
var mistakenKept = stored{"e62e5706", "mistaken"}

// divided has processes that call a function which the release has wrongly divided into several transactions.
var divided = stored{"fab77b21", "divided"}

var jobs = stored{"a210fe60", "jobs"}

// desks has old code, durable locks and ended processes.
var desks = stored{"fab77b21", "desks"}

// checkDesks restarts the program while a process in old code holds the lock. That resets the clock, so only the second script moves it.
func checkDesks(t *testing.T, start start) {
	start(func(c *calls.Client) { resume(t, c, "desks/check.txt") })
	start(func(c *calls.Client) { finish(t, c, "desks/again.txt") })
}

// Edits of jobs, as pairs of a text and its replacement. The stored processes must take the first, and none of the second.
var (
	afterWaits  = []string{"no decision", "too late", `"counted `, `"total `, `"sum `, `"paid `, `"digits `, `"number `, "audit: ", "review: "}
	beforeWaits = []string{`"tick"`, `"tock"`, "ended := 0", "ended := 10", `"ended "`, `"over "`, "NewWeighted(3)", "NewWeighted(6)", `"served"`, `"done"`}
)

func checkJobs(t *testing.T, start start) { checkEditedJobs(t, start, nil) }

// checkEditedJobs restarts the program halfway, when its processes have frames and values of both the release and today's code.
func checkEditedJobs(t *testing.T, start start, edits []string) {
	start(func(c *calls.Client) {
		play(t, c, "jobs/prepare.txt")
		resume(t, c, "jobs/check.txt", edits...)
	})
	start(func(c *calls.Client) { finish(t, c, "jobs/again.txt", edits...) })
}

// testMistaken checks that the processes finish in the code of the release. Without the previous IR the source may be refused, but that must not harm them.
func testMistaken(t *testing.T, exe string) {
	for name, program := range map[string]string{
		"IR": mistaken.fromIR(), "library": mistaken.library(), "source": mistaken.fromSource(), "kept": mistaken.upgraded(), "stored and kept": mistakenKept.fromIR(),
	} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "data")
			mistaken.folder(t, dir)
			check := func(c *calls.Client) { finish(t, c, "mistaken/check.txt") }
			err := mistaken.tryServe(t, exe, program, dir, check)
			if name == "source" && err != nil {
				t.Log(err)
				require.Regexp(t, `(?s)process.*\b(Job\.pay|quote|poll|count)\b`, err.Error())
				err = mistaken.tryServe(t, exe, mistaken.library(), dir, check)
			}
			require.NoError(t, err)
		})
	}
}

// resume lets the processes go on, and plays a script.
func resume(t *testing.T, c *calls.Client, script string, edits ...string) {
	_, err := c.ResumeProcesses(t.Context())
	require.NoError(t, err)
	play(t, c, script, edits...)
}

// finish is like resume, and checks that no process is left.
func finish(t *testing.T, c *calls.Client, script string, edits ...string) {
	resume(t, c, script, edits...)
	list, err := c.Processes(t.Context(), 0, false)
	require.NoError(t, err)
	assert.Empty(t, list.Processes)
}
