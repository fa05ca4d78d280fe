// This file decodes a stored process for a goroutine dump.

package runner

import (
	"reflect"

	"github.com/stateful-entities/sfc/internal/workflow/stack"
)

func init() {
	stack.Fields = func(frame any) reflect.Value { return structOf(frame.(Frame)) }
	stack.Decode = func(program any, stored []byte) ([]stack.Suspended, error) {
		return program.(*Program).decodeForDump(stored)
	}
}

// decodeCoroutines returns all goroutines of a stored process.
func (p *Program) decodeCoroutines(stored []byte) ([]*coroutine, error) {
	t := newThread(p)
	t.process = &waitingProcess{}
	if err := p.Decode(stored, func(d *Dec) { t.decodeStack(d, sameName) }); err != nil {
		return nil, withoutOffset(err)
	}
	list := []*coroutine{{goroutineState: goroutineState{main: true}, suspended: t.suspended()}}
	if gs := t.process.goroutines; gs != nil {
		list[0].goroutineState = gs.running
		list = append(list, gs.others...)
	}
	return list, nil
}

func (p *Program) decodeForDump(stored []byte) (all []stack.Suspended, err error) {
	list, err := p.decodeCoroutines(stored)
	for _, g := range list {
		s := stack.Suspended{Main: g.main, Call: g.call, Until: g.until, Outside: g.outside}
		for _, x := range g.stack {
			s.Frames = append(s.Frames, x.f)
		}
		if len(s.Frames) > 0 || g.outside != nil {
			all = append(all, s)
		}
	}
	return all, err
}
