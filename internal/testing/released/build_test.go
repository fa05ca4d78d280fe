// This file builds one executable with all sample programs.

package released

import (
	"archive/zip"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/backends/native"
	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/internal/workflow/upgrade"
	"github.com/stateful-entities/sfc/ir"
)

// A stored names what a release has written while it ran a program: the file testdata/RELEASE/PROGRAM.zip.
type stored struct{ release, program string }

func (s stored) String() string { return s.release + "/" + s.program }

// files returns the contents of the sample.
func (s stored) files(t *testing.T) fs.FS {
	archive, err := zip.OpenReader(filepath.Join("testdata", s.release, s.program+".zip"))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, archive.Close()) })
	return archive
}

// read returns a file of the sample.
func (s stored) read(t *testing.T, name string) []byte {
	b, err := fs.ReadFile(s.files(t), name)
	require.NoError(t, err)
	return b
}

// extract copies a folder of the sample to dir.
func (s stored) extract(t *testing.T, folder, dir string) {
	files, err := fs.Sub(s.files(t), folder)
	require.NoError(t, err)
	require.NoError(t, os.CopyFS(dir, files))
}

// decode returns the IR of the sample.
func (s stored) decode(t *testing.T) *ir.Program {
	p, err := ir.Decode(s.read(t, "program.yaml"), "program.yaml")
	require.NoError(t, err, s)
	require.NoError(t, ir.Verify(p), s)
	return p
}

// upgrade compiles the program in the module in dir, with the sample as its previous version. edits are pairs of a text and its replacement.
func (s stored) upgrade(t *testing.T, dir string, edits ...string) *ir.Program {
	o := frontend.Options{Dir: dir, Pattern: "./" + s.program, Outside: []string{"example.com/samples/" + s.program + "/bank"}, Previous: s.decode(t)}
	files, err := filepath.Glob(filepath.Join(dir, s.program, "*.go"))
	require.NoError(t, err)
	for _, name := range files {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(name, []byte(strings.NewReplacer(edits...).Replace(string(text))), 0o600))
		defer func() { require.NoError(t, os.WriteFile(name, text, 0o600)) }()
	}
	r, err := frontend.Compile(o)
	require.NoError(t, err, s)
	p, err := upgrade.Keep(upgrade.Of(o.Previous), r.Program, nil)
	require.NoError(t, err, s)
	return p
}

// hasOldCode reports whether processes of the sample wait in old code, which is in the sample's IR
// but no longer in its source.
func (s stored) hasOldCode() bool { return s.program == "desks" }

// inAllForms reports whether this test run also opens the sample with the code that the release has
// generated, and with two forms of the program in turn. For the two largest programs, it does so
// only with SFC_ALL.
func (s stored) inAllForms() bool {
	return sample.All() || s.program != jobs.program && s.program != desks.program
}

// The forms of a program, as the folders of their packages.

// fromSource is the program as it is compiled today.
func (s stored) fromSource() string {
	if s.hasOldCode() { // such a program is compiled with the sample as its previous version
		return "r" + s.release + "/" + s.program + "/source"
	}
	return "source/" + s.program
}

// fromIR is the program as it is compiled today from the IR of the release.
func (s stored) fromIR() string { return "r" + s.release + "/" + s.program + "/ir" }

// library is the code that the release has generated.
func (s stored) library() string { return "r" + s.release + "/" + s.program + "/library" }

// upgraded is the result of the method upgrade.
func (s stored) upgraded() string { return "upgraded/" + s.program }

// formerBackend is the folder conformance/example of the first release.
var formerBackend = stored{"d2c7477", "backend"}

// newModule returns the folder of a new module with the given path, which requires this checkout.
func newModule(t *testing.T, path string) string {
	own, err := module.Find(".")
	require.NoError(t, err)
	module.Changed(module.Sources(own.Dir)) // lets Go's test cache notice the packages that only the module imports
	mod, err := os.ReadFile(filepath.Join(own.Dir, "go.mod"))
	require.NoError(t, err)
	sum, err := os.ReadFile(filepath.Join(own.Dir, "go.sum"))
	require.NoError(t, err)
	_, requires, _ := strings.Cut(string(mod), "\n")
	mod = fmt.Appendf(nil, "module %s\n%s\nrequire %s v0.0.0\n\nreplace %[3]s => %q\n", path, requires, module.Path, own.Dir)
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "go.mod"), mod, 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "go.sum"), sum, 0o600))
	return dir
}

// writeLibrary writes p to dir as the package with the given import path.
func writeLibrary(t *testing.T, p *ir.Program, path, dir string) {
	bundle, err := native.Backend{}.Lower(p, backends.Options{Tool: "sfc test", Library: path})
	require.NoError(t, err, path)
	require.NoError(t, bundle.Write(dir))
}

// build returns an executable that has each program of the samples in its forms; see testdata/main.go. It also has the program "journal",
// which is kinds on the runtime of formerBackend.
func build(t *testing.T, samples []stored) string {
	const path = "example.com/samples"
	dir := newModule(t, path)
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata")))
	var imports, targets strings.Builder
	link := func(folder string) {
		name := strings.ReplaceAll(folder, "/", "_")
		fmt.Fprintf(&imports, "import %s %q\n", name, path+"/"+folder)
		fmt.Fprintf(&targets, "%q: %s.Target,\n", folder, name)
	}
	generate := func(p *ir.Program, folder string) {
		writeLibrary(t, p, path+"/"+folder, filepath.Join(dir, folder))
		link(folder)
	}
	compiled := map[string]bool{}
	for _, s := range samples {
		if s.inAllForms() {
			s.extract(t, "library", filepath.Join(dir, s.library()))
			link(s.library())
		}

		generate(s.decode(t), s.fromIR())

		if s.hasOldCode() {
			generate(s.upgrade(t, dir), s.fromSource())
		} else if !compiled[s.program] {
			compiled[s.program] = true
			r, err := frontend.Compile(frontend.Options{Dir: dir, Pattern: "./" + s.program, Outside: []string{path + "/" + s.program + "/bank"}})
			require.NoError(t, err, s.program)
			generate(r.Program, s.fromSource())
		}
	}
	generate(mistakenKept.decode(t), mistakenKept.fromIR())
	generate(mistaken.upgrade(t, dir), mistaken.upgraded())
	generate(divided.upgrade(t, dir), divided.upgraded())
	generate(jobs.upgrade(t, dir, slices.Concat(afterWaits, beforeWaits)...), jobs.upgraded())
	formerBackend.extract(t, "journal", filepath.Join(dir, "journal"))
	fmt.Fprintf(&imports, "import %q\n", path+"/journal")
	targets.WriteString(`"journal": func() gateway.Target { t := source_kinds.Target(); return journal.Target(t.Program, t.IR, t.Limits) },` + "\n")
	text := fmt.Appendf(nil, "package main\nimport %q\n%svar targets = map[string]func() gateway.Target{\n%s}\n", module.Path+"/backends/gateway", &imports, &targets)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "targets.go"), text, 0o600))
	exe := filepath.Join(dir, "samples")
	out, err := module.BuildQuickly(t.Context(), dir, exe)
	require.NoError(t, err, "%s", out)
	return exe
}
