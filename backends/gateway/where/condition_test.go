package where

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestConditions(t *testing.T) {
	for text, want := range map[string]string{
		`Balance > 10`:                           `Balance > 10`,
		`10 > Balance && (Open && name == "a")`:  `Balance < 10, Open == true, name == a`,
		`!Open && !(Open && size == 1)`:          `Open == false`,
		`Balance > 10 || Open == true`:           ``,
		`!(Balance > 10) && Balance <= 1`:        `Balance <= 1`,
		`Item == "pen" && Item > "a"`:            `Item == pen`, // a nil reference makes the second one fail
		`Balance > size && Balance != 1`:         ``,
		`Lines.exists(l, l.count == 1) && 1 < 2`: ``,
	} {
		f, fail := Compile(codec, thing, text)
		require.Nil(t, fail)
		var got []string
		for _, c := range f.Conditions() {
			got = append(got, fmt.Sprint(c.Field, " ", c.Op, " ", c.Value))
		}
		require.Equal(t, want, strings.Join(got, ", "), text)
	}
}
