// This file generates small services, and refactors them without changing their meaning.

package upgrade

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const serviceHeader = `package p
import ("encoding/json"; "errors"; "fmt"; "sort"; "time"; "MODULE/ext")
//sfc:entity
type Job struct { ID string }
func NewJob(id string) *Job { return &Job{ID: id} }
func (j *Job) Key() string { return j.ID }
func (j *Job) emit(s string, n int) { fmt.Println(0, s, n) }
`

// In these texts, @ is the number of the service. ‹name› can be renamed, and ⁅name⁆ stands for its directive. «key:a¦b» has two forms, and all with
// the same key change together. #slot# stands for the effects that are there at present.
const (
	serviceText = `
func Start@(j *Job) { #starter#; go ‹run›(«arguments:j, 1, 2¦j, 2, 1») }
⁅first⁆func (j *Job) ‹first›() { #first# }
⁅second⁆func (j *Job) ‹second›() { #second# }
⁅run⁆func ‹run›(j *Job, «arguments:low, high¦high, low» int) {
	j.‹first›(); #early#
	BEFORE
	time.Sleep(time.Hour)
	j.emit("difference", high-low); #middle#
	time.Sleep(time.Hour)
	go ‹child›(j)
	time.Sleep(time.Hour)
	j.‹second›(); #late#
	AFTER
	time.Sleep(time.Hour)
}
⁅child⁆func ‹child›(j *Job) {
	#begin#
	time.Sleep(90 * time.Minute)
	j.emit("child", 0); #end#
}
`
	outsideText = "⁅Pay⁆func ‹Pay›(«outside:from, to¦to, from» int) («change:paid, left¦left, paid» int) { out.Record(0, `pay`, from, to); paid, left = 5, 6; return }\n"
)

// A feature is a kind of value that passes between a workflow and other code, before and after its waits.
type feature struct{ before, after, declarations string }

var features = []feature{
	{"j.apply@(‹bill›); ‹held› := ‹refund›", "j.apply@(‹held›)", `type act@ int
		const (_ act@ = iota; «constants:‹bill›; ‹refund›¦‹refund›; ‹bill›»)
		func (j *Job) apply@(a act@) { if a == ‹bill› { j.emit("bill", 0) } else { j.emit("refund", 0) } }`},
	{"level := j.level@()", "j.show@(level)", `const («constants:gold@ = iota; iron@¦iron@ = iota; gold@»)
		func (j *Job) level@() int { return gold@ }
		func (j *Job) show@(n int) { if n == gold@ { j.emit("gold", 0) } }`},
	{"err := j.take@()", `if errors.Is(err, ‹errEmpty›) && j.take@() == ‹errEmpty› { j.emit("empty", 0) }`, `⁅errEmpty⁆var ‹errEmpty› = errors.New("empty")
		func (j *Job) take@() error { return ‹errEmpty› }`},
	{"_ = j.try@()", `if _, ok := j.try@().(*‹fault›); ok { j.emit("fault", 0) }`, `⁅fault⁆type ‹fault› struct{ N int }
		func (*‹fault›) Error() string { return "" }
		func (j *Job) try@() error { return &‹fault›{} }`},
	{"ext.‹Pay›(«outside:1, 2¦2, 1»)", `«change:paid, _¦_, paid» := ext.‹Pay›(«outside:3, 4¦4, 3»); j.emit("paid", paid)`, ""},
	{"j.‹move›(«parameters:1, 2¦2, 1»)", `«results:sent, _¦_, sent» := j.‹move›(«parameters:3, 5¦5, 3»); j.emit("sent", sent)`,
		`⁅move⁆func (j *Job) ‹move›(«parameters:from, to¦to, from» int) («results:sent, left¦left, sent» int) { j.emit("move", from-to); sent = to; return }`},
	{"var o order@; _ = json.Unmarshal([]byte(`{\"N\":2,\"Price\":7}`), &o)", `j.emit("total", o.N*«decoded:7¦o.Price»)`, "type order@ struct{ N«decoded:¦, Price» int }"},
	{"b := bids@{2, 9, 1}; sort.Sort(b)", `j.emit("best", b[«descending:2¦0»])`, `type bids@ []int
		func (b bids@) Len() int { return len(b) }
		func (b bids@) Swap(i, k int) { b[i], b[k] = b[k], b[i] }
		func (b bids@) Less(i, k int) bool { return b[i] «descending:<¦>» b[k] }`},
	{"s := j.span@(span@{«fields:1, 4¦4, 1»})", `j.emit("span", j.span@(s).To-‹scale›(‹unit›))`, `type span@ struct{ «fields:From, To¦To, From» int }
		func (j *Job) span@(s span@) span@ { s.To += 2 * s.From; return s }
		⁅scale⁆func ‹scale›(n int) int { return 2 * n }
		⁅unit⁆var ‹unit› = 3`},
}

var (
	slots      = []string{"starter", "early", "middle", "late", "begin", "end", "first", "second"} // the last two are transactions
	renamables = regexp.MustCompile(`‹(\w+)›`)
	forms      = regexp.MustCompile(`«(\w+):(.*?)¦(.*?)»`)
)

// A service is one version of a request with its workflow. Its exported fields say what its refactorings excuse.
type service struct {
	MayRefuse bool // a name or an order has changed without a directive
	MayMix    bool // an effect has moved to or from a function that runs in its newest version

	feature
	effects  [2]string // their slots
	renamed  map[string]string
	directed map[string]bool
	flipped  map[string]bool
}

func (s *service) text() string {
	return strings.NewReplacer("BEFORE", s.before, "AFTER", s.after).Replace(serviceText) + s.declarations + "\n"
}

func (g *generator) moveEffect(s *service, among []string) {
	i, to := g.IntN(len(s.effects)), pick(g, among)
	s.MayMix = s.MayMix || slices.Contains(slots[6:], to) || slices.Contains(slots[6:], s.effects[i])
	s.effects[i] = to
}

// refactor renames or reorders something that occurs in a part of the text of s.
func (g *generator) refactor(s *service, part string, rename bool) {
	names, keys := renamables.FindAllStringSubmatch(part, -1), forms.FindAllStringSubmatch(part, -1)
	if keys == nil || rename && names != nil {
		name := pick(g, names)[1]
		s.renamed[name] += "x"
		s.directed[name] = rename
		s.MayRefuse = s.MayRefuse || !rename
		return
	}
	key := pick(g, keys)[1]
	s.flipped[key] = !s.flipped[key]
	s.MayMix = s.MayMix || key == "descending"
	losesField := key == "decoded" && !s.flipped[key]
	s.MayRefuse = s.MayRefuse || losesField || slices.Contains([]string{"constants", "outside", "change", "parameters", "results"}, key)
}

func (s *service) source(text string, number int) string {
	text = forms.ReplaceAllStringFunc(text, func(form string) string {
		parts := forms.FindStringSubmatch(form)
		return map[bool]string{false: parts[2], true: parts[3]}[s.flipped[parts[1]]]
	})
	for _, found := range renamables.FindAllStringSubmatch(text, -1) {
		name, directive := found[1], ""
		if s.directed[name] {
			directive = "//sfc:was " + name + "@\n"
		}
		text = strings.NewReplacer(found[0], name+s.renamed[name]+"@", "⁅"+name+"⁆", directive).Replace(text)
	}
	for i, slot := range s.effects {
		text = strings.Replace(text, "#"+slot+"#", fmt.Sprintf("j.emit(`effect`, %d); #%s#", i, slot), 1)
	}
	return strings.ReplaceAll(regexp.MustCompile(`#\w+#`).ReplaceAllString(text, ""), "@", strconv.Itoa(number))
}

// services returns three versions of a program and of its outside package. Each feature occurs in three services: in the first it is reordered or
// renamed without a directive, in the second it is renamed with one, and in the third anything may happen.
func (g *generator) services() (all []*service, programs, outside [3]string) {
	for i := range 3 * len(features) {
		s := &service{
			feature: features[i/3], effects: [2]string{pick(g, slots[:2]), pick(g, slots[:6])},
			renamed: map[string]string{}, directed: map[string]bool{}, flipped: map[string]bool{},
		}
		all = append(all, s)
		turn := g.IntN(2)
		for v := range programs {
			programs[v] += s.source(s.text(), i)
			outside[v] += s.source(outsideText+"func init() { Funcs[`ext.‹Pay›`] = ‹Pay› }\n", i)
			switch {
			case v == len(programs)-1:
			case i%3 == 2:
				g.moveEffect(s, slots)
				g.refactor(s, s.text(), g.IntN(3) > 0)
			case v == turn:
				g.refactor(s, s.before+s.after+s.declarations, i%3 == 1)
			default:
				g.moveEffect(s, slots[:6])
			}
		}
	}
	return all, programs, outside
}
