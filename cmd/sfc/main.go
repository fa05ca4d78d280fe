// This file contains the main function. It defines the commands and reports their errors.

// Command sfc compiles stateful entities into stateful dataflows and runs them. Entities are plain Go structs whose
// methods call methods of other entities.
//
// Results are written to stdout, messages to stderr. The exit code is 0 for success, 1 for problems of the program or
// an error response, and 2 for wrong usage.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/cmd/sfc/internal/gotest"
	"github.com/stateful-entities/sfc/internal/compile/diag"
)

func main() {
	if len(os.Args) > 3 && os.Args[1] == gotest.ToolVerb {
		os.Exit(runTool(os.Args[2], os.Args[3:]))
	}
	if os.Getenv("GOGC") == "" { // the compiler keeps little of what it allocates
		debug.SetGCPercent(300)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, os.Args[1:], os.Stdin, os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

// run runs one command line and returns the exit code.
func run(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) (code int) {
	defer func() {
		if p := recover(); p != nil {
			fmt.Fprintf(stderr, "sfc: a bug in sfc: %v (SF9001)\n%s", p, debug.Stack())
			code = 1
		}
	}()
	app := newApp(stdin, stdout, stderr)
	ordered, err := order(app, args)
	if err == nil {
		err = app.RunContext(ctx, append([]string{app.Name}, ordered...))
	}
	return report(err, formatIn(ordered), stdout, stderr)
}

func newApp(stdin io.Reader, stdout, stderr io.Writer) *cli.App {
	app := &cli.App{
		Name:  "sfc",
		Usage: "compile stateful entities, written as plain Go structs, into transactional services",
		Commands: []*cli.Command{
			initCommand(), vetCommand(), testCommand(), compileCommand(), runCommand(), callCommand(), queryCommand(), importCommand(), backfillCommand(), clientCommand(), psCommand(), eraseCommand(), topicsCommand(), backupCommand(), restoreCommand(), archiveCommand(), repairCommand(), clusterCommand(), compatCommand(), graphCommand(),
			benchCommand(), conformanceCommand(), explainCommand(), schemaCommand(), targetsCommand(), enginesCommand(), completionCommand(), versionCommand(),
		},
		Reader: stdin, Writer: stdout, ErrWriter: stderr,
		ExitErrHandler: func(*cli.Context, error) {},
		OnUsageError:   func(_ *cli.Context, err error, _ bool) error { return usage("%v", err) },
		Action:         func(c *cli.Context) error { return cli.ShowAppHelp(c) },
		HideVersion:    true,
		// Values of flags may contain commas.
		DisableSliceFlagSeparator: true,
		HideHelpCommand:           true,
	}
	for _, c := range app.Commands {
		c.OnUsageError = app.OnUsageError
		c.HideHelpCommand = true
	}
	return app
}

// A usageError reports a wrong command line.
type usageError struct{ text string }

func (e *usageError) Error() string { return e.text }

func usage(format string, args ...any) error { return &usageError{fmt.Sprintf(format, args...)} }

// errReported ends a command with exit code 1 when the error has been printed already.
var errReported = errors.New("reported")

// report prints an error and returns the exit code.
func report(err error, format diag.Format, stdout, stderr io.Writer) int {
	var wrong *usageError
	var found diag.List
	switch {
	case err == nil:
		return 0
	case errors.Is(err, errReported):
		return 1
	case errors.As(err, &wrong):
		fmt.Fprintf(stderr, "sfc: %v\n", wrong)
		return 2
	case errors.As(err, &found):
		writeFindings(found, format, stdout, stderr)
	case errors.Is(err, context.Canceled):
		fmt.Fprintln(stderr, "sfc: interrupted")
	default:
		fmt.Fprintf(stderr, "sfc: %v\n", err)
	}
	return 1
}

// writeFindings writes diagnostics: as text to stderr, and in other formats to stdout.
func writeFindings(found diag.List, format diag.Format, stdout, stderr io.Writer) {
	to, options := stderr, diag.Options{Format: diag.Plain}
	if f, ok := stderr.(*os.File); ok {
		options = diag.Terminal(f)
	}
	if format != diag.Plain {
		to, options = stdout, diag.Options{Format: format}
	}
	if dir, err := os.Getwd(); err == nil {
		options.Base = dir
	}
	if err := diag.Write(to, found, options); err != nil {
		fmt.Fprintf(stderr, "sfc: %v\n", err)
	}
}

// writeJSON writes a result as indented JSON.
func writeJSON(w io.Writer, v any) error {
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	return e.Encode(v)
}
