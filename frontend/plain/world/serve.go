// This file serves requests. Each request and each answer is a line of JSON.

package world

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A Program is a package, with all packages of its module that it imports.
type Program struct {
	Path     string   // import path
	Packages []string // import paths, beginning with its own
}

// A Function is a function that clients can request: an exported function, or an exported method of an entity type. The
// first parameter of a method is its receiver.
type Function struct {
	Params  []string // names of the parameters, without receiver and context
	Fn      any
	Process bool // it has the directive //sfc:process
}

// functions holds the registered functions, by import path and name, such as User.BuyItem or NewItem.
var functions = map[string]map[string]Function{}

// Functions registers those functions of the package pkg that clients can request. Rewritten packages call it during
// initialization.
func Functions(pkg string, fns map[string]Function) { functions[pkg] = fns }

// A Request is a line of input.
type Request struct {
	Op       string            `json:"op"`       // call, begin (a process), attach, cancel, advance, states, describe, reset, or copy
	Program  string            `json:"program"`  // import path
	Function string            `json:"function"` // User.BuyItem, NewItem
	Key      string            `json:"key"`      // of the entity, if Function is a method
	Args     []json.RawMessage `json:"args"`
	ID       string            `json:"id"`
	Time     time.Time         `json:"time"` // for advance: what the clock shows from now on
	On       bool              `json:"on"`   // for copy: whether all calls to entities copy their arguments and results from now on
}

// An Answer is a line of output.
type Answer struct {
	Results   []json.RawMessage                     `json:"results,omitempty"` // without the last one, if that is an error
	Error     *Failure                              `json:"error,omitempty"`
	States    map[string]map[string]json.RawMessage `json:"states,omitempty"`
	Functions map[string][]Param                    `json:"functions,omitempty"`
}

// A Failure describes why a request failed.
type Failure struct {
	Code    string `json:"code"`
	Message string `json:"message"`
	At      string `json:"at,omitempty"`
}

// A Param is a parameter of a function.
type Param struct {
	Name string `json:"name"`
	Text bool   `json:"text"` // its JSON form is a string
}

// Serve reads requests until the input ends, and writes the answers to out. It sets time.Local to UTC.
func Serve(in io.Reader, out io.Writer, programs []Program) error {
	time.Local, concurrent = time.UTC, false // one request runs after another
	lines, answers := bufio.NewReader(in), json.NewEncoder(out)
	answers.SetEscapeHTML(false)
	for {
		line, err := lines.ReadBytes('\n')
		if err == io.EOF && len(line) == 0 {
			return nil
		}
		if err != nil && err != io.EOF {
			return err
		}
		var r Request
		if err := json.Unmarshal(line, &r); err != nil {
			return fmt.Errorf("line %q: %w", line, err)
		}
		a, err := answer(r, programs)
		if err != nil {
			return err
		}
		if err := answers.Encode(a); err != nil {
			return err
		}
	}
}

func answer(r Request, programs []Program) (Answer, error) {
	i := slices.IndexFunc(programs, func(p Program) bool { return p.Path == r.Program })
	if i < 0 && r.Op != "reset" && r.Op != "copy" {
		return Answer{}, fmt.Errorf("no program %q", r.Program)
	}
	switch r.Op {
	case "reset":
		Reset()
		current.last = time.Time{}
		return Answer{}, nil
	case "copy":
		current.copyAll = r.On
		return Answer{}, nil
	case "describe":
		return Answer{Functions: describe(programs[i])}, nil
	case "states":
		return states(programs[i]), nil
	case "advance":
		w.processes.advance(r.Time)
		current.last = r.Time.UTC()
		return Answer{}, nil
	case "attach", "cancel":
		w.processes.advance(r.Time)
		return w.processes.follow(r), nil
	case "call", "begin":
		w.processes.advance(r.Time)
		a := programs[i].call(r)
		w.processes.advance(r.Time)
		if c := w.processes.called[r.ID]; c != nil && r.Op == "call" {
			a = c.answer
		}
		return a, nil
	}
	return Answer{}, fmt.Errorf("no operation %q", r.Op)
}

// find returns the function with the given name: a function of the program's own package, or a method of any of its
// entity types.
func (p Program) find(name string) (Function, bool) {
	for i, pkg := range p.Packages {
		if f, ok := functions[pkg][name]; ok && (i == 0 || strings.Contains(name, ".")) {
			return f, true
		}
	}
	return Function{}, false
}

func describe(p Program) map[string][]Param {
	all := map[string][]Param{}
	for i, pkg := range p.Packages {
		for name, f := range functions[pkg] {
			if i > 0 && !strings.Contains(name, ".") {
				continue
			}
			all[name] = []Param{}
			for j, t := range f.arguments(strings.Contains(name, ".")) {
				all[name] = append(all[name], Param{f.Params[j], isText(t)})
			}
		}
	}
	return all
}

func isText(t reflect.Type) bool {
	if of, isRef := w.types[t]; isRef {
		return !of.intKey
	}
	return t.Kind() == reflect.String
}

// arguments returns the types of the parameters that a request must pass. They exclude the receiver and a context.
func (f Function) arguments(method bool) []reflect.Type {
	t := reflect.TypeOf(f.Fn)
	var types []reflect.Type
	for i := range t.NumIn() {
		if i == 0 && method || t.In(i) == reflect.TypeFor[context.Context]() {
			continue
		}
		types = append(types, t.In(i))
	}
	return types
}

func refused(code, format string, args ...any) Answer {
	return Answer{Error: &Failure{Code: code, Message: fmt.Sprintf(format, args...)}}
}

func (p Program) call(r Request) Answer {
	f, ok := p.find(r.Function)
	if !ok {
		return refused("NotFound", "no function %q", r.Function)
	}
	if r.Op == "begin" && !f.Process {
		return refused("InvalidArgument", "%s has no directive //sfc:process", r.Function)
	}
	fn := reflect.ValueOf(f.Fn)
	method := strings.Contains(r.Function, ".")
	types := f.arguments(method)
	if len(r.Args) > len(types) {
		return refused("InvalidArgument", "%s takes %d arguments, not %d", r.Function, len(types), len(r.Args))
	}
	var args []reflect.Value
	if method {
		ref, err := target(fn.Type().In(0), r.Key)
		if err != nil {
			return refused("InvalidArgument", "%v", err)
		}
		args = append(args, ref)
	}
	if len(args) < fn.Type().NumIn() && fn.Type().In(len(args)) == reflect.TypeFor[context.Context]() {
		args = append(args, reflect.ValueOf(requestContext{context.Background()}))
	}
	in := input{pkgs: p.Packages}
	for i, t := range types {
		if i >= len(r.Args) && i == len(types)-1 && fn.Type().IsVariadic() { // a variadic parameter is optional
			args = append(args, reflect.Zero(t))
			continue
		}
		if i >= len(r.Args) {
			return refused("InvalidArgument", "argument %q is missing", f.Params[i])
		}
		v := reflect.New(t).Elem()
		if err := in.value(r.Args[i], v); err != nil {
			return refused("InvalidArgument", "argument %q: %v", f.Params[i], err)
		}
		args = append(args, v)
	}
	current.next = func() (string, time.Time) { return r.ID, r.Time.UTC() }
	if f.Process {
		return w.processes.begin(r.ID, method, fn, args)
	}
	return run(fn, args)
}

// target returns the reference to the entity whose method is requested.
func target(t reflect.Type, key string) (reflect.Value, error) {
	raw, err := json.Marshal(key)
	if err != nil {
		return reflect.Value{}, err
	}
	of := w.types[t]
	if of.intKey {
		if i, err := strconv.ParseInt(key, 10, 64); err != nil || strconv.FormatInt(i, 10) != key {
			if u, err := strconv.ParseUint(key, 10, 64); err != nil || strconv.FormatUint(u, 10) != key {
				return reflect.Value{}, fmt.Errorf("%q is not the key of a %s", key, of.name)
			}
		}
	}
	ref := reflect.New(t).Elem()
	return ref, input{}.reference(of, raw, ref)
}

// run calls a function in a goroutine of its own, which request.stop may end.
func run(fn reflect.Value, args []reflect.Value) Answer {
	done := make(chan Answer)
	go func() {
		a := refused("LimitExceeded", "calls are nested too deeply")
		defer func() {
			if p := recover(); p != nil {
				a = Answer{Error: failure(p)}
				a.Error.At = current.at
			}
			current.depth = 0
			done <- a
		}()
		var results []reflect.Value
		if fn.Type().IsVariadic() {
			results = fn.CallSlice(args)
		} else {
			results = fn.Call(args)
		}
		a = given(results)
	}()
	return <-done
}

// given returns the answer for the results of a function.
func given(results []reflect.Value) Answer {
	if n := len(results); n > 0 && results[n-1].Type() == reflect.TypeFor[error]() {
		if err, _ := results[n-1].Interface().(error); err != nil {
			return Answer{Error: &Failure{Code: "Application", Message: err.Error()}}
		}
		results = results[:n-1]
	}
	a := Answer{Results: []json.RawMessage{}}
	for _, r := range results {
		raw, err := toJSON(r, false)
		if err != nil {
			return refused("Panic", "result: %v", err)
		}
		a.Results = append(a.Results, raw)
	}
	return a
}

// failure describes a panic that was not recovered.
func failure(p any) *Failure {
	if x, ok := p.(*Error); ok {
		return &Failure{Code: x.Code, Message: x.Message}
	}
	return &Failure{Code: "Panic", Message: panicText(p)}
}

// states returns the states of all entities. A state without a JSON form is null.
func states(p Program) Answer {
	a := Answer{States: map[string]map[string]json.RawMessage{}}
	for of, byKey := range w.entities(p.Packages) {
		a.States[of.name] = map[string]json.RawMessage{}
		for key, object := range byKey {
			o := &output{hidden: true}
			a.States[of.name][key] = nil
			if o.object(reflect.ValueOf(object).Elem(), true) == nil {
				a.States[of.name][key] = o.Bytes()
			}
		}
	}
	return a
}

// requestContext is the context that is passed to functions. It has no deadline, and is never canceled.
type requestContext struct{ context.Context }
