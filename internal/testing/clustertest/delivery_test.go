// This file takes examples/delivery through everyday edits while its orders wait.

package clustertest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/project/calls"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// deliveryEdits has the edits that make each version from the one before: pairs of a text and its replacement.
var deliveryEdits = [][]string{
	0: { // Calls shows a repeated step, which the checks of the status would hide. No time runs out by itself.
		"github.com/stateful-entities/sfc/examples", "example.com", "time.Hour", "100*time.Hour", "30*time.Second", "30*time.Hour",
		"Reason string", "Reason string\nCalls string",
		"(offer courier.Offer) {", "(offer courier.Offer) {\no.Calls += `assign `",
		"(reason string) {", "(reason string) {\no.Calls += `fail `",
		"lose() {", "lose() {\no.Calls += `lose `",
	},
	1: {"no courier", "nobody came"},
	2: {"30*time.Hour", "40*time.Hour"},
	3: {"defer cancel()", "defer cancel()\no.begin()", "// Key returns", "func (o *Order) begin() { o.Calls += `begin ` }\n\n// Key returns"},
	4: {"offers", "bids"},
	5: {"case <-ctx.Done():", "case <-time.After(20*time.Hour):\no.fail(`too slow`)\ncase <-ctx.Done():"},
	6: {"o.lose)", "func() { o.lose(); o.Reason = `silent` })"},
	7: {"\tselect {", "choose(ctx, o, bids)\n}\n\nfunc choose(ctx context.Context, o *Order, bids chan courier.Offer) {\nselect {"},
	8: {"Calls string", "Calls string\nBids int", "o.assign(offer)", "o.assign(offer)\no.Bids++"},
	9: {"bids <- offer", "offer.Cents += 50\nbids <- offer"},

	10: {"\no.begin()", ""},
}

// delivery returns the executable of a version of examples/delivery.
func (b builder) delivery(target string, version int) string {
	dir := filepath.Join(b.t.TempDir(), "delivery")
	require.NoError(b.t, os.CopyFS(filepath.Join(dir, "courier"), os.DirFS("../../../examples/delivery/courier")))
	text, err := os.ReadFile("../../../examples/delivery/delivery.go")
	require.NoError(b.t, err)
	source := string(text)
	for _, edits := range deliveryEdits[:version+1] {
		for i := 0; i < len(edits); i += 2 {
			require.Contains(b.t, source, edits[i])
		}
		source = strings.NewReplacer(edits...).Replace(source)
	}
	for name, text := range map[string]string{
		"delivery.go": source, "go.mod": "module example.com/delivery\n\ngo 1.27\n", "sfc.yaml": "sfc: v1\noutside: {example.com/delivery/courier: {timeout: 1s}}\n",
	} {
		require.NoError(b.t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	return b.compile(target, dir, ".")
}

func TestDeliveryEdits(t *testing.T) {
	sample.Slow(t, "it builds twelve versions of a program for three targets")
	b := newBuilder(t)
	for _, target := range sample.Some([]string{"native"}, "statefun", "beam") {
		t.Run(target, func(t *testing.T) { testDeliveryEdits(t, b, target, durable(t, target)) })
	}
}

func TestDeliveryEditsOnFlink(t *testing.T) {
	sample.With(t, sample.Engines)
	b := newBuilder(t)
	for _, target := range []string{"statefun", "beam"} {
		t.Run(target, func(t *testing.T) { testDeliveryEdits(t, b, target, []string{"--data", t.TempDir(), "--engine=spawn"}) })
	}
}

type parcel struct {
	Status, Reason, Calls string
	Offer                 struct{ Cents int }
}

// testDeliveryEdits places four orders in each version. Two get their offer in the next version, and two search until the last.
func testDeliveryEdits(t *testing.T, b builder, target string, args []string) {
	b.t = t
	versions := []int{0, 1, 9, 10, 8}
	if sample.All() {
		versions = []int{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 8}
	}
	var n *node
	for i, version := range versions {
		exe := b.delivery(target, version)
		if n != nil {
			require.NoError(t, n.Stop())
		}
		t.Log("version", version)
		n = startNode(t, exe, append(args, "--virtual-clock", "--hold")...)
		n.makeOffers(i - 1)
		n.play(`outside courier.Ask => error Unavailable "connection refused"
			NewOrder delivered%[1]d ["bike","van"]
			NewOrder lost%[1]d ["bike"]
			NewOrder cancelled%[1]d []
			NewOrder failed%[1]d []
			advance 1s`, i)
	}
	n.makeOffers(len(versions) - 1)
	for i := range versions {
		n.play("Order/delivered%[1]d Deliver\nOrder/cancelled%[1]d Cancel\nOrder/lost%[1]d Report", i)
	}
	n.play("advance 200h")
	n.waits()
	for i, version := range versions {
		for _, status := range []string{"delivered", "lost", "cancelled", "failed"} {
			var got parcel
			n.state("Order", fmt.Sprint(status, i), &got)
			require.Equal(t, endedParcel(status, version, versions[min(i+1, len(versions)-1)]), got, "placed in version %d", version)
		}
	}
}

// endedParcel returns the end of an order that was placed in one version, and may have been assigned in the next.
func endedParcel(status string, version, next int) parcel {
	p := parcel{Status: status, Calls: map[string]string{"delivered": "assign ", "lost": "assign lose ", "failed": "fail "}[status]}
	if version >= 3 && version < 10 {
		p.Calls = "begin " + p.Calls
	}
	if strings.Contains(p.Calls, "assign") {
		if p.Offer.Cents = 400; version >= 9 {
			p.Offer.Cents += 50
		}
	}
	switch {
	case status == "failed" && version >= 5:
		p.Reason = "too slow"
	case status == "failed":
		p.Reason = "nobody came" // also for version 0: the edit is after the wait
	case status == "lost" && next >= 6:
		p.Reason = "silent"
	}
	return p
}

// makeOffers lets the couriers answer, and waits until the orders of the given round are assigned.
func (n *node) makeOffers(round int) {
	n.play(`outside courier.Ask => {"Courier":"bike","Cents":400}`)
	n.ok(n.client.ResumeProcesses(n.t.Context()))
	var a, b parcel
	for end := time.Now().Add(3 * time.Minute); round >= 0 && (a.Status != "assigned" || b.Status != "assigned"); time.Sleep(50 * time.Millisecond) {
		require.True(n.t, time.Now().Before(end), "the orders are not assigned: %v, %v", a, b)
		n.play("advance 1s")
		n.state("Order", fmt.Sprint("delivered", round), &a)
		n.state("Order", fmt.Sprint("lost", round), &b)
	}
}

// play sends the requests of a script.
func (n *node) play(format string, args ...any) {
	n.t.Helper()
	script, err := calls.Parse("script", fmt.Appendf(nil, format, args...))
	require.NoError(n.t, err)
	failures, err := calls.Run(n.t.Context(), script, calls.NewClient(n.URL(), "").Do, nil)
	require.NoError(n.t, err)
	require.Empty(n.t, failures)
}
