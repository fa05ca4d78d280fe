// This file rewrites stored processes.

package upgrade

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// Unknown stands for the index of a version that a chain lacks.
const Unknown = -1

// Adopt brings p into the form of program, which is the generated code of the last version. writer is the index of the version that has stored p. After an
// error, p is unchanged.
func (c *Chain) Adopt(p *execution.Process, writer int, program *runner.Program) error {
	next := *p
	if p.Abandoned != nil && p.Abandoned.Function != "" {
		next.Abandoned = new(*p.Abandoned)
		next.Abandoned.Turns, next.Abandoned.Past = p.Turns, p.Past
		if err := c.Adopt(next.Abandoned, writer, program); err != nil {
			return err
		}
		next.Past = next.Abandoned.Past
		*p = next // the call that cleans up is the present program's
		return nil
	}
	if p.Abandoned != nil {
		return nil
	}
	m, err := c.read(p, writer)
	if err != nil {
		return err
	}
	to, err := c.place(c.known(writer), m, func(m *stack.Mapping) error {
		next = *p
		return rewrite(&next, program, m)
	})
	if err != nil {
		return err
	}
	next.Past = to.Past
	if to.Past.Program != "" {
		next.Past.Turns = p.Turns
	}
	*p = next
	c.warn(to.Warning)
	return nil
}

func (c *Chain) warn(text string) {
	if text != "" && c.Warn != nil && !c.warned[text] {
		c.warned[text] = true
		c.Warn(text)
	}
}

func (c *Chain) known(writer int) int {
	if writer == Unknown {
		return c.last()
	}
	return writer
}

// Move takes p, which is in the form of program, from old code into new code where its variables fit. It returns lines that say what differs. It
// does nothing if p runs no old code. If retry is set, it accepts only changes that can be the fix for a failure, and otherwise leaves p as it is.
// An error then says that p cannot begin again in its old code.
func (c *Chain) Move(p *execution.Process, program *runner.Program, retry bool) (differences []string, err error) {
	if p.Abandoned != nil && p.Abandoned.Function != "" {
		p.Abandoned = new(*p.Abandoned)
		return c.Move(p.Abandoned, program, retry)
	}
	if p.OldVersion() == 0 {
		return nil, nil
	}
	m, err := c.read(p, c.last())
	if err == nil {
		m, differences, err = c.move(m, retry)
	}
	if err == nil {
		err = rewrite(p, program, m)
	}
	v := c.version(c.last())
	switch {
	case err == nil:
		f := v.Func(p.Function)
		p.Past = stack.Past{Changed: cmp.Or(p.Past.Changed, inWords(f))}
		if p.Past.Changed != inWords(f) { // the differences of its own frames do not show that
			warning := mixture(f, p.Past.Changed, described(f))
			differences = append(differences, warning)
			if retry {
				c.warn(warning)
			}
		}
		return differences, nil
	case retry && p.Stack == nil:
		return nil, cmp.Or(unreachable(v.missingIn(v.Func(p.Function))), c.pair(c.last(), c.last()).agree(stack.Outline{Func: p.Function}))
	case retry:
		return nil, nil
	}
	if _, _, stays := c.move(stack.Same(stack.Outline{Func: p.Function}), true); stays == nil {
		return nil, fmt.Errorf("%w: let it finish in its old code, or repeat all its steps in the new code with `sfc ps restart`", err)
	}
	return nil, fmt.Errorf("%w: let it finish in its old code, or use `sfc ps drop` and start another process", err)
}

// rewrite changes all frames of p, or none.
func rewrite(p *execution.Process, program *runner.Program, m *stack.Mapping) (err error) {
	next := *p
	m.Arguments = p.Arguments
	next.Function, next.Stack, next.Calls = m.Func, nil, slices.Clone(p.Calls)
	call := func(function string, arguments *[]byte) {
		if err == nil && *arguments != nil {
			*arguments, err = runner.RemapCall(program, function, *arguments, m)
		}
	}
	if len(m.Goroutines) > 0 {
		next.Stack, err = runner.RemapStack(program, p.Stack, m)
	}
	call(m.Func, &next.Arguments)
	next.Waits = m.Outside(p.Waits)
	call(next.Waits, &next.Call)
	for i := range next.Calls {
		next.Calls[i].Function = m.Outside(next.Calls[i].Function)
		call(next.Calls[i].Function, &next.Calls[i].Arguments)
	}
	if err == nil {
		*p = next
	}
	return err
}

// read returns the outline of p in the version that has stored it. If that is unknown, the outline is in the last version.
func (c *Chain) read(p *execution.Process, writer int) (m *stack.Mapping, err error) {
	v := c.version(c.known(writer))
	find := func(name, layout string) *ir.Func {
		if f := v.Func(name); f != nil && (layout == "" || layout == v.layout(f)) {
			return f
		}
		return nil
	}
	m = stack.Same(stack.Outline{Func: p.Function})
	m.Past.Changed, m.Errors = p.Past.Changed, v.errorsIn(slices.Concat(p.Arguments, p.Stack))
	m.Operated = p.Failure != nil || p.Stack == nil && p.Turns > 0
	if p.Past.Turns == p.Turns {
		m.Past.Program, m.Past.Place = p.Past.Program, p.Past.Place
	}
	if writer == Unknown {
		m.Past = stack.Past{Changed: cmp.Or(p.Past.Changed, "the program")}
		find = func(name, layout string) *ir.Func { return v.original(name, layout, p.Version) }
		m.Dynamic = func(name string) (string, error) {
			if rest, ok := strings.CutPrefix(name, "closure "); ok {
				i := max(0, strings.LastIndexByte(rest, ' '))
				if f := find(rest[:i], strings.TrimSpace(rest[i:])); f != nil {
					return v.closureName(f), nil
				}
				return "", fmt.Errorf("a function literal has changed, and %w", errNotKept)
			}
			return name, nil
		}
		m.Func = cmp.Or(find(m.Func, ""), &ir.Func{Name: m.Func}).Name
	}
	if p.Stack != nil {
		m.Goroutines, err = runner.OutlineStack(p.Stack, func(frame *stack.Frame, layout string) (int, error) {
			f := find(frame.Func, layout)
			if f == nil || frame.PC > len(v.graph(f).splits) {
				return 0, fmt.Errorf("%s has changed, and %w", inWords(&ir.Func{Name: frame.Func}), errNotKept)
			}
			frame.Func = f.Name
			return v.items(f, frame.PC), nil
		})
	}
	return m, err
}

// original returns the function that has had the given name in the given version, or nil. Unless layout is empty, it must have had that, too.
func (v *version) original(name, layout string, version int) (found *ir.Func) {
	for _, f := range v.Funcs {
		switch {
		case f.Name == name && found == nil && (layout == "" || layout == v.layout(f)):
			found = f
		case origin(f) != name || f.Kept == nil || f.Kept.Version < version || found != nil && found.Kept != nil && found.Kept.Version < f.Kept.Version:
		case layout == "" || layout == f.Kept.Layout && len(v.graph(f).splits) == f.Kept.Splits:
			found = f
		}
	}
	return found
}

// items returns the number of values in a stored frame of f.
func (v *version) items(f *ir.Func, pc int) int {
	n := len(f.Params)
	if pc < 0 {
		return len(f.Results)
	} else if pc > 0 {
		n = len(v.graph(f).splits[pc-1].stored)
	}
	if v.closures[f] {
		n++
	}
	return n
}
