// This file tests failovers, handovers and outages.

package replica

import (
	"bufio"
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/internal/chain"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
)

func (d *deployment) leader(servers []*machine) (i int) {
	d.eventually(func() bool { i = slices.IndexFunc(servers, (*machine).leads); return i >= 0 })
	return i
}

func TestFailover(t *testing.T) {
	d, random := newDeployment(t), sample.Rand(t, 1)
	d.timing.vacancy = 5
	servers := []*machine{d.start(""), d.start(""), d.start("")}
	require.Equal(t, "1", servers[2].call(create))
	l := d.load(servers...)
	for _, fault := range random.Perm(6) {
		l.continues()
		i := d.leader(servers)
		others := slices.Delete(slices.Clone(servers), i, i+1)
		l.use(others...)
		switch fault % 3 {
		case 0:
			servers[i].kill()
		case 1:
			servers[i].stop()
		case 2: // all of the node's goroutines need the mutex, so this freezes it
			servers[i].node.publish(func() { d.leader(others) })
			l.use(servers...)
			continue
		}
		l.continues()
		servers[i] = d.start([]string{servers[i].dir, ""}[fault/3])
		l.use(servers...)
	}
	l.continues()
	l.stop()
	d.equal(servers...)
	require.Equal(t, fmt.Sprint(l.count()+1), d.start("").call(bump), "after the loss of all folders")
}

// The leader sends no heartbeats here, so only the request can show it that it is deposed.
func TestDeposedLeaderAnswersNothing(t *testing.T) {
	for _, request := range []string{
		"POST /v1/Account/ann/Deposit [1]", "POST /v1/Account/ann/Balance []", "POST /v1/Account/bob/Balance []", "GET /v1/Account/ann ", "GET /v1/Account ",
		"GET /v1/Account/ann?watch ", "GET /v1/requests/r ", "GET /v1/processes ", "POST /v1/processes/1/drop ", "POST /v1/processes/resume ",
		"GET /backup ", "DELETE /backup/final ", "POST /erase/Account/ann ",
	} {
		t.Run(request, func(t *testing.T) {
			d := newDeployment(t)
			first := d.start("")
			require.Contains(t, first.send("POST", "/v1/NewAccount", `["ann",5]`), "200 ")
			first.stop()
			d.timing.heartbeat = time.Hour
			m := d.start(first.dir)
			var tip chain.ID
			for _, r := range d.read(m.topic("log")) {
				if r, _ := chain.Decode(r.Value); r.Kind != chain.Notice && r.Follows == tip {
					tip = r.ID
				}
			}
			claim := m.view().term
			claim.Leader = member{ID: "other", URL: m.url}
			_, err := d.client.Partition(m.topic("log"), 0).Produce(chain.Record{Kind: chain.Term, ID: chain.ID{Sequence: 1}, Follows: tip, Data: encode(claim)}.Encode())
			require.NoError(t, err)
			words := strings.Split(request, " ")
			require.Contains(t, m.send(words[0], words[1], words[2]), "another server has become the leader")
		})
	}
}

func TestWithoutKafka(t *testing.T) {
	d := newDeployment(t)
	d.timing.patience, d.timing.hold = time.Second, 100*time.Millisecond
	servers := []*machine{d.start(""), d.start("")}
	require.Equal(t, "1", servers[1].call(create))
	d.down.Store(true)
	servers = append(servers, d.start(""))
	for _, m := range servers {
		require.Regexp(t, "^503 .*log in Kafka is unavailable: .", m.send("GET", "/v1/Counter/1", ""))
		require.Regexp(t, `"Unavailable".*"id":"r"`, m.send("POST", "/v1/requests", `{"id":"r","method":"Counter.Bump","key":"1"}`))
		require.Regexp(t, "^503 .*Kafka", m.send("GET", "/readyz?engine", ""))
	}
	d.eventually(func() bool { return servers[1].node.Route().URL == "" })
	for _, m := range servers {
		d.eventually(func() bool { return !m.isReady("") })
	}
	d.down.Store(false)
	for i, m := range servers {
		d.eventually(func() bool { return strings.HasPrefix(m.send("GET", "/readyz?engine", ""), "200 ") })
		require.Equal(t, fmt.Sprint(i+1), m.call(bump))
	}
}

func TestUpgrade(t *testing.T) {
	d := newDeployment(t)
	version := func(change func(*ir.TypeDef)) {
		p := gatewaytest.Described()
		change(p.Types[1])
		var err error
		d.ir, err = ir.Encode(p, ir.JSON)
		require.NoError(t, err)
	}
	first := d.start("")
	require.Equal(t, "1", first.call(create))
	version(func(c *ir.TypeDef) { c.Struct[1].Type = ir.Basic(ir.String) })
	d.timing.hold = 0
	unfit := d.start("")
	require.Contains(t, unfit.send("GET", "/readyz", ""), "503 ")
	require.Equal(t, "1", unfit.call(bump))
	d.eventually(func() bool {
		return strings.Contains(first.send("POST", "/cluster", `{"operation":"status"}`), "Counter")
	})
	first.stop()
	d.eventually(func() bool { return strings.Contains(unfit.send("GET", "/v1/Counter/1", ""), "cannot take over") })

	version(func(c *ir.TypeDef) { c.Struct = append(c.Struct, &ir.FieldDef{Name: "m", Type: ir.Basic(ir.Int)}) })
	second := d.start(first.dir)
	require.Equal(t, "2", unfit.call(bump))
	d.equal(second, unfit)
}

func TestNewestProgramClaimsFirst(t *testing.T) {
	for _, c := range []struct {
		own   string
		peer  notice
		after int
		want  bool
	}{
		{"b", notice{member: member{Program: "new"}}, 0, true},
		{"a", notice{member: member{Program: "b"}}, 0, true},
		{"b", notice{member: member{Program: "a"}}, 0, false},
		{"b", notice{member: member{Program: "a", Version: 1}}, 0, true},
		{"new", notice{member: member{Program: "other"}}, 0, false},
		{"b", notice{member: member{Program: "new"}, Obstacle: "unfit"}, 0, false},
		{"b", notice{member: member{Program: "new"}}, deference, false},
	} {
		n := &node{Settings: &Settings{timing: timing{heartbeat: time.Hour, vacancy: 1}}, self: member{Program: c.own}, election: election{silence: c.after}}
		c.peer.seen, n.state.Tip.Sequence = time.Now(), 1
		n.term.Programs, n.peers = []string{"a", "b"}, map[string]notice{"": c.peer}
		require.Equal(t, c.want, n.defers(), "%+v", c)
	}
}

func TestMarksGoThroughTheLog(t *testing.T) {
	d := newDeployment(t)
	a, b, c := d.start("", "--hold"), d.start("", "--hold"), d.start("", "--hold")
	require.Contains(t, b.send("PUT", "/backup/final", ""), "200 ")
	a.stop()
	d.leader([]*machine{b, c})
	require.Contains(t, c.send("POST", "/v1/NewCounter", "[1]"), "final backup")
	require.Contains(t, c.send("DELETE", "/backup/final", ""), "200 ")
	require.Contains(t, c.send("GET", "/v1/processes", ""), `"held":true`)
	require.Contains(t, c.send("POST", "/v1/processes/resume", ""), "200 ")
	if c.leads() {
		b, c = c, b
	}
	b.stop()
	require.Equal(t, "1", c.call(create))
	require.NotContains(t, c.send("GET", "/v1/processes", ""), `"held":true`)
}

func TestForwarding(t *testing.T) {
	d := newDeployment(t)
	d.timing.vacancy = 40
	model := httptest.NewTLSServer(nil)
	defer model.Close()
	d.http.Transport.(*http.Transport).TLSClientConfig = model.Client().Transport.(*http.Transport).TLSClientConfig
	key, err := x509.MarshalPKCS8PrivateKey(model.TLS.Certificates[0].PrivateKey)
	require.NoError(t, err)
	file := func(text []byte) string {
		name := filepath.Join(t.TempDir(), "file")
		require.NoError(t, os.WriteFile(name, text, 0o600))
		return name
	}
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: model.Certificate().Raw})
	all, few := strings.Repeat("a", 32), strings.Repeat("b", 32)
	args := []string{
		"--tls-cert", file(certificate), "--tls-key", file(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})),
		"--token-file", file([]byte(all + " ann\n" + few + " bob Account.Deposit\n")), "--allow-origin=https://shop.example",
	}
	leader := d.start("", args...)
	m := d.start("", append(args, "--peer-ca", file(bytes.ReplaceAll(append([]byte("\ufeff"), certificate...), []byte("\n"), []byte("\r\n"))))...)
	ann, bob := []string{"Authorization", "Bearer " + all}, []string{"Authorization", "Bearer " + few}

	require.Contains(t, m.send("POST", "/v1/NewAccount", `["a/b ?",0]`), "401 ")
	require.Contains(t, m.send("POST", "/v1/NewAccount", `["a/b ?",0]`, bob...), "403 ")
	require.Contains(t, m.send("POST", "/v1/NewAccount", `["a/b ?",0]`, append(ann, "Origin", "https://shop.example")...), "200 ")
	const account = "/v1/Account/a%2Fb%20%3F"
	require.Contains(t, m.send("POST", account+"/Deposit", "[5]", append(bob, "Idempotency-Key", "r")...), "200 ")
	require.Contains(t, m.send("GET", "/v1/requests/r", "", ann...), `"caller":"bob"`)
	for _, path := range []string{account, "/v1/Account?limit=1", "/v1/Nothing", "/openapi.json"} {
		require.Equal(t, leader.send("GET", path, "", ann...), m.send("GET", path, "", ann...))
	}
	require.Contains(t, leader.send("GET", account, "", append(ann, "Sfc-Forwarded", "another deployment")...), "421 ")
	require.Contains(t, m.send("GET", "/metrics", "", ann...), "sfc_replica_leader 0")

	r, err := http.NewRequest("GET", m.url+account+"?watch", nil)
	require.NoError(t, err)
	r.Header.Set(ann[0], ann[1])
	watch, err := d.http.Do(r)
	require.NoError(t, err)
	defer func() { _ = watch.Body.Close() }()
	for _, lines := range []int{0, 1, 2000} {
		var batch strings.Builder
		for i := range lines {
			fmt.Fprintf(&batch, `{"id":"%d-%d","method":"Account.Deposit","key":"a/b ?","arguments":[1]}`+"\n", lines, i)
		}
		response := m.send("POST", "/v1/requests", batch.String(), bob...)
		require.Regexp(t, "^200 ", response)
		require.Equal(t, lines, strings.Count(response, `"result":null`))
	}
	for states := bufio.NewScanner(watch.Body); !strings.Contains(states.Text(), "2006"); {
		require.True(t, states.Scan())
	}
	leader.kill()
	require.Contains(t, m.send("POST", account+"/Deposit", "[4]", append(bob, "Idempotency-Key", "held")...), "200 ")
	require.Contains(t, m.send("GET", account, "", ann...), "2010")
}

func TestStatusIsCurrent(t *testing.T) {
	d := newDeployment(t)
	m := d.start("")
	m.stop()
	old := notice{member: member{ID: "old", URL: "http://gone.invalid"}, Sent: time.Now().Add(-time.Hour)}
	_, err := d.client.Partition(m.topic("log"), 0).Produce(chain.Record{Data: encode(old)}.Encode())
	require.NoError(t, err)
	m = d.start("")
	d.timing.heartbeat = 5 * time.Second
	ready := d.start("")
	status := m.send("POST", "/cluster", `{"operation":"status"}`)
	require.Contains(t, status, ready.url)
	require.NotContains(t, status, errJoining.Error())
	require.NotContains(t, status, old.URL)
}
