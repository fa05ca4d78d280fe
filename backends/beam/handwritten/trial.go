// This file runs the transform, or a hand-written stateful DoFn that does the same for accounts, on generated requests.

package handwritten

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"reflect"
	"runtime"
	"strings"
	"sync/atomic"
	"time"

	"github.com/apache/beam/sdks/v2/go/pkg/beam"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/state"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/log"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/testing/teststream"

	"github.com/stateful-entities/sfc/backends/beam/transform"
	"github.com/stateful-entities/sfc/backends/bench/plan"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/txn"
)

// RunTrial is the main function of a process that runs the [plan.Trial] in its argument. p is the program ledger.
func RunTrial(p *runner.Program) {
	var t plan.Trial
	var result plan.TrialResult
	err := json.Unmarshal([]byte(os.Args[len(os.Args)-1]), &t)
	if err == nil {
		result, err = runTrial(p, t)
	}
	if err == nil {
		err = json.NewEncoder(os.Stdout).Encode(result)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func runTrial(program *runner.Program, t plan.Trial) (result plan.TrialResult, err error) {
	log.LogLevel = "error"
	for _, f := range []any{workload{}, byAccount{}, accountsFn{}, countSuccesses{}} {
		beam.RegisterDoFn(reflect.TypeOf(f))
	}
	beam.Init()
	p, s := beam.NewPipelineWithRoot()
	start := beam.Impulse(s)
	if t.Unbounded {
		c := teststream.NewConfig()
		if err := c.AddElements(0, []byte("start")); err != nil {
			return result, err
		}
		start = teststream.Create(s, c)
	}
	var responses beam.PCollection
	if in := beam.ParDo(s, &workload{t}, start); t.ByHand {
		responses, _ = beam.ParDo2(s, &accountsFn{state.MakeValueState[[]byte]("account")}, beam.ParDo(s, &byAccount{}, in))
	} else {
		responses = transform.Register(program, runner.Limits{}, nil).Apply(s, in, transform.Options{}).Responses
	}
	beam.ParDo0(s, &countSuccesses{}, responses)
	began := time.Now()
	if _, err := transform.Run(context.Background(), p); err != nil {
		return result, err
	}
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	if n := successes.Load(); n != int64(t.Accounts+t.Requests) {
		err = fmt.Errorf("%d of %d requests have succeeded", n, t.Accounts+t.Requests)
	}
	return plan.TrialResult{Seconds: time.Since(began).Seconds(), Memory: float64(m.Sys)}, err
}

// workload is a DoFn that emits the requests of a trial, a millisecond apart.
type workload struct{ Trial plan.Trial }

func (w *workload) ProcessElement(_ []byte, emit func(beam.EventTime, transform.Request)) {
	t := w.Trial
	random, value := rand.New(rand.NewPCG(t.Seed, 0)), strings.Repeat("x", t.Field)
	var fields [10]string
	for i := range fields {
		fields[i] = value
	}
	for i := range t.Accounts + t.Requests {
		var r transform.Request
		switch key := fmt.Sprint(random.IntN(t.Accounts)); {
		case i < t.Accounts:
			r = transform.NewRequest(newAccount, "", fmt.Sprint(i), 0, fields)
		case random.IntN(2) == 0:
			r = transform.NewRequest(read, key)
		default:
			r = transform.NewRequest(update, key, random.IntN(len(fields)), value)
		}
		if t.IDs {
			r.ID = fmt.Sprint(i)
		}
		emit(beam.EventTime(i+1), r)
	}
}

// byAccount is a DoFn that emits each request with the key of its account.
type byAccount struct{}

func (*byAccount) ProcessElement(r transform.Request, emit func(string, transform.Request)) {
	if at, ok := home(&txn.Request{Method: r.Method, Key: r.Key, Arguments: r.Arguments}); ok {
		emit(at.Key, r)
	}
}

// accountsFn is a stateful DoFn with an account for each key. It has the outputs of the transform, but neither transactions nor request ids.
// It relies on Prism to deliver the requests of a key in the order of their event times.
type accountsFn struct{ Account state.Value[[]byte] }

func (f *accountsFn) ProcessElement(p state.Provider, key string, r transform.Request, respond func(transform.Response), change func(transform.Change)) error {
	var a *account
	text, exists, err := f.Account.Read(p)
	if exists {
		err = json.Unmarshal(text, &a)
	}
	if err != nil {
		return err
	}
	a, result, changed, err := call(a, txn.Request{Method: r.Method, Key: key, Arguments: r.Arguments})
	out := transform.Response{ID: r.ID, Method: r.Method, Key: r.Key}
	if err != nil {
		out.Error = &transform.Error{Code: "InvalidArgument", Message: err.Error()}
	}
	out.Result, _ = json.Marshal(result) // it consists of strings and numbers
	if respond(out); !changed || err != nil {
		return nil
	}
	text, _ = json.Marshal(a)
	change(transform.Change{Type: "Account", Key: key, State: text, ID: r.ID})
	return f.Account.Write(p, text)
}

var successes atomic.Int64

// countSuccesses is a DoFn that counts the responses without an error.
type countSuccesses struct{}

func (*countSuccesses) ProcessElement(r transform.Response) {
	if r.Error == nil {
		successes.Add(1)
	}
}
