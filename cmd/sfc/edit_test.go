// This file measures how long it takes until a program runs: the first time, and after an edit.

package main

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/internal/project/module"
)

// BenchmarkEdit measures the time from an edit until `sfc run --watch` has started the new version. The ratio is to `go build` of the comparable
// program after the same edit. The other metrics are parts of the time: sfc until it calls the Go command, and that command if it only has to link.
func BenchmarkEdit(b *testing.B) {
	p := newProject(b)
	until := p.run("sfc", "--watch")
	until("open ")
	var all, translate, link, plain []float64
	for range 9 {
		p.edit()
		first := seconds(func() { until("sfc: compiling ") })
		translate, all = append(translate, first), append(all, first+seconds(func() { until("open ") }))
		plain = append(plain, seconds(p.buildComparable))
		link = append(link, seconds(func() {
			out, err := module.BuildQuickly(b.Context(), filepath.Join(p.dir, ".sfc", "app", "native"), filepath.Join(b.TempDir(), "app"))
			require.NoError(b, err, "%s", out)
		}))
	}
	median := func(all []float64) float64 { return slices.Sorted(slices.Values(all))[len(all)/2] }
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(all), "s/edit")
	b.ReportMetric(median(all)/median(plain), "ratio")
	b.ReportMetric(median(translate), "s/translate")
	b.ReportMetric(median(link), "s/link")
}

// BenchmarkFirstRun measures the time for building sfc and starting a program with an empty build cache. The ratio is to `go build` of the
// comparable program, also with an empty one. s/library is the time for the packages of Go's standard library that the comparable program needs.
func BenchmarkFirstRun(b *testing.B) {
	p := newProject(b)
	exe := filepath.Join(b.TempDir(), "sfc")
	b.Setenv("GOCACHE", b.TempDir())
	all := seconds(func() {
		b.Setenv("GOGC", "400") // as in the README
		p.goCommand(".", "build", "-tags", "pebblegozstd", "-o", exe, ".")
		b.Setenv("GOGC", "")
		p.run(exe)("open ")
	})
	b.Setenv("GOCACHE", b.TempDir())
	standard := strings.Fields(p.goCommand(p.dir, "list", "-deps", "-f", "{{if .Standard}}{{.ImportPath}}{{end}}", "./plain"))
	library := seconds(func() { p.goCommand(p.dir, append([]string{"build"}, standard...)...) })
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(all, "s/run")
	b.ReportMetric(all/(library+seconds(p.buildComparable)), "ratio")
	b.ReportMetric(library, "s/library")
}

func seconds(do func()) float64 {
	begin := time.Now()
	do()
	return time.Since(begin).Seconds()
}

// A project is a module with two packages. app is an entity program of about 1,000 lines: a part of the application of the conformance suite.
// plain is the comparable program: it imports app as plain Go, and the engine of the target native.
type project struct {
	*testing.B
	dir string
}

func newProject(b *testing.B) *project {
	p := &project{B: b, dir: b.TempDir()}
	require.NoError(b, conformance.WriteApp(p.dir))
	for _, name := range []string{"language.go", "limits.go", "lists.go", "peers.go"} {
		require.NoError(b, os.Remove(filepath.Join(p.dir, "app", name)))
	}
	p.edit()
	p.write("plain/main.go", `package main

import (
	"conformance/app"

	_ "github.com/stateful-entities/sfc/backends/native/engine"
)

func main() { println(app.Version()) }
`)
	return p
}

func (p *project) write(name, text string) {
	require.NoError(p, os.MkdirAll(filepath.Dir(filepath.Join(p.dir, name)), 0o755))
	require.NoError(p, os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o600))
}

// edit changes a function of app. The text is one that the build cache has never seen.
func (p *project) edit() {
	p.write("app/version.go", fmt.Sprintf("package app\n\nfunc Version() int { return %d }\n", time.Now().UnixNano()))
}

func (p *project) goCommand(dir string, args ...string) string {
	cmd := exec.Command("go", args...)
	cmd.Dir, cmd.Stderr = dir, os.Stderr
	out, err := cmd.Output()
	require.NoError(p, err)
	return string(out)
}

func (p *project) buildComparable() { p.goCommand(p.dir, "build", "-o", "plain.exe", "./plain") }

// run starts `sfc run` for app, and stops it at the end of the benchmark. until waits for the next line of its output that has a prefix. The last
// line of a start begins with "open ".
func (p *project) run(sfc string, flags ...string) (until func(prefix string)) {
	cmd := exec.Command(sfc, append([]string{"run", "--target=native", "--listen", "127.0.0.1:0", "./app"}, flags...)...)
	out, err := cmd.StdoutPipe()
	require.NoError(p, err)
	cmd.Dir, cmd.Stderr = p.dir, cmd.Stdout
	require.NoError(p, cmd.Start())
	p.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait()
	})
	lines := bufio.NewScanner(out)
	return func(prefix string) {
		var seen []string
		for lines.Scan() && !strings.HasPrefix(lines.Text(), "sfc: waiting") {
			if seen = append(seen, lines.Text()); strings.HasPrefix(lines.Text(), prefix) {
				return
			}
		}
		p.Fatalf("no line begins with %q:\n%s", prefix, strings.Join(seen, "\n"))
	}
}
