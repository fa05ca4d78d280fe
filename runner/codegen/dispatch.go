// This file writes dynamic calls as type switches.

package codegen

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// oneCase is a case in the type switch of a dynamic call. It handles one possible type of the receiver.
type oneCase struct {
	typ    string // the Go type
	callee *fun
	op     string // what Step returns, if the call suspends
	call   string // the call, if it does not suspend
}

// dispatch describes a dynamic call.
type dispatch struct {
	subject   string // the receiver
	args      []string
	signature *ir.Type
	cases     func(bound string, args []string) []oneCase // bound holds the receiver within the cases
	fallback  []string                                    // the lines of the default case
	inBlock   bool                                        // the call is in a block that must be closed
}

// maxInlineCases is the number of cases up to which a call has its own switch. Both the calls and the cases grow with the program, so calls with
// more share a function.
const maxInlineCases = 8

// dispatch writes a dynamic call. Each case calls its callee directly or, if the callee suspends, ends Step. The default case makes an ordinary
// method call, for all other types and for nil. After the switch follows the code that continues after a suspension.
func (w *body) dispatch(b *ir.Block, j, at int, d dispatch, into []string) {
	bound, left, split := w.temp(), w.assign(into), w.splitAt(b, j)
	cases := d.cases(bound, d.args)
	suspending := slices.IndexFunc(cases, func(c oneCase) bool { return c.op != "" })
	if suspending >= 0 {
		w.stmt(at, fmt.Sprintf("f.pc = %d", split))
	}
	switch {
	case len(cases) == 0:
		w.stmt(at, d.fallback...)
	case len(cases) <= maxInlineCases || d.signature == nil:
		w.stmt(at, slices.Concat(typeSwitch(d.subject, bound, cases, "return ", left), d.fallback, []string{"}"})...)
	default:
		w.callDispatcher(at, d, left, suspending >= 0)
	}
	if d.inBlock { // before the first label, since Go does not allow jumps into blocks
		w.out.same("}")
	}
	if suspending >= 0 {
		join := w.marks.pick(fmt.Sprintf("j%d", split))
		w.out.same("goto " + join)
		w.resume(at, split, into, cases[suspending].callee)
		w.out.same(join + ":")
	}
}

// typeSwitch returns the lines of a switch up to "default:". The texts beforeOp and beforeCall precede the operation or call of each case.
func typeSwitch(subject, bound string, cases []oneCase, beforeOp, beforeCall string) []string {
	if slices.ContainsFunc(cases, func(c oneCase) bool { return c.typ != "fv_"+c.callee.id }) {
		subject = bound + " := " + subject
	}
	lines := []string{"switch " + subject + ".(type) {"}
	for _, c := range cases {
		statement := beforeCall + c.call
		if c.op != "" {
			statement = beforeOp + c.op
		}
		lines = append(lines, "case "+c.typ+":", statement)
	}
	return append(lines, "default:")
}

// callDispatcher writes a dynamic call that uses a shared function. left is the result of [body.assign].
func (w *body) callDispatcher(at int, d dispatch, left string, suspends bool) {
	other, op := w.temp(), "_"
	if suspends {
		op = w.temp()
	}
	results := slices.Repeat([]string{"_"}, len(d.signature.Results))
	for i := 0; left != "" && i < len(results); i++ {
		results[i] = w.temp()
	}
	call := w.dispatcher(d) + "(" + strings.Join(append([]string{"t", d.subject}, d.args...), ", ") + ")"
	w.stmt(at, fmt.Sprintf("if %s := %s; %s {", strings.Join(append([]string{other, op}, results...), ", "), call, other))
	w.stmt(at, d.fallback...)
	if suspends {
		w.stmt(at, "} else if "+op+" != runner.Return {", "return "+op)
	}
	if left != "" {
		w.stmt(at, "} else {", left+strings.Join(results, ", "))
	}
	w.stmt(at, "}")
}

// dispatcher returns the name of a function with the cases of d. Its results say whether the receiver has another type, what Step must return if the
// callee suspends, and what the callee has returned otherwise.
func (w *body) dispatcher(d dispatch) string {
	out, scope := w.fileOf(w.fn.f), newNames(w.global)
	subject, other, op := scope.pick("x"), scope.pick("other"), scope.pick("op")
	needs := &file{imports: map[string]string{}} // only the file that gets the function may import these
	declare := func(name string, types []*ir.Type) (ids []string, text string) {
		for i, t := range types {
			ids = append(ids, scope.pick(name+strconv.Itoa(i)))
			text += ", " + ids[i] + " " + w.goType(needs, t)
		}
		return ids, text
	}
	args, params := declare("a", d.signature.Params)
	ids, results := declare("r", d.signature.Results)
	left := ""
	if len(ids) > 0 {
		left = strings.Join(ids, ", ") + " = "
	}
	head := fmt.Sprintf("(t *runner.Thread, %s any%s) (%s bool, %s runner.Op%s) {\n", subject, params, other, op, results)
	text := head + strings.Join(typeSwitch(subject, subject, d.cases(subject, args), op+" = ", left), "\n")
	if w.dispatchers[text] == "" {
		w.dispatchers[text] = w.global.pick(fmt.Sprintf("_dispatch%d_", len(w.dispatchers)))
		maps.Copy(out.imports, needs.imports)
		out.lines("func "+w.dispatchers[text]+text, other+" = true", "}", "return", "}\n") // the calling function follows it
	}
	return w.dispatchers[text]
}
