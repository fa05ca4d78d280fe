// This file has a small engine for the tests. It runs each request to its end at once, and writes its feed to an imitated broker.

package mirror_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	gatewaykafka "github.com/stateful-entities/sfc/backends/gateway/kafka"
	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/data/backup"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/kafka/broker"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/txn"
)

var names = feed.NamesOf("test.-")

type engine struct {
	t       testing.TB
	brokers []string
	client  *kafka.Client
	control *feed.Control
	topics  gatewaykafka.Topics

	mu     sync.Mutex
	cells  map[runner.Address]txn.Cell
	divert func([]kafka.Record) // gets the records for the feed instead of Kafka
	refuse func(txn.Request) bool
}

// newEngine returns an engine without a feed.
func newEngine(t testing.TB) *engine {
	broker, err := broker.Start(nil)
	require.NoError(t, err)
	t.Cleanup(broker.Close)
	client, err := kafka.Connect(broker.Addresses(), kafka.Security{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, client.Close()) })
	require.NoError(t, names.Create(client))
	e := &engine{t: t, brokers: broker.Addresses(), client: client, cells: map[runner.Address]txn.Cell{}}
	e.control = feed.NewControl(client.Partition(names.Control, 0))
	machine := gatewaykafka.NewMachine(gatewaytest.Program(), gateway.Options{Limits: runner.Limits{State: 16 << 20, Message: 4 << 20}})
	e.topics = gatewaykafka.Topics{Machine: machine}.WithFeed(e.control, names.Feed)
	return e
}

// withFeed returns an engine whose feed begins with its first request.
func withFeed(t testing.TB) *engine {
	e := newEngine(t)
	require.NoError(t, e.control.Begin(t.Context()))
	return e
}

func (e *engine) ask(_ context.Context, in txn.Request) (txn.Answer, *sfc.Error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.refuse != nil && e.refuse(in) {
		return txn.Answer{}, &sfc.Error{Code: "Panic", Message: "the test interrupts it"}
	}
	answer, records, err := e.run(in)
	if err == nil && e.divert != nil {
		e.divert(records)
	} else if err == nil {
		err = e.client.Send(records...)
	}
	if err != nil {
		return answer, &sfc.Error{Code: "Panic", Message: err.Error()}
	}
	return answer, answer.Error
}

func (e *engine) run(in txn.Request) (answer txn.Answer, records []kafka.Record, err error) {
	text, err := json.Marshal(in)
	if err := errors.Join(err, e.topics.Ready()); err != nil {
		return answer, nil, err
	}
	r, refusal := e.topics.Decode(kafka.Record{Value: text})
	if r == nil {
		var a gatewaykafka.Answer
		err := json.Unmarshal(refusal[0].Value, &a)
		return a.Answer(), nil, err
	}
	home, _ := e.topics.Machine.Home(r)
	for messages := []txn.Message{{To: home}}; len(messages) > 0; messages = messages[1:] {
		m, out := messages[0], txn.Effects{}
		c := e.cells[m.To]
		if m.Body == nil {
			out, err = e.topics.Machine.Request(m.To, &c, r, time.Now())
		} else {
			out, err = e.topics.Machine.Step(m.To, &c, m.Body, time.Now())
		}
		parts, failed := feed.Records(names.Feed, out.Parts)
		if err := errors.Join(err, failed); err != nil {
			return answer, nil, err
		}
		e.cells[m.To], messages, records = c, append(messages, out.Messages...), append(records, parts...)
		if len(out.Answers) > 0 {
			answer = out.Answers[0]
		}
	}
	return answer, records, nil
}

// call sends a request, and returns its result or the code of its error. An empty id is not the client's.
func (e *engine) call(id, method, key, arguments string) string {
	r := txn.Request{ID: id, Client: id != "", Method: method, Key: key, Arguments: []byte(arguments), Time: time.Now()}
	if id == "" {
		r.ID = api.NewID(time.Now())
	}
	a, fail := e.ask(context.Background(), r)
	if fail != nil {
		return fail.Code
	}
	return string(a.Result)
}

func (e *engine) open(owner string, balance int) {
	require.JSONEq(e.t, fmt.Sprintf("%q", owner), e.call("open-"+owner, "NewAccount", "", fmt.Sprintf("[%q,%d]", owner, balance)))
}

func (e *engine) deposit(owner string, amount int) {
	require.Equal(e.t, "null", e.call("", "Account.Deposit", owner, fmt.Sprintf("[%d]", amount)))
}

// without calls f, and returns the records for the feed instead of writing them.
func (e *engine) without(f func()) (records []kafka.Record) {
	set := func(divert func([]kafka.Record)) {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.divert = divert
	}
	set(func(more []kafka.Record) { records = append(records, more...) })
	defer set(nil)
	f()
	return records
}

// abort writes records in a transaction that is aborted.
func (e *engine) abort(records []kafka.Record) {
	c := sarama.NewConfig()
	c.Producer.Idempotent, c.Producer.RequiredAcks, c.Net.MaxOpenRequests = true, sarama.WaitForAll, 1
	c.Producer.Return.Successes, c.Producer.Transaction.ID = true, "sink"
	p, err := sarama.NewSyncProducer(e.brokers, c)
	require.NoError(e.t, err)
	require.NoError(e.t, p.BeginTxn())
	for _, r := range records {
		_, _, err := p.SendMessage(&sarama.ProducerMessage{Topic: r.Topic, Key: sarama.ByteEncoder(r.Key), Value: sarama.ByteEncoder(r.Value)})
		require.NoError(e.t, err)
	}
	require.NoError(e.t, errors.Join(p.AbortTxn(), p.Close()))
}

// keys lists the addresses with values.
func (e *engine) keys(_ context.Context, f func(string) error) error {
	e.mu.Lock()
	cells := maps.Clone(e.cells)
	e.mu.Unlock()
	for at, c := range cells {
		name := "/" + at.Key
		if at.Type >= 0 {
			name = e.topics.Machine.Program.Types[at.Type].Name + name
		}
		if c.Value != nil {
			if err := f(name); err != nil {
				return err
			}
		}
	}
	return nil
}

func noKeys(context.Context, func(string) error) error { return nil }

// A running is a mirror of a gateway.
type running struct {
	*mirror.Mirror
	t    testing.TB
	stop func()
}

// start starts a mirror in the folder dir. change, if given, changes its options.
func (e *engine) start(dir string, change ...func(*mirror.Options)) running {
	return e.startWith(mirror.Options{
		Dir: dir, Program: gatewaytest.Program(), IR: gatewaytest.Text(), Horizon: time.Hour, Lossy: true, Ask: e.ask, Limits: runner.Limits{State: 16 << 20},
		Control: feed.NewControl(e.client.Partition(names.Control, 0)), Feed: e.client.Partition(names.Feed, 0),
		Snapshots: func(shard int) feed.Log { return e.client.Partition(names.SnapshotsOf(shard), 0) }, Replies: e.client.Partition(names.Replies(), 0),
		OpenReplies: func(string) (feed.Log, error) {
			return e.client.Partition(names.Replies(), 0), e.client.CreateBrief(1, names.Replies())
		},
	}, change...)
}

// startWith is like start, with other options.
func (e *engine) startWith(o mirror.Options, change ...func(*mirror.Options)) running {
	o.Log = slog.New(slog.NewTextHandler(e.t.Output(), nil))
	for _, f := range change {
		f(&o)
	}
	m, ended := mirror.New(o), make(chan error, 1)
	ctx, cancel := context.WithCancel(context.Background())
	go func() { ended <- m.Run(ctx) }()
	stop := sync.OnceFunc(func() {
		cancel()
		require.NoError(e.t, <-ended)
	})
	e.t.Cleanup(stop)
	return running{m, e.t, stop}
}

// query returns the position and the entities that a selection finds, or the error after at most the given time.
func (m running) query(wait time.Duration, s api.Selection) (text string) {
	ctx, cancel := context.WithTimeout(context.Background(), wait)
	defer cancel()
	found, err := m.Query(ctx, s)
	if err != nil {
		return err.Error()
	}
	text = fmt.Sprint(found.Position, ":")
	for _, e := range found.Select[0].Entities {
		var state struct{ Balance int }
		require.NoError(m.t, json.Unmarshal(e.State, &state))
		text += fmt.Sprintf(" %s=%d", e.Key, state.Balance)
	}
	return text
}

func (m running) accounts() string { return m.query(time.Minute, api.Selection{Type: "Account"}) }

func (m running) rebuild(keys mirror.Keys) {
	_, err := m.Rebuild(m.t.Context(), keys, func(int64) {})
	require.NoError(m.t, err)
}

func (m running) restore(e *engine, file string) error {
	return m.Restore(m.t.Context(), file, e.keys, true, io.Discard)
}

// backUp returns the file with a backup of a data folder.
func backUp(t testing.TB, db *storage.Engine) string {
	dir := filepath.Join(t.TempDir(), "copy")
	require.NoError(t, db.Backup(dir))
	list, err := backup.Of(dir, gatewaytest.Program().ID, 1, "native")
	require.NoError(t, err)
	file, err := os.Create(dir + ".tar")
	require.NoError(t, err)
	require.NoError(t, errors.Join(list.Write(file, dir), file.Close()))
	return file.Name()
}

// oldest returns the offset of the oldest record in a topic.
func (e *engine) oldest(topic string) int64 {
	b, err := e.client.Partition(topic, 0).Fetch(kafka.Start, 0)
	if errors.Is(err, kafka.ErrDeleted) { // between the lookup of the offset and the fetch
		return e.oldest(topic)
	}
	require.NoError(e.t, err)
	return slices.Concat(b.Records, []kafka.Record{{Offset: b.Next}})[0].Offset
}
