// This file tests that all shards answer at the same point of the serial order. Each test has a
// feed on which a simpler rule gives a wrong answer.

package mirror_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/txn"
)

func TestAShardThatLagsAnswersAtTheBarrier(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		a, b := s.account(0, 0), s.account(1, 0)
		s.hold(1)
		answer := s.asker.asking(a, b)
		s.append(s.transfer(a, b, 1)...)
		s.replicas[1].release() // It gets the barrier and the transfer in one batch.
		require.Equal(t, "[100 100]", answer())
	})
}

func TestABarrierWaitsForEarlierTransactions(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		a, b, c := s.account(0, 0), s.account(1, 0), s.account(2, 0)
		early, late := s.transfer(a, b, 1), s.transfer(c, s.account(0, 1), 10)
		s.append(early[0])
		answer := s.asker.asking(a, b, c)
		s.append(late...) // This transaction is complete first, but must not overtake.
		pass(time.Second)
		s.append(early[1])
		require.Equal(t, "[99 101 100]", answer())
	})
}

func TestAShardOrdersTheTransactionsOfOthers(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		a, b, x, y := s.account(0, 0), s.account(1, 0), s.account(2, 0), s.account(2, 1)
		first, foreign, last := s.transfer(a, x, 1), s.transfer(x, y, 10), s.transfer(b, y, 50)
		s.append(last[0])
		answer := s.asker.asking(a, b, x, y)
		// Only the transaction foreign, within shard 2, shows that first precedes last, and so belongs
		// before the barrier.
		s.append(slices.Concat(first, foreign, last[1:])...)
		require.Equal(t, "[99 50 91 160]", answer())
	})
}

func TestReadsOrderTransactions(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		a, b, x := s.account(0, 0), s.account(1, 0), s.account(2, 0)
		reader, writer := s.decide(s.write(a, 5), read(x)), s.transfer(b, x, 1)
		s.append(writer[0])
		answer := s.asker.asking(a, b, x)
		s.append(slices.Concat(reader, writer[1:])...) // The reader has not seen the write.
		require.Equal(t, "[105 99 101]", answer())
	})
}

func TestARetryMixesNoBarriers(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		a, b := s.account(0, 0), s.account(1, 0)
		s.replicas[1].close()
		answer := s.asker.asking(a, b)
		s.append(s.transfer(a, b, 1)...)
		s.replicas[1] = s.startReplica(1, s.replicas[1].dir)
		require.Equal(t, "[99 101]", answer())
	})
}

func TestARestartKeepsThePendingPartsOfOtherShards(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		a, b, c := s.account(0, 0), s.account(1, 0), s.account(2, 0)
		s.hold(0)
		own, foreign := s.decide(s.write(a, 1)), s.transfer(b, c, 1)
		s.append(own[0], foreign[0])
		s.replicas[0].release()
		pass(time.Second) // The shard stores its own write, with its cursor.
		s.restart(0)
		s.append(foreign[1])
		require.Equal(t, "[101 99 101]", s.asker.asking(a, b, c)())
	})
}

func TestAReplyWaitsForSuspects(t *testing.T) {
	for _, isKept := range []bool{false, true} {
		deployShards(t, func(t *testing.T, s *sharded) {
			a, b := s.account(0, 0), s.account(1, 0)
			if isKept {
				s.write(b, 1)
			}
			s.feedLog.add(kafka.Record{Key: []byte("Account/" + b), Value: []byte{1}, Aborted: true})
			want := map[bool]string{false: "[100 100]", true: "shard 1 of the mirror: the mirror has a gap"}
			require.Contains(t, s.asker.asking(a, b)(), want[isKept])
		})
	}
}

func TestAShardWithoutAReplicaFailsQueries(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		a, b := s.account(0, 0), s.account(2, 0)
		spare := s.startReplica(1, t.TempDir())
		s.replicas[1].close()
		s.replicas[2].close()
		const want = "Unavailable: shard 2 of the mirror: it has no live replica that follows the feed: start a gateway with --mirror-shard=2"
		require.Equal(t, want, s.asker.asking(a)())
		require.Equal(t, want, spare.asking(a)())
		var lines []string
		require.EqualError(t, spare.Describe(t.Context(), func(line string) { lines = append(lines, line) }), want)
		require.Len(t, lines, 3)
		require.Contains(t, lines[1], "shard 1 of the mirror answers")
		require.Equal(t, "shard 2 of the mirror does not answer", lines[2])
		s.restart(2)
		require.Equal(t, "[100 100]", s.asker.asking(a, b)())
	})
}

func TestAQueryMixesNoVersions(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		a := s.account(0, 0)
		newer := func(o *mirror.Options) { o.Program.Hash = "newer" }
		upgraded := s.gateway(newer, 0)
		require.Equal(t, "[100]", upgraded.asking(a)(), "all shards still have the old version")
		s.replicas[0].close()
		require.Contains(t, s.asker.asking(a)(), "shard 0 of the mirror: no replica that runs this version of the program has answered")
		s.gateway(newer, 1, 2)
		require.Equal(t, "[100]", s.asker.asking(a)())
	})
}

func TestAQueryPrefersTheVersionOfItsGateway(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		older := func(o *mirror.Options) { o.Program.Hash, o.Program.Types = "older", o.Program.Types[:1] }
		s.gateway(older, 0, 1, 2)
		pass(10 * time.Second)
		counters := api.Selection{Type: "Counter", Count: true}
		s.hold(1)
		time.AfterFunc(4*time.Second, s.replicas[1].release)
		require.Contains(t, s.asker.textOf(counters), `"count":0`)

		s.replicas[1].close()
		require.Contains(t, s.asker.textOf(counters), "Unavailable: shard 1 of the mirror: no replica that runs this version")
		accounts := api.Selection{Type: "Account", Count: true}
		require.Contains(t, s.asker.textOf(accounts), `"count":0`)
		_, err := s.asker.SelectFor(t.Context(), accounts)
		require.ErrorContains(t, err, "Unavailable: shard 1 of the mirror: no replica that runs this version")
	})
}

func TestEachGatewayNamesALostPart(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		a, b := s.account(0, 0), s.account(1, 0)
		parts := s.transfer(a, b, 1)
		s.append(parts[0])
		for _, m := range []*member{s.asker, s.replicas[0].member, s.replicas[1].member} {
			require.Contains(t, m.asking(a)(), "a transaction at Account/"+a+" lacks a part")
			require.ErrorContains(t, m.Describe(t.Context(), func(string) {}), "lacks a part")
		}
		pass(10 * time.Minute)
		replies := len(s.replyLog.records)
		s.append(parts[1])
		pass(5 * time.Second)
		require.Len(t, s.replyLog.records, replies, "nobody waits for the earlier questions")
		require.Equal(t, "[99 101]", s.asker.asking(a, b)())
	})
}

func TestTheErrorNamesTheShardThatIsDownNow(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		a := s.account(0, 0)
		pass(5 * time.Second)
		s.replicas[1].close()
		answer := s.asker.asking(a)
		pass(500 * time.Millisecond)
		s.replicas[0].close()
		s.replicas[1] = s.startReplica(1, s.replicas[1].dir)
		require.Contains(t, answer(), "shard 0 of the mirror")
	})
}

func TestALongResultComesInChunks(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		const accounts = 12_000
		for i := range accounts {
			s.append(s.decide(s.write(fmt.Sprint(strings.Repeat("<é", 60), i), i))...)
		}
		found, err := s.asker.Query(t.Context(), api.Selection{Type: "Account"})
		require.NoError(t, err)
		require.Len(t, found.Select[0].Entities, accounts)
		require.Greater(t, len(s.replyLog.records), 2*s.shards)
	})
}

// selections has a query of each kind.
var selections = []api.Selection{
	{Type: "Account"},
	{Type: "Account", Limit: 4},
	{Type: "Account", Limit: 4, After: "a2", KeysOnly: true},
	{Type: "Account", Key: "a3"},
	{Type: "Account", Where: "Balance > least", Args: `{"least":100}`},
	{Type: "Account", Order: "Balance", Limit: 3},
	{Type: "Account", Order: "Balance", Descending: true, Where: "owner != 'a1'", Limit: 100},
	{Type: "Account", Count: true, Where: "Balance < 0"},
	{Type: "Account", Sum: "Balance"},
	{Type: "Account", Sum: "Balance", Group: "Balance % 3", Descending: true},
	{Type: "Counter", Sum: "n"},
}

// A deafLog is a feed without the questions of other gateways.
type deafLog struct{ feed.Log }

func (l deafLog) Fetch(from int64, wait time.Duration) (kafka.Batch, error) {
	b, err := l.Log.Fetch(from, wait)
	b.Records = slices.DeleteFunc(b.Records, func(r kafka.Record) bool { return strings.Contains(string(r.Key), `"operation"`) })
	return b, err
}

// startWhole starts a mirror with one shard on the same feed, but with a separate control log.
func (s *sharded) startWhole() (*member, *feed.Control) {
	log := newLog()
	_, err := log.Append([]byte("first"), fmt.Appendf(nil, `{"version":1,"first":%d}`, s.control.Epoch()))
	require.NoError(s.t, err)
	snapshots := newLog()
	m := s.join(func(o *mirror.Options) {
		o.Control, o.Feed, o.Snapshots = feed.NewControl(log), deafLog{s.feedLog}, func(int) feed.Log { return snapshots }
	})
	m.leave() // It schedules nothing.
	return m, feed.NewControl(log)
}

// contents returns the request ids and the processes that some replicas store.
func contents(t testing.TB, replicas ...*member) (all []string) {
	for _, m := range replicas {
		require.NoError(t, m.Read(t.Context(), func(db *storage.Engine) error {
			require.NoError(t, db.EachID(t.Context(), func(id string, r *execution.Record) error {
				all = append(all, fmt.Sprint(id, r.Entity, r.Changed))
				return nil
			}))
			return db.EachProcess(t.Context(), 0, func(p *process.Process) (bool, error) {
				all = append(all, fmt.Sprint(p.Address, " ", p.ID))
				return true, nil
			})
		}))
	}
	slices.Sort(all)
	return all
}

// A load decides random transactions, and writes their parts in any order that the engine could.
type load struct {
	*sharded
	random   func(int) int
	accounts []string
	queues   [][]txn.Part // the unwritten parts of each account, and then those of the processes
}

func (l *load) decideOne() {
	indexes := []int{l.random(len(l.accounts))}
	for range 1 + l.random(2) {
		if i := l.random(len(l.accounts)); !slices.Contains(indexes, i) {
			indexes = append(indexes, i)
		}
	}
	var parts []txn.Part
	amount := 1 + l.random(50)
	for n, i := range indexes {
		switch {
		case n == 0 && len(indexes) > 1:
			parts = append(parts, l.write(l.accounts[i], -amount))
		case n == 1:
			parts = append(parts, l.write(l.accounts[i], amount))
		default:
			parts = append(parts, read(l.accounts[i]))
		}
	}
	if l.random(4) == 0 {
		parts = append(parts, processPart(l.t, txn.ProcessKey(fmt.Sprint(l.last), 0), 0, &execution.Process{Untimed: true}))
		indexes = append(indexes, len(l.accounts))
	}
	for n, p := range l.decide(parts...) {
		l.queues[indexes[n]] = append(l.queues[indexes[n]], p)
	}
}

// writeSome writes at most n parts.
func (l *load) writeSome(n int) {
	for ; n > 0 && slices.ContainsFunc(l.queues, func(q []txn.Part) bool { return len(q) > 0 }); n-- {
		i := l.random(len(l.queues))
		for len(l.queues[i]) == 0 {
			i = (i + 1) % len(l.queues)
		}
		l.append(l.queues[i][0])
		l.queues[i] = l.queues[i][1:]
	}
}

// compare checks that the unsharded mirror and the shards give the same answers. It asks them at
// two barriers between which the feed has no part.
func (l *load) compare(whole *member, rounds int) {
	for range rounds {
		for range l.random(8) {
			l.decideOne()
		}
		l.writeSome(l.random(12))
		if shard := l.random(4 * l.shards); shard < l.shards {
			pass(time.Second)
			l.restart(shard)
			pass(time.Second)
		}
		asker := append([]*member{l.asker}, l.replicas[l.random(l.shards)].member)[l.random(2)]
		lagging := l.random(l.shards)
		l.hold(lagging)
		want := inBackground(func() string { return whole.textOf(selections...) })
		got := inBackground(func() string { return asker.textOf(selections...) })
		synctest.Wait()
		for range l.random(8) {
			l.decideOne()
		}
		l.writeSome(1000)
		l.replicas[lagging].release()
		require.Equal(l.t, want(), got())
		require.Contains(l.t, got(), fmt.Sprintf(`{"count":%d,"sum":%d}`, len(l.accounts), 100*len(l.accounts)))
	}
}

func TestShardsEqualAWholeMirror(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		whole, wholeControl := s.startWhole()
		l := &load{sharded: s, random: sample.Rand(t, 0).IntN}
		for i := range 12 {
			l.accounts = append(l.accounts, s.account(i%3, i/3))
		}
		l.queues = make([][]txn.Part, len(l.accounts)+1)
		shards := func() []*member { return []*member{s.replicas[0].member, s.replicas[1].member, s.replicas[2].member} }
		pass(time.Second)
		rounds := max(20, int(300*sample.Effort()))
		l.compare(whole, rounds)
		require.Equal(t, contents(t, whole), contents(t, shards()...))
		for _, m := range shards() {
			require.Less(t, len(contents(t, m)), len(contents(t, whole))*2/3)
		}

		s.transfer(l.accounts[1], l.accounts[4], 7) // The feed loses it.
		s.append(s.transfer(l.accounts[0], l.accounts[1], 1)...)
		require.Contains(t, s.asker.textOf(selections...), "shard 1 of the mirror: the mirror has a gap (the feed lacks a change")
		var finish func() error
		s.controlLog.before.Store(new(func(key, value []byte) {
			var x struct{ Epoch int64 }
			if string(key) == "epoch" && json.Unmarshal(value, &x) == nil {
				var err error
				finish, err = whole.Rebuilt(t.Context(), x.Epoch)
				require.NoError(t, err)
				require.NoError(t, wholeControl.SetEpoch(t.Context(), x.Epoch))
			}
		}))
		s.asker.rebuild(s.keys)
		require.NoError(t, finish())
		l.compare(whole, rounds)
		require.Equal(t, contents(t, whole), contents(t, shards()...))
	})
}

func TestPagesAndErrorsEqualThoseOfAWholeMirror(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		whole, _ := s.startWhole()
		for i := range 40 {
			s.append(s.decide(s.write(fmt.Sprint("a", i), i%7))...)
			s.call("", "NewCounter", "", fmt.Sprintf("[%d]", i-20))
		}
		for i := range 30 {
			s.append(s.decide(s.write(s.key("s", 1, i), 100+i))...)
		}
		for _, first := range []api.Selection{
			{Type: "Account", Limit: 7},
			{Type: "Counter", Limit: 3},
			{Type: "Account", Limit: 5, Order: "Balance"},
			{Type: "Account", Limit: 5, Order: "owner", Descending: true, KeysOnly: true},
			{Type: "Account", Limit: 2, Where: "60 / (Balance - 5) != 0"}, // It fails on a later page.
			// One shard has more than its share of the matches.
			{Type: "Account", Limit: 20, Where: "owner >= 's'"},
			{Type: "Account", Limit: 20, Order: "Balance", Descending: true},
			{Type: "Account", Count: true, Where: "60 / Balance > 0"},
			{Type: "Account", Where: "Balanc > 1"},
			{Type: "Account", Order: "Balance", After: "?"},
			{Type: "Counter", Key: "x"},
			{Type: "Acount"},
		} {
			for x, more := first, true; more; {
				require.Equal(t, whole.textOf(x), s.asker.textOf(x), "%+v", x)
				found, err := whole.Query(t.Context(), x)
				if more = err == nil && found.Select[0].Next != ""; more {
					x.After = found.Select[0].Next
				}
			}
		}
	})
}

// Only the total of a sum must fit into 64 bits.
func TestTheSumOfOneShardMayOverflow(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		for n := range 2 {
			s.append(s.decide(s.write(s.key("a", 0, n), 1<<62+1), s.write(s.key("a", 1, n), -1<<62))...)
		}
		require.Contains(t, s.asker.textOf(api.Selection{Type: "Account", Sum: "Balance"}), `{"count":4,"sum":2}`)
	})
}

func TestKeysKeepTheirShards(t *testing.T) {
	// Kafka's Java client hashes foobar to -790332482.
	require.Equal(t, (-790332482&0x7fffffff)%7, mirror.ShardOf("Account", "foobar", 7))
	require.Equal(t, mirror.ShardOf("", "foobar", 7), mirror.ShardOf("SfcSignal", "foobar#w1", 7))
}
