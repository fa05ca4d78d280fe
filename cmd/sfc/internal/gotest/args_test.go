// This file tests the parsing of arguments.

package gotest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestParse(t *testing.T) {
	for line, want := range map[string]string{
		"-count 2 a --v b --target native": "[a b] [-target=native] [-count=2 -v=true] []",
		"a -golden x -test.run=-h":         "[a] [] [-run=-h] [-golden x]",
		"a -args -v --target b":            "[a] [] [] [-args -v --target b]",
		"-v -- a":                          "[a] [] [-v=true] []",
	} {
		a, err := Parse(strings.Fields(line), "target")
		require.NoError(t, err)
		assert.Equal(t, want, fmt.Sprint(a.Packages, a.Own, a.flags, a.rest), line)
	}
	_, err := Parse([]string{"-run"})
	assert.EqualError(t, err, `flag "-run" wants a value`)
}

func TestFlagsOverrideGOFLAGS(t *testing.T) {
	a, err := Parse([]string{"-json=false", "-tags", "a,b", "-race"})
	require.NoError(t, err)
	a.SetDefaults(`-json -cover "-ldflags=-s -w"`)
	assert.False(t, a.Has("json"))
	assert.True(t, a.Has("cover"))
	assert.Equal(t, "'-ldflags=-s -w' -tags=a,b ", a.GOFLAGS("tags"))
}
