// This file asks shards a question, through the feed, and receives their replies.

package mirror

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/runner/execution"
)

// A handler is an [operation] without its type parameters.
type handler struct {
	// name identifies the operation in the feed. If the type of the arguments or of the result
	// changes, the name must change too.
	name     string
	versions versions
	// isCommand says that a shard carries the operation out as soon as it learns of it, without a
	// snapshot, and even if it has a gap.
	isCommand bool
	isHeavy   bool // the result may take much memory
	// isForAll says that all replicas of a shard must learn of the question, although one reply
	// suffices.
	isForAll bool
	// patience, if not 0, replaces Options.Timeout as the time to wait for a silent shard. The asker
	// then waits that long even if the shard has no leader.
	patience time.Duration
	// rank, if not nil, returns how good a result is. Unless the rank is [perfect], the asker waits
	// for better results from the shard's other replicas.
	rank func(result any) uint64
	// decides, if not nil, reports whether one shard's result makes the results of the other shards
	// unnecessary. If decides is set, an error from one shard also ends the question.
	decides func(result any) bool

	answer                  func(context.Context, site, any) (any, error)
	decodeArgs, decodeValue func([]byte) (any, error)
}

// perfect is the rank of a result that no other replica can beat.
const perfect = math.MaxUint64

// timeout returns how long a silent shard is awaited at most.
func (h *handler) timeout(m *Mirror) time.Duration { return cmp.Or(h.patience, m.o.Timeout) }

// versions says which versions of the program the replies may come from.
type versions int

const (
	anyVersions versions = iota
	oneVersion           // all from one version, preferably the asker's
	ownVersion           // all from the asker's version
)

// handlers has all operations, by their names.
var handlers = map[string]*handler{}

// An operation is something that a gateway can ask shards to do. Its arguments A and its result R
// must survive a round trip through JSON.
type operation[A, R any] struct{ *handler }

// none is the type of the arguments or the result of an operation that has none.
type none struct{}

// define registers an operation, and returns it. A shard calls answer with a context that makes
// reads of the data folder use the snapshot at the barrier.
func define[A, R any](h handler, answer func(context.Context, site, A) (R, error)) operation[A, R] {
	h.answer = func(ctx context.Context, at site, args any) (any, error) { return answer(ctx, at, args.(A)) }
	h.decodeArgs, h.decodeValue = decode[A], decode[R]
	handlers[h.name] = &h
	return operation[A, R]{&h}
}

func decode[T any](text []byte) (any, error) {
	var value T
	err := json.Unmarshal(text, &value)
	return value, err
}

// An audience selects the shards and replicas that a question is for.
type audience struct {
	shards   []int          // nil for all
	replicas map[int]string // by shard: the only gateway that is asked; nil for all
}

// A result is what one shard has replied.
type result[R any] struct {
	shard   int
	replica string // the gateway
	value   R
}

// ask asks the shards in to, and returns their results, sorted by shard. All results are from the
// same barrier. If ask returns an error, it also returns the results that have arrived.
func (op operation[A, R]) ask(ctx context.Context, m *Mirror, to audience, args A) ([]result[R], error) {
	replies, err := m.ask(ctx, op.handler, to, args)
	var results []result[R]
	var failed error
	for _, shard := range slices.Sorted(maps.Keys(replies)) {
		r := replies[shard]
		if r.err == nil {
			results = append(results, result[R]{shard, r.Replica, r.value.(R)})
		} else if failed == nil {
			failed = r.err
		}
	}
	if err != nil {
		return results, err
	}
	return results, failed
}

// read asks all shards, and returns their results. It returns an error if the deployment does not
// answer reads at present.
func (op operation[A, R]) read(ctx context.Context, m *Mirror, args A) ([]R, error) {
	if err := m.admit(ctx); err != nil {
		return nil, err
	}
	results, err := op.ask(ctx, m, audience{}, args)
	if err != nil {
		return nil, err
	}
	values := make([]R, len(results))
	for i, r := range results {
		values[i] = r.value
	}
	return values, nil
}

// repliers returns an audience of exactly those replicas that have sent the results.
func repliers[R any](results []result[R]) audience {
	to := audience{replicas: map[int]string{}}
	for _, r := range results {
		to.replicas[r.shard] = r.replica
	}
	return to
}

// A question is a call of [Mirror.ask]. It may be sent several times, each time with a new barrier.
type question struct {
	*handler
	audience
	ctx  context.Context // for this gateway's shards; it ends when the call returns
	args any
	// text has the arguments as JSON. It is nil if the question is private, which means that only this
	// gateway's shards are asked. Then the arguments stay out of the feed, and the log of replies need
	// not exist.
	text    []byte
	barrier atomic.Int64 // offset after the question's newest barrier

	mu      sync.Mutex
	inbox   []reply
	chunks  map[uint64][]byte  // by feed.Reply.Attempt
	done    map[resultKey]bool // the results that other gateways have sent
	arrived chan struct{}      // has a token after inbox has grown
}

// A reply is a decoded [feed.Reply]. If Kind is empty, the question has failed with err.
type reply struct {
	feed.Reply
	value any
	err   error
}

func (q *question) deliver(r reply) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.inbox = append(q.inbox, r)
	select {
	case q.arrived <- struct{}{}:
	default:
	}
}

func (q *question) takeReplies() []reply {
	q.mu.Lock()
	defer q.mu.Unlock()
	inbox := q.inbox
	q.inbox = nil
	return inbox
}

// isFor reports whether a question with the given shards and replicas is meant for s.
func (to audience) isFor(s *shard) bool {
	return slices.Contains(to.shards, s.number) && (to.replicas == nil || to.replicas[s.number] == s.m.name)
}

// maxQuestions is the maximum total size of the arguments in one barrier, in bytes.
const maxQuestions = kafka.MaxRecord - 1<<20

var errStopping = execution.Errorf("Unavailable", "the server is stopping")

// ask implements [operation.ask].
func (m *Mirror) ask(ctx context.Context, h *handler, to audience, args any) (_ map[int]reply, err error) {
	if m.life.Err() != nil {
		return nil, errStopping
	}
	if to.shards == nil {
		for shard := range m.o.Control.Last().ShardCount() {
			to.shards = append(to.shards, shard)
		}
	}
	q := &question{handler: h, audience: to, args: args, chunks: map[uint64][]byte{}, done: map[resultKey]bool{}, arrived: make(chan struct{}, 1)}
	var end func()
	q.ctx, end = untilReturn(ctx)
	defer end()
	if m.isPrivate(to) && (!h.isForAll || m.isAlone()) {
		err = m.awaitOwn(ctx, q)
	} else {
		q.text, err = feed.Marshal(args)
	}
	if err == nil && len(q.text) > maxQuestions {
		err = execution.Errorf("LimitExceeded", "the question for the mirror has %d bytes, more than %d: ask for less at once", len(q.text), maxQuestions)
	}
	if err != nil {
		return nil, err
	}
	t := newTally(m, q)
	defer func() { m.asker.forget(t.numbers) }()
	return t.wait(ctx)
}

// isPrivate reports whether this gateway can answer for an audience by itself. If the mirror has
// several shards and this gateway's replica of one of them has a problem, isPrivate returns false,
// because another gateway's replica may be healthy.
func (m *Mirror) isPrivate(to audience) bool {
	hasNoChoice := m.isAlone() || m.o.Shards == 1 || to.replicas != nil
	return !slices.ContainsFunc(to.shards, func(number int) bool {
		s := m.own(number)
		return s == nil || !to.isFor(s) || !hasNoChoice && s.status().Problem != nil
	})
}

// awaitOwn waits until this gateway's shards can take a private question.
func (m *Mirror) awaitOwn(ctx context.Context, q *question) error {
	ctx, cancel := context.WithTimeout(ctx, m.o.Timeout)
	defer cancel()
	for _, s := range m.shards {
		if q.isCommand || !q.isFor(s) {
			continue
		}
		if _, err := s.reach(ctx, 0, s.isCurrent); err != nil {
			return m.blame(s.number, err)
		}
	}
	return nil
}

// A lentBudget lends the memory budget of a request to goroutines that may outlive the request.
type lentBudget struct {
	mu     sync.Mutex
	budget execution.Budget // nil after the loan has ended
}

func (b *lentBudget) Take(bytes int) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.budget == nil {
		return context.Canceled
	}
	return b.budget.Take(bytes)
}

// untilReturn returns a context that is canceled when end is called. From then on, users of the
// context can no longer take memory from the request's budget.
func untilReturn(ctx context.Context) (_ context.Context, end func()) {
	lent := &lentBudget{}
	if budget, ok := ctx.Value(execution.BudgetKey{}).(execution.Budget); ok {
		lent.budget = budget
		ctx = context.WithValue(ctx, execution.BudgetKey{}, lent)
	}
	ctx, cancel := context.WithCancel(ctx)
	return ctx, func() {
		cancel()
		lent.mu.Lock()
		defer lent.mu.Unlock()
		lent.budget = nil
	}
}

// An asker has the questions of a gateway that wait for replies.
type asker struct {
	mu          sync.Mutex
	last        uint64               // number of the newest question
	open        map[uint64]*question // by number
	unsent      []feed.Question
	isSending   bool
	isListening bool

	replies   feed.Log // only used by the goroutine that sends
	listening sync.WaitGroup
}

func (a *asker) find(number uint64) *question {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.open[number]
}

func (a *asker) forget(numbers []uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, number := range numbers {
		delete(a.open, number)
	}
}

// send begins to send a question with a new barrier, and returns its number. Each barrier costs the
// shards a commit, so the questions that arrive while one barrier is written share the next one.
func (m *Mirror) send(q *question) uint64 {
	a := &m.asker
	a.mu.Lock()
	defer a.mu.Unlock()
	a.last++
	a.open[a.last] = q
	x := feed.Question{Asker: m.name, Number: a.last}
	if q.isCommand {
		for _, s := range m.shards {
			if q.isFor(s) && m.own(s.number) == s && m.life.Err() == nil {
				s.start(s.ownCall(x, q))
			}
		}
		if q.text == nil {
			return a.last
		}
	}
	if q.text != nil {
		x.Operation, x.Arguments, x.Shards, x.Replicas, x.Deadline = q.name, q.text, q.shards, q.replicas, time.Now().Add(q.timeout(m))
	}
	if q.text != nil && q.versions == ownVersion {
		x.Hash = m.o.Program.Hash
	}
	a.unsent = append(a.unsent, x)
	if !a.isSending {
		a.isSending = true
		go m.sendAll()
	}
	return a.last
}

// nextBarrier removes the questions for the next barrier from a.unsent, and returns them. If it
// returns none, the caller must stop sending.
func (a *asker) nextBarrier() (list []feed.Question) {
	a.mu.Lock()
	defer a.mu.Unlock()
	const overhead = 4 << 10 // bytes per question, enough for the names of many replicas
	for size := 0; len(a.unsent) > 0; a.unsent = a.unsent[1:] {
		next := a.unsent[0]
		if a.open[next.Number] == nil {
			continue
		}
		size += len(next.Arguments) + overhead
		if len(list) > 0 && size > maxQuestions {
			break
		}
		list = append(list, next)
	}
	a.isSending = len(list) > 0
	return list
}

func (m *Mirror) sendAll() {
	for list := m.asker.nextBarrier(); len(list) > 0; list = m.asker.nextBarrier() {
		var deaf error
		if slices.ContainsFunc(list, isPublic) {
			deaf = m.listen()
		}
		offset, failed := feed.AppendQuestions(m.o.Feed, list)
		for _, x := range list {
			q := m.asker.find(x.Number)
			switch {
			case q == nil:
			case failed != nil:
				q.deliver(reply{err: failed})
			case deaf != nil && isPublic(x):
				q.deliver(reply{err: execution.Errorf("Unavailable", "the replies of the mirror cannot be read: %v", deaf)})
			default:
				q.barrier.Store(offset + 1)
			}
		}
		for _, s := range m.shards {
			s.hasten()
		}
	}
}

func isPublic(x feed.Question) bool { return x.Operation != "" }

// listen begins to read the replies of other gateways, unless this gateway is already reading them.
func (m *Mirror) listen() (err error) {
	a := &m.asker
	a.mu.Lock()
	isListening := a.isListening
	a.mu.Unlock()
	if isListening {
		return nil
	}
	if a.replies == nil {
		if a.replies, err = m.o.OpenReplies(m.name); err != nil {
			return err
		}
	}
	// Append an empty record to learn the offset of the end of the log, as a barrier does.
	from, err := a.replies.Append([]byte(m.name), []byte{})
	if err != nil {
		return err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if m.life.Err() == nil {
		a.isListening = true
		log := a.replies
		a.listening.Go(func() { m.readReplies(log, from) })
	}
	return nil
}

// stopAsking ends all questions and answers, and the reading of replies.
func (m *Mirror) stopAsking() {
	m.asker.mu.Lock()
	m.end()
	m.asker.mu.Unlock()
	m.asker.listening.Wait()
}

// readReplies reads the log of replies until the gateway stops, or until Kafka has deleted the next
// record to read.
func (m *Mirror) readReplies(log feed.Log, from int64) {
	for m.life.Err() == nil {
		batch, err := log.Fetch(from, 2*fetchWait)
		if errors.Is(err, kafka.ErrDeleted) {
			break
		}
		if err != nil { // The questions fail with their timeouts.
			feed.Sleep(m.life, fetchWait)
			continue
		}
		for _, record := range batch.Records {
			if string(record.Key) != m.name {
				continue
			}
			if r, ok := feed.ReplyIn(record); ok {
				m.receive(r)
			}
		}
		from = batch.Next
	}
	m.asker.mu.Lock()
	defer m.asker.mu.Unlock()
	m.asker.isListening = false
}

// receive passes another gateway's reply to its question, and joins the chunks of a result.
func (m *Mirror) receive(record feed.Reply) {
	q := m.asker.find(record.Number)
	if q == nil || q.isDuplicate(record) {
		return
	}
	// The chunk counts twice: once as text, and once as the decoded value.
	if err := execution.Take(q.ctx, 2*len(record.Chunk)); err != nil {
		q.deliver(reply{err: err})
		return
	}
	r := reply{Reply: record}
	text := q.join(&r.Reply)
	switch {
	case r.Error != nil:
		r.err = r.Error
	case r.Kind == feed.Done:
		r.value, r.err = q.decodeValue(text)
	}
	q.deliver(r)
}

// A resultKey identifies a shard's result. Replicas that compute the same result have the same key.
type resultKey struct {
	setKey
	shard int
}

// isDuplicate reports whether another replica has already sent the result to which a reply belongs.
func (q *question) isDuplicate(r feed.Reply) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	key := resultKey{setKey{r.Number, r.Epoch, r.Hash}, r.Shard}
	if q.done[key] {
		delete(q.chunks, r.Attempt)
		return true
	}
	q.done[key] = r.Kind == feed.Done && !q.isCommand
	return false
}

// join moves the chunk out of r, and returns the concatenated chunks that have arrived for r's
// result so far.
func (q *question) join(r *feed.Reply) []byte {
	q.mu.Lock()
	defer q.mu.Unlock()
	text := append(q.chunks[r.Attempt], r.Chunk...)
	r.Chunk = nil
	delete(q.chunks, r.Attempt)
	if r.Kind == feed.Working && len(text) > 0 {
		q.chunks[r.Attempt] = text
	}
	return text
}
