// This file tests the names of files in SARIF.

//go:build unix

package diag

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFilesAreURIs(t *testing.T) {
	for file, want := range map[string]string{
		"/m/shop/a.go": "shop/a.go", "/m/my shop/é#1%.go": "my%20shop/%C3%A9%231%25.go", "/m/a:b.go": "./a:b.go", "/else where/a.go": "file:///else%20where/a.go",
	} {
		p := &printer{}
		p.Base = "/m"
		require.Equal(t, []object{{"physicalLocation": object{"artifactLocation": object{"uri": want}}}}, p.locations(Position{File: file}))
	}
}
