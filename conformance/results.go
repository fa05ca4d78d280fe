// This file tests that clients can call, attach to and cancel functions with the directive //sfc:process.

package conformance

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc/internal/http/api"
)

// tripProgram is the language case that these tests run.
const tripProgram = "processes/trips"

// callsProcesses reports whether the program of a language case has the directive.
func (c *Case) callsProcesses() bool {
	for _, text := range c.Files {
		if strings.Contains(text, "\n//sfc:process\n") {
			return true
		}
	}
	return false
}

// A trip is one call of the function Travel.
type trip struct {
	*clients
	session Session
	id      string
}

// ask sends an HTTP request until its outcome is known, and compares that with want: a status, then the result or the error.
func (x trip) ask(method, path, prefer, body, want string) (location string) {
	header := http.Header{"Content-Type": {"application/json"}, "Prefer": {prefer}, api.HeaderID: {x.id}}
	got, limit := "", 4*patience+x.longWork
	for begin := x.now(); x.waited(begin) < limit && x.t.Context().Err() == nil; time.Sleep(pause) {
		resp, text, err := x.session.Raw(x.t.Context(), method, path, header, []byte(body))
		var a struct {
			Result       json.RawMessage
			Code, Detail string
		}
		if got = fmt.Sprint(err); err != nil || json.Unmarshal(text, &a) != nil {
			continue
		}
		got, location = fmt.Sprintf("%d %s%s", resp.StatusCode, string(a.Result), a.Detail), resp.Header.Get("Location")
		if a.Code != "Unavailable" && a.Code != "Overloaded" && a.Code != "Conflict" {
			break
		}
	}
	if strings.TrimSpace(got) != want {
		x.t.Errorf("%s %s %s with the id %s\n  want %s\n  got  %s", method, path, body, x.id, want, got)
	}
	return location
}

// travel uses a process in one of four ways. Its response has the steps that have taken effect, so a second start or a repeated step shows there.
func (x trip) travel(way, milliseconds int) {
	const path, async = "/v1/Travel", "respond-async"
	body, want := fmt.Sprintf("[%q,%d,%t]", x.id, milliseconds, way == 1), "200 [1,2]"
	switch way {
	case 1:
		want = "422 lost after [1 2]"
	case 2:
		x.ask(http.MethodGet, x.ask(http.MethodPost, path, async, body, "202"), "", "", want)
	case 3:
		body, want = fmt.Sprintf("[%q,86400000,false]", x.id), "422 context canceled after [1 -1]"
		location := x.ask(http.MethodPost, path, async, body, "202")
		time.Sleep(time.Duration(milliseconds) * time.Millisecond)
		x.ask(http.MethodGet, location, async, "", "202")
		x.ask(http.MethodPost, "/v1/requests/"+x.id+"/cancel", "", "", "200 null")
		x.ask(http.MethodGet, location, "", "", want)
	}
	x.ask(http.MethodPost, path, "", body, want)
	x.ask(http.MethodPost, path, "", body, want)
	x.ask(http.MethodPost, "/v1/Trip/"+x.id+"/Count", "", "[]", fmt.Sprintf("400 request id %q was used for another request", x.id))
	key := x.id
	x.id += "-count"
	x.ask(http.MethodPost, "/v1/Trip/"+key+"/Count", "", "[]", "200 2")
}

// travelers returns the clients of a new service, and a function that makes one trip.
func travelers(t T, b *Bench) (*clients, func(*client)) {
	s, err := b.target.(Programs).StartProgram(t.Context(), tripProgram, Settings{})
	if err != nil {
		fatal(t, "%v", err)
	}
	var trips atomic.Int64
	session := s.Session()
	return newClients(t, s, b.Name("trip")), func(c *client) {
		trip{c.clients, session, c.id()}.travel(int(trips.Add(1)%4), c.rnd.IntN(200))
	}
}

func results(t T, b *Bench) {
	all, travel := travelers(t, b)
	defer stop(t, all.service)
	all.work(b.Rand(t, "results"), 8, func(c *client) {
		for range b.Times(5) {
			travel(c)
		}
	})
}

func resultsUnderKills(t T, b *Bench) {
	all, travel := travelers(t, b)
	defer stop(t, all.service)
	underKills(t, b, b.Rand(t, "kills of results"), all, 8, travel)
}
