// This file checks that the maps of the code are complete, and that ARCHITECTURE.md stays short.

package sfc_test

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestArchitectureIsShort(t *testing.T) {
	require.LessOrEqual(t, len(strings.Fields(read(t, "ARCHITECTURE.md"))), 2500)
}

// sectionOf returns the text of a page between a heading and the next heading.
func sectionOf(t *testing.T, page, heading string) string {
	_, text, found := strings.Cut(read(t, page), "\n"+heading+"\n")
	require.True(t, found, heading)
	text, _, _ = strings.Cut(text, "\n#")
	return text
}

func TestMapOfRunnerHasEachFileOnce(t *testing.T) {
	var mapped []string
	section := sectionOf(t, "docs/internals/runner.md", "## The files of `runner`")
	for _, name := range regexp.MustCompile("`([a-z_*]+\\.go)`").FindAllStringSubmatch(section, -1) {
		files, err := filepath.Glob("runner/" + name[1])
		require.NoError(t, err)
		assert.NotEmpty(t, files, "runner has no file %s", name[1])
		mapped = append(mapped, withoutTests(files)...)
	}
	sources, err := filepath.Glob("runner/*.go")
	require.NoError(t, err)
	assert.ElementsMatch(t, withoutTests(sources), mapped)
}

func withoutTests(files []string) []string {
	return slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") })
}

func TestLayersOfInternalHaveEachPackage(t *testing.T) {
	section := sectionOf(t, "ARCHITECTURE.md", "### The layers of `internal`")
	folders, err := filepath.Glob("internal/*/*")
	require.NoError(t, err)
	require.NotEmpty(t, folders)
	for _, folder := range folders {
		layer, name := filepath.Base(filepath.Dir(folder)), filepath.Base(folder)
		row := "(?m)^\\| `" + layer + "` "
		if isFile := strings.HasSuffix(name, ".go"); !isFile { // a layer with files is a package itself
			row += ".*`" + name + "`"
		}
		assert.Regexp(t, row, section)
	}
}
