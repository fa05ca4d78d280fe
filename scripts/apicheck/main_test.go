// This file checks that the comparison finds changes, and that the list of moved types hides no others.

package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// checkout writes a module with the given files, and returns its folder.
func checkout(t *testing.T, files map[string]string) string {
	dir := t.TempDir()
	files["go.mod"] = "module " + module + "\n\ngo 1.27\n"
	for name, text := range files {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	return dir
}

func TestIncompatibleChangesAreFound(t *testing.T) {
	file := filepath.Join(t.TempDir(), "release.zip")
	require.NoError(t, record(checkout(t, map[string]string{
		"a/a.go":          "package a\ntype T struct{ N int }\nfunc Gone() {}\nfunc F(int) int { return 1 }\nfunc Same[E any](E) {}",
		"b/b.go":          "package b",
		"internal/c/c.go": "package c\nfunc Hidden() {}",
	}), file))
	release, err := read(file, nil)
	require.NoError(t, err)
	now, err := load(checkout(t, map[string]string{
		"a/a.go":          "package a\nimport \"" + module + "/internal/c\"\ntype T = c.T\nfunc F(string) int { return 1 }\nfunc Same[E any](E) {}\nfunc New() {}",
		"internal/c/c.go": "package c\ntype T struct{ N int }",
	}))
	require.NoError(t, err)

	moved := "./a.T: changed from T to " + module + "/internal/c.T"
	others := []string{"./a.F: changed from func(int) int to func(string) int", "./a.Gone: removed", "package " + module + "/b: removed"}
	assert.ElementsMatch(t, append(others, moved), incompatible(release, now, ""))
	assert.Equal(t, others, incompatible(release, now, "# comment\n"+moved+"\n"))
	assert.Empty(t, incompatible(release, release, ""))
}

func TestInternalPackagesMayMove(t *testing.T) {
	with := func(folder, result string) string {
		return checkout(t, map[string]string{
			"a/a.go":         "package a\nimport \"" + module + "/" + folder + "\"\nfunc F() c." + result + " { panic(0) }",
			folder + "/c.go": "package c\ntype T struct{}\ntype U int",
		})
	}
	file := filepath.Join(t.TempDir(), "release.zip")
	require.NoError(t, record(with("internal/c", "T"), file))
	folders, err := parseMoves("# comment\ninternal/c internal/base/c\n")
	require.NoError(t, err)
	for result, changes := range map[string]int{"T": 0, "U": 1} {
		release, err := read(file, folders)
		require.NoError(t, err)
		now, err := load(with("internal/base/c", result))
		require.NoError(t, err)
		assert.Len(t, incompatible(release, now, ""), changes, result)
	}

	_, err = parseMoves("a internal/a\n")
	assert.ErrorContains(t, err, "folder of an internal package")
}

func TestMovedNamesAreCompiled(t *testing.T) {
	files, err := filepath.Glob("releases/*.moved.txt")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	var list, uses []byte
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		list = append(list, text...)
	}
	for _, file := range []string{"names.go", "execution.go", "kafka.go"} {
		text, err := os.ReadFile("../../internal/testing/released/testdata/names/" + file)
		require.NoError(t, err)
		uses = append(uses, text...)
	}
	change := regexp.MustCompile(`^\S*?(\w+): changed from `)
	for line := range strings.Lines(string(list)) {
		if !strings.HasPrefix(line, "#") {
			name := change.FindStringSubmatch(line)
			require.NotNil(t, name, "a type that moves does not cause this change: %s", line)
			assert.Regexp(t, `\.`+name[1]+`\b`, string(uses))
		}
	}
}
