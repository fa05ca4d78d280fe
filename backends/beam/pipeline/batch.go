// This file implements the command batch of a bundle, which applies files of requests with package transform.

package pipeline

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/apache/beam/sdks/v2/go/pkg/beam"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/io/filesystem"
	_ "github.com/apache/beam/sdks/v2/go/pkg/beam/io/filesystem/gcs"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/io/textio"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/options/jobopts"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/runners"

	"github.com/stateful-entities/sfc/backends/beam/internal/group"
	"github.com/stateful-entities/sfc/backends/beam/transform"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/internal/deploy/option"
)

// batchFiles are the files that the command batch writes, in the order in which they are renamed to
// their final names. The state file comes last.
var batchFiles = []string{"responses.ndjson", "states.ndjson", "rejected.ndjson", stateFile}

// stateFile is the file from which a later run can continue.
const stateFile = "states.bin"

// partial ends the names of these files until the pipeline has succeeded, so that a failure leaves earlier results alone.
const partial = ".partial"

// A batch holds the arguments of the command batch.
type batch struct {
	input, output string
	states        string            // the state file of an earlier run, or ""
	options       map[string]string // of the target
}

// parseBatch parses the arguments of the command batch. Besides its own flags, it takes all of Beam's.
func parseBatch(t gateway.Target, args []string) (b batch, err error) {
	own := flag.NewFlagSet("batch", flag.ContinueOnError)
	own.Func("input", "`pattern` of the files with the requests, one JSON object on each line", func(pattern string) error {
		if b.input != "" || strings.Contains(pattern, "**") {
			return errors.New("want one pattern, in which * matches within the name of one file or folder")
		}
		b.input = pattern
		return nil
	})
	own.StringVar(&b.output, "output", "", "`folder` for "+strings.Join(batchFiles, ", "))
	own.Func("states", "`file` "+stateFile+" of an earlier run, to start with its entities and request ids", func(name string) error {
		// Refuse an empty name: --states=$UNSET must not silently start a run without entities.
		if b.states != "" || name == "" {
			return errors.New("want the name of one file")
		}
		b.states = name
		return nil
	})
	var given group.Settings
	given.Flags(own)
	own.VisitAll(func(f *flag.Flag) { flag.Var(f.Value, f.Name, f.Usage) })
	flag.Usage = func() {
		fmt.Fprintf(os.Stderr, "usage: %s batch --input PATTERN --output FOLDER [flags]\n", t.Program.Name)
		own.PrintDefaults()
		fmt.Fprintln(os.Stderr, "It also takes Beam's flags, such as --runner, --endpoint and --parallelism, and --runner_option NAME=VALUE.")
	}
	_ = flag.CommandLine.Parse(args) // exits after an error
	switch {
	case flag.NArg() > 0:
		return b, fmt.Errorf("unexpected argument %q: put the pattern of --input in quotes", flag.Arg(0))
	case b.input == "" || b.output == "":
		return b, errors.New("batch wants --input PATTERN and --output FOLDER")
	case !slices.Contains([]string{"", "prism", "flink", "universal"}, *runners.Runner):
		return b, fmt.Errorf("--runner: want prism, flink or universal, got %q", *runners.Runner)
	case *jobopts.Async:
		return b, errors.New("batch must wait for the pipeline, to give the files their names: leave out --async")
	}
	if given == (group.Settings{}) {
		for _, name := range []string{option.Group.Name, option.GroupSeparator.Name} {
			if err := own.Set(name, os.Getenv(option.Variable(name))); err != nil {
				return b, fmt.Errorf("%s: %w", option.Variable(name), err)
			}
		}
	}
	if b.options = t.Defaults; given != (group.Settings{}) {
		b.options = map[string]string{option.Group.Name: given.Group, option.GroupSeparator.Name: given.Separator}
	}
	_, err = group.In(b.options).Rule()
	return b, err
}

// runBatch carries out the command batch.
func runBatch(ctx context.Context, t gateway.Target, args []string) error {
	b, err := parseBatch(t, args)
	if err != nil {
		return err
	}
	inputs, err := b.findInputs(ctx)
	if err != nil {
		return fmt.Errorf("--input %q: %w", b.input, err)
	}
	if err := b.findStates(ctx); err != nil {
		return fmt.Errorf("--states %q: %w", b.states, err)
	}
	return withFiles(ctx, &b.output, func(files filesystem.Interface) (err error) {
		var outputs []string
		defer func() {
			if remover, ok := files.(filesystem.Remover); ok && err != nil {
				for _, name := range outputs {
					_ = remover.Remove(ctx, name+partial) // it may have its final name
				}
			}
		}()
		for _, name := range batchFiles {
			if name = strings.TrimSuffix(b.output, "/") + "/" + name; slices.Contains(inputs, name) {
				return fmt.Errorf("--output: %q is also an input: name another folder", name)
			}
			if b.isStates(name) || b.isStates(name+partial) {
				return fmt.Errorf("--output: the run would overwrite --states %q, and could not be repeated: name another folder", b.states)
			}
			if err := filesystem.Write(ctx, files, name+partial, nil); err != nil { // Beam writes no file without lines
				return fmt.Errorf("--output %q: %w", b.output, err)
			}
			outputs = append(outputs, name)
		}
		counts, err := b.run(ctx, t, outputs)
		for _, name := range outputs {
			if err == nil {
				err = filesystem.Rename(ctx, files, name+partial, name)
			}
		}
		if err == nil {
			fmt.Fprintf(os.Stderr, "%s: %d requests, of which %d failed and %d were repeated; %d records rejected\n",
				t.Program.Name, counts["requests"], counts["failed"], counts["repeated"], counts["rejected"])
		}
		return err
	})
}

// run runs the pipeline, and returns its counters.
func (b batch) run(ctx context.Context, t gateway.Target, outputs []string) (map[string]int64, error) {
	program := transform.Register(t.Program, t.Limits, b.options).WithIR(t.IR)
	startBeam()
	p, s := beam.NewPipelineWithRoot()
	o := transform.Options{NoChanges: true, StatesFrom: b.states, StatesTo: outputs[len(outputs)-1] + partial}
	out := program.Apply(s, transform.ReadLines(s, b.input), o)
	for i, elements := range []beam.PCollection{out.Responses, out.States, out.Rejected} {
		textio.Write(s, outputs[i]+partial, beam.ParDo(s, &asJSON{}, elements))
	}
	result, err := transform.Run(ctx, p)
	if err != nil {
		text := strings.TrimSpace(err.Error())
		if i := strings.LastIndex(text, "] failed:\n"); i >= 0 { // the plan of the stage precedes the error of a DoFn
			err = errors.New(strings.TrimSpace(text[i+len("] failed:"):]))
		}
		return nil, fmt.Errorf("the pipeline has failed: %w", err)
	}
	counts := map[string]int64{}
	for _, c := range result.Metrics().AllMetrics().Counters() {
		if c.Namespace() == transform.Namespace {
			counts[c.Name()] += c.Result()
		}
	}
	return counts, nil
}

// findInputs returns the files that match the input pattern. It is an error if there are none.
func (b *batch) findInputs(ctx context.Context) (found []string, err error) {
	err = withFiles(ctx, &b.input, func(files filesystem.Interface) (err error) {
		if found, err = files.List(ctx, b.input); err == nil && len(found) == 0 {
			err = errors.New("no file matches")
		}
		for _, name := range found {
			if info, e := os.Stat(name); e == nil && info.IsDir() {
				return fmt.Errorf("%q is a folder: name the files in it, as in 'requests/*.ndjson'", name)
			}
		}
		return err
	})
	return found, err
}

// findStates returns an error if the flag --states is set but does not name an existing file.
func (b *batch) findStates(ctx context.Context) error {
	if b.states == "" {
		return nil
	}
	return withFiles(ctx, &b.states, func(files filesystem.Interface) error {
		if info, err := os.Stat(b.states); err == nil && info.IsDir() {
			return fmt.Errorf("it is a folder: name the file %s in it", stateFile)
		}
		_, err := files.Size(ctx, b.states)
		return err
	})
}

// isStates reports whether name refers to the same file as the flag --states.
func (b batch) isStates(name string) bool {
	states, _ := os.Stat(b.states)
	other, _ := os.Stat(name)
	return name == b.states || os.SameFile(states, other) // SameFile is false if a file is missing
}

// withFiles calls f with the file system of a name. If that is the local one, it first makes the name absolute, for the sake of the workers.
func withFiles(ctx context.Context, name *string, f func(filesystem.Interface) error) (err error) {
	if !strings.Contains(*name, "://") {
		if *name, err = filepath.Abs(*name); err != nil {
			return err
		}
	}
	files, err := filesystem.New(ctx, *name)
	if err != nil {
		return err
	}
	return errors.Join(f(files), files.Close())
}

// asJSON is a DoFn that encodes its elements as JSON.
type asJSON struct{}

func init() { beam.RegisterDoFn(reflect.TypeFor[asJSON]()) }

func (*asJSON) ProcessElement(element beam.T) (string, error) {
	var text strings.Builder
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false)
	err := e.Encode(element)
	return strings.TrimSuffix(text.String(), "\n"), err
}
