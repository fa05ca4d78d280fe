// This file generates random processes, and edits them.

package upgrade

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/stateful-entities/sfc/internal/base/clone"
)

// Each goroutine has its own number l. Only the effects with the same number have an order.
const randomHeader = `package p
import ("context"; "errors"; "fmt"; "log"; "slices"; "sync"; "time"; "MODULE/out" IMPORTS)
type _ log.Logger
type _ sync.Mutex
type _ out.Effects
type _ context.Context
var errLate = errors.New("late")
//sfc:entity
type Job struct { ID string; N int FIELDS }
func NewJob(id string) *Job { return &Job{ID: id} }
func (j *Job) Key() string { return j.ID }
func (j *Job) add(l, k, x int) int { j.N++; fmt.Println(l, "add", k, x, time.Now().Unix()); return (3*x + k) % 1000 }
func (j *Job) end(k, x int) { j.N++; fmt.Println(0, "end", k, x) }
func (j *Job) check(x int) { if x%2 == 0 { panic(x) } }
func both(j *Job, l int, p *int) { *p = j.add(l, 0, j.add(l, 1, *p)) }
type link struct { n *int; s []int; next *link FIELDS }
func twice(f func()) { f(); f() }
func Idle() { go func() { twice(func() { time.Sleep(1) }) }() } // twice and upTo wait in every version
func Count() { go func() { for range upTo(1) { time.Sleep(1) } }() }
func upTo(n int) func(func(int) bool) { return func(yield func(int) bool) { for i := 0; i < n && yield(i); i++ {} } }
func search(s []int, f func(int, int) int) int { return slices.MaxFunc(s, f) }
`

// A statement is a text in which § is its constant, ¶ its unique number, @ the number of its process, and each … one of its blocks. Names that end
// in ′ can be renamed.
type statement struct {
	Text   string
	K, ID  int
	Blocks [][]*statement
}

const (
	// memory declares the variables that all statements may use, and digest reads them.
	memory = "y′ := x′ + 1\ns′ := make([]int, 3, 5)\nu′, p′ := s′[1:], &y′\nn′ := &link{n: &s′[2], s: u′}\nn′.next = n′\n_ = p′\n"
	digest = "x′ + 2*y′ + 3**p′ + 5*s′[1] + 7*u′[0] + 11**n′.next.n + 13*s′[:4][3]"
	sleep  = "time.Sleep(§ * time.Second)"
	charge = "x′ = j.add(l, §, x′)"
)

var (
	simpleStatements = []string{
		sleep, sleep, sleep, charge, charge, "j.add(l, §, *p′)", "y′ += j.add(l, §, u′[0]) - j.add(l, 0, y′)", "both(j, l, p′)",
		"x′ += out.Send(l, §+y′)", "if err := out.Try(l, §+x′); err != nil {\nx′++\n}",
		"x′ += §", "*p′ += x′ + §", "p′ = &s′[§%3]", "u′[0] += § + x′", "u′ = append(u′[:2], x′+§)", "n′.s[1] += §", "x′, y′ = y′, x′",
		"x′ += search(s′, func(a, b int) int { return (a+§)%3 - (b+§)%3 })", "x′ = later@(x′) + len(later@(u′))",
		"x′ = pure@(x′)", "x′ += rate@", "x′ = table@[x′&1](x′)", "defer j.add(l, §, x′)",
		"select {\ncase <-make(chan int):\ncase <-time.After(§ * time.Second):\nx′++\n}",
	}
	helperCalls = []string{"x′ += wait@(j, l, x′+§)", "x′ += stepOf@(x′ + §).do@(j, l)"}
	compounds   = []string{
		"if (x′+§)%2 == 0 {\n…} else {\n…}",
		"for i′ := range 1 + §%2 {\n…x′ += i′\n}",
		"for i′, v′ := range s′[:2] {\nif (v′+i′+§)%3 == 0 {\ncontinue\n}\n…x′++\n}",
		"{\nv′, w′ := §, x′\n…x′ += v′ - 2*w′\n}",
		"{\nv′ := map[int]*int{§: p′}\nw′ := v′\n…v′[0] = p′\nx′ += len(w′) + *w′[§]\n}",
		"{\nv′ := limit@\n…if v′ == limit@ {\nx′ += v′.s[0]\n}\n}",
		"{\nv′, w′ := stepOf@(0), table@[§%2]\n…x′ += w′(v′.size@())\n}",
		"{\nf′ := func() {\n…x′ += §\n}\n…f′()\n}",
		"for i′ := range upTo(2) {\nfunc() {\n…x′ += i′\n}()\n}",
		"for i′, v′ := range map[int]int{§: x′} {\n…x′ += i′ + v′\n}",
		"{\nf′, g′ := stepOf@(§).do@, slow@{x′}.size@\n…y′ = f′(j, l)\nx′ += g′()\n}",
		"{\ntype pair struct{ a, b@ int }\nv′ := []any{pair{x′, §}, struct{ c§ *int }{p′}}\n…x′ += v′[0].(pair).a + *v′[1].(struct{ c§ *int }).c§\n}",
		"{\nv′ := [2]int{x′, §}\nw′ := v′\nv′[§%2]++\n…x′ += v′[0] - 2*w′[§%2]\n}",
		"{\nv′ := fmt.Errorf(`§: %w`, errLate)\n…if errors.Is(v′, errLate) {\nx′ += len(v′.Error())\n}\n}",
		"{\nc′, f′ := context.WithTimeout(context.Background(), §*time.Second)\n…<-c′.Done()\nf′()\n}",
		"{\nc′ := make(chan int)\ntime.AfterFunc(5*time.Second, func() { c′ <- § })\n…x′ += <-c′\n}",
		"twice(func() {\n…x′ += §\n})",
		"func() {\ndefer func() {\nif recover() != nil {\nx′ += §\n}\n…x′++\n}()\n…j.check(x′)\nif x′%3 > 0 {\npanic(§)\n}\n}()",
		"{\nc′ := make(chan int, §%2)\ngo func(l, x′ int) {\n" + memory + "func() {\n…x′++\n}()\nc′ <- " + digest + "\n}(l*1000+¶, x′)\n…x′ += <-c′\n}",
		"{\nc′, v′ := make(chan int), x′\ngo func() {\n" + sleep + "\nc′ <- j.add(l*1000+¶, 0, v′)\n}()\n…" +
			"select {\ncase w′ := <-c′:\nx′ += w′\ncase <-time.After(time.Hour):\n}\n}",
		"{\nc′, v′ := make(chan int, 1), x′\ngo func() {\ntime.Sleep(9 * time.Second)\nc′ <- j.add(l*1000+¶, §, v′)\n}()\n…x′ += <-c′\n}",
		"{\nvar g′ sync.WaitGroup\nv′ := 0\nfor i′ := range 2 {\ng′.Go(func() {\nw′ := out.Send(-l*1000-2*¶-i′, §)\nv′ += w′\n})\n}\n…g′.Wait()\nx′ += v′\n}",
	}
	// declarations are those of one process. Its function is the first.
	declarations = []string{
		"func run@(j *Job, l, x′, argument int) {\n" + usesGrown + memory + "…time.Sleep(time.Second)\n" + holdsGrown + "j.end(§, " + digest + ")\n}",
		"func wait@(j *Job, l, x′ int) int {\n" + memory + "…time.Sleep(time.Second)\nreturn § + " + digest + "\n}",
		"func (s slow@) do@(j *Job, l int) int {\nx′ := j.add(l, 0, s.n)\ntime.Sleep(time.Second)\nreturn x′ + §\n}",
		"func (q quick@) do@(*Job, int) int { return int(q) + § }\nfunc (quick@) size@() int { return § }",
		"type step@ interface { do@(*Job, int) int; size@() int }\ntype slow@ struct{ n int }\ntype quick@ int\nfunc (slow@) size@() int { return § }",
		"func stepOf@(n int) step@ {\nif (n+§)%3 == 0 {\nreturn quick@(n)\n}\nreturn slow@{n}\n}",
		"func later@[T any](v T) T {\n" + sleep + "\nreturn v\n}",
		"func pure@(n int) int { return n*§%1000 }",
		"var rate@, limit@ = §, &link{s: []int{§}}",
		"var table@ = []func(int) int{pure@, func(n int) int { return n + § }}",
		"func Start@(j *Job) error {\nif err := validate(@); err != nil {\nreturn fmt.Errorf(`§: %w`, err)\n}\ngo run@(j, 0, @, 7)\nreturn nil\n}",
	}
)

// A randomProcess is one version of the code of a process.
type randomProcess struct {
	Declarations []*statement
	Suffix       string // of the names of variables
}

type generator struct {
	*rand.Rand
	statements int
}

func pick[T any](g *generator, list []T) T { return list[g.IntN(len(list))] }

// statement fills the blocks of a text. Only those at a depth below 2 may call helpers or nest.
func (g *generator) statement(text string, depth int) *statement {
	g.statements++
	s := &statement{Text: text, K: 1 + g.IntN(20), ID: g.statements}
	for range strings.Count(text, "…") {
		var block []*statement
		for range 1 + g.IntN(2) + 3*max(0, 1-depth) {
			from := simpleStatements
			if n := g.IntN(10); n < 5-4*depth {
				from = compounds
			} else if n > 7 && depth < 2 {
				from = helperCalls
			}
			block = append(block, g.statement(pick(g, from), depth+1))
		}
		s.Blocks = append(s.Blocks, block)
	}
	return s
}

func (g *generator) process() *randomProcess {
	p := &randomProcess{}
	for i, text := range declarations {
		p.Declarations = append(p.Declarations, g.statement(text, 2*i))
	}
	return p
}

func blocksOf(list []*statement) (all []*[]*statement) {
	for _, s := range list {
		for i := range s.Blocks {
			all = append(append(all, &s.Blocks[i]), blocksOf(s.Blocks[i])...)
		}
	}
	return all
}

// editHarmlessly renames variables, adds comments and log lines, and may change the last call.
func (g *generator) editHarmlessly(p *randomProcess) {
	p.Suffix += pick(g, []string{"", "a"})
	p.Declarations[0].K += g.IntN(2)
	for range g.IntN(4) {
		b, text := pick(g, blocksOf(p.Declarations)), pick(g, []string{"// A comment.", `log.Print("here")`, `log.Printf("%d", x′)`})
		*b = slices.Insert(*b, g.IntN(len(*b)+1), &statement{Text: text})
	}
}

// edit makes one edit that may change what has already run.
func (g *generator) edit(p *randomProcess) {
	b := pick(g, append(blocksOf(p.Declarations), &p.Declarations[0].Blocks[0]))
	kind := g.IntN(11)
	if f := p.Declarations[0]; kind > 8 { // fewer variables are stored, though they share memory with the rest
		for range 4 {
			f.Text = strings.Replace(f.Text, " + "+pick(g, strings.Split(digest, " + ")[1:]), "", 1)
		}
		return
	}
	if kind == 0 || len(*b) == 0 {
		*b = slices.Insert(*b, g.IntN(len(*b)+1), g.statement(pick(g, simpleStatements), 2))
		return
	}
	i, k := g.IntN(len(*b)), g.IntN(len(*b))
	switch s := (*b)[i]; kind {
	case 1:
		*b = slices.Insert(slices.Delete(*b, i, i+1), k, s)
	case 2:
		*b = slices.Insert(*b, k, clone.Of(s))
	case 3:
		*b = slices.Delete(*b, i, i+1)
	case 4:
		k = (i + 1) % len(*b)
		(*b)[i], (*b)[k] = (*b)[k], s
	case 5, 6:
		s.K++
	default:
		for range 3 {
			pick(g, p.Declarations).K++
		}
	}
}

func (p *randomProcess) source(number int) string {
	return strings.NewReplacer("@", strconv.Itoa(number), "′", p.Suffix).Replace(textOf(p.Declarations))
}

func textOf(list []*statement) string {
	var all strings.Builder
	for _, s := range list {
		text := strings.NewReplacer("§", strconv.Itoa(s.K), "¶", strconv.Itoa(s.ID)).Replace(s.Text)
		for _, b := range s.Blocks {
			text = strings.Replace(text, "…", textOf(b), 1)
		}
		fmt.Fprintln(&all, text)
	}
	return all.String()
}

// versions returns four versions of a program. The last version has the same processes as the
// first. Every third process gets only harmless edits. Process 0 has a charge that moves across a
// wait. The code around the processes grows from version to version; see [growth].
func (g *generator) versions(processes int) []string {
	sources := slices.Repeat([]string{randomHeader}, 3)
	for i := range processes {
		p := g.process()
		body := &p.Declarations[0].Blocks[0]
		if i == 0 {
			*body = []*statement{g.statement(charge, 0), g.statement(sleep, 0), g.statement(sleep, 0)}
		}
		for v := range sources {
			sources[v] += p.source(i)
			if i == 0 {
				slices.Reverse(*body)
				continue
			}
			if f := p.Declarations[0]; i%2 == 1 { // no frame of the first version has this parameter
				f.Text = strings.Replace(f.Text, "j.end(§", "j.end(argument+§", 1)
			}
			g.editHarmlessly(p)
			for range (i + 2) % 3 {
				g.edit(p)
			}
		}
	}
	sources = append(sources, sources[0])
	for v, x := range g.growths(len(sources)) {
		sources[v] = x.apply(sources[v])
	}
	return sources
}
