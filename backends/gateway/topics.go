// This file starts the consumer of the program's topics, and serves the paths below /topics.

package gateway

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/internal/lane"
	"github.com/stateful-entities/sfc/backends/internal/standby"
	"github.com/stateful-entities/sfc/internal/http/api"
)

// topics holds the Kafka topics that a server consumes. The zero value has no topics.
type topics struct {
	list     []*lane.Topic
	consumer lane.Consumer // nil if the server has no Kafka
	whyOff   string        // why the consumer is nil
	running  sync.WaitGroup
	stop     context.CancelFunc
	testing  sync.Mutex // orders the records that tests send
}

// openTopics begins to consume the program's topics, until ctx ends or closeTopics is called.
func (h *Handler) openTopics(ctx context.Context, log *slog.Logger) (err error) {
	x := &h.topics
	x.list, err = lane.Topics(h.program, h.graph.Topics, h.exec, h.limits)
	if err != nil || len(x.list) == 0 {
		return err
	}
	if h.clock != nil {
		x.whyOff = "a server with --virtual-clock reads no Kafka: send records with `sfc test`, or leave out that flag"
		return nil
	}
	if source, ok := h.exec.(lane.Source); ok {
		server := lane.Server{Executor: h.exec, Topics: x.list, Held: h.whyHeld, Log: log, Metrics: h.metrics.registry}
		if x.consumer, err = source.Consumer(server); err != nil {
			return err
		}
	}
	if x.consumer == nil {
		x.whyOff = "this server reads no Kafka: add --kafka HOST:PORT on the target native"
		log.Warn("no topic is consumed, because " + x.whyOff)
		return nil
	}
	ctx, x.stop = context.WithCancel(ctx)
	x.running.Go(func() { x.consumer.Run(ctx) })
	return nil
}

// closeTopics stops the consumer and waits for it. Call it before closing the executor.
func (h *Handler) closeTopics() {
	if h.topics.stop != nil {
		h.topics.stop()
	}
	h.topics.running.Wait()
}

// whyHeld returns why this server must not consume topics at present, or "" if it may.
func (h *Handler) whyHeld() string {
	router, isReplicated := h.exec.(standby.Router)
	switch {
	case isReplicated && !router.Route().Local:
		return "this server is not the leader"
	case h.processes != nil && h.processes.Held():
		return "topics are held with the processes: run `sfc ps resume` once no other copy of this deployment runs"
	}
	return ""
}

// serveTopics serves /topics, and the paths below it. rest is the path after /topics.
func (h *Handler) serveTopics(w http.ResponseWriter, r *http.Request, rest string) {
	if rest == "" {
		if allow(w, r, http.MethodGet, http.MethodHead) && permit(w, r, scopeMetrics) {
			writeJSON(w, r, map[string]any{"result": h.topics.describe()})
		}
		return
	}
	name, verb, _ := strings.Cut(rest[1:], "/")
	scope := map[string]string{"resume": scopeCluster, "records": scopeProcesses}[verb]
	if scope == "" {
		writeProblem(w, Errorf("NotFound", "no resource %q: want /topics, or /topics/NAME/resume", r.URL.Path), "")
		return
	}
	if !allow(w, r, http.MethodPost) || !permit(w, r, scope) {
		return
	}
	i := slices.IndexFunc(h.topics.list, func(t *lane.Topic) bool { return t.Name == name })
	switch {
	case i < 0:
		writeProblem(w, Errorf("NotFound", "the program consumes no topic %q: sfc.yaml declares them under topics", name), "")
	case verb == "records":
		h.done(w, r, h.receiveRecord(w, r, h.topics.list[i]))
	case h.topics.consumer == nil:
		writeProblem(w, Errorf("Unimplemented", "%s", h.topics.whyOff), "")
	default:
		h.done(w, r, h.topics.consumer.Resume(r.Context(), name))
	}
}

func (x *topics) describe() []api.Topic {
	list := make([]api.Topic, len(x.list))
	for i, t := range x.list {
		list[i] = api.Topic{Name: t.Name, Function: t.Function, State: api.TopicOff, Detail: x.whyOff}
		if x.consumer != nil {
			x.consumer.Describe(&list[i])
		}
	}
	return list
}

// receiveRecord processes a record that a test has sent over HTTP. If the record fails, it returns
// the error because of which a record from Kafka would be retried or become a dead letter.
func (h *Handler) receiveRecord(w http.ResponseWriter, r *http.Request, t *lane.Topic) error {
	if h.clock == nil {
		return Errorf("PermissionDenied", "%s only receives the records of topic %q: write one to Kafka, or start a server for tests with --virtual-clock", t.Function, t.Name)
	}
	body, fail := h.body(w, r)
	if fail != nil {
		return fail
	}
	var sent api.TopicRecord
	if err := json.Unmarshal(body, &sent); err != nil {
		return Errorf("InvalidArgument", `the body: want {"key":BASE64,"value":BASE64}: %v`, err)
	}
	h.topics.testing.Lock()
	defer h.topics.testing.Unlock()
	if err := runTestRecord(r.Context(), t, sent, h.clock.Now()); err != nil {
		return err
	}
	return h.processes.Advance(r.Context(), 0)
}

// runTestRecord processes a record in a special lane for tests, which belongs to no partition. The
// lane's stored position is the offset that the next record gets.
func runTestRecord(ctx context.Context, t *lane.Topic, sent api.TopicRecord, now time.Time) error {
	name := t.Name + "/test"
	from, err := t.Position(ctx, name)
	if err != nil {
		return err
	}
	about := sfc.Record{Topic: t.Name, Time: now.UTC().Truncate(time.Millisecond), Key: sent.Key}
	about.Offset, _ = strconv.ParseInt(from, 10, 64) // a new lane has the position "", so offset 0
	for _, header := range sent.Headers {
		about.Headers = append(about.Headers, sfc.Header(header))
	}
	record, fail := t.Decode(sent.Value, about)
	if fail == nil {
		_, fail = t.Commit(ctx, name, from, strconv.FormatInt(about.Offset+1, 10), []lane.Record{record})
	}
	if fail == nil {
		return nil
	}
	fail, _ = lane.IsOfRecord(fail)
	if fail.Method == t.Consumer {
		fail.Method = t.Function
	}
	return fail
}
