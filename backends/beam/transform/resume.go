// This file carries the groups of a bounded run to the next one:
//
//	state file → loadStates → batch → saveStates → state file

package transform

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"

	"github.com/apache/beam/sdks/v2/go/pkg/beam"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/io/filesystem"

	"github.com/stateful-entities/sfc/ir"
)

// carried is the Kind of an internal request that delivers a [part] to its group. The request's
// Arguments hold the encoded part. [route] rejects requests of this kind in the input.
const carried = "carried"

// checkStateFiles returns an error unless the transform can use the state files that o names.
func (p *Program) checkStateFiles(o Options, bounded bool) error {
	switch {
	case o.StatesFrom == "" && o.StatesTo == "":
		return nil
	case !bounded:
		return errors.New("the options StatesFrom and StatesTo need bounded input: " +
			"leave them empty, and continue an unbounded pipeline from a savepoint of its runner")
	case p.ir == nil:
		return errors.New("the options StatesFrom and StatesTo need the program's IR: compile it again")
	case o.StatesFrom == o.StatesTo || isSameFile(o.StatesFrom, o.StatesTo):
		return fmt.Errorf("the option StatesTo would overwrite %q, from which a failed run must start again: "+
			"name another file", o.StatesFrom)
	}
	return nil
}

// isSameFile reports whether two names lead to the same local file.
func isSameFile(a, b string) bool {
	first, _ := os.Stat(a)
	second, _ := os.Stat(b)
	return os.SameFile(first, second) // false if either file is missing
}

// applyBounded adds a [batch] to the pipeline for keyed, the requests keyed by their groups. It
// also adds the steps that read and write the state files that o names.
func applyBounded(s beam.Scope, j job, o Options, keyed beam.PCollection) (responses, changes, states beam.PCollection) {
	var versions beam.PCollection
	if o.StatesFrom != "" || o.StatesTo != "" {
		var groups beam.PCollection
		groups, versions = beam.ParDo2(s, &loadStates{j, o.StatesFrom}, beam.Impulse(s))
		keyed = beam.Flatten(s, keyed, groups)
	}
	responses, changes, states, parts := beam.ParDo4(s, newBatch(j, o.StatesTo != ""), keyed)
	if o.StatesTo != "" {
		// versions always has an element, so the state file is written even if there are no groups.
		all := beam.AddFixedKey(s, beam.Flatten(s, versions, parts))
		beam.ParDo0(s, &saveStates{j, o.StatesTo}, beam.GroupByKey(s, all))
	}
	return responses, changes, states
}

// header returns the header of the job's state files.
func (j job) header(p *Program) header { return header{p.code.ID, j.Groups.String()} }

// loadStates is a DoFn that reads a state file, and emits each part to the part's group. On a
// second output, it emits an encoded part that lists the program versions for the next state file.
// A [batch] waits for the end of its input, so no request runs unless the whole file has passed the
// checks.
type loadStates struct {
	Job  job
	File string // empty in a first run
}

func (f *loadStates) ProcessElement(ctx context.Context, _ []byte, emit func(string, Request), save func([]byte)) error {
	p, err := f.Job.program()
	if err != nil {
		return err
	}
	versions := [][]byte{p.ir}
	if f.File != "" {
		err = withFile(ctx, f.File, filesystem.Interface.OpenRead, func(r io.ReadCloser) (err error) {
			versions, err = f.load(r, p, emit)
			return err
		})
	}
	if err != nil {
		return err
	}
	save(encode(part{Versions: versions}))
	return nil
}

// load emits the groups in a state file, and returns the program versions to record in the next
// state file.
func (f *loadStates) load(r io.Reader, p *Program, emit func(string, Request)) ([][]byte, error) {
	got, parts, err := readStateFile(r)
	switch want := f.Job.header(p); {
	case err != nil:
		return nil, err
	case got.Program != want.Program:
		return nil, fmt.Errorf("it belongs to the program %q: name a file of %q", got.Program, want.Program)
	case got.Grouping != want.Grouping: // request ids and sequence numbers are kept per group
		return nil, fmt.Errorf("it was written with %s, and this run has %s: keep the grouping",
			got.Grouping, want.Grouping)
	}
	var versions [][]byte
	types := map[string]bool{}
	for some, err := range parts {
		if err != nil {
			return nil, err
		}
		if some.Versions != nil {
			versions = some.Versions
			continue
		}
		for _, it := range some.Items {
			types[it.Type] = true
		}
		emit(some.Group, Request{Kind: carried, Arguments: encode(some)})
	}
	delete(types, "") // the items without a type are request ids
	return adopt(versions, p.ir, slices.Sorted(maps.Keys(types)))
}

// adopt returns the IR of the earlier versions, followed by the IR of the running program. It drops
// the last earlier version if that version stores states in the same form as the running program.
// It returns an error unless the running program can read the states of the given entity types that
// the earlier versions have stored.
func adopt(earlier [][]byte, running []byte, types []string) ([][]byte, error) {
	if len(earlier) == 0 {
		return nil, damaged(errors.New("it has no program"))
	}
	var programs []*ir.Program
	for _, text := range append(slices.Clip(earlier), running) {
		p, err := ir.Decode(text, "program.ir.json")
		if err != nil {
			return nil, fmt.Errorf("the IR of a version: %w", err)
		}
		programs = append(programs, p)
	}
	if last := len(earlier) - 1; !ir.StatesDiffer(programs[last], programs[last+1]) {
		earlier = earlier[:last]
		// CheckStates takes the next-to-last version as the one whose changes have already been accepted.
		// The running version stores states in the same form, so it takes that place.
		programs[last] = programs[last+1]
	}
	if err := ir.CheckStates(programs, types, nil); err != nil {
		return nil, err
	}
	return append(slices.Clip(earlier), running), nil
}

// saveStates is a DoFn that writes encoded parts to a state file.
type saveStates struct {
	Job  job
	File string
}

func (f *saveStates) ProcessElement(ctx context.Context, _ int, parts func(*[]byte) bool) error {
	p, err := f.Job.program()
	if err != nil {
		return err
	}
	return withFile(ctx, f.File, filesystem.Interface.OpenWrite, func(w io.WriteCloser) error {
		return writeStateFile(w, f.Job.header(p), parts)
	})
}

// withFile opens a state file, calls use, and closes the file. Its error names the file.
func withFile[F io.Closer](ctx context.Context, name string,
	open func(filesystem.Interface, context.Context, string) (F, error), use func(F) error,
) error {
	files, err := filesystem.New(ctx, name)
	if err != nil {
		return fmt.Errorf("state file %q: %w", name, err)
	}
	file, err := open(files, ctx, name)
	if err == nil {
		err = use(file)
		err = errors.Join(err, file.Close())
	}
	err = errors.Join(err, files.Close())
	if err != nil {
		return fmt.Errorf("state file %q: %w", name, err)
	}
	return nil
}
