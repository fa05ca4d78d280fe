// Broker is a Kafka broker for write.sh. It prints its address. At SIGTERM it writes the records of a program to topics.json.
// Its arguments are the id of the program, and "beam" or "replicated".
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/stateful-entities/sfc/backends/beam/shard"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/kafka/broker"
)

func main() {
	end := make(chan os.Signal, 1)
	signal.Notify(end, syscall.SIGTERM)
	broker, err := broker.Start(nil)
	check(err)
	fmt.Println(broker.Addresses()[0])
	<-end
	client, err := kafka.Connect(broker.Addresses(), kafka.Security{})
	check(err)
	n, topics := shard.NamesOf(os.Args[1]), map[string]kafka.Batch{}
	names := []string{n.Generations, n.Log, n.Requests, n.Messages, n.Feed().Feed, n.Feed().Snapshots, n.Feed().Control}
	if os.Args[2] == "replicated" {
		prefix := strings.TrimSuffix(n.Log, "beam-log")
		names = []string{prefix + "native-log", prefix + "native-snapshots"}
	}
	for _, topic := range names {
		var b kafka.Batch
		check(client.Each(topic, func(r kafka.Record) error { b.Records = append(b.Records, r); return nil }))
		b.End, err = client.End(topic, 0)
		check(err)
		topics[topic] = b
	}
	text, err := json.Marshal(topics)
	check(err)
	check(os.WriteFile("topics.json", text, 0o644))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
