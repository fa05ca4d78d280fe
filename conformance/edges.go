// This file tests requests at the default limits of sizes.

package conformance

import (
	"fmt"
	"strings"

	"github.com/stateful-entities/sfc/runner"
)

// edges sends requests whose data are just within the limits, and just beyond them. Several limits are reached at once,
// because an engine may store or send these data together.
func edges(t T, b *burner) {
	const margin = 1 << 10 // more than the names and the key in a state or a message
	state, message := runner.DefaultLimits().State, runner.DefaultLimits().Message
	longest := func(name string) string { return b.name(name) + strings.Repeat("k", 512-len(b.name(name))) }
	one, other := longest("one"), longest("other")
	for _, key := range []string{one, other} {
		expect(t, b.s, To("NewBurner", key), jsonText(key))
	}
	within := func(r Request, size int) { expect(t, b.s, r, fmt.Sprint(size)) }

	within(On("Burner", one, "Fatten", state-margin), state-margin)
	within(On("Burner", one, "Hold", other, 7<<20, state-margin), 7<<20) // 11 MiB with the state of the caller
	b.stopped(t, On("Burner", one, "Hold", other, 0, state))
	b.stopped(t, On("Burner", one, "Hold", other, 0, 4*state))
	within(On("Burner", other, "Size"), state-margin)
	for _, key := range []string{one, other} {
		within(On("Burner", key, "Fatten", 0), 0)
	}

	for _, method := range []string{"Hand", "Fetch"} {
		within(On("Burner", one, method, other, message-margin), message-margin)
		b.stopped(t, On("Burner", one, method, other, message))
	}
	take := On("Burner", one, "Take", strings.Repeat("a", message-margin)).With(b.name("take"))
	answer := On("Burner", one, "Answer", message-margin).With(b.name("answer"))
	rounds := 1
	if b.recorded {
		rounds = 2 // the second responses are the recorded ones
	}
	for range rounds {
		within(take, message-margin)
		if a := call(t, b.s, answer); len(a.Value) != message-margin+len(`""`) {
			t.Errorf("%s: the result has %d bytes; error %q", answer, len(a.Value), a.Code)
		}
	}
	b.stopped(t, On("Burner", one, "Take", strings.Repeat("a", message)))
	b.stopped(t, On("Burner", one, "Answer", message))
	within(On("Burner", one, "Hits"), 7)
}
