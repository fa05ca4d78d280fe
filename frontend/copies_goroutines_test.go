// This file tests the analysis of copies with goroutines, and with memory that values of the library hide.

package frontend

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

const sharingPrelude = `package p

import (
	"bytes"
	"fmt"
	"log/slog"
	"math/big"
	"regexp"
	"sync"
	"time"
)

func _(*bytes.Buffer, fmt.Stringer, *sync.Mutex, time.Month, *regexp.Regexp, slog.Level) {}

//sfc:entity
type B struct {
	id        string
	xs        []byte
	signal    chan []byte
	now, last big.Int
	all       []big.Int
	p, q      *big.Int
}

func NewB(id string) *B            { return &B{id: id, xs: []byte{1}} }
func (b *B) Key() string           { return b.id }
func (b *B) Start()                { go run(b) }
func (b *B) fill(xs []byte)        { xs[0] = 7 }
func (b *B) put(xs []byte)         { b.xs = xs }
func (b *B) same(xs []byte) []byte { return xs }
func (b *B) note(byte)             {}
func (b *B) inc(n *big.Int)        { n.Add(n, one) }
func (b *B) incCopy(n big.Int)     { n.Add(&n, one) }
func (b *B) keep(n big.Int)        { b.last = n }

var one = big.NewInt(1)

func spawn(f func()) { go f() }

func run(b *B) {
`

// What the compiler says about the copies in a program.
const (
	silent   = "^$"
	refuses  = "error"
	warns    = "^(warning )+$"
	mentions = "."
)

// checkSharing compiles each body as the function run of sharingPrelude, and compares the findings with its pattern.
func checkSharing(t *testing.T, cases [][2]string) {
	t.Helper()
	sample.Builds(t)
	files := map[string]string{}
	for i, c := range cases {
		files[fmt.Sprintf("p%d/p.go", i)] = sharingPrelude + c[1] + "\n}\n"
	}
	m := newTestModule(t, files)
	for i, c := range cases {
		r, err := m.result(t, fmt.Sprint("p", i))
		found, got := diag.Of(err), ""
		if err == nil {
			found = r.Warnings
		}
		for _, d := range found {
			if assert.Regexp(t, "SF14|SF1607", d.Code, "%s\n%v", c[1], d) {
				got += map[bool]string{false: "error ", true: "warning "}[d.Warning]
			}
		}
		assert.Regexp(t, c[0], got, "%s\n%v", c[1], found)
	}
}

// TestCopiesWhileGoroutinesRun combines each way to start a goroutine with each way to use memory on both sides.
func TestCopiesWhileGoroutinesRun(t *testing.T) {
	sample.Slow(t, "it compiles many programs")
	t.Parallel()
	starts := []string{
		"go func() {%s}()", "new(sync.WaitGroup).Go(func() {%s})", "time.AfterFunc(1, func() {%s})", "spawn(func() {%s})",
		"for range 1 { go func() {%s}() }", "go func() { go func() {%s}() }()",
	}
	const simple = 4 // for so many starts, a channel is a join
	uses := []struct{ want, inside, after string }{
		{refuses, "<-c; b.note(xs[0])", "b.fill(xs); close(c)"},
		{refuses, "<-c; fmt.Println(xs)", "b.same(xs)[0] = 1; close(c)"},
		{refuses, "<-c; xs[0] = 1", "b.put(xs); close(c)"},
		{refuses, "<-c; b.note(xs[0])", "go func() { b.fill(xs); close(c) }()"},
		{mentions, "c <- nil; <-c; b.note(xs[0])", "<-c; b.fill(xs); close(c)"},
		{mentions, "time.Sleep(9); xs[0] = 1; close(c)", "select { case <-c: case <-time.After(1): }; b.put(xs)"},
		{mentions, "ys := []byte{0}; c <- ys; <-done; ys[0] = 1", "b.put(<-c); close(done)"},
		{mentions, "ys := []byte{0}; c <- ys; <-done; b.note(ys[0])", "b.fill(<-c); close(done)"},
		{mentions, "b.put(<-c); close(done)", "ys := []byte{0}; c <- ys; <-done; ys[0] = 1"},
		{mentions, "(<-c)[0] = 1; close(done)", "ys := []byte{0}; c <- b.same(ys); <-done; b.note(ys[0])"},
		{mentions, "<-c; xs[0] = 1", "b.signal = make(chan []byte, 1); b.signal <- xs; close(c)"},
		{silent, "<-c; b.note(xs[0])", "b.put(xs); close(c)"},
		{silent, "<-c; ys := []byte{0}; time.Sleep(1); b.fill(ys)", "close(c)"},
		{silent, "for { ys := []byte{0}; time.Sleep(1); ys[0] = 1; c <- ys }", "b.put(<-c)"},
		{silent, "for ys := range c { b.put(ys) }", "for range 2 { ys := []byte{0}; time.Sleep(1); ys[0] = 1; c <- ys }"},
		{silent, "defer wg.Done(); time.Sleep(1); xs[0] = 1", "wg.Wait(); b.put(xs)"},
		{silent, "defer close(done); time.Sleep(1); xs[0] = 1", "<-done; b.put(xs)"},
	}
	const begin = "xs, c, done := []byte{0}, make(chan []byte), make(chan bool); _, _, _ = xs, c, done; var wg sync.WaitGroup; wg.Add(1)\n"
	var cases [][2]string
	for i, start := range starts {
		for _, u := range uses {
			if i >= simple && strings.HasPrefix(u.inside, "defer") {
				u.want = silent + "|" + warns
			}
			cases = append(cases, [2]string{u.want, begin + fmt.Sprintf(start, u.inside) + "\n" + u.after})
		}
	}
	checkSharing(t, append(sample.Of(t, cases, 12), [][2]string{
		{silent, begin + "for i := range xs { wg.Go(func() { xs[i] = 1 }) }; wg.Wait(); b.put(xs)"},
		{silent, begin + "for i := range xs { go func() { defer wg.Done(); xs[i] = 1 }() }; wg.Wait(); b.put(xs)"},
		{silent, begin + "func() { defer b.note(1); wg.Go(func() { xs[0] = 1 }); wg.Wait() }(); b.put(xs)"},
		{silent, begin + "func() { defer wg.Wait(); wg.Go(func() { xs[0] = 1 }) }(); b.put(xs)"},
		{silent, "for range 2 { var wg sync.WaitGroup; xs := []byte{0}; wg.Go(func() { xs[0] = 1 }); wg.Wait(); b.put(xs) }"},
		{warns, begin + "for i := range 2 { go func() { xs[i] = 1; done <- true }() }; <-done; b.put(xs)"},
		{warns, begin + "t := time.AfterFunc(1, func() { b.note(xs[0]); done <- true }); <-done; t.Reset(1); b.fill(xs)"},
		{warns, begin + "go func() { wg.Done(); <-c; xs[0] = 1 }(); wg.Wait(); b.put(xs); close(c)"},
		{mentions, begin + "wg.Go(func() { go func() { <-c; xs[0] = 1 }() }); wg.Wait(); b.put(xs); close(c)"},
		{warns, begin + "new(sync.WaitGroup).Go(func() { <-c; xs[0] = 1 }); wg.Wait(); b.put(xs); close(c)"},
	}...))
}

func TestCopiesOfHiddenMemory(t *testing.T) {
	sample.Slow(t, "it compiles many programs")
	t.Parallel()
	const (
		buffer = "var w bytes.Buffer; w.WriteString(`ab`); "
		method = "}\nfunc (b *B) Do() { "
	)
	checkSharing(t, [][2]string{
		{refuses, buffer + "b.fill(w.Bytes()); fmt.Println(&w)"},
		{refuses, buffer + "b.fill(w.Next(1)); w.UnreadByte(); fmt.Println(&w)"},
		{refuses, buffer + "xs, _ := w.Peek(1); b.fill(xs); fmt.Println(&w)"},
		{refuses, buffer + "b.put(w.Bytes()); w.Reset(); w.WriteByte(1)"},
		{refuses, buffer + "b.put(w.Bytes()); w.Truncate(1); fmt.Fprint(&w, 1)"},
		{refuses, buffer + "b.put(w.Bytes()); w.Bytes()[0] = 1"},
		{refuses, buffer + "b.put(w.Bytes()); v := w; v.Reset(); v.WriteByte(1)"},
		{refuses, buffer + "for range 2 { w.Reset(); w.WriteByte(1); b.put(w.Bytes()) }"},
		{refuses, buffer + "var i interface{ Bytes() []byte } = &w; b.fill(i.Bytes()); fmt.Println(&w)"},
		{refuses, "w := bytes.NewBufferString(`a`); b.fill(w.Bytes()); fmt.Println(w)"},
		{refuses, "var s struct{ w bytes.Buffer }; s.w.WriteByte(1); b.fill(s.w.Bytes()); fmt.Println(&s.w)"},
		{silent, buffer + "b.fill(w.Bytes())"},
		{silent, buffer + "b.put(w.Bytes()); w.WriteByte(1); fmt.Println(&w)"},
		{silent, buffer + "b.put(w.Next(1)); b.put(w.Next(1)); w.Reset()"},
		{silent, buffer + "b.put(bytes.Clone(w.Bytes())); w.Reset(); w.WriteByte(1)"},
		{silent, buffer + "for range 2 { w.Reset(); w.WriteByte(1); b.same(w.Bytes()) }"},

		{refuses, "r := regexp.MustCompile(`a`); b.set(r.SubexpNames()); fmt.Println(r.SubexpNames()) }\nfunc (*B) set(s []string) { s[0] = `b`"},
		{refuses, "v := slog.Group(`g`, `a`, 1).Value; b.set(v.Group()); fmt.Println(v.String()) }\nfunc (*B) set(s []slog.Attr) { s[0].Key = `b`"},

		{refuses, "n := big.NewInt(5); b.incCopy(*n); fmt.Println(n)"},
		{refuses, "var n big.Int; n.SetInt64(5); b.keep(n); n.Add(&n, one)"},
		{refuses, "r := big.NewRat(5, 1); b.inc(r.Num()); fmt.Println(r)"},
		{refuses, method + "b.inc(&b.now); b.last = b.now"},
		{refuses, method + "b.inc(&b.now); b.all = append(b.all, b.now)"},
		{mentions, method + "b.all = make([]big.Int, 2); b.inc(&b.all[0]); b.all[1] = b.all[0]"},
		{mentions, method + "b.p = big.NewInt(1); n := *b.p; b.q = &n" + "}\nfunc (b *B) Inc() { b.inc(b.p)"},
		{mentions, "n := big.NewInt(5); m := *n; b.note(1); n.Add(n, one); fmt.Println(&m)"},
		{mentions, "r := big.NewRat(5, 1); n := r.Num(); b.note(1); n.Add(n, one); fmt.Println(r)"},
		{silent, "for range 2 { var n big.Int; n.SetInt64(5); b.keep(n); fmt.Println(&n) }"},
		{silent, method + "var n big.Int; if b.id == `` { n = *one } else { n.Add(one, one) }; b.now.Set(&n)"},
		{silent, method + "b.inc(&b.now); b.last.Set(&b.now)"},
		{silent, method + "b.last = b.now; b.now = *new(big.Int).Add(&b.now, one)"},
		{silent, method + "b.all = append(b.all, *big.NewInt(1)); b.inc(&b.all[0])"},
		{silent, method + "b.p = new(big.Int).Add(one, one); b.q = b.p; b.p = b.p.Add(b.p, one)"},
	})
}
