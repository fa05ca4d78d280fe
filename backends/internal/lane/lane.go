// This file reads the position of a lane, and runs records in the transaction that moves it.

// Package lane runs the records of topics on any executor. It does not link a Kafka client: package
// consumer fetches the records, and package lanes generates the code that runs them.
package lane

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/compile/lanes"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// A Server has what a [Consumer] needs of its gateway.
type Server struct {
	Executor execution.Executor
	Topics   []*Topic
	// Held returns why this server must not consume at present, or "".
	Held    func() string
	Log     *slog.Logger
	Metrics prometheus.Registerer
}

// A Source is an executor whose server can reach Kafka.
type Source interface {
	// Consumer returns the consumer of the server, or nil if no flag names the brokers.
	Consumer(Server) (Consumer, error)
}

// A Consumer passes the records in Kafka to the topics of a [Server].
type Consumer interface {
	// Run consumes until ctx ends. When it returns, it uses the executor no more.
	Run(ctx context.Context)
	// Describe fills in what the consumer knows about the topic whose Name is set in the argument.
	Describe(*api.Topic)
	// Resume lets a stopped topic go on with the records that Kafka has.
	Resume(ctx context.Context, topic string) error
}

// A Topic runs the records of one topic. It is safe for concurrent use.
type Topic struct {
	ir.Topic
	exec        execution.Executor
	program     *runner.Program
	consumer    *runner.Func
	lanes       *runner.EntityType
	codec       *jsonvalue.Codec
	limits      runner.Limits
	value       reflect.Type // of the function's first parameter
	takesRecord bool
}

// PositionRoom is the number of bytes, out of the size limit for a request's arguments, that are
// reserved for the name of the lane and two positions.
const PositionRoom = 32 << 10

// Topics returns the topics of a program. declared has their declarations in the IR.
func Topics(p *runner.Program, declared []*ir.Topic, exec execution.Executor, limits runner.Limits) ([]*Topic, error) {
	const least = 2 * PositionRoom
	var list []*Topic
	for _, d := range declared {
		if min(limits.Message, limits.State) < least {
			return nil, fmt.Errorf("topic %q needs room for its position: set the limits message and state in sfc.yaml to at least %d", d.Name, least)
		}
		consumer := p.Func(d.Consumer)
		i := slices.IndexFunc(p.Types, func(ty *runner.EntityType) bool { return ty.Name == lanes.Entity })
		if consumer == nil || !consumer.Consumer || i < 0 {
			return nil, fmt.Errorf("the program has no consumer for topic %q: compile it with the command sfc", d.Name)
		}
		const values = 3 // index of the consumer's parameter with the records' values
		args := consumer.New().Args()
		list = append(list, &Topic{
			Topic: *d, exec: exec, program: p, consumer: consumer, lanes: p.Types[i], codec: jsonvalue.For(p), limits: limits,
			value: reflect.TypeOf(args[values]).Elem().Elem(), takesRecord: len(args) > values+1,
		})
	}
	return list, nil
}

// Consumes reports whether a program has topics.
func Consumes(p *runner.Program) bool {
	return slices.ContainsFunc(p.Funcs, func(f *runner.Func) bool { return f.Consumer })
}

// Position returns the position of a lane, which is empty at first.
func (t *Topic) Position(ctx context.Context, lane string) (string, error) {
	text, err := t.exec.State(ctx, t.lanes, lane)
	if fail, ok := errors.AsType[*sfc.Error](err); ok && fail.Code == "NotFound" {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	var state struct{ Position string }
	err = json.Unmarshal(text, &state)
	return state.Position, err
}

// Commit moves a lane from the position from to the position to, and runs the records in the same
// transaction. It returns the lane's position afterwards. If that differs from to, the transaction
// has changed nothing.
//
// After a failure, the transaction may still commit, unless [IsOfRecord] or lanes.FailedAt says
// that a record has failed.
func (t *Topic) Commit(ctx context.Context, lane, from, to string, records []Record) (string, *sfc.Error) {
	body := t.arguments(lane, from, to, records)
	frame, fail := t.frame(body)
	if fail != nil {
		return "", fail
	}
	resp := t.exec.Call(ctx, execution.Request{
		ID: api.NewID(time.Now()), Func: t.consumer, Frame: frame, Body: body, Caller: lanes.Caller + t.Name,
	})
	if resp.Err != nil {
		return "", resp.Err
	}
	var position string
	if err := json.Unmarshal(resp.Result, &position); err != nil {
		return "", execution.Errorf("Unavailable", "the position of %q: %v", lane, err)
	}
	return position, nil
}

// IsOfRecord reports whether fail, the failure of a commit with one record, is the fault of that
// record. If so, it also returns the error that a client of the function would have got.
//
// IsOfRecord decides by the error code. An engine never refuses a request with one of the codes
// that it accepts, unless the request is too large. Engines do use NotFound and InvalidArgument,
// for example during an upgrade. So if a record causes one of these two errors, the runner reports
// it as Panic, with the original code in the field Errors.
func IsOfRecord(fail *sfc.Error) (*sfc.Error, bool) {
	if !slices.Contains([]string{"Application", "Panic", "LimitExceeded", "Unimplemented"}, fail.Code) {
		return fail, false
	}
	own := *fail
	if own.Code == "Panic" && own.Errors != "" {
		own.Code, own.Errors = own.Errors, ""
	}
	return &own, true
}
