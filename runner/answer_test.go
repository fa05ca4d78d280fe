// This file tests the stored form of the writes in an answer.

package runner

import (
	"encoding/hex"
	"reflect"
	"testing"
	"unsafe"

	"github.com/stretchr/testify/require"
)

func TestAnswerKeepsItsFormat(t *testing.T) {
	const stored = "20010160f400d81c820102f60101d81d00018200074102"
	type frame struct {
		Head
		PC int `lends:"true"`
		Xs []int
		N  int
	}
	step := func(f unsafe.Pointer, _ *Thread) Op {
		(*frame)(f).PC = Done
		return Return
	}
	fn := &Func{Name: "fill", Outside: "p.fill", Params: []string{"xs"}, Results: 1}
	codecs := []Codec{{Type: (*int)(nil), Form: "basic"}, {Type: (*[]int)(nil), Form: "list 0"}}
	p := &Program{Funcs: Link(codecs, []FrameType{{Func: fn, Type: (*frame)(nil), Step: step, Live: "Xs:1;N:0"}}, nil)}
	call := fn.New()
	*call.Args()[0].(*[]int) = []int{1, 2}

	border, fill := NewBorder(p, "p", nil).ForCall(), reflect.ValueOf(func(xs []int) int { return copy(xs[1:], []int{7}) })
	args, err := border.Arguments(call, fill.Type())
	require.NoError(t, err)
	answer, err := border.Answer(call, fill.Call(args))
	require.NoError(t, err)
	require.Equal(t, stored, hex.EncodeToString(answer))

	w := newThread(p).decodeAnswer(fn, answer)
	require.Len(t, w.writes, 1)
	p.apply(w.writes[0])
	require.Equal(t, []any{&[]int{1, 7}}, w.call.Args())
	require.Equal(t, []any{new(1)}, w.results.Results())
}
