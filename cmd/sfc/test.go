// This file implements the command test.

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/cmd/sfc/internal/gotest"
	"github.com/stateful-entities/sfc/internal/deploy/child"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/project/calls"
	"github.com/stateful-entities/sfc/internal/project/module"
)

func testCommand() *cli.Command {
	return &cli.Command{
		Name: "test", Usage: "run the Go tests of packages with transactions, and then their calls.txt", ArgsUsage: "[packages | file.py | file.yaml] [flags of go test]",
		Description: "It takes patterns such as ./..., and the flags of go test, such as -race, -count, -json and -coverprofile.\n" +
			"For a Python file or an IR file NAME.EXT, it plays the script beside the file: NAME.txt, or else calls.txt.",
		Flags: []cli.Flag{ // those of go test are here only for the help
			&cli.StringFlag{Name: "run", Usage: "run only the tests that match this `pattern`"},
			&cli.BoolFlag{Name: "v", Usage: "show each test"},
			&cli.BoolFlag{Name: "cover", Usage: "report the coverage of the Go tests"},
			&cli.StringFlag{Name: "target", Usage: "`name` of the target for calls.txt", Value: "local", EnvVars: []string{"SFC_TARGET"}},
		},
		Action: runTests,
	}
}

// orderTest is like order for the words after "test". They all become arguments, because most are for go test.
func orderTest(words []string) ([]string, error) {
	args, err := gotest.Parse(words, "target")
	if err != nil {
		return nil, usage("%v", err)
	}
	if slices.Contains(args.Own, "--help") {
		return []string{"test", "--help"}, nil
	}
	return slices.Concat([]string{"test"}, args.Own, []string{"--"}, words), nil
}

// testArgs parses the arguments, and makes this process see the files that go test will.
func testArgs(c *cli.Context) (*gotest.Args, error) {
	args, err := gotest.Parse(c.Args().Slice(), "target")
	if err != nil {
		return nil, err
	}
	if err := os.Chdir(cmp.Or(args.Value("C"), ".")); err != nil {
		return nil, err
	}
	defaults, _ := exec.CommandContext(c.Context, "go", "env", "GOFLAGS").Output() // go list fails too then, and says why
	args.SetDefaults(string(defaults))
	if args.Has("overlay") {
		return nil, usage("test cannot use the overlay %q, because it has its own: remove -overlay", args.Value("overlay"))
	}
	if len(args.Packages) == 0 {
		args.Packages = []string{"."}
	}
	return args, os.Setenv("GOFLAGS", args.GOFLAGS("tags", "mod", "modfile", "trimpath", "race", "msan", "asan"))
}

func runTests(c *cli.Context) error {
	args, err := testArgs(c)
	if err != nil {
		return err
	}
	r, passed := &gotest.Runner{Args: args, Stdout: c.App.Writer, Stderr: c.App.ErrWriter}, true
	for _, file := range args.Packages {
		if !isFile(file) {
			continue
		}
		ok, err := testFile(c, r, file)
		if err != nil {
			return err
		}
		passed = passed && ok
	}
	args.Packages = slices.DeleteFunc(args.Packages, isFile)
	if len(args.Packages) == 0 {
		return failUnless(passed)
	}
	matched, err := module.Match(args.Packages)
	if err != nil {
		return err
	}
	groups := groupTests(c.Context, matched)
	for _, name := range []string{"fuzz", "cpuprofile", "memprofile", "blockprofile", "mutexprofile", "trace"} {
		if len(matched) > 1 && args.Has(name) {
			return usage("-%s takes one package, got %d", name, len(matched))
		}
	}
	if o := args.Value("o"); len(matched) > 1 && o != "" && o != os.DevNull && !isFolder(o) && !os.IsPathSeparator(o[len(o)-1]) {
		return usage("-o: want a folder for several packages, got %q", o)
	}
	all := func(test func(*testGroup, *cli.Context, *gotest.Runner) (bool, error)) error {
		for _, g := range groups {
			ok, err := test(g, c, r)
			if err != nil || !ok && args.Has("failfast") {
				return cmp.Or(err, errReported)
			}
			passed = passed && ok
		}
		return nil
	}
	err = all((*testGroup).goTest)
	if err == nil && !args.Has("run", "list", "fuzz", "c", "n") { // otherwise only some Go tests are wanted, or none
		err = cmp.Or(os.Setenv("GOFLAGS", args.GOFLAGS("tags")), all((*testGroup).testScript))
	}
	return cmp.Or(err, failUnless(passed))
}

func failUnless(ok bool) error {
	if ok {
		return nil
	}
	return errReported
}

// testCalls runs the requests of the script in a file, if the file exists, on a new instance of the
// program. It prints the unexpected answers, and reports whether there were none.
func testCalls(c *cli.Context, s *source, file string, out io.Writer) (ok bool, err error) {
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
		fmt.Fprintln(out, f)
	}
	verdict := "ok  "
	if len(failures) > 0 {
		verdict = "FAIL"
	}
	fmt.Fprintf(out, "%s\t%s\t%d requests on %s\n", verdict, file, len(script), to.Name())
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
	_, err = calls.Run(ctx, script, client.Do, func(r *calls.Request, a api.Answer) {
		if unexpected := calls.Check(r, a); unexpected != nil {
			failures = append(failures, fmt.Errorf("%w%s", unexpected, repeatedCalls(ctx, &client.Client)))
		}
	})
	if err == nil {
		var failed api.Processes // none if the target has no processes
		failed, err = client.Processes(ctx, 0, true)
		for _, f := range failed.Processes {
			call := f.Method
			if f.Entity != "" {
				call = f.Entity + " " + call
			}
			failures = append(failures, fmt.Errorf("process %d, %s %s, has failed: %s: %s%s", f.ID, call, string(f.Arguments), f.Code, f.Detail, place(api.Answer{At: f.At})))
		}
	}
	return failures, errors.Join(err, p.End(syscall.SIGTERM))
}

// repeatedCalls returns a line for each outside function whose call is being retried, with the
// error of an attempt. Such a call often explains an unexpected answer.
func repeatedCalls(ctx context.Context, client *api.Client) string {
	lines := map[string]bool{}
	list, _ := client.Processes(ctx, 0, false) // on an error, the failure just lacks this hint
	for _, p := range list.Processes {
		if p.Attempts > 0 && p.Code == "" {
			lines[fmt.Sprintf("\n\tthe call of %s is repeated, because its error is not final: %s", p.Waits, p.Detail)] = true
		}
	}
	return strings.Join(sortedNames(lines), "")
}

func sortedNames[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
