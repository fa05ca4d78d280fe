// This file upgrades states and processes that share memory to a version whose code does not create such sharing.

package storage_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// sharings are entity types. Fields are stored in the order of their names, so A comes before the memory in M, and Z after it.
var sharings = []struct {
	name          string
	before, fill  string // the fields of the first version, and the statements that set them
	after         string // the fields of the second version, if they differ
	drop, migrate string // its dropped field; the signature and the body of its migration
	change, show  string // statements that it runs twice, with a restart after each, and the values that it prints then
	want          string
}{
	{name: "Element", before: "A, Z *int; M []int", fill: "x.M = []int{3, 9}; x.A, x.Z = &x.M[0], &x.M[1]",
		change: "*x.A++; *x.Z++", show: "x.M", want: "[5 11]"},
	{name: "Field", before: "A *uint; M uint", fill: "x.A = &x.M", change: "*x.A++", show: "x.M", want: "2"},
	{name: "FirstField", before: "A *Item; Z *int16", fill: "x.A = &Item{}; x.Z = &x.A.N", change: "*x.Z++", show: "x.A.N", want: "2"},
	{name: "Array", before: "A []int8; M [3]int8", fill: "x.A = x.M[1:]", change: "x.A[0]++", show: "x.M", want: "[0 2 0]"},
	{name: "ArrayPointer", before: "A *[2]uint16; M []uint16", fill: "x.M = make([]uint16, 3); x.A = (*[2]uint16)(x.M[1:])",
		change: "x.A[1]++", show: "x.M", want: "[0 0 2]"},
	{name: "Converted", before: "A *Celsius; M float64", fill: "x.A = (*Celsius)(&x.M)", change: "*x.A++", show: "x.M", want: "2"},
	{name: "Interface", before: "A any; M uint32", fill: "x.A = &x.M", change: "*x.A.(*uint32)++", show: "x.M", want: "2"},
	{name: "Keys", before: "A map[*int]int; B []*int; M, N int", fill: "x.N, x.B = 1, []*int{&x.M, &x.N}; x.A = map[*int]int{&x.M: 10, &x.N: 20}",
		change: "for _, p := range x.B { *p += x.A[p] }", show: "x.M, x.N", want: "20 41"},
	{name: "Large", before: "A *[]string; M []string", fill: "x.M = make([]string, 99); x.A = &x.M",
		change: `*x.A = append(*x.A, "")`, show: "len(x.M)", want: "101"},
	{name: "Capacity", before: "M []bool", fill: "x.M = make([]bool, 0, 50)[:1]", change: "x.M = append(x.M, true)", show: "x.M", want: "[false true true]"},
	{name: "Renamed", before: "A *int; M int", fill: "x.A = &x.M", after: "A *int; N int //sfc:was M", change: "*x.A++", show: "x.N", want: "2"},
	{name: "Widened", before: "A, Z *int32; M int32", fill: "x.M = 7; x.A, x.Z = &x.M, &x.M", after: "A, Z *int32; M int64",
		change: "*x.A++", show: "x.M, *x.Z", want: "7 9"},
	{name: "WidenedSlice", before: "A, M, Z []int32", fill: "x.A = []int32{1, 2}; x.M, x.Z = x.A, x.A[1:]", after: "A []int64; M, Z []int32",
		change: "x.Z[0]++", show: "x.A, x.M", want: "[1 2] [1 4]"},
	{name: "Dropped", before: "A *int16; B *Item; M Item; Z map[int]int", fill: "x.Z = map[int]int{}; x.M = Item{7, x.Z}; x.A, x.B = &x.M.N, &x.M",
		after: "A *int16; B *Item; Z map[int]int", drop: "M", change: "*x.A++; x.Z[1]++", show: "*x.B", want: "{9 map[1:2]}"},
	{name: "DroppedSlice", before: "M []Item; Y *int16; Z *Item", fill: "x.M = []Item{{N: 1}, {N: 7}}; x.Y, x.Z = &x.M[1].N, &x.M[1]",
		after: "Y *int16; Z *Item", drop: "M", change: "*x.Y++", show: "x.Z.N", want: "9"},
	{name: "Migrated", before: "A *float32; M []float32", fill: "x.M = []float32{3, 9}; x.A = &x.M[1]", after: "A *float32; M string",
		migrate: "(old struct{ M []float32 }) (now struct{ M string }) { now.M = fmt.Sprint(old.M); return }", change: "*x.A++", show: "x.M, *x.A", want: "[3 9]11"},
	{name: "MigratedCopy", before: "A, Z *Item; M []Item", fill: "x.M = []Item{{N: 7}}; x.A, x.Z = &x.M[0], &x.M[0]", after: "A, Z *Item; M int64",
		migrate: "(old struct{ M []struct{ N int64; Seen map[int]int } }) (now struct{ M int64 }) { now.M = old.M[0].N; return }",
		change:  "x.A.N++", show: "x.M, x.Z.N", want: "7 9"},
}

// sharingCommon has a process whose variable and closure point into a struct. The second version replaces &t.N.
const sharingCommon = `package app

import ("fmt"; "time")

type Celsius float64
type Item struct { N int16; Seen map[int]int }
type Tally struct{ N uint64 }

//sfc:entity
type Job struct{ ID, Out string }

func (j *Job) Key() string   { return j.ID }
func (j *Job) note(s string) { j.Out = s }
func Start()                 { go count(&Job{ID: "k"}) }

// part is a transaction, so a process needs no old version of it.
func part(j *Job, t *Tally) *uint64 { j.note(""); return &t.N }

func counter(j *Job, t *Tally) func() uint64 {
	p := part(j, t)
	return func() uint64 { *p++; return t.N }
}

func count(j *Job) {
	t, next := &Tally{}, counter(j, &Tally{10})
	p := part(j, t)
	for i := range 3 {
		*p++
		j.note(fmt.Sprint("round", i, ": ", t.N, next()))
		time.Sleep(time.Hour)
	}
}
`

func TestSharingSurvivesUpgrades(t *testing.T) {
	sample.Slow(t, "it builds two versions of a program")
	sample.NotForRaces(t, "the program is another process")
	v1, v2 := sharingCommon, strings.Replace(sharingCommon, "&t.N", "new(t.N)", 1)
	for _, c := range sharings {
		const entity = "//sfc:entity\ntype %[1]s struct {\nID string\n%[2]s\n}\nfunc (x *%[1]s) Key() string { return x.ID }\n"
		v1 += fmt.Sprintf(entity+"func New%[1]s() *%[1]s { return &%[1]s{ID: `k`} }\nfunc (x *%[1]s) Fill() { %[3]s }\n", c.name, c.before, c.fill)
		if c.after == "" {
			c.after = c.before
		}
		if c.migrate != "" {
			v2 += fmt.Sprintf("//sfc:migrate %[1]s 1\nfunc migrate%[1]s%[2]s\n", c.name, c.migrate)
		}
		if c.drop != "" {
			v2 += "//sfc:drop " + c.drop + "\n"
		}
		v2 += fmt.Sprintf(entity+"func (x *%[1]s) Change() { %[3]s }\nfunc (x *%[1]s) Show() string { return fmt.Sprint(%[4]s) }\n",
			c.name, strings.ReplaceAll(c.after, ";", "\n"), c.change, c.show)
	}
	exe, data, runs := upgrades(t, map[string]string{"v1": v1, "v2": v2}), filepath.Join(t.TempDir(), "data"), 0

	// run starts a version two hours after the previous one, and sends a request for each type, and then the last.
	run := func(version, method, last string) []string {
		cmd := exec.CommandContext(t.Context(), exe, version, data)
		for _, c := range sharings {
			cmd.Args = append(cmd.Args, fmt.Sprintf("%s%d %s k []", c.name, runs, strings.Replace(method, "*", c.name, 1)))
		}
		cmd.Args, cmd.Env = append(cmd.Args, strings.Split(last, "\n")...), append(os.Environ(), fmt.Sprintf("AHEAD=%dh", 2*runs))
		runs++
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
		require.NotContains(t, string(out), "refused")
		return strings.Split(string(out), "\n")
	}
	run("v1", "New*", "ps")
	run("v1", "*.Fill", "start Start - []\nuntil Job k round0")
	run("v2", "*.Change", "until Job k round1")
	run("v2", "*.Change", "until Job k round2")
	out := run("v2", "*.Show", "get Job k")
	for i, c := range sharings {
		assert.Equal(t, `"`+c.want+`"`, out[i], c.name)
	}
	assert.JSONEq(t, `{"ID":"k","Out":"round2: 3 13"}`, out[len(sharings)])
}
