// This file checks that the maps in ARCHITECTURE.md are complete.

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

// architectureSection returns the text of ARCHITECTURE.md between a heading and the next one.
func architectureSection(t *testing.T, heading string) string {
	_, text, found := strings.Cut(read(t, "ARCHITECTURE.md"), "\n"+heading+"\n")
	require.True(t, found, heading)
	text, _, _ = strings.Cut(text, "\n#")
	return text
}

func TestMapOfRunnerHasEachFileOnce(t *testing.T) {
	var mapped []string
	section := architectureSection(t, "### The files of `runner`")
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
	section := architectureSection(t, "### The layers of `internal`")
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
