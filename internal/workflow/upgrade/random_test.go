// This file builds several versions of random programs, as generated code and as plain Go, for the checks in testdata/random.

package upgrade

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner/codegen"
)

const (
	randomModule    = module.Path + "/random" // so that it may import internal packages
	randomProcesses = 12
)

// written has the bodies of processes that the generator cannot make. Versions alternate between the two sides of «…¦…».
var written = []string{
	`err := errOne; time.Sleep(1); if err == errOne && err != errTwo { j.add(0, 0, 1) } }
	var errOne, errTwo = errors.New("one"), errors.New("two")
	var errEither = «errOne¦errTwo»
	func Zlast(j *Job) { go func() { go func() { time.Sleep(1); panic(errEither) }() }()`,
	`var p interface{ next() int } = &counter{}; j.add(0, 0, p.next()); j.add(0, 0, p.next()) }
	type counter struct{ n int }
	func (c «¦*»counter) next() int { c.n++; return c.n`,
	`if mine.card != out.Visa { out.Use() }; j.add(0, mine.n, sum); j.add(0, sum+len(out.Cards), out.Counts[1]) }
	var mine = struct{ card *int; n int }{out.Visa, «1¦2»}
	var sum int
	func init() { for i := range «2¦3» { sum += i }`,
	`x := named[int]{3}; j.add(0, 0, «1¦2»); j.add(0, 0, «len(fmt.Sprint(x))¦x.n») }
	type named[T any] struct{ n T }
	func (named[T]) String() string { return "a long name"`,
	`j.mail(welcome); time.Sleep(1); j.mail(reminder) }
	type template string
	const welcome, reminder template = "«hi¦hello»", "bye"
	func (j *Job) mail(t template) { j.add(0, 0, len(t))`,
}

var sides = regexp.MustCompile(`«(.*?)¦(.*?)»`)

func TestRandomEdits(t *testing.T) {
	sample.Slow(t, "it builds four versions of a program")
	for _, n := range sample.Some([]uint64{0}, 1, 2, 3, 4, 5, 6, 7) {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			g, m := &generator{Rand: sample.Rand(t, n)}, newRandomModule(t, "testdata/random")
			m.writeVersions(g.versions(randomProcesses))
			m.run()
		})
	}
}

// A randomFolder has a command that checks several versions of a program.
type randomFolder struct {
	t   *testing.T
	dir string
}

func (m *randomFolder) write(name, text string) {
	require.NoError(m.t, os.MkdirAll(filepath.Dir(filepath.Join(m.dir, name)), 0o700))
	require.NoError(m.t, os.WriteFile(filepath.Join(m.dir, name), []byte(text), 0o600))
}

func (m *randomFolder) run() {
	exe := filepath.Join(m.t.TempDir(), "random")
	build := func() ([]byte, error) { return module.BuildQuickly(m.t.Context(), m.dir, exe) }
	if strings.Contains(os.Getenv("GOFLAGS"), "-overlay") { // BuildQuickly would replace it with its own
		build = exec.CommandContext(m.t.Context(), "go", "build", "-C", m.dir, "-gcflags=./...=-N -l", "-o", exe).CombinedOutput
	}
	out, err := build()
	require.NoError(m.t, err, "%s", out)
	cmd := exec.CommandContext(m.t.Context(), exe, "-test.v")
	cmd.Dir, cmd.Stdout, cmd.Stderr = m.dir, m.t.Output(), m.t.Output()
	require.NoError(m.t, cmd.Run())
}

func newRandomModule(t *testing.T, command string) *randomFolder {
	m := &randomFolder{t, t.ArtifactDir()} // -artifacts keeps it
	own, err := module.Find(".")
	require.NoError(t, err)
	for name, more := range map[string]string{"go.sum": "", "go.mod": fmt.Sprintf("require %s v0.0.0\nreplace %[1]s => %q\n", module.Path, own.Dir)} {
		text, err := os.ReadFile(filepath.Join(own.Dir, name))
		require.NoError(t, err)
		m.write(name, strings.Replace(string(text), module.Path, randomModule, 1)+more)
	}
	require.NoError(t, os.CopyFS(m.dir, os.DirFS(command)))
	return m
}

func (m *randomFolder) writeVersions(sources []string) {
	starts := ""
	for i := range randomProcesses + len(written) {
		starts += fmt.Sprintf("func() { Start%d(&Job{}) },", i)
	}
	var p *ir.Program
	for v, source := range sources {
		source = strings.Replace(source, "MODULE", randomModule, 1)
		for i, body := range written {
			source += fmt.Sprintf("func Start%d(j *Job) { go run%[1]d(j) }\nfunc run%[1]d(j *Job) { time.Sleep(1); %s }\n", randomProcesses+i, sides.ReplaceAllString(body, fmt.Sprint("$", v%2+1)))
		}
		m.write(eventsFolder(v)+"/events.go", eventsSource(v))
		m.write("p/p.go", source)
		m.write(fmt.Sprintf("plain%d/p.go", v), strings.ReplaceAll(source, "j.N++; fmt.Println", "out.Record")+"type _ fmt.Stringer\nvar Starts = []func(){"+starts+"}\n")
		p = m.generate(v, p, "out")
	}
}

// generate compiles the package p as sfc compile does, into the package of the version v. previous may be nil.
func (m *randomFolder) generate(v int, previous *ir.Program, outside string) *ir.Program {
	t, dir := m.t, m.dir
	build := func(retain []string) (*ir.Program, error) {
		r, err := frontend.Compile(frontend.Options{Dir: dir, Pattern: "./p", Outside: []string{randomModule + "/" + outside}, Previous: previous, Retain: retain})
		if err != nil {
			return nil, err
		}
		return r.Program, nil
	}
	p, err := build(nil)
	if err == nil && previous != nil {
		p, err = Keep(Of(previous), p, build)
	}
	require.NoError(t, err)
	files, err := codegen.Generate(p, codegen.Options{})
	require.NoError(t, err)
	files["ir.json"], err = ir.Encode(p, ir.JSON)
	require.NoError(t, err)
	for name, text := range files {
		m.write(fmt.Sprintf("v%d/%s", v, name), string(text))
	}
	return p
}
