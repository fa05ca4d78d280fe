// This file tests that scripts may have the forms in which editors save them.

package calls

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/base/textfile/saved"
)

func TestFormsOfScripts(t *testing.T) {
	want := []*Request{
		{File: "f", Line: 2, Text: "Open zoë", Name: "Open", Args: []Word{{Text: "zoë", Bare: true}}, Want: &Want{Value: Word{Text: "1", Bare: true}}},
		{File: "f", Line: 4, Text: "get User/a", Get: true, Type: "User", Key: "a"},
	}
	forms := saved.Forms("# requests\nOpen zoë => 1\n\u00a0\nget User/a\n")
	forms["a comment in Windows-1252"] = []byte("# caf\xe9\nOpen zoë => 1\n\nget User/a")
	for name, data := range forms {
		got, err := Parse("f", data)
		require.NoError(t, err, name)
		require.Equal(t, want, got, name)
	}
	_, err := Parse("f", []byte("Open zo\xeb"))
	require.EqualError(t, err, "f:1: the line is not valid UTF-8: save the file in that encoding")
}
