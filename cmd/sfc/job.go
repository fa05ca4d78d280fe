// This file contains what the commands import and backfill share: the flags of a job, its progress and its summary.

package main

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/cmd/sfc/internal/bulk"
	"github.com/stateful-entities/sfc/internal/base/progress"
)

// jobFlags returns the flags of a job. name describes the default of --job.
func jobFlags(name string) []cli.Flag {
	return append(endpointFlags(),
		&cli.StringFlag{Name: "job", Usage: "`name` of the job, in which each request takes effect once; the default is " + name},
		&cli.StringFlag{Name: "journal", Usage: "`folder` for the journals of jobs; the default is sfc/jobs in the user's configuration folder", EnvVars: []string{"SFC_JOURNAL"}},
		&cli.BoolFlag{Name: "retry", Usage: "make another attempt at the requests that failed in an earlier run"},
		&cli.Float64Flag{Name: "rate", Usage: "maximum `number` of requests a second, or 0 for no limit", Action: func(_ *cli.Context, rate float64) error {
			if rate == 0 || rate >= 0.001 {
				return nil
			}
			return usage("--rate: want 0, or at least 0.001, got %v", rate)
		}},
		&cli.IntFlag{Name: "parallel", Usage: "maximum `number` of requests under way", Value: 64, Action: func(_ *cli.Context, n int) error {
			if n < 1 || n > 256 {
				return usage("--parallel: want 1 to 256, got %d", n)
			}
			return nil
		}},
		&cli.BoolFlag{Name: "dry-run", Usage: "count the requests and name those that cannot be sent, but send none"},
	)
}

// A job is the work of the command import or backfill.
type job struct {
	name     string // unless the user gives one
	things   string // what the requests stand for, in the plural
	limit    int    // of the requests in all runs; 0 for none
	method   *bulk.Method
	requests iter.Seq2[bulk.Request, error]
	check    func(*bulk.Job) error // is called before anything is sent; may be nil
}

// run carries out a job. It writes the requests that have failed to stdout, and a summary to stderr.
func (j job) run(c *cli.Context) (err error) {
	if c.Bool("dry-run") {
		return j.dryRun(c)
	}
	dir := c.String("journal")
	if dir == "" {
		if dir, err = os.UserConfigDir(); err != nil {
			return fmt.Errorf("%w: name a folder for the journal with --journal", err)
		}
		dir = filepath.Join(dir, "sfc", "jobs")
	}
	name := cmp.Or(c.String("job"), j.name)
	work := progress.Start(c.App.ErrWriter, "sfc: reading "+j.things, progress.Count(j.things))
	open, err := bulk.Open(c.Context, dir, name, j.method, j.limit, func(yield func(bulk.Request, error) bool) {
		j.requests(func(r bulk.Request, err error) bool { work.Add(1); return yield(r, err) })
	})
	if work.Stop(); err != nil {
		return err
	}
	defer func() { err = cmp.Or(open.Close(), err) }()
	if j.check != nil {
		if err := j.check(open); err != nil {
			return err
		}
	}
	t := tally{codes: map[string]int{}}
	work = progress.StartCount(c.App.ErrWriter, "sfc: "+j.method.Name, open.Total)
	options := bulk.Options{Parallel: c.Int("parallel"), Rate: c.Float64("rate"), Retry: c.Bool("retry"), Now: time.Now}
	err = open.Run(c.Context, options, func(o bulk.Outcome) {
		work.Add(1)
		if t.add(o); o.Code != "" {
			work.Note(fmt.Sprint(t.failed, " failed"))
			writeFailure(c, o)
		}
	})
	work.Stop()
	t.write(c, j.things, name, open.Total)
	if open.Omitted > 0 {
		fmt.Fprintf(c.App.ErrWriter, "sfc: %d were left out, because earlier runs of job %q count towards the limit; another --job counts anew\n", open.Omitted, name)
	}
	if err != nil {
		return errors.Join(err, errors.New("run the same command again to go on"))
	}
	return failUnless(t.failed == 0)
}

func (j job) dryRun(c *cli.Context) error {
	total, bad := 0, 0
	for r, err := range j.requests {
		if err = cmp.Or(err, c.Err()); err != nil {
			return err
		}
		if total++; r.Problem != "" {
			bad++
			writeFailure(c, bulk.Outcome{Place: r.Place, Code: bulk.NotSent, Detail: r.Problem})
		}
	}
	fmt.Fprintf(c.App.ErrWriter, "sfc: %d of %d %s can be sent\n", total-bad, total, j.things)
	return failUnless(bad == 0)
}

func writeFailure(c *cli.Context, o bulk.Outcome) {
	if progress.IsTerminal(c.App.ErrWriter) {
		fmt.Fprint(c.App.ErrWriter, "\r\x1b[K") // clears the line that shows the progress
	}
	fmt.Fprintln(c.App.Writer, controls.Replace(o.Place+": "+o.Code+": "+o.Detail))
}

// A tally counts the outcomes of a job.
type tally struct {
	done, failed               int
	doneEarlier, failedEarlier int
	codes                      map[string]int
}

func (t *tally) add(o bulk.Outcome) {
	all, earlier := &t.done, &t.doneEarlier
	if o.Code != "" {
		all, earlier = &t.failed, &t.failedEarlier
		t.codes[o.Code]++
	}
	if *all++; o.Earlier {
		*earlier++
	}
}

func (t *tally) write(c *cli.Context, things, name string, total int) {
	text := fmt.Sprintf("sfc: %d of %d %s done", t.done, total, things)
	for _, code := range slices.Sorted(maps.Keys(t.codes)) {
		text += fmt.Sprintf(", %d %s", t.codes[code], code)
	}
	fmt.Fprintln(c.App.ErrWriter, text)
	if t.doneEarlier > 0 {
		fmt.Fprintf(c.App.ErrWriter, "sfc: an earlier run of job %q also sent %d of them; each has taken effect once, and another --job would repeat it\n", name, t.doneEarlier)
	}
	if t.failedEarlier > 0 {
		fmt.Fprintf(c.App.ErrWriter, "sfc: %d failed in an earlier run; --retry makes another attempt\n", t.failedEarlier)
	}
}
