// This file runs generated programs for the comparison with plain Go.

// Package driver runs requests to generated programs with the runner's three drivers. Requests and answers are lines
// of JSON on stdin and stdout, in the same form as for the executable that runs a program as plain Go. So tests can
// compare both.
package driver

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// A Request is one line of input.
type Request struct {
	Op         string            `json:"op"` // call, begin (a process), attach, cancel, advance, states, processes, or start (create an empty world for the program)
	Program    string            `json:"program"`
	Driver     string            `json:"driver"`     // for start: direct, chaos or messages
	Seed       uint64            `json:"seed"`       // for start: determines the order of messages
	Limits     runner.Limits     `json:"limits"`     // for start: zero fields mean the defaults
	ChaosBytes int64             `json:"chaosBytes"` // for start: as in runner.Call
	Function   string            `json:"function"`
	Key        string            `json:"key"`
	Args       []json.RawMessage `json:"args"`
	ID         string            `json:"id"`
	Upgrade    *Upgrade          `json:"upgrade"` // for start: what replaces the program at the first advance; nil: nothing
	Time       time.Time         `json:"time"`    // for advance: what the clock shows from now on
}

// An Answer is one line of output. If no field is set, the request succeeded without results.
type Answer struct {
	Results []json.RawMessage                     `json:"results,omitempty"` // without a last result of type error
	Error   *Failure                              `json:"error,omitempty"`
	States  map[string]map[string]json.RawMessage `json:"states,omitempty"`
	Output  string                                `json:"output,omitempty"`  // debug output; for advance, why the upgrade was refused
	Failed  []Failure                             `json:"failed,omitempty"`  // for processes: why those that wait have failed
	Waiting int                                   `json:"waiting,omitempty"` // for processes: their number
}

// A Failure is the error of a request.
type Failure struct {
	Code    string `json:"code"`
	Message string `json:"message"`
	At      string `json:"at,omitempty"`
}

// A world contains the entities of one program. The function run runs a request with the driver that the world was
// created for: direct, chaos or messages.
type world struct {
	output strings.Builder // of processes

	program *runner.Program
	codec   *jsonvalue.Codec
	run     func(runner.Limits, runner.Call) runner.Outcome
	proceed func(runner.Limits, *runner.Turn) runner.TurnEnd
	limits  runner.Limits
	store   store
	last    time.Time          // what the clock has shown last
	waiting []process          // sorted by time; those of the same time in the order in which they were started
	started int                // number of processes that were started
	ran     int                // number of processes that have run
	outside map[string]Outside // by the IDs of programs
	callers map[string]*caller // by the ids of their requests
	upgrade func() error       // replaces the program; nil if that is not wanted, or done

	switches int       // see runner.Turn
	ids      int       // number of ids that newID has made
	failed   []Failure // of processes that wait
}

// A process is a call that waits for its time.
type process struct {
	runner.Start
	id     int // number of the process
	due    time.Time
	stack  []byte  // of a process that sleeps; nil if it has not begun
	answer []byte  // of the sleep
	caller *caller // nil unless a client has called it

	tokens  []string // for which its goroutines listen
	answers []runner.CallAnswer
}

// A store gives access to committed states. runner.Memory and runner.Messages implement it.
type store interface {
	State(ty *runner.EntityType, key string) (any, bool)
	Keys(ty *runner.EntityType) []string
}

// Serve answers requests to the given programs until the input ends. It sets time.Local to UTC.
func Serve(in io.Reader, out io.Writer, programs map[string]func() *runner.Program) error {
	return ServeLinked(in, out, programs, nil)
}

// ServeLinked is like [Serve] for programs that call functions outside. outside has these by the IDs of the programs.
func ServeLinked(in io.Reader, out io.Writer, programs map[string]func() *runner.Program, outside map[string]Outside) error {
	time.Local = time.UTC
	lines, answers := bufio.NewReader(in), json.NewEncoder(out)
	answers.SetEscapeHTML(false)
	worlds := map[string]*world{}
	for {
		line, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		var r Request
		if err := json.Unmarshal(line, &r); err != nil {
			return fmt.Errorf("line %q: %w", line, err)
		}
		var a Answer
		switch w := worlds[r.Program]; {
		case r.Op == "start":
			if w, err = start(r, programs[r.Program]); err == nil {
				worlds[r.Program], w.outside = w, outside
				if r.Upgrade != nil {
					w.upgrade = func() error { return w.replace(r, programs[r.Upgrade.Program]) }
				}
			}
		case w == nil:
			err = fmt.Errorf("program %q was not started", r.Program)
		case r.Op == "call", r.Op == "begin", r.Op == "attach", r.Op == "cancel":
			a, err = w.serveCaller(r)
		case r.Op == "advance":
			if err = w.advance(r.Time); w.upgrade != nil {
				if why := w.upgrade(); why != nil {
					a.Output = why.Error()
				}
				w.upgrade = nil
			}
		case r.Op == "processes":
			a = Answer{Failed: w.failed, Waiting: len(w.waiting), Output: w.output.String()}
		case r.Op == "states":
			a = w.states()
		default:
			err = fmt.Errorf("no operation %q", r.Op)
		}
		if err != nil {
			return err
		}
		if err := answers.Encode(a); err != nil {
			return err
		}
	}
}

// depths are the default limits of the depth of calls. For chaos, each call encodes all frames below it; for messages, a call back to an entity
// encodes all frames that are suspended there.
var depths = map[string]int{"chaos": 300, "messages": 1000}

// pageSize is the length of the pages in which states are stored, in bytes. It is so short that small states have several pages.
const pageSize = 4

func start(r Request, program func() *runner.Program) (*world, error) {
	if program == nil {
		return nil, fmt.Errorf("no program %q", r.Program)
	}
	p := program()
	if r.Limits.Depth == 0 {
		r.Limits.Depth = depths[r.Driver]
	}
	w := &world{program: p, codec: jsonvalue.For(p), limits: r.Limits.OrDefault(), callers: map[string]*caller{}}
	m := runner.NewMemory(p)
	m.PageSize = pageSize
	w.store = m
	w.proceed = func(l runner.Limits, t *runner.Turn) runner.TurnEnd { return runner.Continue(p, m, l, t) }
	switch r.Driver {
	case "direct":
		w.run = func(l runner.Limits, c runner.Call) runner.Outcome { return runner.Direct(p, m, l, c) }
	case "chaos":
		w.switches = 1
		w.run = func(l runner.Limits, c runner.Call) runner.Outcome {
			c.ChaosBytes = r.ChaosBytes
			return runner.Chaos(p, m, l, c)
		}
	case "messages":
		s := runner.NewMessages(p, r.Seed)
		w.store, w.run, w.proceed = s, s.Run, s.Continue
	default:
		return nil, fmt.Errorf("no driver %q", r.Driver)
	}
	return w, nil
}

func refused(code, format string, args ...any) Answer {
	return Answer{Error: &Failure{Code: code, Message: fmt.Sprintf(format, args...)}}
}

func (w *world) call(r Request) Answer {
	var fn *runner.Func
	for _, f := range w.program.Funcs {
		if f.Name == r.Function && f.Exported {
			fn = f
		}
	}
	if fn == nil {
		return refused("NotFound", "no function %q", r.Function)
	}
	if r.Op == "begin" && !fn.Process {
		return refused("InvalidArgument", "%s has no directive //sfc:process", fn.Name)
	}
	return w.callFunc(fn, r)
}

func (w *world) callFunc(fn *runner.Func, r Request) Answer {
	if fn.Entity != nil {
		if why := fn.Entity.KeyFault(r.Key); why != "" {
			return refused("InvalidArgument", "%s: %s", fn.Entity.Name, why)
		}
	}
	c := runner.Call{Func: fn, Key: r.Key, Request: runner.Request{ID: r.ID, Time: r.Time}}
	text, err := json.Marshal(r.Args)
	if err != nil {
		return refused("InvalidArgument", "%v", err)
	}
	if len(r.Args) == 0 {
		text = nil
	}
	if c.Frame, err = w.codec.Frame(text, fn); err != nil {
		return refused("InvalidArgument", "%v", err)
	}
	var output strings.Builder
	c.Debug = &output
	out := w.request(c)
	if out.Err != nil {
		return Answer{Error: &Failure{Code: out.Err.Code, Message: out.Err.Message, At: out.Err.At}, Output: output.String()}
	}
	if fn.Process {
		w.follow(c, out.Started[0])
		return Answer{}
	}
	a := w.results(out.Frame)
	a.Output = output.String()
	return a
}

// results returns the answer for a function that has succeeded.
func (w *world) results(f runner.Frame) Answer {
	results := f.Results()
	if f.Func().HasError {
		results = results[:len(results)-1]
	}
	a := Answer{Results: []json.RawMessage{}}
	for _, result := range results {
		text, err := w.codec.Variable(result, math.MaxInt)
		if err != nil {
			return refused("Panic", "result: %v", err)
		}
		a.Results = append(a.Results, text)
	}
	return a
}

// advance moves the clock to the given time. The processes that are due by then run at their due times.
func (w *world) advance(to time.Time) error {
	for len(w.waiting) > 0 && !w.waiting[0].due.After(to) {
		p := w.waiting[0]
		w.waiting = w.waiting[1:]
		w.ran++
		if err := w.turn(p); err != nil {
			return err
		}
	}
	w.last = latest(w.last, to)
	return nil
}

func (w *world) processRequest(p process) runner.Request {
	return runner.Request{ID: fmt.Sprintf("process-%d", w.ran), Time: p.due}
}

// turn lets a process go on until it sleeps, ends or fails.
func (w *world) turn(p process) error {
	if p.Func.Outside == runner.Wake {
		return w.wake(p)
	}
	if _, messages := w.store.(*runner.Messages); !messages && !p.Func.Waits && p.caller == nil {
		frame, err := w.program.DecodeFrame(p.Func, p.Arguments)
		if err == nil { // if the request fails, it is undone
			w.request(runner.Call{Func: p.Func, Key: p.Key, NilReference: p.Key == "", Frame: frame, Request: w.processRequest(p), Debug: &w.output})
		}
		return err
	}
	w.last = latest(w.last, p.due)
	request := w.processRequest(p)
	for {
		request.ID = w.newID(request.ID)
		end := w.proceedFor(p.caller, &runner.Turn{
			Func: p.Func, Arguments: p.Arguments, Stack: p.stack, Answer: p.answer, Call: runner.Call{Func: p.Func, Key: p.Key, Request: request, Debug: &w.output},
			NewID: func() string { return w.newID(request.ID) }, Ran: func(*runner.Call, bool) {},
			Answers: p.answers, Tokens: p.tokens, Switches: w.switches,
		})
		w.start(end.Started)
		if end.Failure != nil {
			w.failed = append(w.failed, Failure{end.Failure.Code, end.Failure.Message, end.Failure.At})
		}
		if end.Failure != nil || end.Stack == nil {
			return nil
		}
		p.stack, p.answer = end.Stack, nil
		if end.Waiting != nil {
			if again, err := w.serve(&p, end.Waiting); !again {
				return err
			}
			continue
		}
		if end.Waits == nil { // it has only paused
			continue
		}
		var err error
		if end.Waits.Func().Outside != "sleep" {
			if p.answer, err = w.callOutside(end.Waits); err != nil {
				return err
			}
			continue
		}
		p.answer, err = runner.Answer(w.program, end.Waits.Func(), func([]any) {})
		p.due = p.due.Add(max(0, *end.Waits.Args()[0].(*time.Duration)))
		w.wait(p)
		return err
	}
}

// request runs a request. If it succeeds, the processes that it has started begin to wait.
func (w *world) request(c runner.Call) runner.Outcome {
	w.last = latest(w.last, c.Request.Time)
	c.Request.Time = w.last
	out := w.run(w.limits, c)
	w.start(out.Started)
	return out
}

// start makes the processes wait that a request has started.
func (w *world) start(started []runner.Start) {
	for _, s := range started {
		w.started++
		w.wait(process{Start: s, id: w.started, due: w.last.Add(max(s.After, 0))})
	}
}

func (w *world) wait(p process) {
	w.waiting = append(w.waiting, p)
	slices.SortFunc(w.waiting, func(a, b process) int { return cmp.Or(a.due.Compare(b.due), a.id-b.id) })
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// states returns the states of all entities. A state without a JSON form is null.
func (w *world) states() Answer {
	a := Answer{States: map[string]map[string]json.RawMessage{}}
	for _, ty := range w.program.Types {
		for _, key := range w.store.Keys(ty) {
			state, _ := w.store.State(ty, key)
			text, err := w.codec.State(state, math.MaxInt)
			if err != nil {
				text = nil
			}
			if a.States[ty.Name] == nil {
				a.States[ty.Name] = map[string]json.RawMessage{}
			}
			a.States[ty.Name][key] = text
		}
	}
	return a
}
