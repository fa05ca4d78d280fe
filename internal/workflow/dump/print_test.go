// This file tests how values are printed.

package dump

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOwnTypeWithTheNameOfAChannel(t *testing.T) {
	printed := func(x any) string {
		w := &printer{total: maxDump}
		w.value(reflect.ValueOf(x), 0)
		return string(w.text)
	}
	type sfc_Chan struct{ A int }
	type sfc_Chan_int struct{ is any }
	require.Equal(t, "{A: 1}", printed(sfc_Chan{1}))
	require.Equal(t, "nil", printed(sfc_Chan_int{is: nil}))
}
