// This file builds the composite transform.

// Package transform applies the requests in a PCollection to the entities of a program. It is the runtime of the packages that
// `sfc compile --target=beam --emit=transform` writes, and needs no Kafka.
//
// The entities are divided into groups. A request is one transaction within one group, and the group is the key by which Beam partitions
// the work:
//
//	unbounded input:  route → stream (a stateful DoFn; the group is in Beam's keyed state)
//	bounded input:    route → batch (a stateful DoFn that collects the requests of a group; at the end it sorts and applies them)
//
// Beam processes one key at a time, so transactions need no locks. It commits the state of a key together with its input, so requests take
// effect exactly once.
package transform

import (
	"cmp"
	"fmt"
	"reflect"
	"strings"
	"sync"
	"time"

	"github.com/apache/beam/sdks/v2/go/pkg/beam"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/graph/window"

	"github.com/stateful-entities/sfc/backends/beam/internal/group"
	"github.com/stateful-entities/sfc/backends/internal/cluster/environment"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// Options configure one use of the transform. A zero field means the value of the program's option, as it was compiled.
type Options struct {
	// Separator puts entities into the same group if their keys are equal up to the first separator. With "/", the keys acme/ann, acme/pen
	// and acme are in the group acme. Without Separator and OneGroup, each entity is its own group.
	Separator string
	// OneGroup puts all entities into one group, whose requests one worker runs.
	OneGroup bool
	// Horizon is how long a request id of unbounded input is remembered at least, in event time.
	Horizon time.Duration
	// NoChanges leaves Outputs.Changes empty, which saves encoding each changed state as JSON.
	NoChanges bool
	// StatesFrom names a file that an earlier run has written with StatesTo. The run starts with the
	// entities and request ids in that file. The pipeline fails before any request runs if the file is
	// damaged, was written by another program or with another grouping, or has states that this
	// version of the program cannot read.
	StatesFrom string
	// StatesTo names a file to which the run writes all entities and request ids at its end. It
	// must differ from StatesFrom. Both options need bounded input.
	StatesTo string
}

// Outputs are the results of the transform, in the global window.
type Outputs struct {
	Responses beam.PCollection // a [Response] for each request
	Changes   beam.PCollection // a [Change] for each entity that a request has written, created or deleted
	Rejected  beam.PCollection // a [Rejection] for each element that is not a request of the program
	States    beam.PCollection // the last [Change] of each entity that exists at the end; not valid if the input is unbounded
}

// A Program is a compiled program that the transform can run.
type Program struct {
	name    string // identifies the code and the limits
	code    *runner.Program
	codec   *jsonvalue.Codec
	limits  runner.Limits
	options map[string]string
	ir      []byte // as JSON; may be nil
}

// programs holds the registered programs by name. Beam creates the DoFns itself, and can only set their exported fields.
var programs sync.Map

// Register makes a program known to this process, which may be a worker. Generated packages call it when they are initialized. options are
// those of the target beam, and must be valid.
func Register(code *runner.Program, limits runner.Limits, options map[string]string) *Program {
	limits = limits.OrDefault()
	p := &Program{fmt.Sprint(code.ID, " ", code.Hash, " ", limits), code, jsonvalue.For(code), limits, options, nil}
	programs.Store(p.name, p)
	return p
}

// WithIR returns a copy of the program that also holds text, the program's IR as JSON, and
// registers the copy. The options StatesFrom and StatesTo need the IR. Generated packages call
// WithIR when they are initialized.
func (p *Program) WithIR(text []byte) *Program {
	with := *p
	with.name += " with IR" // so that a later call of Register does not replace the copy
	with.ir = text
	programs.Store(with.name, &with)
	return &with
}

// A job is what the DoFns of one use of the transform have in common. Beam sends it to the workers as JSON.
type job struct {
	Program   string
	Groups    group.Rule
	Horizon   time.Duration
	NoChanges bool

	Environment []string `json:",omitempty"` // names of the settings that the pipeline was built with
}

// program returns the program of the job.
func (j job) program() (*Program, error) {
	if p, ok := programs.Load(j.Program); ok {
		return p.(*Program), environment.Check(p.(*Program).code.Environment, j.Environment)
	}
	id, _, _ := strings.Cut(j.Program, " ")
	return nil, fmt.Errorf("this worker does not have the version of %s that the pipeline was built with: give it the same executable", id)
}

// groupOf returns the name of an entity's group.
func (j job) groupOf(ty *runner.EntityType, key string) string {
	if j.Groups == (group.Rule{}) {
		return ty.Name + "/" + key
	}
	return j.Groups.Of(key)
}

func init() {
	for _, f := range []any{route{}, stream{}, batch{}, readLines{}, loadStates{}, saveStates{}} {
		beam.RegisterDoFn(reflect.TypeOf(f))
	}
	beam.RegisterCoder(reflect.TypeFor[element](), encodeElement, decodeElement)
}

// Apply adds the transform to a pipeline. The elements of requests have the type [Request], or are its JSON form as a [Line], a string or a
// []byte. Like Beam's own transforms, Apply panics if its arguments are not valid.
func (p *Program) Apply(s beam.Scope, requests beam.PCollection, o Options) Outputs {
	s = s.Scope("sfc." + p.code.Name)
	j, err := p.newJob(o)
	if err == nil {
		err = checkInput(requests)
	}
	// Beam's SDK has no method that tells whether a PCollection is bounded.
	bounded := !strings.HasSuffix(requests.String(), ":unbounded}")
	if err == nil {
		err = p.checkStateFiles(o, bounded)
	}
	if err != nil {
		panic(fmt.Errorf("the transform of %s: %w", p.code.ID, err))
	}
	if requests.WindowingStrategy().Fn.Kind != window.GlobalWindows { // state belongs to a window, and entities outlive all others
		requests = beam.WindowInto(s, window.NewGlobalWindows(), requests)
	}
	protectState() // in case the pipeline is not run by Run
	var out Outputs
	keyed, rejected := beam.ParDo2(s, &route{Job: j, Bounded: bounded}, requests)
	if out.Rejected = rejected; bounded {
		out.Responses, out.Changes, out.States = applyBounded(s, j, o, keyed)
	} else {
		out.Responses, out.Changes = beam.ParDo2(s, newStream(j), keyed)
	}
	return out
}

// newJob combines the options of a use of the transform with those of the program.
func (p *Program) newJob(o Options) (j job, err error) {
	compiled, _ := time.ParseDuration(p.options[option.Horizon.Name]) // 0 if it is not set
	j = job{p.name, group.Rule{Separator: o.Separator, All: o.OneGroup}, cmp.Or(o.Horizon, compiled, option.Horizon.Default), o.NoChanges, environment.Names(p.code.Environment)}
	switch {
	case o.OneGroup && o.Separator != "":
		return j, fmt.Errorf("the options OneGroup and Separator %q exclude each other: set one of them", o.Separator)
	case j.Horizon < time.Millisecond:
		return j, fmt.Errorf("the option Horizon is %s: want at least 1ms", j.Horizon)
	case j.Groups == group.Rule{}:
		j.Groups, err = group.In(p.options).Rule()
	}
	return j, err
}

// checkInput returns an error unless the transform can read a PCollection.
func checkInput(requests beam.PCollection) error {
	if requests.WindowingStrategy().Fn.Kind == window.SlidingWindows {
		return fmt.Errorf("the input has sliding windows, which repeat each request: apply the windows to the outputs instead")
	}
	switch requests.Type().Type() {
	case reflect.TypeFor[Request](), reflect.TypeFor[Line](), reflect.TypeFor[string](), reflect.TypeFor[[]byte]():
		return nil
	}
	return fmt.Errorf("the input has elements of type %v: want Request, Line, string or []byte", requests.Type())
}
