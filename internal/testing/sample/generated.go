// This file keeps the generated parts of documents up to date.

package sample

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Generated checks that a Markdown file has the text want between the lines <!-- generated: name --> and <!-- end -->. If [Update] returns
// true, it writes the text there first. Packages are tested concurrently, so only one may generate the parts of a file.
func Generated(t testing.TB, file, name, want string) {
	t.Helper()
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	begin, end := "<!-- generated: "+name+" -->\n", "<!-- end -->"
	before, rest, _ := strings.Cut(string(text), begin)
	got, after, found := strings.Cut(rest, end)
	require.True(t, found, "%s has no generated part %q", file, name)
	want = "\n" + want + "\n"
	if Update() {
		require.NoError(t, os.WriteFile(file, []byte(before+begin+want+end+after), 0o644))
		return
	}
	assert.Equal(t, want, got, "%s is out of date: run this test with SFC_UPDATE=1", file)
}
