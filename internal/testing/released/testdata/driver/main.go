// Driver runs the program ledger on statefun or beam, with a Kafka broker in its own process.
//
//	driver write TARGET FOLDER    starts payments, stops each at another point, and keeps what the target has stored
//	driver resume TARGET FOLDER   lets the target go on from there, and prints the answers
//	driver upgrade TARGET FOLDER  does the same as a newer version of the program
//
// It imports internal packages, so its module needs a path below that of sfc. The package library is generated.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/stateful-entities/sfc/backends/gateway"
	gatewaykafka "github.com/stateful-entities/sfc/backends/gateway/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/kafka/broker"
	"github.com/stateful-entities/sfc/runner/txn"
	"github.com/stateful-entities/sfc/samples/library"
)

const (
	payments   = 8
	partitions = 2
	horizon    = 200 * 365 * 24 * time.Hour // recorded answers do not expire, whatever the clock of the machine says
)

var (
	now     = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC) // of all requests
	program = library.Program()
	text    = library.Target().IR
	logger  = slog.New(slog.NewTextHandler(os.Stderr, nil))
	machine = gatewaykafka.NewMachine(program, gateway.Options{Log: logger})
	client  *kafka.Client
	topicOf func(r *txn.Request) string // set by the target
	folder  string

	mu      sync.Mutex
	answers = map[string]string{} // by reply
	asked   []string
)

func main() {
	mode, target := os.Args[1], os.Args[2]
	folder = os.Args[3]
	time.AfterFunc(5*time.Minute, func() { log.Fatalf("no answers to %v", unanswered()) })
	client = must(kafka.Connect(must(broker.Start(nil)).Addresses(), kafka.Security{}))
	if mode == "write" {
		map[string]func(){"statefun": writeStateFun, "beam": writeBeam}[target]()
		save("waiting.json", unanswered())
		return
	}
	if mode == "upgrade" {
		program.Version++
	}
	load("waiting.json", &asked)
	map[string]func(){"statefun": resumeStateFun, "beam": resumeBeam}[target]()
	await()
	for i := range payments {
		pay(i, "again", "[10,20]")
		pay(i, "other", "[10,21]")
		ask(txn.Request{Method: "Account.Show", Key: payer(i), Reply: fmt.Sprint("payer ", i)})
		ask(txn.Request{Method: "Account.Show", Key: payee(i), Reply: fmt.Sprint("payee ", i)})
	}
	await()
	for _, reply := range slices.Sorted(maps.Keys(answers)) {
		fmt.Printf("%s: %s\n", reply, answers[reply])
	}
}

// The keys of payment i end with its number. Its two accounts are in different partitions.

func payer(i int) string { return key("payer", i, i%2) }
func payee(i int) string { return key("payee", i, 1-i%2) }

func key(name string, i, partition int) string {
	for kafka.PartitionOf(fmt.Sprint(name, i), partitions) != partition {
		name += "-"
	}
	return fmt.Sprint(name, i)
}

func openAccounts() {
	for i := range payments {
		for _, name := range []string{payer(i), payee(i)} {
			ask(txn.Request{Method: "NewAccount", Arguments: fmt.Appendf(nil, "[%q]", name), Reply: name})
		}
	}
}

// pay sends payment i, with an id that the client has chosen.
func pay(i int, reply, amounts string) {
	arguments := fmt.Appendf(nil, "[%q,%s]", payee(i), amounts)
	ask(txn.Request{ID: fmt.Sprint("pay", i), Client: true, Method: "Account.Pay", Key: payer(i), Arguments: arguments, Reply: fmt.Sprint(reply, " ", i)})
}

// deposit sends requests that wait while payment i has its locks.
func deposit(i int) {
	ask(txn.Request{Method: "Account.Add", Key: payer(i), Arguments: []byte("[5]"), Reply: fmt.Sprint("five ", i)})
	ask(txn.Request{Method: "Account.Add", Key: payee(i), Arguments: []byte("[7]"), Reply: fmt.Sprint("seven ", i)})
}

func ask(r txn.Request) {
	if r.Time = now; r.ID == "" {
		r.ID = "for " + r.Reply
	}
	mu.Lock()
	asked = append(asked, r.Reply)
	mu.Unlock()
	at, _ := machine.Home(&r)
	check(client.Send(kafka.Record{Topic: topicOf(&r), Key: []byte(at.Key), Value: must(json.Marshal(r))}))
}

// listen collects the answers in a topic.
func listen(topic string) {
	for p := range partitions {
		must(client.Read(topic, p, 0, func(r kafka.Record) {
			var a gatewaykafka.Answer
			check(json.Unmarshal(r.Value, &a))
			mu.Lock()
			defer mu.Unlock()
			if answers[a.Reply] += string(a.Result); a.Error != nil {
				answers[a.Reply] += a.Error.Code
			}
		}))
	}
}

func unanswered() []string {
	mu.Lock()
	defer mu.Unlock()
	return slices.DeleteFunc(slices.Clone(asked), func(reply string) bool { return answers[reply] != "" })
}

func await() {
	for len(unanswered()) > 0 {
		time.Sleep(5 * time.Millisecond)
	}
}

func save(name string, v any) {
	check(os.WriteFile(filepath.Join(folder, name), must(json.Marshal(v)), 0o644))
}

func load(name string, v any) {
	check(json.Unmarshal(must(os.ReadFile(filepath.Join(folder, name))), v))
}

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}
