// This file is a function that tests can stop in the middle of a run, to choose how attempts interleave.

package storage

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// A stage is an engine with the accounts a to d, and the functions Run and Read. Their argument is a script with these words:
//
//	add:a     deposits 1
//	get:a     appends the balance to the result
//	has:a     appends whether the account exists
//	now       appends the time, in seconds; each reading of the engine's clock adds one
//	long      charges so many steps that a trial ends
//	gate:g    waits until the test lets it pass, and charges steps
//	next      deposits 1 to the account whose name the test passes through the gate "next"
//	log:n     logs n lines
//	bytes:n   charges for n bytes
//	start:s   starts a process with the script s, which has commas for spaces
//	draw      passes random numbers of math/rand and crypto/rand to the test, even if the run is discarded
//	fail      returns an error
type stage struct {
	*testing.T
	*Engine
	gates sync.Map // of *gate
	lines atomic.Int64
	draws chan string
	ended chan struct{}
}

type gate struct {
	reached chan struct{}
	open    chan string
}

func newStage(t *testing.T, o Options) *stage {
	s := &stage{T: t, draws: make(chan string, 100), ended: make(chan struct{})}
	p := gatewaytest.Program()
	for _, name := range []string{"Run", "Read"} {
		fn := &runner.Func{Name: name, ID: len(p.Funcs), Exported: true, Params: []string{"script"}, Results: 2, HasError: true, Suspends: true, ReadOnly: name == "Read"}
		fn.New = func() runner.Frame { return &script{fn: fn, stage: s} }
		p.Funcs = append(p.Funcs, fn)
	}
	var seconds atomic.Int64
	o.Clock = func() time.Time { return time.Unix(1<<30+seconds.Add(1), 0) }
	o.Log = slog.New(slog.NewTextHandler(s, nil))
	if o.Workers == 0 {
		o.Workers = 4
	}
	var err error
	s.Engine, err = Open(t.TempDir(), p, gatewaytest.Text(), o)
	require.NoError(t, err)
	t.Cleanup(func() { close(s.ended); require.NoError(t, s.Close()) })
	for _, name := range "abcd" {
		call(t, s.Engine, "", "NewAccount", "", fmt.Sprintf(`["%c",0]`, name))
	}
	return s
}

// Write counts the lines that scripts log.
func (s *stage) Write(line []byte) (int, error) {
	if strings.Contains(string(line), "of a script") {
		s.lines.Add(1)
	}
	return len(line), nil
}

func (s *stage) gate(name string) *gate {
	g, _ := s.gates.LoadOrStore(name, &gate{make(chan struct{}), make(chan string)})
	return g.(*gate)
}

// reach waits until a run is at the gate, and pass lets it go on.
func (s *stage) reach(name string) { <-s.gate(name).reached }
func (s *stage) pass(name string)  { s.gate(name).open <- "" }

func (s *stage) waitAt(name string) (word string) {
	select {
	case s.gate(name).reached <- struct{}{}:
	case <-s.ended:
	}
	select {
	case word = <-s.gate(name).open:
	case <-s.ended:
	}
	return word
}

func (s *stage) request(id, function, words string) execution.Request {
	r, err := s.NewRequest(id, function, "", fmt.Appendf(nil, "[%q]", words))
	require.NoError(s, err)
	return r
}

func (s *stage) enqueue(r execution.Request) *task {
	q, refusal := s.Enqueue(r)
	require.Nil(s, refusal.Err)
	return q.(*task)
}

// send enqueues a script for Run.
func (s *stage) send(words string) *task { return s.enqueue(s.request("", "Run", words)) }

// result waits for the result or the code of the error.
func (s *stage) result(t *task) string { return strings.Trim(text(t.Wait(context.Background())), `" `) }

func (s *stage) run(words string) string { return s.result(s.send(words)) }

// waits sends a script that must be set aside.
func (s *stage) waits(words string) *task {
	t := s.send(words)
	require.True(s, t.Lags(s.Context()), "%s has not waited", words)
	return t
}

// A script is the frame of Run and Read.
type script struct {
	fn           *runner.Func
	stage        *stage
	pc           int
	text, result string
	err          error
}

func (f *script) Func() *runner.Func { return f.fn }
func (f *script) Args() []any        { return []any{&f.text} }
func (f *script) Results() []any     { return []any{&f.result, &f.err} }
func (f *script) Enc(e *runner.Enc)  { e.Pc(f.pc); e.String(f.text); e.String(f.result) }
func (f *script) Dec(d *runner.Dec)  { f.pc, f.text, f.result = d.Pc(), d.String(), d.String() }

func (f *script) Step(t *runner.Thread) runner.Op {
	words, p := strings.Fields(f.text), f.stage.program
	if f.pc > 0 && strings.HasPrefix(words[f.pc-1], "get:") {
		f.result += fmt.Sprint(" ", *t.Ret.Results()[0].(*int))
	} else if f.pc > 0 && strings.HasPrefix(words[f.pc-1], "has:") {
		f.result += fmt.Sprint(" ", t.Found)
	}
	for f.pc < len(words) {
		verb, of, _ := strings.Cut(words[f.pc], ":")
		n, _ := strconv.Atoi(of)
		switch f.pc++; verb {
		case "next":
			of = f.stage.waitAt(verb)
			fallthrough
		case "add":
			callee := p.Func("Account.Deposit").New()
			*callee.Args()[0].(*int) = 1
			return t.Invoke(callee, p.Types[0], of)
		case "get":
			return t.Invoke(p.Func("Account.Balance").New(), p.Types[0], of)
		case "has":
			return t.Exists(p.Types[0], of)
		case "now":
			f.result += fmt.Sprint(" ", t.Now().Unix())
		case "gate":
			f.stage.waitAt(of)
			fallthrough
		case "long":
			t.Spend(1 << 20)
		case "log":
			for range n {
				_, _ = fmt.Fprint(t.Debug(), "a line of a script")
			}
		case "bytes":
			t.Charge(int64(n))
		case "start":
			t.Start(&script{fn: f.fn, text: strings.ReplaceAll(of, ",", " ")}, "", 0)
		case "draw":
			f.stage.draws <- fmt.Sprint(t.Rand().Uint64(), t.RandomText(), t.RandomText())
		case "fail":
			f.err = errors.New("failed at" + f.result)
		default:
			panic(verb)
		}
	}
	f.pc = runner.Done
	return runner.Return
}
