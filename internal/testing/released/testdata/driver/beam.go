// This file runs the shards of the target beam, which keep everything in Kafka.

package main

import (
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc/backends/beam/shard"
	gatewaykafka "github.com/stateful-entities/sfc/backends/gateway/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/runner/txn"
)

var names = shard.NamesOf(program.ID)

// A partition has the records of a partition from the offset From on.
type partition struct {
	Topic   string
	Number  int
	From    int64
	Records []kafka.Record
}

// openShards submits the program, and opens its shards.
func openShards() (shards []*shard.Shard) {
	generation := must(shard.Submit(client, names, partitions, text))
	generation.Apply(program)
	listen(names.Answers)
	topicOf = func(*txn.Request) string { return names.Requests }
	for n := range partitions {
		shards = append(shards, must(shard.Open(shard.Options{
			Kafka: client, Names: names, Shards: partitions, Generation: generation.Number, Horizon: horizon, Log: logger,
			Memory: &atomic.Int64{}, Commits: &atomic.Int64{}, Wake: func(int) {},
			Topics: gatewaykafka.Topics{Machine: machine, Answers: names.Answers, DeadLetters: names.DeadLetters, Log: logger},
		}, n)))
	}
	return shards
}

func turn(s *shard.Shard) { must(s.Turn(10*time.Millisecond, time.Now().Add(time.Second))) }

func resumeBeam() {
	check(names.Create(client, partitions))
	var stored []partition
	load("topics.json", &stored)
	for _, p := range stored {
		if p.Topic == names.Generations { // is not written in transactions, whose ends have offsets too
			check(client.Send(p.Records...))
			continue
		}
		w, records := must(client.Writer("samples", p.Topic)), p.Records
		for range p.From - must(client.End(p.Topic, p.Number)) { // keeps the offsets valid; nobody reads these records
			records = append([]kafka.Record{{Topic: p.Topic, Partition: p.Number}}, records...)
		}
		if len(records) > 0 {
			check(w.Commit(records...))
		}
	}
	for _, s := range openShards() {
		go func() {
			for {
				turn(s)
			}
		}()
	}
}

// writeBeam starts one payment after another, and lets one shard take a turn after each.
func writeBeam() {
	check(names.Create(client, partitions))
	shards := openShards()
	openAccounts()
	for range 10 {
		time.Sleep(200 * time.Millisecond)
		turn(shards[0])
		turn(shards[1])
	}
	for i := range payments {
		pay(i, "pay", "[10,20]")
		if i >= 2 {
			deposit(i - 2)
		}
		time.Sleep(time.Second)
		turn(shards[i%2])
	}
	deposit(payments - 2)
	deposit(payments - 1)
	stored := []partition{{Topic: names.Generations}}
	for n, s := range shards {
		requests, messages := s.Applied()
		check(s.Close())
		stored = append(stored, partition{names.Log, n, 0, nil}, partition{names.Requests, n, requests, nil}, partition{names.Messages, n, messages, nil})
	}
	for i, p := range stored {
		r := must(client.Read(p.Topic, p.Number, p.From, func(r kafka.Record) { stored[i].Records = append(stored[i].Records, r) }))
		time.Sleep(time.Second)
		check(kafka.Close(r))
	}
	save("topics.json", stored)
}
