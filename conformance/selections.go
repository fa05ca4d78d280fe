// This file tests that workflows can range over queries.

package conformance

import (
	"fmt"
	"net/http"
)

// selectionProgram is the language case that these tests run.
const selectionProgram = "processes/selections"

// A caller calls a function of a program, and checks that the result is want.
type caller func(c *client, function, args, want string)

// callers starts a new service with the named language case. It returns the clients of that
// service, and a caller for these clients.
func callers(t T, b *Bench, program string) (*clients, caller) {
	s, err := b.target.(Programs).StartProgram(t.Context(), program, Settings{})
	if err != nil {
		fatal(t, "%v", err)
	}
	session := s.Session()
	return newClients(t, s, b.Name("selection")), func(c *client, function, args, want string) {
		trip{c.clients, session, c.id()}.ask(http.MethodPost, "/v1/"+function, "", args, "200 "+want)
	}
}

func selections(t T, b *Bench) {
	all, call := callers(t, b, selectionProgram)
	defer stop(t, all.service)
	all.work(b.Rand(t, "selections"), 1, func(c *client) { call(c, "Check", "[]", "null") })
}

func selectionsUnderKills(t T, b *Bench) {
	all, call := callers(t, b, selectionProgram)
	defer stop(t, all.service)
	rnd := b.Rand(t, "kills of selections")
	all.work(rnd, 1, func(c *client) {
		for n := 0; n < 600; n += 30 {
			call(c, "Seats", fmt.Sprintf("[%d,%d]", n, n+30), "null")
		}
	})
	visits := 0
	underKills(t, b, rnd, all, 1, func(c *client) {
		visits++
		call(c, "Visit", fmt.Sprintf("[%d]", visits), "[600,12]")
	})
}
