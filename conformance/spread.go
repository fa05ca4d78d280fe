// This file tests timers, signals and queries of many processes on the real clock. A target may
// divide its processes among several schedulers, which a virtual clock does not allow.

package conformance

import (
	"fmt"
	"sync/atomic"
	"time"
)

// postProgram is the language case that these tests run. It has twelve posts, numbered 0 to 11.
const postProgram = "processes/posts"

// withPosts starts a new service with postProgram, creates the posts, and calls test with the
// clients of that service.
func withPosts(t T, b *Bench, test func(all *clients, call caller)) {
	all, call := callers(t, b, postProgram)
	defer stop(t, all.service)
	all.work(b.Rand(t, "posts"), 1, func(c *client) { call(c, "Open", "[]", "null") })
	test(all, call)
}

func spreadSignals(t T, b *Bench) {
	withPosts(t, b, func(all *clients, call caller) {
		// A lap consists of twelve signals, one after the other, and all relays share the engine. So the
		// clients' time limit grows with the number of laps that the longest relay may have.
		mostLaps := b.Times(10)
		all.longWork = time.Duration(mostLaps) * patience
		all.work(b.Rand(t, "signals"), 4, func(c *client) {
			laps := 1 + c.rnd.IntN(mostLaps)
			call(c, "Relay", fmt.Sprintf("[%d]", laps), fmt.Sprintf("[%d,false]", 66*laps))
		})
	})
}

func spreadTimers(t T, b *Bench) {
	withPosts(t, b, func(all *clients, call caller) {
		all.work(b.Rand(t, "timers"), 1, func(c *client) {
			for round := 1; round <= 3; round++ { // Only the odd posts ring.
				want := fmt.Sprintf(`[12,36,"0%[1]d0%[1]d0%[1]d0%[1]d0%[1]d0%[1]d"]`, round)
				call(c, "Ring", fmt.Sprintf("[%d]", c.rnd.IntN(1500)), want)
			}
		})
	})
}

func spreadSelections(t T, b *Bench) {
	withPosts(t, b, func(all *clients, call caller) {
		var left atomic.Int64
		left.Store(int64(b.Times(200)))
		all.work(b.Rand(t, "coins"), 6, func(c *client) {
			for left.Add(-1) >= 0 && t.Context().Err() == nil {
				call(c, "Pass", fmt.Sprintf("[%d]", c.rnd.IntN(12)), "null")
				call(c, "Holders", "[]", "1")
			}
		})
	})
}
