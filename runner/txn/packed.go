// This file keeps a step from decoding all the locks of a transaction that has many.
//
// A step needs only the last lock in the lock order, until the attempt ends. So the token has most of the others as bytes, which steps pass on unread.

package txn

import (
	"errors"
	"slices"
)

// maxHeld is the number of locks in message.held from which they are packed.
const maxHeld = 16

// packHeld moves all but the last lock from x.held to x.packed, if there are many.
func (s *step) packHeld(x *message) error {
	if len(x.held) < s.maxHeld {
		return nil
	}
	first := x.held[:len(x.held)-1]
	b, err := encode(s.Program, func(c coder) { c.holds(&first) })
	x.packed, x.held = appendSized(slices.Clip(x.packed), b), x.held[len(first):]
	if x.kind != lock {
		x.plan = nil // all its locks are held
	}
	return err
}

// unpackHeld makes x.held complete. Of several entries for an address, the latest counts.
func (s *step) unpackHeld(x *message) error {
	if x.packed == nil {
		return nil
	}
	var all []hold
	for len(x.packed) > 0 {
		var b []byte
		var some []hold
		if b, x.packed = cutSized(x.packed); b == nil {
			return errors.New("the locks of a transaction are truncated")
		}
		if err := decode(s.Program, b, func(c coder) { c.holds(&some) }); err != nil {
			return err
		}
		all = append(all, some...)
	}
	all = append(all, x.held...)
	slices.Reverse(all)
	slices.SortStableFunc(all, func(a, b hold) int { return s.order(a.at, b.at) })
	x.packed, x.held = nil, slices.CompactFunc(all, func(a, b hold) bool { return a.at == b.at })
	return nil
}
