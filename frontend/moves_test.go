// This file tests the analysis of copies with entities that hand over what their fields refer to.

package frontend

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// movePrelude precedes the body of the method Run in the programs of TestMoves. T is a type that refers to one number.
const movePrelude = `
//sfc:entity
type B struct {
	id   string
	v, w T
	to   *B
}

//sfc:entity
type O struct {
	id string
	v  T
}

func NewB(id string) *B  { return &B{id: id, v: one(1), w: one(1)} }
func (b *B) Key() string { return b.id }
func (o *O) Key() string { return o.id }
func (b *B) Get() T      { return b.v }
func (b *B) Set(v T)     { b.v = v }
func (b *B) Read() int   { return get(b.v) }
func (b *B) Write()      { inc(b.v) }
func (o *O) Put(v T)     { o.v = v }
func (o *O) Read() int   { return get(o.v) }
func (o *O) Write()      { inc(o.v) }

func (b *B) Run(c *B) int {
	o, yes := &O{id: "o"}, b.id == "b"
	_, _ = o, yes
`

// moveTypes has the declarations of T. one returns a new value, and inc writes to the memory of a value.
var moveTypes = map[string]string{
	"Slice":  "type T = []int; func one(n int) T { return T{n} }; func get(v T) int { return v[0] }; func inc(v T) { v[0]++ }",
	"Map":    "type T = map[int]int; func one(n int) T { return T{0: n} }; func get(v T) int { return v[0] }; func inc(v T) { v[0]++ }",
	"Struct": "type T struct{ N int; X []int }; func one(n int) T { return T{0, []int{n}} }; func get(v T) int { return v.X[0] }; func inc(v T) { v.X[0]++ }",
	"Nested": "type T = []*int; func one(n int) T { return T{&n} }; func get(v T) int { return *v[0] }; func inc(v T) { *v[0]++ }",
}

// moves are bodies in which no alias of the original survives.
var moves = map[string]string{
	"argument":     "o.Put(b.v); b.v = one(5); o.Write(); return b.Read()",
	"literal":      `o = &O{id: "p", v: b.v}; b.v = one(5); o.Write(); return b.Read()`,
	"field":        "o.v = b.v; b.v = one(5); o.Write(); return b.Read()",
	"process":      "go o.Put(b.v); b.v = one(5); return 0",
	"sameType":     "c.Set(b.v); b.v = one(5); c.Write(); return b.Read()",
	"bothBranches": "o.Put(b.v); if yes { b.v = one(5) } else { b.v = one(6) }; return 0",
	"byHelper":     "o.Put(b.v); b.Set(one(5)); return 0",
	"bothFields":   "b.w = b.v; o.Put(b.v); b.v, b.w = one(5), one(6); return 0",
	"inLoop":       "for range 2 { o.Put(b.v); b.v = one(5) }; return 0",
	"first":        "v := b.v; b.v = T{}; o.Put(v); return 0",
	"recovered":    "defer func() { recover() }(); c.Give(o); return 0 }; func (b *B) Give(o *O) { v := b.v; b.v = T{}; o.Put(v)",
	"result":       "b.w = c.Take(); inc(b.w); return c.Read() }; func (b *B) Take() T { v := b.v; b.v = T{}; return v",
	"setBack":      "v := c.Get(); inc(v); c.Set(v); return c.Read()",
	"setField":     "v := c.v; inc(v); c.v = v; return c.Read()",
	"setByField":   "b.to = c; v := b.to.Get(); inc(v); b.to.Set(v); return c.Read()",
	"setInLoop":    "for _, c := range []*B{b, c} { v := c.Get(); inc(v); c.Set(v) }; return c.Read()",
	"onlyIfNeeded": "v := c.Get(); if !yes { return 0 }; inc(v); c.Set(v); return c.Read()",
}

// falseMoves are bodies for which plain Go answers 2, and copies would give another answer.
var falseMoves = map[string]string{
	"otherField":     "b.w = b.v; o.Put(b.v); b.v = T{}; o.Write(); return get(b.w)",
	"variable":       "v := b.v; o.Put(v); b.v = T{}; o.Write(); return get(v)",
	"captured":       "v := b.v; f := func() int { return get(v) }; o.Put(b.v); b.v = T{}; o.Write(); return f()",
	"ofCaller":       "v := b.v; b.Give(o); o.Write(); return get(v) }; func (b *B) Give(o *O) { o.Put(b.v); b.v = T{}",
	"ofOtherEntity":  "v := c.Get(); c.Give(o); o.Write(); return get(v) }; func (b *B) Give(o *O) { o.Put(b.v); b.v = T{}",
	"sharedBefore":   "c.Set(b.v); o.Put(b.v); b.v = T{}; o.Write(); return c.Read()",
	"inPanic":        "return c.Raise(o) }; func (b *B) Raise(o *O) (n int) { defer func() { n = get(recover().(T)) }(); defer b.give(o); panic(b.v) }; func (b *B) give(o *O) { v := b.v; b.v = T{}; o.Put(v); o.Write()",
	"conditional":    "o.Put(b.v); if !yes { b.v = T{} }; o.Write(); return b.Read()",
	"earlyReturn":    "b.Give(o, yes); o.Write(); return b.Read() }; func (b *B) Give(o *O, early bool) { o.Put(b.v); if early { return }; b.v = T{}",
	"readBetween":    "o.Put(b.v); o.Write(); n := b.Read(); b.v = T{}; return n",
	"readByCallee":   "n := o.Back(b.v, b); b.v = T{}; return n }; func (o *O) Back(v T, b *B) int { inc(v); return b.Read()",
	"readByPointer":  "p := &b.v; o.Put(b.v); o.Write(); n := get(*p); b.v = T{}; return n",
	"assignedItself": "o.Put(b.v); b.v = b.Get(); o.Write(); return b.Read()",
	"otherEntity":    "o.Put(b.v); c.v = T{}; o.Write(); return b.Read()",
	"eitherField":    "p := &b.v; if yes { p = &b.w }; o.Put(b.v); *p = T{}; o.Write(); return b.Read()",
	"twoRecipients":  "v := b.v; b.v = T{}; for _, p := range []*O{o, {id: `p`}} { p.Put(v); if p != o { p.Write() } }; return o.Read()",
	"recoveredHere":  "func() { defer func() { recover() }(); o.Put(b.v); if yes { panic(1) }; b.v = T{} }(); o.Write(); return b.Read()",
	"recoveredAbove": "func() { defer func() { recover() }(); c.Give(o, 0) }(); o.Write(); return c.Read() }; func (b *B) Give(o *O, n int) { o.Put(b.v); _ = 1 / n; b.v = T{}",
	"putBack":        "inc(c.Take()); return c.Read() }; func (b *B) Take() T { v := b.v; b.v = T{}; b.v = v; return v",
	"putBackByCall":  "inc(c.Take()); return c.Read() }; func (b *B) Take() T { v := b.v; b.v = T{}; b.Set(v); return v",
	"newReturned":    "inc(c.Take()); return c.Read() }; func (b *B) Take() T { v := one(1); b.v = v; return v",
	"readAgain":      "inc(c.Take()); return c.Read() }; func (b *B) Take() T { b.v = one(1); return b.v",
	"takenSometimes": "inc(c.Take(yes)); return c.Read() }; func (b *B) Take(keep bool) T { v := b.v; if !keep { b.v = T{} }; return v",
	"setSometimes":   "v := c.Get(); inc(v); if !yes { c.Set(v) }; return c.Read()",
	"setRefuses":     "v := c.Get(); inc(v); c.Try(v, yes); return c.Read() }; func (b *B) Try(v T, no bool) { if no { return }; b.v = v",
	"setReads":       "v := c.Get(); inc(v); return c.Swap(v) }; func (b *B) Swap(v T) int { n := get(b.v); b.v = v; return n",
	"setLate":        "v := c.Get(); inc(v); n := c.Read(); c.Set(v); return n",
	"setOnOther":     "d := NewB(`d`); v := c.Get(); inc(v); d.Set(v); return c.Read()",
	"setReassigned":  "d := c; v := d.Get(); inc(v); d = b; d.Set(v); return c.Read()",
	"fieldOfOther":   "d := c; v := d.v; inc(v); d = b; d.v = v; return c.Read()",
	"setCaptured":    "d := c; f := func() { d = b }; v := d.Get(); inc(v); f(); d.Set(v); return c.Read()",
	"setNewField":    "b.to = c; v := b.to.Get(); inc(v); b.point(); b.to.Set(v); return c.Read() }; func (b *B) point() { b.to = b",
	"setNextRound":   "var v T; for i, d := range []*B{c, b} { if i == 0 { v = d.Get(); inc(v); continue }; d.Set(v) }; return c.Read()",
	"gotTwice":       "v, w := c.Get(), c.Get(); inc(v); c.Set(v); return get(w)",
	"usedAfterSet":   "v := c.Get(); c.Set(v); c.Write(); return get(v)",
	"keptUnwritten":  "b.w = c.Get(); c.Write(); return get(b.w)",
	"besideResult":   "v, w := c.Two(); inc(v); c.Set(v); c.Write(); return get(w) - 1 }; func (b *B) Two() (T, T) { return b.v, b.v",
	"setSkipped":     "func() { defer func() { recover() }(); b.Change(c, 0) }(); return c.Read() }; func (b *B) Change(c *B, n int) { v := c.Get(); inc(v); _ = 1 / n; c.Set(v)",
}

// TestStepsOfAProcessAreNoMove checks a process that gets a value and sets it back: other requests may run between the two calls.
func TestStepsOfAProcessAreNoMove(t *testing.T) {
	t.Parallel()
	const body = "go change(c); return 0 }; func change(c *B) { v := c.Get(); inc(v); time.Sleep(1); c.Set(v) }\n"
	m := newTestModule(t, map[string]string{"p/p.go": "package p\nimport \"time\"\n" + moveTypes["Slice"] + "\n" + movePrelude + body})
	_, err := m.result(t, "p")
	assert.ErrorContains(t, err, "SF1401")
}

// TestMoves checks each body of moves and falseMoves with each of moveTypes.
func TestMoves(t *testing.T) {
	sample.Slow(t, "it compiles many programs")
	t.Parallel()
	files := map[string]string{}
	var accepted, refused []string
	for _, typ := range sortedNames(moveTypes) {
		add := func(names *[]string, bodies map[string]string) {
			for _, name := range sortedNames(bodies) {
				files[name+typ+"/p.go"] = "package p\n" + moveTypes[typ] + "\n" + movePrelude + bodies[name] + "\n}\n"
				*names = append(*names, name+typ)
			}
		}
		add(&accepted, moves)
		add(&refused, falseMoves)
	}
	m := newTestModule(t, files)
	for _, name := range accepted {
		_, err := m.result(t, name)
		assert.NoError(t, err, name)
	}
	for _, name := range refused {
		_, err := m.result(t, name)
		assert.Regexp(t, "SF140[12]", err, name)
	}
	assert.Equal(t, strings.Join(refused, " 2\n")+" 2\n", runVariants(t, m, refused))
}
