// This file implements the command conformance.

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"text/tabwriter"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/ir"
)

func conformanceCommand() *cli.Command {
	return &cli.Command{
		Name: "conformance", Usage: "test the guarantees of a target", ArgsUsage: " ",
		Description: "Each test checks one guarantee over HTTP, with a test application. With --target, sfc builds and starts it.\n" +
			"With --endpoint, the server must already run that application, whose source --emit-app writes.",
		Flags: append([]cli.Flag{
			&cli.StringFlag{Name: "target", Usage: "`name` of the target to build, start and test"},
			&cli.StringFlag{Name: "endpoint", Usage: "`URL` of a running server to test instead"},
			&cli.StringFlag{Name: "token-file", Usage: "`file` whose first word is the endpoint's bearer token"},
			&cli.StringFlag{Name: "over", Usage: "`transport`: http, or stream as in generated clients", Value: "http", Action: oneOf("over", "http", "stream")},
			&cli.StringSliceFlag{Name: "only", Usage: "run only the tests that match this regular `expression`; can be repeated"},
			&cli.StringFlag{Name: "set", Usage: "`set` of tests: core, extended or all", Value: "all", Action: oneOf("set", "core", "extended", "all")},
			&cli.Int64Flag{Name: "seed", Usage: "random `seed`", Value: 1},
			&cli.Float64Flag{Name: "effort", Usage: "`factor` for the number of rounds and operations", Value: 1},
			&cli.StringFlag{Name: "report", Usage: "`folder` for reports in YAML and HTML"},
			&cli.StringFlag{Name: "emit-app", Usage: "write the test application to this `folder`, as Go source and as IR"},
			&cli.BoolFlag{Name: "list", Usage: "list the tests"},
		}, optionFlags()...),
		Action: func(c *cli.Context) error {
			switch {
			case c.IsSet("emit-app"):
				return emitApp(c, c.String("emit-app"))
			case c.Bool("list"):
				return listTests(c)
			}
			return judge(c)
		},
	}
}

// judge runs the conformance suite on the target or endpoint that the flags name. It prints the results, and writes a
// report if --report is set. It returns an error if a test has failed.
func judge(c *cli.Context) error {
	wanted, err := wantedTests(c)
	if err != nil {
		return err
	}
	if effort := c.Float64("effort"); effort <= 0 {
		return usage("--effort: want a number above 0, got %v", effort)
	}
	t, end, err := judged(c)
	if err != nil {
		return err
	}
	run := &suiteRun{ctx: c.Context, talk: c.App.ErrWriter}
	report := conformance.Run(run, t, conformance.Options{
		Only: wanted, Seed: c.Int64("seed"), Effort: c.Float64("effort"), Seen: run.seen, Command: commandAgain(c),
	})
	if err := errors.Join(c.Context.Err(), end()); err != nil {
		return err
	}
	fmt.Fprintf(c.App.Writer, "%s: core %s; extended %s\n", t.Name(), summary(report.Core), summary(report.Extended))
	if dir := c.String("report"); dir != "" {
		if err := writeReport(c, report, dir); err != nil {
			return err
		}
	}
	return failUnless(report.Passed() && !run.failed)
}

func summary(s conformance.Summary) string {
	return fmt.Sprintf("%d passed, %d failed, %d skipped", s.Passed, s.Failed, s.Skipped)
}

// wantedTests returns a filter for the tests that the flags select. It is an error if an expression matches no test.
func wantedTests(c *cli.Context) (func(conformance.Test) bool, error) {
	only := c.StringSlice("only")
	if len(only) == 0 {
		only = []string{""}
	}
	set, tests := c.String("set"), map[string]bool{}
	for _, text := range only {
		pattern, err := regexp.Compile(text)
		if err != nil {
			return nil, usage("--only: %v", err)
		}
		found := false
		for _, t := range conformance.Tests() {
			if pattern.MatchString(t.Name) && (set == "all" || set == string(t.Set)) {
				tests[t.Name], found = true, true
			}
		}
		if !found {
			return nil, usage("no test matches --only %q (--list lists them)", text)
		}
	}
	return func(t conformance.Test) bool { return tests[t.Name] }, nil
}

// judged returns the target to test. When the tests are done, the caller must call end, which removes the files of the
// target.
func judged(c *cli.Context) (t conformance.Target, end func() error, err error) {
	url, name := c.String("endpoint"), c.String("target")
	switch {
	case url != "" && name != "":
		return nil, nil, usage("--target builds one, --endpoint takes one that runs: give one of them")
	case url == "" && c.IsSet("token-file"):
		return nil, nil, usage("--token-file goes with --endpoint")
	case url != "" && c.IsSet("over"):
		return nil, nil, usage("--over goes with --target")
	case url != "":
		url, err := endpointURL(url)
		if err != nil {
			return nil, nil, err
		}
		token, err := readToken(c.String("token-file"))
		if err != nil {
			return nil, nil, err
		}
		e := conformance.NewEndpoint(url, token, nil)
		_, err = e.Start(c.Context, conformance.Settings{})
		return e, func() error { return nil }, err
	case name == "":
		return nil, nil, usage("conformance wants --target NAME or --endpoint URL (sfc targets lists the targets)")
	}
	backend, err := target(name)
	if err != nil {
		return nil, nil, err
	}
	options, err := givenOptions(c, backend)
	if err != nil {
		return nil, nil, err
	}
	p := conformance.NewProcess(backend)
	p.Talk, p.Stream = c.App.ErrWriter, c.String("over") == "stream"
	for _, option := range []string{"runner", "engine"} {
		if c.IsSet(option) {
			name += "-" + c.String(option)
		}
	}
	if c.IsSet("servers") {
		name += "-replicated"
	}
	return p.With(name, options...), p.Close, nil
}

// readToken returns the first token in a file, or "" if no file is named.
func readToken(file string) (string, error) {
	tokens, err := gateway.ReadTokens(file)
	for _, t := range tokens {
		if t.Secret != "" { // and not an issuer of tokens
			return t.Secret, nil
		}
	}
	if len(tokens) > 0 {
		err = fmt.Errorf("token file %q names only an issuer: want a token that it has signed", file)
	}
	return "", err
}

// commandAgain returns a command line that repeats the run.
func commandAgain(c *cli.Context) string {
	words, names := []string{"sfc conformance"}, []string{"target", "endpoint", "token-file", "over", "only", "set", "seed", "effort"}
	names = append(names, each(optionFlags(), func(f cli.Flag) string { return f.Names()[0] })...)
	for _, name := range names {
		if !c.IsSet(name) && name != "seed" {
			continue
		}
		values := []string{fmt.Sprint(c.Value(name))}
		if name == "only" {
			values = c.StringSlice(name)
		}
		for _, v := range values {
			words = append(words, "--"+name+"="+shellWord(v))
		}
	}
	return strings.Join(words, " ")
}

// shellWord quotes a text for a shell if necessary.
func shellWord(text string) string {
	if regexp.MustCompile(`^[A-Za-z0-9_.,:/@%+-]+$`).MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// suiteRun is the conformance.T of the whole run. It prints the progress.
type suiteRun struct {
	ctx    context.Context
	talk   io.Writer
	failed bool
}

func (r *suiteRun) Helper() {}

func (r *suiteRun) Context() context.Context { return r.ctx }

func (r *suiteRun) Logf(format string, args ...any) { fmt.Fprintf(r.talk, format+"\n", args...) }

func (r *suiteRun) Errorf(format string, args ...any) {
	r.failed = true
	r.Logf(format, args...)
}

func (r *suiteRun) FailNow() {
	r.failed = true
	runtime.Goexit()
}

// seen prints the result of a test. Details of failures are printed by Errorf.
func (r *suiteRun) seen(test conformance.Test, result conformance.Result) {
	why := ""
	if result.Reason != "" {
		why = ": " + result.Reason
	}
	r.Logf("%-7s %6.2fs  %s%s", result.Outcome, result.Took.Seconds(), test.Name, why)
}

// writeReport writes the report to files named after the target.
func writeReport(c *cli.Context, r *conformance.Report, dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	name := regexp.MustCompile(`[^A-Za-z0-9.-]+`).ReplaceAllString(r.Target, "-")
	for ext, make := range map[string]func() ([]byte, error){".yaml": r.YAML, ".html": r.HTML} {
		text, err := make()
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(dir, name+ext), text, 0o644); err != nil {
			return err
		}
	}
	fmt.Fprintf(c.App.ErrWriter, "sfc: the report is in %s\n", filepath.Join(dir, name+".html"))
	return nil
}

// emitApp writes the application of the suite to a folder, as Go and as IR, for compilers other than sfc.
func emitApp(c *cli.Context, dir string) error {
	entries, err := os.ReadDir(dir)
	if err == nil && len(entries) > 0 {
		return fmt.Errorf("the folder %q is not empty", dir)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	p, err := conformance.CompileApp()
	if err != nil {
		return err
	}
	if err := conformance.WriteApp(dir); err != nil {
		return err
	}
	for name, format := range map[string]string{"app.ir.yaml": ir.YAML, "app.ir.json": ir.JSON} {
		text, err := ir.Encode(p, format)
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o644); err != nil {
			return err
		}
	}
	fmt.Fprintf(c.App.ErrWriter, "sfc: the application is in %s: app/*.go, scripts app/*.txt (@ is a prefix of keys), app.ir.yaml, app.ir.json\n", dir)
	return nil
}

func listTests(c *cli.Context) error {
	wanted, err := wantedTests(c)
	if err != nil {
		return err
	}
	w := tabwriter.NewWriter(c.App.Writer, 0, 0, 2, ' ', 0)
	for _, t := range conformance.Tests() {
		if wanted(t) {
			fmt.Fprintf(w, "%s\t%s\t%s\n", t.Name, t.Set, t.Says)
		}
	}
	return w.Flush()
}
