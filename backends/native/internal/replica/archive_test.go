// This file tests that the leaders of a deployment write one history to its archive.

package replica

import (
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/internal/archiver/archivetest"
	"github.com/stateful-entities/sfc/backends/internal/chain"
	"github.com/stateful-entities/sfc/internal/data/archive"
	"github.com/stateful-entities/sfc/internal/http/api"
)

func TestArchiveAcrossFailovers(t *testing.T) {
	d, a := newDeployment(t), archivetest.New(t)
	d.timing.vacancy, d.archive = 5, a
	servers := []*machine{d.start("")}
	servers[0].call(create)
	a.Await(servers[0].archiver)
	servers = append(servers, d.start(""))
	l := d.load(servers...)
	type moment struct {
		least int // acknowledged before it
		at    archive.Time
		most  int // sent before it
	}
	var moments []moment
	for round := range 4 {
		a.Down.Store(round == 1 || round == 2) // so the standby's spool has what the archive lacks
		for range 2 {
			l.continues()
			moments = append(moments, moment{l.count(), archive.Now(), l.count() + 6})
		}
		i := max(0, slices.IndexFunc(servers, (*machine).leads))
		l.use(servers[1-i])
		servers[i].kill()
		l.continues()
		servers[i] = d.start(servers[i].dir)
		l.use(servers...)
	}
	l.stop()
	for _, m := range servers {
		m.stop()
	}
	require.NoError(t, a.Faults())
	require.Empty(t, a.Findings())
	require.Len(t, a.Files("base-*"), 1)
	for _, m := range append(moments, moment{l.count(), archive.Latest, l.count()}) {
		next, err := strconv.Atoi(a.Call(m.at, 0, "", "Counter.Bump", "1"))
		require.NoError(t, err)
		require.True(t, m.least < next && next <= m.most+1, "%d at %v", next-1, m)
	}
}

func TestASuccessorIsNoFinding(t *testing.T) {
	d, a := newDeployment(t), archivetest.New(t)
	d.archive = a
	old := d.start("")
	old.call(create)
	a.Await(old.archiver)
	next := d.start("")
	isListing, hasSuccessor := make(chan struct{}), make(chan struct{})
	a.BeforeList.Store(new(func() {
		close(isListing)
		<-hasSuccessor
	}))
	// An erasure makes the server list the archive.
	require.Contains(t, old.send("POST", "/erase/Counter/9", ""), "200 ")
	<-isListing
	var stopping sync.WaitGroup
	stopping.Go(old.stop)
	require.Eventually(t, next.leads, time.Minute, time.Millisecond)
	require.Equal(t, "1", next.call(bump))
	a.Await(next.archiver)
	close(hasSuccessor)
	stopping.Wait()
	require.Empty(t, a.Findings())
}

func TestTheLogMayLoseAListing(t *testing.T) {
	d, a := newDeployment(t), archivetest.New(t)
	d.archive, d.timing.noteEvery = a, 0
	isListing, mayList := make(chan struct{}), make(chan struct{})
	first, second := d.start(""), d.start("")
	require.Equal(t, "1", first.call(create))
	require.Equal(t, "1", first.call(bump))
	a.Await(first.archiver)
	first.kill()
	second.kill()

	a.BeforeList.Store(new(func() {
		close(isListing)
		<-mayList
	}))
	first = d.succeed(first.dir)
	second = d.start(second.dir)
	<-isListing
	require.Equal(t, "2", first.call(bump))
	synced := d.read(first.topic("log"))
	remembered := d.at(chain.Batch, 1, func(chain.Record) fate { return delivered })
	close(mayList)
	<-remembered
	d.idle(first, second)
	first.kill()
	second.kill()

	d = d.with(synced)
	d.archive = a
	second = d.succeed(second.dir)
	first = d.start(first.dir)
	require.Equal(t, "3", first.call(bump))
	require.Contains(t, first.log.String(), "it returns to its last change of data")
	a.Await(second.archiver)
	require.Equal(t, "4", a.Call(archive.Latest, 0, "", "Counter.Bump", "1"))
	require.NoError(t, a.Faults())
	require.Empty(t, a.Findings())
}

// A leader of an earlier release stamps no batches either.
func TestArchiveAfterALeaderWithoutIt(t *testing.T) {
	d, a := newDeployment(t), archivetest.New(t)
	d.archive = a
	with := d.start("")
	with.call(create)
	a.Await(with.archiver)
	d.archive = nil
	without := d.start("")
	with.stop()
	require.Equal(t, "1", without.call(bump))
	d.archive = a
	with = d.start(with.dir)
	without.stop()
	with.call(api.Request{Name: "NewCounter", Args: []any{2}})
	a.Await(with.archiver)
	require.Equal(t, "2", a.Call(archive.Latest, 0, "", "Counter.Bump", "1"))
	require.NoError(t, a.Faults())
}
