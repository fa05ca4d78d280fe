// This file runs the local engine of the target statefun. Its checkpoint has the cells and the messages that Flink would have.

package main

import (
	"bytes"
	"crypto/rand"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"sync"
	"time"

	"github.com/stateful-entities/sfc/backends/statefun/engine"
	"github.com/stateful-entities/sfc/backends/statefun/functions"
	"github.com/stateful-entities/sfc/backends/statefun/module"
	"github.com/stateful-entities/sfc/backends/statefun/wire"
	"github.com/stateful-entities/sfc/runner/txn"
)

// startStateFun starts the engine. It calls before with each request to the functions.
func startStateFun(before func(*wire.Request)) {
	m := module.Of(program)
	check(client.Create(partitions, m.Topics()...))
	listen(m.Answers())
	topicOf = func(r *txn.Request) string {
		at, _ := machine.Home(r)
		return m.Ingress(m.Function(at))
	}
	handler := functions.New(functions.Options{Machine: machine, Module: m, Horizon: horizon, Log: logger})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body := must(io.ReadAll(r.Body))
		before(must(wire.DecodeRequest(body)))
		r.Body = io.NopCloser(bytes.NewReader(body))
		handler.ServeHTTP(w, r)
	}))
	must(engine.Start(engine.Options{
		Module: m, Program: text, URL: server.URL, Kafka: client, Cluster: rand.Text(), Dir: filepath.Join(folder, "data"), Interval: time.Millisecond, Log: logger,
	}))
}

func resumeStateFun() { startStateFun(func(*wire.Request) {}) }

// writeStateFun lets the addresses of payment i take only i messages from each other.
func writeStateFun() {
	var guard sync.Mutex
	var taken [payments]int
	paying := false
	startStateFun(func(r *wire.Request) {
		if r.Invocations[0].Caller == nil {
			return
		}
		i := int(r.Target.ID[len(r.Target.ID)-1] - '0')
		guard.Lock()
		stop := paying && taken[i] >= i
		if paying {
			taken[i]++
		}
		guard.Unlock()
		if stop {
			select {}
		}
	})
	openAccounts()
	await()
	time.Sleep(time.Second)
	guard.Lock()
	paying = true
	guard.Unlock()
	for i := range payments {
		pay(i, "pay", "[10,20]")
	}
	time.Sleep(2 * time.Second)
	for i := range payments {
		deposit(i)
	}
	time.Sleep(4 * time.Second) // for the checkpoint
}
