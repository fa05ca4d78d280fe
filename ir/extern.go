// This file reads the notation in which externs declare their effects.

package ir

import (
	"fmt"
	"strconv"
	"strings"
)

// An Effect says what a function of the host library does with one of its arguments. [Extern].Effects contains a list of
// them, separated by spaces. Each consists of a letter and the index of the argument, from 0. The receiver of a method is
// argument 0, and the arguments of a variadic parameter are one list:
//
//	w0    writes the memory that argument 0 points to directly: its elements, its entries, the pointee
//	W0    writes any memory that argument 0 reaches
//	b0    writes bytes to the writer 0: calls its method Write, or writes the memory that a writer of the host library reaches
//	p0    permutes the elements of slice 0: a write that adds no new values
//	s0    may write behind the length of slice 0, as append does
//	k1>0  keeps argument 1, or memory that it reaches, inside argument 0
//	r0    a result may be argument 0, or share any memory that it reaches
//	e0    stores the elements of argument 0 in the result, which is new memory, and in the arguments of earlier w and s effects;
//	      if the result has another type than the argument, anything that the argument reaches counts as an element
//
// A function without effects only reads its arguments, and its results share no memory with them.
type Effect struct {
	Kind byte // the letter
	Arg  int
	Into int // for k: the argument that keeps Arg
}

// ParseEffects parses the effects of a function with the given number of parameters.
func ParseEffects(text string, params int) ([]Effect, error) {
	var effects []Effect
	for _, word := range strings.Fields(text) {
		e := Effect{Kind: word[0]}
		arg, into, keeps := strings.Cut(word[1:], ">")
		var err error
		if e.Arg, err = strconv.Atoi(arg); err == nil && keeps {
			e.Into, err = strconv.Atoi(into)
		}
		switch {
		case err != nil || !strings.Contains("wWbpskre", word[:1]) || keeps != (e.Kind == 'k'):
			return nil, fmt.Errorf("effect %q is unknown", word)
		case min(e.Arg, e.Into) < 0 || max(e.Arg, e.Into) >= params:
			return nil, fmt.Errorf("effect %q is on a parameter that does not exist", word)
		}
		effects = append(effects, e)
	}
	return effects, nil
}
