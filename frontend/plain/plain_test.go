// This file tests the oracle on modules of its own, which need not depend on package sfc.

package plain

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// lonely is a module that does not import package sfc.
const lonely = `
-- go.mod --
module lonely

go 1.27
-- deep/internal/notes/notes.go --
package main // a program too

import (
	"errors"
	"fmt"
	"time"
)

func main() { fmt.Println("ignored") }

// Note counts.
//
//sfc:entity
type Note struct {
	name  string
	count map[string]int
	log   []string
}

func NewNote(name string) *Note { return &Note{name: name, count: map[string]int{}} }

func (n *Note) Key() string { return n.name }

func (n *Note) Write(word string, limit int) (int, error) {
	n.count[word]++
	n.log = append(n.log, word)
	if len(n.log) > limit {
		return 0, errors.New("full")
	}
	return len(n.log), nil
}

func (n *Note) Words() (s string) {
	for w, c := range n.count {
		s += fmt.Sprint(w, c, " ")
	}
	return s
}

func (n *Note) Fail(other *Note) int {
	other.Write("x", 100)
	var m map[string]int
	m[n.name] = 1
	return 0
}

func When() string { return time.Now().Format(time.RFC3339) }
-- deep/internal/notes/notes_test.go --
package main

import "testing"

func TestFull(t *testing.T) {
	n := NewNote("a")
	if _, err := n.Write("one", 1); err != nil {
		t.Fatal(err)
	}
	if _, err := n.Write("two", 1); err == nil {
		t.Fatal("not full")
	}
	if len(n.log) != 1 || n.count["two"] != 0 {
		t.Fatal("a failed request left traces", n.log, n.count)
	}
	t.Run("sub", func(t *testing.T) {
		NewNote("only here")
		if n.Words() != "one1 " {
			t.Fatal(n.Words())
		}
	})
	NewNote("only here")
}

func TestAFreshWorld(t *testing.T) {
	t.Parallel()
	a := NewNote("a") // exists in the other test only
	defer func() {
		if e, ok := recover().(error); !ok || e.Error() != "AlreadyExists: Note/a exists already" {
			t.Fatal(e)
		}
		if a.Key() != "a" {
			t.Fatal(a.Key())
		}
	}()
	NewNote("a")
}
`

func unpack(t *testing.T, archive string) string {
	dir := t.TempDir()
	for _, f := range txtar.Parse([]byte(archive)).Files {
		path := filepath.Join(dir, f.Name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, f.Data, 0o600))
	}
	return dir
}

// ask runs an executable that Build made, and returns its answers to some lines of input.
func ask(t *testing.T, path string, lines ...string) (answers []string) {
	c := exec.Command(path)
	c.Stdin = strings.NewReader(strings.Join(lines, "\n") + "\n")
	var errors bytes.Buffer
	c.Stderr = &errors
	out, err := c.Output()
	require.NoError(t, err, "%s", &errors)
	return strings.Split(strings.TrimSpace(string(out)), "\n")
}

func TestBuildOfAModuleThatDoesNotKnowSfc(t *testing.T) {
	sample.Builds(t)
	dir := unpack(t, lonely)
	out := filepath.Join(t.TempDir(), "oracle")
	require.NoError(t, Build(context.Background(), Options{Dir: dir, Patterns: []string{"./..."}, Out: out}))
	const of = `"program":"lonely/deep/internal/notes","id":"1","time":"2026-01-02T03:04:05Z",`
	answers := ask(t, out,
		`{"op":"call",`+of+`"function":"NewNote","args":["a"]}`,
		`{"op":"call",`+of+`"function":"NewNote","args":["b"]}`,
		`{"op":"call",`+of+`"function":"Note.Write","key":"a","args":["z",2]}`,
		`{"op":"call",`+of+`"function":"Note.Write","key":"a","args":["b",2]}`,
		`{"op":"call",`+of+`"function":"Note.Write","key":"a","args":["c",2]}`,
		`{"op":"call",`+of+`"function":"Note.Words","key":"a"}`,
		`{"op":"call",`+of+`"function":"Note.Fail","key":"b","args":["a"]}`,
		`{"op":"call",`+of+`"function":"Note.Fail","key":"nobody","args":["a"]}`,
		`{"op":"call",`+of+`"function":"When"}`,
		`{"op":"states",`+of+`"on":true}`,
	)
	require.Equal(t, []string{
		`{"results":["a"]}`, `{"results":["b"]}`, `{"results":[1]}`, `{"results":[2]}`,
		`{"error":{"code":"Application","message":"full"}}`,
		`{"results":["b1 z1 "]}`,
		`{"error":{"code":"Panic","message":"assignment to entry in nil map","at":"lonely/deep/internal/notes/notes.go:43"}}`,
	}, answers[:7])
	require.Contains(t, answers[7], `"code":"NotFound","message":"Note/nobody does not exist"`)
	require.Equal(t, `{"results":["2026-01-02T03:04:05Z"]}`, answers[8])
	require.JSONEq(t, `{"states":{"Note":{"a":{"name":"a","count":{"b":1,"z":1},"log":["z","b"]},"b":{"name":"b","count":{},"log":null}}}}`, answers[9])
	files, err := filepath.Glob(filepath.Join(dir, "*"))
	require.NoError(t, err)
	require.Len(t, files, 2, "nothing is written to the module")
}

func TestOutputOfProgramsIsNoAnswer(t *testing.T) {
	sample.Builds(t)
	dir := unpack(t, `-- go.mod --
module loud

go 1.27
-- loud.go --
package loud

import "fmt"

var _, _ = fmt.Println("initialised")

func Say(word string) int {
	n, _ := fmt.Println(word)
	return n
}
`)
	out := filepath.Join(t.TempDir(), "oracle")
	require.NoError(t, Build(context.Background(), Options{Dir: dir, Patterns: []string{"."}, Out: out}))
	c := exec.Command(out)
	c.Stdin = strings.NewReader(`{"op":"call","program":"loud","function":"Say","args":["hello"],"id":"1","time":"2026-01-02T03:04:05Z"}` + "\n")
	var answers, printed bytes.Buffer
	c.Stdout, c.Stderr = &answers, &printed
	require.NoError(t, c.Run())
	require.Equal(t, `{"results":[6]}`+"\n", answers.String())
	require.Equal(t, "initialised\nhello\n", printed.String())
}

func TestOverlayLetsTestsMeetAWorld(t *testing.T) {
	sample.Slow(t, "it builds and runs the tests of another module")
	dir := unpack(t, lonely)
	goTest := func(args ...string) (string, error) {
		c := exec.Command("go", append([]string{"test", "-vet=off", "-count=1"}, args...)...)
		c.Dir = filepath.Join(dir, "deep/internal/notes")
		text, err := c.CombinedOutput()
		return string(text), err
	}
	text, err := goTest(".")
	require.Error(t, err, "plain Go knows no rollback: %s", text)
	file, remove, err := Overlay(filepath.Join(dir, "deep/internal/notes"), []string{"."}, nil)
	require.NoError(t, err)
	text, err = goTest("-overlay", file, ".")
	require.NoError(t, err, text)
	require.NoError(t, remove())
	require.NoFileExists(t, file)
}

func TestExamplesPassTheirTestsInAWorld(t *testing.T) {
	sample.Slow(t, "it builds and runs the tests of all examples again")
	config, err := module.ReadConfig("../..")
	require.NoError(t, err)
	file, remove, err := Overlay("../..", []string{"./examples/..."}, slices.Collect(maps.Keys(config.Outside)))
	require.NoError(t, err)
	defer func() { require.NoError(t, remove()) }()
	c := exec.Command("go", "test", "-vet=off", "-overlay", file, "./examples/...")
	c.Dir = "../.."
	text, err := c.CombinedOutput()
	require.NoError(t, err, "%s", text)
	require.Equal(t, 8, strings.Count(string(text), "ok  \t"), "%s", text)
}

// shop is a program whose orders expire, with tests that wait for it.
const shop = `
-- go.mod --
module shop

go 1.27
-- shop.go --
package shop

import (
	"errors"
	"time"
)

//sfc:entity
type Order struct {
	id, status string
	since      time.Time
	reminders  int
}

func NewOrder(id string) *Order {
	o := &Order{id: id, status: "open", since: time.Now()}
	time.AfterFunc(15*time.Minute, o.expire)
	go o.remind()
	return o
}

func (o *Order) Key() string { return o.id }

func (o *Order) Status() string { return o.status }

func (o *Order) expire() {
	o.status = "expired after " + time.Since(o.since).String()
}

func (o *Order) remind() {
	o.reminders++
	time.AfterFunc(4*time.Minute, o.remind)
}

func (o *Order) Fail(text string) {
	go func() { o.status = text }()
	panic(text)
}

func (o *Order) Break(texts ...string) {
	for _, text := range texts {
		go func() {
			o.status += text
			if text == "bad" {
				panic(text)
			}
		}()
	}
}

//sfc:entity
type Guard struct {
	name, said string
	rounds     int
}

func NewGuard(name string) *Guard {
	g := &Guard{name: name}
	go patrol(g)
	return g
}

func (g *Guard) Key() string { return g.name }

func (g *Guard) say(text string) { g.said += text }

func (g *Guard) walk() error {
	if g.rounds++; g.rounds > 2 {
		return errors.New("tired")
	}
	return nil
}

// patrol never ends.
func patrol(g *Guard) {
	defer g.say(" deferred")
	for {
		if err := g.walk(); err != nil {
			g.say(err.Error())
		}
		time.Sleep(10 * time.Minute)
	}
}

// Background is no request if a test calls it.
func background(done chan<- int) { go send(done, 7) }

func send[T any](to chan<- T, x T) { to <- x }
-- shop_test.go --
package shop

import (
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := NewOrder("a")
		time.Sleep(14 * time.Minute)
		synctest.Wait()
		if o.Status() != "open" || o.reminders != 4 {
			t.Fatal(o.status, o.reminders)
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		if o.Status() != "expired after 15m0s" {
			t.Fatal(o.status)
		}
	})
}

func TestTimeBeginsAgain(t *testing.T) {
	for _, id := range []string{"a", "b"} { // no timer of a fires, but its processes are due when those of b are
		synctest.Test(t, func(t *testing.T) {
			o := NewOrder(id)
			time.Sleep(14 * time.Minute)
			synctest.Wait()
			if id == "a" {
				return
			}
			time.Sleep(time.Minute)
			synctest.Wait()
			if o.Status() != "expired after 15m0s" {
				t.Fatal(o.status)
			}
		})
	}
}

func TestSleepers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := NewGuard("a"), NewGuard("b")
		time.Sleep(15 * time.Minute)
		synctest.Wait()
		if a.Key() != "a" || a.rounds != 2 || a.said != "" {
			t.Fatal(a.rounds, a.said)
		}
		time.Sleep(10 * time.Minute)
		synctest.Wait()
		if b.rounds != 2 || b.said != "tired" { // the third round is undone
			t.Fatal(b.rounds, b.said)
		}
	})
}

func TestFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := NewOrder("a") // its processes of the other test are gone
		func() {
			defer func() { _ = recover() }()
			o.Fail("failed")
		}()
		o.Break(" one", "bad", " two")
		synctest.Wait()
		if o.Status() != "open one two" || o.reminders != 1 {
			t.Fatal(o.status, o.reminders)
		}
	})
}

func TestManyGoroutines(t *testing.T) {
	var all sync.WaitGroup
	for i := range 20 {
		all.Go(func() {
			o := NewOrder(fmt.Sprint(i))
			o.Break("!")
			if o.Key() != fmt.Sprint(i) {
				t.Error(o.Key())
			}
		})
	}
	all.Wait()
	done := make(chan int)
	background(done)
	if n := <-done; n != 7 {
		t.Fatal(n)
	}
}
`

// TestProcessesInTests runs Go tests that make time pass, and one whose goroutines make requests at the same time.
func TestProcessesInTests(t *testing.T) {
	sample.Slow(t, "it builds and runs the tests of another module")
	dir := unpack(t, shop)
	file, remove, err := Overlay(dir, []string{"."}, nil)
	require.NoError(t, err)
	defer func() { require.NoError(t, remove()) }()
	c := exec.Command("go", "test", "-vet=off", "-count=20", "-overlay", file, ".")
	c.Dir = dir
	text, err := c.CombinedOutput()
	require.NoError(t, err, "%s", text)
}

func TestErrorsOfPackagesAreGosOwn(t *testing.T) {
	dir := unpack(t, "-- go.mod --\nmodule broken\n\ngo 1.27\n-- a.go --\npackage broken\n\nvar x int = \"text\"\n")
	err := Build(context.Background(), Options{Dir: dir, Patterns: []string{"."}, Out: filepath.Join(t.TempDir(), "out")})
	require.ErrorContains(t, err, `a.go:3:13: cannot use "text"`)
	_, _, err = Overlay(dir, []string{"./nowhere"}, nil)
	require.Error(t, err)
}

// TestLinesAreKept rewrites a file with unusual line breaks in everything that is rewritten.
func TestLinesAreKept(t *testing.T) {
	sample.Builds(t)
	const text = `package lines

import (
	"maps"
	"math/rand/v2"
	"time"
)

//sfc:entity
type A struct{ name string; m map[string]int }

func NewA(
	name string,
) *A {
	return &A{
		name: name,
	}
}

func (a *A) Key() string { return a.name }

func (a *A) Own(other *A) (n int) {
	var k string
	for k, n = range a.
		m {
		n++
	}
	for range a.m {
		n++
	}
	for k := range a.m {
		k := k + "x"
		_ = k
	}
outer:
	for k,
		v := range map[string]int{
		"a": 1,
	} {
		for range 3 {
			continue outer
		}
		_, _ = k, v
	}
	f := a.Key
	_ = time.
		Now()
	for range maps.Keys(a.m) {
		n += rand.IntN(3)
	}
	_ = f() + k
	go func(
		x int) {
		n += x
	}(
		1)
	time.
		AfterFunc(1, func() {
			a.Key()
		})
	go println(n)
	return other.
		Own(a) //sfc:copy
}
`
	dir := unpack(t, "-- go.mod --\nmodule lines\n\ngo 1.27\n-- lines.go --\n"+text)
	s, err := load(dir, false, []string{"."}, nil)
	require.NoError(t, err)
	wanted := map[string]bool{}
	out, _, err := s.rewrite(s.all[0], s.all[0].Syntax[0], "lines/w", wanted)
	require.NoError(t, err)
	before, after := strings.Split(text, "\n"), strings.Split(out, "\n")
	for _, unchanged := range []string{
		"\t\tname: name,", "\t\tk := k + \"x\"", "outer:", "\t\t\tcontinue outer", "\t\t_, _ = k, v", "\t_ = f() + k",
		"\t\tn += x", "\t\t\ta.Key()", "\tgo println(n)",
	} {
		require.Equal(t, slices.Index(before, unchanged), slices.Index(after, unchanged), unchanged)
		require.Contains(t, before, unchanged)
	}
	require.Contains(t, out, "SfcOwn_Own(other *A)")
	require.Contains(t, out, "a.SfcOwn_Key", "a method value of the own receiver")
	require.Contains(t, out, "SfcCopy_Own(a)")
	require.Equal(t, map[string]bool{"lines.A.Own": true}, wanted)
	require.NoError(t, Build(context.Background(), Options{Dir: dir, Patterns: []string{"."}, Out: filepath.Join(t.TempDir(), "out")}))
}

func TestDescribe(t *testing.T) {
	sample.Builds(t)
	dir := unpack(t, lonely)
	out := filepath.Join(t.TempDir(), "oracle")
	require.NoError(t, Build(context.Background(), Options{Dir: dir, Patterns: []string{"./..."}, Out: out}))
	answers := ask(t, out, `{"op":"describe","program":"lonely/deep/internal/notes"}`)
	var d struct {
		Functions map[string][]struct {
			Name string
			Text bool
		}
	}
	require.NoError(t, json.Unmarshal([]byte(answers[0]), &d))
	require.Equal(t, "limit", d.Functions["Note.Write"][1].Name)
	require.False(t, d.Functions["Note.Write"][1].Text)
	require.True(t, d.Functions["Note.Fail"][0].Text)
	require.Len(t, d.Functions, 6)
}
