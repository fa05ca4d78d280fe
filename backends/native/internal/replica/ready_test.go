// This file tests the health checks.

package replica

import (
	"errors"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/internal/chain"
)

func (m *machine) isReady(query string) bool {
	return strings.HasPrefix(m.send("GET", "/readyz"+query, ""), "200 ")
}

func TestStandbyWithoutItsLeader(t *testing.T) {
	d := newDeployment(t)
	var status atomic.Int64
	status.Store(http.StatusBadGateway)
	d.start("", "--advertise", d.serve(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(int(status.Load())) }))
	m := d.start("")
	d.eventually(func() bool { return !m.isReady("") })
	require.Contains(t, m.status(), "cannot reach the leader")
	status.Store(http.StatusOK)
	d.eventually(func() bool { return m.isReady("") && m.isReady("?engine") })
	status.Store(http.StatusBadGateway)
	d.eventually(func() bool { return !m.isReady("?engine") })
	require.True(t, m.isReady(""), "a failover may follow")
	require.Contains(t, m.send("GET", "/healthz", "", "Sfc-Forwarded", m.topic("log")), "421 ")
}

func TestOnlyServersLeftBehindStayReady(t *testing.T) {
	unfit := errors.New("it cannot read a state")
	for _, c := range []struct {
		fitUnder, leader string
		obstacle         error
		ready            bool
	}{
		{"a", "a", nil, true}, {"a", "b", unfit, true},
		{"a", "a", unfit, false}, {"", "a", unfit, false}, {"a", "b", errJoining, false}, {"a", "b", errGap, false},
	} {
		n := &node{published: published{fitUnder: c.fitUnder, obstacle: c.obstacle, term: term{Leader: member{Program: c.leader}}}}
		require.Equal(t, c.ready, n.Ready() == nil, "%+v", c)
	}
}

func TestHealthChecksDuringStart(t *testing.T) {
	d := newDeployment(t)
	url, claimed := make(chan string, 1), make(chan struct{})
	release := sync.OnceFunc(func() { close(claimed) })
	defer release()
	d.at(chain.Term, 1, func(r chain.Record) fate {
		_, rest, _ := strings.Cut(string(r.Data), `"url":"`)
		url <- rest[:strings.IndexByte(rest, '"')]
		<-claimed
		return delivered
	})
	d.launch("")
	m := &machine{d: d, url: <-url}
	_, held := m.open("/v1/NewCounter", "Content-Length: 3", "[1]")
	require.Contains(t, m.send("GET", "/healthz", ""), "200 ")
	require.Regexp(t, "^503 .*starting", m.send("GET", "/readyz", ""))
	release()
	status, _ := d.response(held)
	require.Equal(t, http.StatusOK, status)
}

func TestStandbyThatCannotWrite(t *testing.T) {
	d := newDeployment(t)
	d.start("")
	d.timing.patience = 300 * time.Millisecond
	m := d.start("")
	d.eventually(func() bool { return m.isReady("") })
	d.tap.Store(new(func(r chain.Record) fate { return map[chain.Kind]fate{chain.Notice: lost}[r.Kind] }))
	d.eventually(func() bool { return !m.isReady("") })
	d.tap.Store(nil)
	d.eventually(func() bool { return m.isReady("") })
	m.node.Drain(0)
	require.False(t, m.isReady(""))
}
