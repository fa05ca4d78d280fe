// This file contains the tests of backups and of queries across kills. All of them run transfers between registers, and compare the
// registers with plain Go afterwards.

package conformance

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/conformance/history"
	"github.com/stateful-entities/sfc/internal/base/scratch"
)

func backups() []Test {
	test := func(name, says string, able Ability, run func(T, *Bench)) Test {
		return Test{
			Name: "durability/" + name, Promise: Durability, Set: Extended, Says: says, Run: run, Able: []Ability{CanStart, CanKill, able},
			Needs: backends.Features{backends.Durable, backends.Recorded, backends.Transactions, backends.Queries},
		}
	}
	return []Test{
		test("sums", "queries never miss money while transfers run and the process is killed, and show the same states as single reads", CanKill, sumsOverKills),
		test("backup", "a backup under load contains whole requests together with their ids, so each takes effect once if all are repeated on the copy", CanRestore,
			func(t T, b *Bench) { move(t, b, false, b.Target(), b.Target()) }),
		test("final_backup", "after a final backup no write is acknowledged, even after a kill, and the copy contains every write that was", CanRestore,
			func(t T, b *Bench) { move(t, b, true, b.Target(), b.Target()) }),
	}
}

// Move moves an application under load from the first target to each of the others in turn, with final backups. At each step the states
// must be equal, and all earlier ids must give their recorded answers. The targets need the ability [CanRestore], and only one runs at a time.
// Of the options, Move uses Seed.
func Move(t T, o Options, targets ...Target) {
	t.Helper()
	move(t, &Bench{target: targets[0], options: o}, true, targets...)
}

// A transferLoad moves money between registers that never run short, so the final states do not depend on the order.
type transferLoad struct {
	*registerLoad
	rnd  *rand.Rand
	sent []*transfer // guarded by registerLoad.guard
}

// A transfer is a request of a transferLoad.
type transfer struct {
	Request
	from, to, amount int    // no register has tooMuch
	answer           string // "" until the request is acknowledged
}

const (
	plenty  = 1_000_000
	tooMuch = 100 * plenty
)

func newTransferLoad(t T, b *Bench, s Service) *transferLoad {
	return &transferLoad{registerLoad: newRegisterLoad(t, b, s, slices.Repeat([]int{plenty}, 12)...), rnd: b.Rand(t, "transfers")}
}

// during calls f when 100 transfers are acknowledged. Transfers and queries of the sum run until f has returned.
func (l *transferLoad) during(f func()) {
	var ended atomic.Bool
	acknowledged := make(chan struct{}, 100)
	var running sync.WaitGroup
	defer running.Wait()
	defer ended.Store(true)
	rnd := rand.New(rand.NewPCG(l.rnd.Uint64(), 0))
	running.Go(func() {
		l.work(rnd, 10, func(c *client) {
			for !ended.Load() && c.t.Context().Err() == nil {
				switch {
				case c.n == 0:
					l.sum(c)
					time.Sleep(pause)
				case l.transfer(c):
					select {
					case acknowledged <- struct{}{}:
					default:
					}
				default:
					time.Sleep(10 * pause)
				}
			}
		})
	})
	for range cap(acknowledged) {
		select {
		case <-acknowledged:
		case <-time.After(2 * patience):
			fatal(l.t, "no transfer is acknowledged for %s", 2*patience)
		}
	}
	f()
}

// transfer sends a new transfer once, and reports whether it was acknowledged.
func (l *transferLoad) transfer(c *client) bool {
	order := c.rnd.Perm(len(l.names))
	x := &transfer{from: order[0], to: order[1], amount: 1 + c.rnd.IntN(9)}
	if c.rnd.IntN(8) == 0 {
		x.amount = tooMuch
	}
	x.Request = To("Move", l.names[x.from], l.names[x.to], x.amount).With(c.id())
	op, a := c.do(x.Request)
	if op.Outcome != history.Unknown && a.Code != "Conflict" {
		x.answer = op.Answer
	}
	l.guard.Lock()
	defer l.guard.Unlock()
	l.sent = append(l.sent, x)
	return x.answer != ""
}

// sum checks the sum of all registers, if a query is answered.
func (l *transferLoad) sum(c *client) {
	s, err := c.Query(c.t.Context(), Selection{Type: "Register", Where: ofGroup(l.name), Sum: "value"})
	if err != nil || s.Code != "" {
		return
	}
	want := fmt.Sprint(plenty * len(l.names))
	if g := s.Select[0].Groups; len(g) != 1 || g[0].Count != len(l.names) || string(g[0].Sum) != want {
		c.t.Errorf("want %d registers with the sum %s, got %s", len(l.names), want, s.Body)
	}
}

// verify repeats all transfers, and then compares the registers with plain Go. If complete is set, the service must know the
// answers that were acknowledged.
func (l *transferLoad) verify(complete bool) {
	const clients = 64
	l.work(l.rnd, clients, func(c *client) {
		for i := c.n; i < len(l.sent); i += clients {
			x := l.sent[i]
			known := complete && x.answer != ""
			if known {
				if a, err := persist(c.t.Context(), func() (Answer, error) { return c.Recorded(c.t.Context(), x.ID) }); err != nil || a.Code == "NotFound" {
					c.t.Errorf("request %q was acknowledged, and its record is: %s", x.ID, said(a, err))
				}
			}
			op, a := c.retry(x.Request)
			for a.Code == "Conflict" {
				op, a = c.retry(x.Request)
			}
			if known && op.Answer != x.answer || (a.Code == "Application") != (x.amount == tooMuch) {
				c.t.Errorf("a repeated request was answered %q before: %s", x.answer, op.String())
			}
			x.answer = op.Answer
		}
	})
	want := slices.Clone(l.first)
	for _, x := range l.sent {
		if x.amount != tooMuch {
			want[x.from], want[x.to] = want[x.from]-x.amount, want[x.to]+x.amount
		}
	}
	l.work(l.rnd, len(l.names), func(c *client) {
		op, cut, ok := c.query(Selection{Type: "Register", Key: l.names[c.n]})
		if !ok {
			return
		}
		queried := states[holding](c, op, cut.Select[0].Entities)
		if read := l.stateOf(c, l.names[c.n]); read != want[c.n] || len(queried) != 1 || queried[0].Value != read {
			c.t.Errorf("register %d: plain Go has %d, a read shows %d, and a query %v", c.n, want[c.n], read, queried)
		}
	})
}

func sumsOverKills(t T, b *Bench) {
	k := b.Own(t, Settings{}).(Killer)
	defer stop(t, k)
	l := newTransferLoad(t, b, k)
	for range b.Times(4) {
		l.during(func() {
			if err := k.Kill(); err != nil {
				fatal(t, "the process cannot be killed: %v", err)
			}
			restart(t, k)
		})
		l.verify(true)
	}
}

// move runs transfers on each target in turn, which starts from a backup of the one before. The backups are final or not.
func move(t T, b *Bench, final bool, targets ...Target) {
	folder, err := scratch.New("", tempPrefix)
	if err != nil {
		fatal(t, "%v", err)
	}
	defer func() { _ = folder.Remove() }() // the next run removes what is left
	var l *transferLoad
	var settings Settings
	var before string
	for i, target := range targets {
		func() {
			s, err := target.Start(t.Context(), settings)
			if err != nil {
				fatal(t, "%s does not start: %v", target.Name(), err)
			}
			defer stop(t, s)
			if i == 0 {
				l = newTransferLoad(t, b, s)
				createOthers(t, s.Session())
				before = l.others()
			} else {
				l.service = s
				l.verify(final)
				checkOthers(t, s.Session())
				if after := l.others(); after != before {
					t.Errorf("%s has other states than %s:\n%s\n%s", target.Name(), targets[0].Name(), clipped(after), clipped(before))
				}
			}
			if i == len(targets)-1 {
				return
			}
			settings.Restore = filepath.Join(folder.Path, fmt.Sprint(i, ".tar"))
			l.during(func() { backUp(t, s.Session(), final, settings.Restore) })
			if k, ok := s.(Killer); ok && final && len(targets) == 2 && target.Features().Has(backends.Durable) {
				staysFinal(t, k, l.names[0])
			}
		}()
	}
}

// backUp writes a backup to a file.
func backUp(t T, s Session, final bool, file string) {
	if final {
		if resp, body := send(t, s, rawRequest{http.MethodPut, "/backup/final", nil, ""}); resp.StatusCode != http.StatusOK {
			fatal(t, "PUT /backup/final: %s", clipped(string(body)))
		}
	}
	resp, body := send(t, s, rawRequest{http.MethodGet, "/backup", nil, ""})
	if resp.StatusCode != http.StatusOK {
		fatal(t, "GET /backup: %s", clipped(string(body)))
	}
	if err := os.WriteFile(file, body, 0o600); err != nil {
		fatal(t, "%v", err)
	}
}

// staysFinal checks that a service refuses writes after a final backup and a kill, until it is reopened.
func staysFinal(t T, k Killer, register string) {
	if err := k.Kill(); err != nil {
		fatal(t, "the process cannot be killed: %v", err)
	}
	restart(t, k)
	s := k.Session()
	value := read[int](t, s, On("Register", register, "Read"))
	add := On("Register", register, "Add", 1).With("after-final")
	if a, err := s.Call(t.Context(), add); a.Code != "Unavailable" {
		t.Errorf("a write after a final backup and a restart: want Unavailable, got %s", said(a, err))
	}
	if resp, body := send(t, s, rawRequest{http.MethodDelete, "/backup/final", nil, ""}); resp.StatusCode != http.StatusOK {
		fatal(t, "DELETE /backup/final: %s", clipped(string(body)))
	}
	expect(t, s, add, fmt.Sprint(value+1))
}

// firstRequests have ids that every later target must know. The last one fails.
var firstRequests = []Request{
	To("NewNumbered", -7, "minus <seven> é").With("numbered"), To("NewThing", "gone", 3).With("thing"), To("Take", "gone").With("take"),
	To("NewList", "long/list").With("list"), On("List", "long/list", "Append", 1).With("append"), To("Take", "gone").With("take-again"),
}

// createOthers creates entities that the transfers do not change: with an integer key, with references, deleted, and long enough for pages.
func createOthers(t T, s Session) {
	for _, r := range firstRequests {
		retry(t, s, r)
	}
	setUp(t, s, To("Plant", "tree", 2, 2))
	setUp(t, s, On("List", "long/list", "Relay", arguments(slices.Repeat([]history.Step{{List: "long/list", Append: 1 << 40}}, 150))))
}

// checkOthers repeats the first requests on a later target.
func checkOthers(t T, s Session) {
	for i, want := range []string{"-7", `"gone"`, "3", `"long/list"`, "1"} {
		expect(t, s, firstRequests[i], want)
	}
	fails(t, s, firstRequests[len(firstRequests)-1], "NotFound")
	fails(t, s, On("List", "long/list", "Append", 2).With("append"), "InvalidArgument")
}

// others returns the states of the entities from createOthers, and checks that queries and single reads agree on them.
func (l *transferLoad) others() (text string) {
	l.work(l.rnd, 1, func(c *client) {
		_, cut, _ := c.query(Selection{Type: "Numbered"}, Selection{Type: "Thing"}, Selection{Type: "List"}, Selection{Type: "Node"})
		text = entitiesText(cut)
		for _, found := range cut.Select {
			for _, e := range found.Entities {
				if a, err := persist(c.t.Context(), func() (Answer, error) { return c.State(c.t.Context(), found.Type, e.Key) }); string(compact(a.Value)) != string(compact(e.State)) {
					c.t.Errorf("%s/%s is %s by a query, and %s by itself", found.Type, e.Key, clipped(string(e.State)), said(a, err))
				}
			}
		}
	})
	return text
}
