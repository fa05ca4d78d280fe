// This file tests that settings are read or reported, and that those of the Go command for the user's module do not reach bundles.

package module

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/base/textfile/saved"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// folderWith returns a new folder with files. Names and texts alternate.
func folderWith(t *testing.T, files ...string) string {
	dir := t.TempDir()
	for i := 0; i < len(files); i += 2 {
		require.NoError(t, os.WriteFile(filepath.Join(dir, files[i]), []byte(files[i+1]), 0o644))
	}
	return dir
}

func TestFormsOfConfig(t *testing.T) {
	forms := saved.Forms("# café\nsfc: v1\nlimits:\n  depth: 5\n")
	forms["a comment in Windows-1252"] = []byte("# caf\xe9\nsfc: v1\nlimits:\n  depth: 5\n")
	forms["empty documents"] = []byte("---\n# nothing\n---\nsfc: v1\nlimits: {depth: 5}\n---\n")
	forms["merged keys"] = []byte("sfc: v1\nlimits: {<<: [{depth: 4}], depth: 5}\n")
	for name, data := range forms {
		c, err := ReadConfig(folderWith(t, ConfigName, string(data)))
		require.NoError(t, err, name)
		require.Equal(t, Limits{Depth: 5}, c.Limits, name)
	}
}

func TestSettingsThatWouldNotBeRead(t *testing.T) {
	const valid = "sfc: v1\n"
	for _, tc := range []struct {
		files []string
		want  string
	}{
		{[]string{"sfc.yml", valid}, `does not read "sfc.yml"`},
		{[]string{"sfc.yaml.txt", valid}, `does not read "sfc.yaml.txt"`},
		{[]string{ConfigName, valid, ".sfc.yaml", valid}, `does not read ".sfc.yaml"`},
		{[]string{ConfigName, valid + "---\nlimits: {depth: 5}\n"}, "a second YAML document"},
		{[]string{ConfigName, valid + "limits:\n\tdepth: 5\n"}, `"\t" where YAML wants plain spaces`},
		{[]string{ConfigName, "sfc:\u00a0v1\nlimits: {}\n"}, `"\u00a0" where YAML wants plain spaces`},
		{[]string{ConfigName, valid + "pure: [caf\xe9]\n"}, "not valid UTF-8"},
		{[]string{ConfigName, valid + "limits: &a {<<: *a}\n"}, "contains itself"},
		{[]string{ConfigName, valid + "limits: {depth: '5'}\n"}, "without quotes"},
		{[]string{ConfigName, valid + "limits: {depth: 010}\n"}, "without a leading 0"},
	} {
		_, err := ReadConfig(folderWith(t, tc.files...))
		require.ErrorContains(t, err, tc.want)
	}
}

func TestBuildIgnoresTheModuleFlagsOfTheUser(t *testing.T) {
	sample.Builds(t)
	library := folderWith(t, "go.mod", "module example.com/library\n", "library.go", "package library\n")
	bundle := folderWith(t,
		"go.mod", "module sfc.bundle\n\ngo 1.26\n\nrequire example.com/library v0.0.0\n\nreplace example.com/library => "+library+"\n",
		"main.go", "package main\n\nimport _ \"example.com/library\"\n\nfunc main() {}\n")
	t.Setenv("GOENV", filepath.Join(folderWith(t, "env", "GOFLAGS=-mod=vendor -modfile=tools.mod\n"), "env")) // as `go env -w` writes it
	for _, flags := range []string{"", "-mod=vendor"} {
		t.Setenv("GOFLAGS", flags)
		out, err := Build(t.Context(), bundle, filepath.Join(t.TempDir(), "program"))
		require.NoError(t, err, "%s", out)
	}
}
