// This file implements the command test.

package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/frontend/plain"
	"github.com/stateful-entities/sfc/internal/api"
	"github.com/stateful-entities/sfc/internal/calls"
	"github.com/stateful-entities/sfc/internal/child"
)

func testCommand() *cli.Command {
	return &cli.Command{
		Name: "test", Usage: "run a package's Go tests with transactions, and then its calls.txt", ArgsUsage: "[package]",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "run", Usage: "run only the tests that match this `pattern`"},
			&cli.BoolFlag{Name: "v", Usage: "show each test"},
			&cli.StringFlag{Name: "target", Usage: "`name` of the target for calls.txt", Value: "local", EnvVars: []string{"SFC_TARGET"}},
		},
		Action: func(c *cli.Context) error {
			arg, err := onePackage(c)
			if err != nil {
				return err
			}
			if !isFolder(arg) {
				return usage("test wants the folder of a package, got %q", arg)
			}
			s, err := loadWarned(c, arg) // an invalid program is not tested
			if err != nil {
				return err
			}
			goOK, err := goTest(c, arg, s)
			if err != nil {
				return err
			}
			if c.IsSet("run") { // only some Go tests are wanted
				return failUnless(goOK)
			}
			callsOK, err := testCalls(c, s, arg)
			if err != nil {
				return err
			}
			return failUnless(goOK && callsOK)
		},
	}
}

func failUnless(ok bool) error {
	if ok {
		return nil
	}
	return errReported
}

// goTest runs `go test` with an overlay that lets the entities run as plain Go. It reports whether all tests have passed.
func goTest(c *cli.Context, dir string, s *source) (ok bool, err error) {
	options := map[string]plain.Outside{}
	for path, x := range s.config.Outside {
		of := map[string]plain.Retries{}
		for name, r := range x.Functions {
			of[name] = plain.Retries(r)
		}
		options[path] = plain.Outside{Timeout: x.Timeout, Retries: plain.Retries(x.Retries), Functions: of}
	}
	overlay, remove, err := plain.OverlayStacks(dir, []string{"."}, options, s.blocking, s.stacks)
	if err != nil {
		return false, err
	}
	defer remove()
	args := []string{"test", "-vet=off", "-overlay", overlay} // vet would look for the files of the overlay on disk
	if c.Bool("v") {
		args = append(args, "-v")
	}
	if c.IsSet("run") {
		args = append(args, "-run", c.String("run"))
	}
	cmd := exec.CommandContext(c.Context, "go", append(args, ".")...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, c.App.Writer, c.App.ErrWriter
	err = cmd.Run()
	if _, failed := err.(*exec.ExitError); failed {
		return false, nil
	}
	return err == nil, err
}

// testCalls runs the requests of the package's calls.txt, if it exists, on a new instance of the program. It prints the
// unexpected answers, and reports whether there were none.
func testCalls(c *cli.Context, s *source, dir string) (ok bool, err error) {
	file := filepath.Join(dir, "calls.txt")
	if _, err := os.Stat(file); os.IsNotExist(err) {
		return true, nil
	}
	script, err := readScript(file, nil)
	if err != nil {
		return false, err
	}
	to, err := target(c.String("target"))
	if err != nil {
		return false, err
	}
	exe, err := s.build(c.Context, to, c.App.ErrWriter)
	if err != nil {
		return false, err
	}
	args, features := []string{"--listen", "127.0.0.1:0"}, backends.FeaturesWith(to, nil)
	if features.Has(backends.Processes) { // the script may move the clock
		args = append(args, "--virtual-clock")
	}
	if features.Has(backends.Durable) {
		data, err := os.MkdirTemp("", "sfc-test-")
		if err != nil {
			return false, err
		}
		defer os.RemoveAll(data)
		args = append(args, "--data", data)
	}
	program := exec.Command(exe, args...)
	program.Stderr = c.App.ErrWriter
	failures, err := playFresh(c.Context, program, script)
	if err != nil {
		return false, err
	}
	for _, f := range failures {
		fmt.Fprintln(c.App.Writer, f)
	}
	verdict := "ok  "
	if len(failures) > 0 {
		verdict = "FAIL"
	}
	fmt.Fprintf(c.App.Writer, "%s\t%s\t%d requests on %s\n", verdict, file, len(script), to.Name())
	return len(failures) == 0, nil
}

// playFresh starts a program, sends the requests of a script to it, and stops it. It returns a failure for each
// unexpected answer, and for each process that has failed.
func playFresh(ctx context.Context, program *exec.Cmd, script []*calls.Request) (failures []error, err error) {
	p, err := child.Serve(ctx, program)
	if err != nil {
		return nil, err
	}
	client := calls.NewClient(p.URL, "")
	unexpected, err := calls.Run(ctx, script, client.Do, nil)
	for _, f := range unexpected {
		failures = append(failures, f)
	}
	if err == nil {
		var failed api.Processes // none if the target has no processes
		failed, err = client.Processes(ctx, 0, true)
		for _, f := range failed.Processes {
			call := f.Method
			if f.Entity != "" {
				call = f.Entity + " " + call
			}
			failures = append(failures, fmt.Errorf("process %d, %s %s, has failed: %s: %s%s", f.ID, call, f.Arguments, f.Code, f.Detail, place(api.Answer{At: f.At})))
		}
	}
	return failures, errors.Join(err, p.End(syscall.SIGTERM))
}

func sortedNames[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
