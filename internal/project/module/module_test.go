// This file tests finding modules, and the go.mod and go.sum of bundles.

package module

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// write writes files, name to text, into a new folder.
func write(t *testing.T, files map[string]string) string {
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	}
	return dir
}

func TestFind(t *testing.T) {
	dir := write(t, map[string]string{"go.mod": "module example.com/a\n\ngo 1.26\n", "go.sum": "x v1 h1:1\n", "p/q/f.go": ""})
	m, err := Find(filepath.Join(dir, "p", "q"))
	require.NoError(t, err)
	require.Equal(t, "example.com/a", m.Path)
	require.Equal(t, dir, m.Dir)
	require.Equal(t, "x v1 h1:1\n", string(m.Sum))
	_, err = Find(write(t, nil))
	require.ErrorIs(t, err, fs.ErrNotExist)
	_, err = Find(write(t, map[string]string{"go.mod": "modul x\n"}))
	require.ErrorContains(t, err, "go.mod:1")
	_, err = Find(write(t, map[string]string{"go.mod": "go 1.26\n"}))
	require.ErrorContains(t, err, "no module line")
}

func TestRuntime(t *testing.T) {
	m, err := Runtime("")
	require.NoError(t, err)
	require.Equal(t, Path, m.Path)
	require.FileExists(t, filepath.Join(m.Dir, "sfc.go"))
	again, err := Runtime(m.Dir)
	require.NoError(t, err)
	require.Equal(t, m.Dir, again.Dir)
	_, err = Runtime(write(t, map[string]string{"go.mod": "module example.com/a\n"}))
	require.ErrorContains(t, err, "is module example.com/a, not "+Path)
	_, err = Runtime(filepath.Join(t.TempDir(), "nowhere"))
	require.ErrorContains(t, err, "SFC_MODULE=")
}

func find(t *testing.T, files map[string]string) *Module {
	m, err := Find(write(t, files))
	require.NoError(t, err)
	return m
}

func TestBundle(t *testing.T) {
	own := find(t, map[string]string{
		"go.mod": "module " + Path + "\n\ngo 1.26.0\n\nrequire (\n\texample.com/y v1.2.0\n\texample.com/z v1.0.0 // indirect\n)\n",
		"go.sum": "example.com/y v1.2.0 h1:y\nexample.com/z v1.0.0 h1:z\n",
	})
	user := find(t, map[string]string{
		"go.mod": "module example.com/user\n\ngo 1.26.3\n\nrequire (\n\texample.com/y v1.10.0\n\texample.com/pure v0.3.0\n\t" + Path + " v0.0.9\n)\n\n" +
			"replace example.com/pure => ../pure\n\nreplace " + Path + " => ../old\n\nreplace example.com/y v1.10.0 => example.com/fork v1.0.0\n",
		"go.sum": "example.com/y v1.10.0 h1:y10\nexample.com/z v1.0.0 h1:z\n",
	})
	mod, sum, err := Bundle(user, own, false)
	require.NoError(t, err)
	require.Equal(t, `module sfc.bundle

go 1.26.0

require (
	example.com/y v1.2.0 // indirect
	example.com/z v1.0.0 // indirect
	`+Path+` v0.0.0
)

replace `+Path+" => "+own.Dir, strings.TrimSpace(string(mod)))
	require.Equal(t, "example.com/y v1.2.0 h1:y\nexample.com/z v1.0.0 h1:z\n", string(sum))

	// With libraries of the user: the later versions and the user's replacements, but still sfc's own module.
	mod, sum, err = Bundle(user, own, true)
	require.NoError(t, err)
	text := string(mod)
	require.Contains(t, text, "go 1.26.3\n")
	require.Contains(t, text, "example.com/y v1.10.0 // indirect\n")
	require.Contains(t, text, "example.com/pure v0.3.0 // indirect\n")
	require.Contains(t, text, "replace example.com/pure => "+filepath.Join(filepath.Dir(user.Dir), "pure")+"\n")
	require.Contains(t, text, "replace example.com/y v1.10.0 => example.com/fork v1.0.0\n")
	require.Contains(t, text, "replace "+Path+" => "+own.Dir+"\n")
	require.NotContains(t, text, "old")
	require.Equal(t, "example.com/y v1.10.0 h1:y10\nexample.com/y v1.2.0 h1:y\nexample.com/z v1.0.0 h1:z\n", string(sum))

	// A released version is required as such.
	own.Version = "v1.4.0"
	mod, _, err = Bundle(nil, own, true)
	require.NoError(t, err)
	require.Contains(t, string(mod), Path+" v1.4.0\n")
	require.NotContains(t, string(mod), "replace")
}

func TestTidy(t *testing.T) {
	dir := write(t, map[string]string{
		"a/go.mod": "module example.com/a\n", "a/a.go": "package a\n\nimport _ \"example.com/b\"\n",
		"b/go.mod": "module example.com/b\n", "b/b.go": "package b\n",
		"bundle/main.go": "package main\n\nimport _ \"example.com/a\"\n\nfunc main() {}\n",
		"bundle/go.mod": `module sfc.bundle

go 1.26

require (
	example.com/a v0.0.0
	example.com/b v0.0.0 // indirect
	example.com/nowhere v1.0.0 // indirect
)

replace example.com/a => ../a

replace example.com/b => ../b
`,
	})
	bundle := filepath.Join(dir, "bundle")
	require.NoError(t, Tidy(t.Context(), bundle))
	m, err := Find(bundle)
	require.NoError(t, err)
	require.Equal(t, map[string]string{"example.com/a": "v0.0.0", "example.com/b": "v0.0.0"}, requires(m))

	// If the Go command fails, go.mod does not change.
	require.NoError(t, os.WriteFile(filepath.Join(bundle, "odd.go"), []byte("package odd\n"), 0o600))
	require.NoError(t, Tidy(t.Context(), bundle))
	again, err := Find(bundle)
	require.NoError(t, err)
	require.Equal(t, requires(m), requires(again))
	require.NoError(t, Tidy(t.Context(), t.TempDir()))
}

func TestOutsideBelongsToTheModule(t *testing.T) {
	dir := write(t, map[string]string{"bank/bank.go": "package bank"})
	check := func(path string) error {
		return (&Config{Outside: map[string]Outside{path: {}}}).CheckOutside("example.com/shop", dir)
	}
	require.NoError(t, check("example.com/shop/bank"))
	for _, path := range []string{"example.com/shop/bnak", "example.com/shop", "bank", "./bank", "net/http", "example.com/shop/bank/bank.go"} {
		require.ErrorContains(t, check(path), "the module has no package", path)
	}
}

func TestConfig(t *testing.T) {
	read := func(text string) (*Config, error) { return ReadConfig(write(t, map[string]string{ConfigName: text})) }
	c, err := read("sfc: v1\npure: [example.com/money]\ntargets:\n  native: {scheduler: serial}\n")
	require.NoError(t, err)
	require.Regexp(t, `sfc.yaml:4:12$`, c.Place("targets", "native", "scheduler").String())
	c.places = nil
	require.Equal(t, &Config{SFC: "v1", Pure: []string{"example.com/money"}, Targets: map[string]map[string]string{"native": {"scheduler": "serial"}}}, c)
	c, err = ReadConfig(t.TempDir())
	require.NoError(t, err)
	require.Equal(t, &Config{}, c)
	for text, want := range map[string]string{
		"sfc: v1\ncolour: red\n": `:2:1: there is no key "colour" here: there are fields, immutable, limits, outside, public, pure, sfc, targets, topics, webhooks (SF1003)`, "sfc: v2\n": ":1:1: want `sfc: v1`, got \"v2\"", "": ":1:1: want `sfc: v1`",
		"sfc: v1\noutsid: {}\n":                                `:2:1: there is no key "outsid" here: did you mean "outside"?`,
		"sfc: v1\npure: 5\n":                                   `:2:7: pure: want a list, such as [5], got "5"`,
		"sfc: v1\npure: {a: b}\n":                              `:2:7: pure: want a list, got keys with values`,
		"sfc: v1\npure: [[a]]\n":                               `:2:8: pure: want a text, got a list`,
		"sfc: v1\ntargets: [native]\n":                         `:2:10: targets: want keys with values, got a list`,
		"sfc: v1\noutside:\n  example.com/a: {timeout: 30}\n":  `:3:28: timeout: want a time with its unit, such as 30s, got "30"`,
		"sfc: v1\noutside:\n  example.com/a: {timeout: -3s}\n": `:3:28: timeout: want a time with its unit, such as 30s, got "-3s"`,
		"sfc: v1\noutside:\n  example.com/a: {paralel: 3}\n":   `:3:19: there is no key "paralel" here: did you mean "parallel"?`,
		"sfc: v1\noutside:\n  example.com/a: {parallel: -3}\n": `:3:29: parallel: want a whole number above 0, got "-3"`,
		"{":                                                "sfc.yaml:1:1: did not find expected node content",
		"hello\n":                                          `:1:1: the file: want keys with values, got "hello"`,
		"sfc: v1\nlimits:\n  step: 5\n":                    `:3:3: there is no key "step" here: did you mean "steps"?`,
		"sfc: v1\nlimits: {colour: 5}\n":                   `:2:10: there is no key "colour" here`,
		"sfc: v1\nlimits: {depth: 0}\n":                    `:2:17: depth: want a whole number above 0, got "0"`,
		"sfc: v1\nlimits: {depth: -5}\n":                   `got "-5"`,
		"sfc: v1\nlimits: {depth: 1.5}\n":                  `got "1.5"`,
		"sfc: v1\nlimits: {depth: 2.0}\n":                  `got "2.0"`,
		"sfc: v1\nlimits: {depth: \"5\"}\n":                `got "5"`,
		"sfc: v1\nlimits: {steps: 1e3}\n":                  `got "1e3"`,
		"sfc: v1\nlimits: {state: 4MiB}\n":                 `got "4MiB"`,
		"sfc: v1\nlimits: {depth: ~}\n":                    `got "~"`,
		"sfc: v1\nlimits: {steps: 99999999999999999999}\n": "want a whole number above 0",
		"sfc: v1\nlimits: {depth: 5, depth: 6}\n":          `:2:20: key "depth" already defined at line 2`,
		"sfc: v1\nlimits: 5\n":                             `:2:9: limits: want keys with values, got "5"`,
	} {
		_, err := read(text)
		require.ErrorContains(t, err, want, text)
	}
}

func TestLimits(t *testing.T) {
	c, err := ReadConfig(write(t, map[string]string{ConfigName: "sfc: v1\nlimits: {steps: 1_000_000, depth: 7, bytes: 1, invocations: 2, entities: 3, state: 4, message: 5}\n"}))
	require.NoError(t, err)
	require.Equal(t, Limits{Steps: 1_000_000, Depth: 7, Bytes: 1, Invocations: 2, Entities: 3, State: 4, Message: 5}, c.Limits)
	c, err = ReadConfig(write(t, map[string]string{ConfigName: "sfc: v1\nlimits:\n"}))
	require.NoError(t, err)
	require.Zero(t, c.Limits)
}

func TestChanged(t *testing.T) {
	names := []string{"a.go", "a_test.go", "sub/b.go", "sub/page/c.js", "sub/d.json", "web/node_modules/e.go", ".sfc/f.go", "testdata/g.go"}
	files := map[string]string{}
	for _, name := range names {
		files[name] = "1"
	}
	dir, now := write(t, files), time.Now()
	for _, test := range []struct {
		files  map[string][]string
		counts []string
	}{
		{Sources(dir), []string{"a.go", "a_test.go", "sub/b.go"}},
		{map[string][]string{dir: {"*.go"}, filepath.Join(dir, "sub"): {"page", "[", "new.go"}}, []string{"a.go", "sub/page/c.js"}},
	} {
		var counts []string
		for _, name := range names {
			seen := Changed(test.files)
			now = now.Add(time.Hour)
			require.NoError(t, os.Chtimes(filepath.Join(dir, name), now, now))
			if Changed(test.files) != seen {
				counts = append(counts, name)
			}
		}
		require.Equal(t, test.counts, counts)
		seen := Changed(test.files)
		require.NoError(t, os.WriteFile(filepath.Join(dir, "sub", "new.go"), nil, 0o600))
		require.NotEqual(t, seen, Changed(test.files))
		require.NoError(t, os.Remove(filepath.Join(dir, "sub", "new.go")))
	}
}
