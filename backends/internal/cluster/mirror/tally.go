// This file collects the replies to a question, repeats the question, and decides when the question
// has failed.
//
// Invariant: all replies that make up a result are from the same barrier. A replica that restarts
// loses its snapshots, so a question is repeated with a new barrier if a shard stays silent. The
// replies to the first barrier are still collected, because the shard may only be lagging, but they
// are never mixed with the replies to later barriers.

package mirror

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/runner/execution"
)

const (
	// silence is the time after which a shard that says nothing no longer counts as working.
	silence      = 2 * time.Second
	longestRetry = 2 * silence // between two barriers of a question
	// grace is how long to wait for a healthy replica after another replica of the shard has declined.
	grace = 3 * silence
)

// A tally has the replies to a question.
type tally struct {
	m       *Mirror
	q       *question
	numbers []uint64 // the numbers under which the question was sent
	began   time.Time
	retry   time.Time // when it may be sent again

	sets    map[setKey]map[int]reply // sets of replies that can be combined, each by shard
	best    setKey                   // key of the largest set
	working map[int]time.Time        // by shard: time of its last Working reply
	faults  map[int]fault            // by shard
	stalls  map[int]error            // by shard: why it has not reached the barrier
	reserve []reply                  // second-best results, which are only used after reserveTime
}

type setKey struct {
	number uint64
	epoch  int64
	hash   string
}

// A fault is the reason why a replica has not given a result.
type fault struct {
	err   error
	since time.Time
}

func newTally(m *Mirror, q *question) *tally {
	now := time.Now()
	return &tally{
		m: m, q: q, numbers: []uint64{m.send(q)}, began: now, retry: now.Add(silence),
		sets: map[setKey]map[int]reply{}, working: map[int]time.Time{}, faults: map[int]fault{}, stalls: map[int]error{},
	}
}

// wait returns one reply for each shard, or a single reply that decides the question (see
// handler.decides). If wait returns an error, it also returns the largest set of replies so far.
func (t *tally) wait(ctx context.Context) (map[int]reply, error) {
	ticker := time.NewTicker(silence / 8)
	defer ticker.Stop()
	for {
		select {
		case <-t.q.arrived:
		case <-ticker.C:
		case <-ctx.Done():
		case <-t.m.life.Done():
			return nil, errStopping
		}
		for _, r := range t.q.takeReplies() {
			if r.Kind == "" {
				return t.sets[t.best], r.err
			}
			if t.decides(r) {
				return map[int]reply{r.Shard: r}, nil
			}
			t.add(r)
		}
		if !t.isComplete() && time.Since(t.began) >= t.reserveTime() {
			t.useReserve()
		}
		if t.isComplete() {
			return t.sets[t.best], nil
		}
		if err := t.review(ctx); err != nil {
			return t.sets[t.best], err
		}
	}
}

func (t *tally) isComplete() bool { return len(t.sets[t.best]) == len(t.q.shards) }

// isOfOtherVersion reports whether r comes from another version of the program although the
// question prefers this gateway's version.
func (t *tally) isOfOtherVersion(r reply) bool {
	return t.q.versions == oneVersion && r.Hash != t.m.o.Program.Hash
}

// reserveTime returns how long to wait for a better result before using a second-best one. The time
// is short for queries, which cannot wait long.
func (t *tally) reserveTime() time.Duration {
	switch {
	case t.q.text == nil: // There is no other replica.
		return 0
	case t.q.versions == oneVersion:
		return silence
	}
	return t.q.timeout(t.m)
}

func (t *tally) rankOf(r reply) uint64 {
	if t.q.rank == nil || r.err != nil {
		return perfect
	}
	return t.q.rank(r.value)
}

// useReserve adds the second-best results to the tally. If a shard has several, the one with the
// highest rank counts.
func (t *tally) useReserve() {
	slices.SortStableFunc(t.reserve, func(a, b reply) int { return cmp.Compare(t.rankOf(b), t.rankOf(a)) })
	state := t.m.o.Control.Last()
	for _, r := range t.reserve {
		// If the shard has a leader, keep waiting. A leader has no gap, so its result will be perfect;
		// the leader is only lagging.
		hasBetter := t.q.rank != nil && t.q.text != nil && !state.Of(r.Shard).IsVacant()
		if !hasBetter {
			t.addResult(r)
		}
	}
	t.reserve = nil
}

// isResult reports whether a reply has a result that may be used. A result from an earlier epoch
// may not, such as that of a replica that was frozen during a rebuild.
func (t *tally) isResult(r reply) bool {
	return r.Kind == feed.Done && (t.q.isCommand || r.Epoch == t.m.o.Control.Epoch())
}

func (t *tally) decides(r reply) bool {
	return t.q.decides != nil && t.isResult(r) && (r.err != nil || t.q.decides(r.value))
}

func (t *tally) add(r reply) {
	switch {
	case r.Kind == feed.Working:
		t.working[r.Shard] = time.Now()
	case r.Kind == feed.Fault:
		t.addFault(r.Shard, r.err)
	case r.Kind == feed.Stalled:
		t.stalls[r.Shard] = r.err
	case !t.isResult(r):
	case t.isOfOtherVersion(r) && r.err != nil: // That version may only lack a type or a field.
		t.addFault(r.Shard, errOtherVersion)
	case t.isOfOtherVersion(r), t.rankOf(r) != perfect:
		t.reserve = append(t.reserve, r)
	default:
		t.addResult(r)
	}
}

func (t *tally) addFault(shard int, err error) {
	if _, isKnown := t.faults[shard]; !isKnown {
		t.faults[shard] = fault{err, time.Now()}
	}
}

func (t *tally) addResult(r reply) {
	var key setKey // The result of a command depends on no barrier.
	if !t.q.isCommand {
		key = setKey{number: r.Number, epoch: r.Epoch}
	}
	if t.q.versions == oneVersion {
		key.hash = r.Hash
	}
	if t.sets[key] == nil {
		t.sets[key] = map[int]reply{}
	}
	if _, isKnown := t.sets[key][r.Shard]; !isKnown {
		t.sets[key][r.Shard] = r
	}
	// Of two sets with the same size, the later one tells better which shards are silent.
	if cmp.Or(cmp.Compare(len(t.sets[key]), len(t.sets[t.best])), cmp.Compare(key.number, t.best.number)) > 0 {
		t.best = key
	}
}

// errOtherVersion is the fault of a replica whose result cannot be used, because the replica runs
// another version of the program.
var errOtherVersion = execution.Errorf("Conflict", "no replica that runs this version of the program has answered: upgrade one replica of each shard, and then the others")

// review returns an error if the question has failed, and sends it again if a shard is silent.
func (t *tally) review(ctx context.Context) error {
	t.m.o.Control.Leased() // keeps the state up to date on a gateway without replicas
	now, hasSilent := time.Now(), false
	for _, shard := range t.q.shards {
		_, hasReplied := t.sets[t.best][shard]
		isWorking := now.Sub(t.working[shard]) < silence
		if hasReplied || isWorking {
			continue
		}
		hasSilent = true
		if slices.ContainsFunc(t.reserve, func(r reply) bool { return r.Shard == shard }) {
			continue
		}
		for key, set := range t.sets {
			if _, ok := set[shard]; ok && key.number == t.best.number && key.hash != t.best.hash {
				t.addFault(shard, errOtherVersion)
			}
		}
		if err := t.failure(ctx, shard, now); err != nil {
			return t.m.blame(shard, err)
		}
	}
	// Do not repeat a question to specific replicas. If such a replica has lost the question, it has
	// also lost the state for which it was chosen.
	if hasSilent && t.q.replicas == nil && now.After(t.retry) {
		t.numbers, t.retry = append(t.numbers, t.m.send(t.q)), now.Add(longestRetry)
	}
	return ctx.Err()
}

// failure returns an error if the asker should stop waiting for a silent shard.
func (t *tally) failure(ctx context.Context, shard int, now time.Time) error {
	m, silent := t.m, min(now.Sub(t.began), now.Sub(t.working[shard]))
	state := m.o.Control.Last()
	own, isVacant := m.own(shard), state.Of(shard).IsVacant()
	isLate := ctx.Err() != nil || silent >= t.q.timeout(m)
	isDown := isVacant && (isLate || silent >= feed.Vacancy && t.q.patience == 0)

	if f, ok := t.faults[shard]; ok {
		fail, _ := errors.AsType[*sfc.Error](f.err)
		isOfVersion := fail != nil && fail.Code == errOtherVersion.Code
		// If the shard has a leader, the leader's replica has no gap, so wait for it until the timeout.
		hasNoBetter := now.Sub(f.since) >= grace && (isVacant || isOfVersion)
		isOnlyReplica := t.q.text == nil || t.q.replicas != nil
		if isLate || isDown || hasNoBetter || isOnlyReplica {
			return f.err
		}
	}
	switch {
	case isLate && t.stalls[shard] != nil:
		return t.stalls[shard]
	case isLate && own != nil && !t.q.isCommand:
		return own.delay(t.q.barrier.Load())
	case state.ShardCount() > 1 && own == nil && isDown:
		return execution.Errorf("Unavailable", "it has no live replica that follows the feed: start a gateway with --mirror-shard=%d", shard)
	case isLate:
		return execution.Errorf("Unavailable", "no replica of the mirror has answered in time: see whether one runs this release of sfc, and see its metric sfc_mirror_lag")
	}
	return nil
}

// delay returns the error that says why the shard has not answered at a barrier.
func (s *shard) delay(barrier int64) error {
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	_, err := s.reach(ended, barrier, s.isCurrent)
	if barrier == 0 && err == nil {
		return execution.Errorf("Unavailable", "the mirror has not caught up in time: Kafka has not acknowledged a barrier in the feed")
	}
	return cmp.Or[error](err, execution.Errorf("Unavailable", "the mirror has not caught up in time"))
}

// blame returns the error of a question that has failed because a shard cannot answer.
func (m *Mirror) blame(shard int, err error) error {
	message := err.Error()
	if fail, ok := errors.AsType[*sfc.Error](err); ok {
		message = fail.Message
	}
	if m.o.Control.Last().ShardCount() == 1 {
		return execution.Errorf("Unavailable", "%s", message)
	}
	return execution.Errorf("Unavailable", "shard %d of the mirror: %s", shard, message)
}
