// This file starts the program around the pipeline: a broker in memory and a gateway.

// Package handwritten is a Beam pipeline for bank accounts that was written by hand. It is the baseline with which sfc
// bench compares generated pipelines. It works like package pipeline, on the same runner: requests wake shards, a
// stateful DoFn processes all requests that wait for a shard, and one Kafka transaction contains their answers, the
// changed accounts, and the position up to which the shard has read. But it has no transactions over several accounts,
// and does not recognize repeated requests.
package handwritten

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"runtime"
	"time"

	"github.com/apache/beam/sdks/v2/go/pkg/beam"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/log"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/options/jobopts"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/runners/prism"

	"github.com/stateful-entities/sfc/backends/gateway"
	gatewaykafka "github.com/stateful-entities/sfc/backends/gateway/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/kafka/broker"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/txn"
)

// Names of topics. Each topic has one partition for each shard.
const (
	requests = "requests"
	answers  = "answers"
	accounts = "accounts" // newest states of the accounts
)

// Target describes the accounts to the gateway, which uses p only to find the methods of accounts and
// their parameters; it never runs the generated code in p.
func Target(p *runner.Program, text []byte, limits runner.Limits) gateway.Target {
	s := &gatewaykafka.Settings{}
	return gateway.Target{
		Name: "beam", Program: p, IR: text, Limits: limits, Flags: func(fs *flag.FlagSet) { s.Flags(fs) },
		Open: func(o gateway.Options) (gateway.Executor, error) { return open(s, o) },
	}
}

// open starts a Kafka broker in this process, the shards, the pipeline and the gateway's executor. They run until the
// process ends.
func open(s *gatewaykafka.Settings, o gateway.Options) (gateway.Executor, error) {
	broker, err := broker.Start(nil)
	if err != nil {
		return nil, err
	}
	s.Brokers = broker.Addresses()[0]
	client, err := s.Connect()
	if err != nil {
		return nil, err
	}
	if err := errors.Join(client.Create(s.Partitions, requests, answers), client.CreateCompacted(s.Partitions, accounts)); err != nil {
		return nil, err
	}
	if err := openShards(client, s.Partitions); err != nil {
		return nil, err
	}
	go clean(client, o.Log)
	runtime.GOMAXPROCS(max(8, runtime.GOMAXPROCS(0))) // as in package pipeline
	log.LogLevel = "error"
	*jobopts.Experiments = "prism_disable_sdf_split"
	registerAll()
	beam.Init()
	go func() {
		_, err := prism.Execute(context.Background(), build())
		o.Log.Error("the pipeline has ended", "error", err)
	}()
	return gatewaykafka.Open(gatewaykafka.Options{
		Client: client, Home: home, Topic: func(runner.Address) string { return requests }, Answers: answers,
		Queue: s.Queue, Timeout: s.Timeout, Log: o.Log,
	})
}

// clean deletes old records of all topics, because the broker becomes slow if it keeps them. This includes the stored
// states of accounts, because no later process reads them.
func clean(c *kafka.Client, log *slog.Logger) {
	for ends := map[string][]int64{}; ; time.Sleep(5 * time.Second) {
		if err := c.DeleteSeen(ends, requests, answers, accounts); err != nil {
			log.Warn("old records stay in Kafka", "error", err)
		}
	}
}

// home returns the address of the account that processes the request r. For NewAccount this is the new account. home
// returns false if the arguments of NewAccount cannot be decoded.
func home(r *txn.Request) (runner.Address, bool) {
	key := r.Key
	if r.Method == newAccount {
		if err := json.Unmarshal(r.Arguments, &[]any{&key}); err != nil {
			return runner.Address{}, false
		}
	}
	return runner.Address{Key: key}, true
}

// Methods that clients can request.
const (
	newAccount = "NewAccount"
	read       = "Account.Read"
	update     = "Account.Update"
)

type account struct {
	ID      string     `json:"id"`
	Balance int        `json:"balance"`
	Fields  [10]string `json:"fields"`
}

// call runs a request on the account a, which is nil if the account does not exist. It returns the account, the result,
// and whether the account has changed.
func call(a *account, r txn.Request) (_ *account, result any, changed bool, err error) {
	switch {
	case r.Method == newAccount:
		a = &account{}
		return a, r.Arguments, true, json.Unmarshal(r.Arguments, &[]any{&a.ID, &a.Balance, &a.Fields})
	case a == nil:
		return nil, nil, false, fmt.Errorf("there is no account %q", r.Key)
	case r.Kind == txn.ReadState:
		return a, a, false, nil
	case r.Method == read:
		return a, &a.Fields, false, nil
	case r.Method == update:
		var field int
		var value string
		if err := json.Unmarshal(r.Arguments, &[]any{&field, &value}); err != nil {
			return a, nil, false, err
		}
		a.Fields[field] = value
		return a, nil, true, nil
	}
	return a, nil, false, fmt.Errorf("method %q is not written by hand", r.Method)
}

// answer returns a Kafka record that contains the response to the request r. If err is not nil, the response is this
// error, and otherwise it is result.
func answer(r txn.Request, result any, err error) (kafka.Record, error) {
	out := gatewaykafka.Answer{Reply: r.Reply, Outcome: txn.Outcome{ID: r.ID}}
	if err != nil {
		out.Error = &txn.Fault{Code: "InvalidArgument", Message: err.Error()}
	} else if out.Result, err = json.Marshal(result); err != nil {
		return kafka.Record{}, err
	}
	return kafka.Record{Topic: answers, Value: out.Text()}, nil
}
