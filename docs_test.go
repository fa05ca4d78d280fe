// This file runs every command that the documents show, and compares its output with the output in the document.

package sfc_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/sample"
)

// TestDocumentsTellTheTruth runs the ```console blocks of all documents. A line `$ command` is followed by its output (stdout and stderr). All
// commands of one file run in order in one shell, as if they were pasted into it. A command that ends in ` &` runs in the background; the
// document has its output up to the line with `listening on`. A line `...` stands for any lines.
//
// A block that begins with ```LANGUAGE file=NAME is written to that file. One that begins with ```console engines needs the real engines.
func TestDocumentsTellTheTruth(t *testing.T) {
	sample.Slow(t, "it builds and starts the programs of the documents, for minutes")
	bin := t.TempDir()
	for _, name := range projectFiles(t, ".md") {
		if steps := sessions(read(t, name), false); len(steps) > 0 {
			t.Run(name, func(t *testing.T) { runDocument(t, bin, steps) })
		}
	}
}

func TestTutorialOnFlink(t *testing.T) {
	sample.With(t, sample.Engines)
	runDocument(t, t.TempDir(), sessions(read(t, "docs/tutorial.md"), true))
}

// runDocument runs the steps of a document, with sfc installed in the folder bin.
func runDocument(t *testing.T, bin string, steps []step) {
	s := newSession(t, bin)
	defer s.stop()
	s.run(step{command: "go install ./cmd/sfc"})
	for _, step := range steps {
		s.run(step)
	}
}

// step is one command of a document.
type step struct {
	line    int
	command string
	want    []string
}

// sessions returns the steps of a document, with those that need the real engines if engines is set.
func sessions(text string, engines bool) []step {
	var out []step
	inside, file := false, false
	for i, line := range strings.Split(text, "\n") {
		switch {
		case strings.HasPrefix(line, "```"):
			if file {
				out[len(out)-1].command += "\nEND"
			}
			inside = line == "```console" || line == "```console engines" && engines
			var name string
			if _, name, file = strings.Cut(line, " file="); file {
				out = append(out, step{line: i + 1, command: "cat > " + name + " <<'END'"})
			}
		case file:
			out[len(out)-1].command += "\n" + line
		case inside && strings.HasPrefix(line, "$ "):
			out = append(out, step{line: i + 1, command: strings.TrimPrefix(line, "$ ")})
		case inside && len(out) > 0:
			out[len(out)-1].want = append(out[len(out)-1].want, line)
		}
	}
	return out
}

// A session is a shell. It uses a free port and a new folder in place of the port 8484 and the folder /tmp, which the documents show.
type session struct {
	t     *testing.T
	port  string
	tmp   string
	dir   string // for the output of the commands
	shell *exec.Cmd
	in    io.WriteCloser
	done  *bufio.Reader // a line after each command
}

func newSession(t *testing.T, bin string) *session {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	_, port, err := net.SplitHostPort(l.Addr().String())
	require.NoError(t, err)
	require.NoError(t, l.Close())
	s := &session{t: t, port: port, tmp: t.TempDir(), dir: t.TempDir(), shell: exec.Command("bash", "--norc", "--noprofile")}
	s.shell.Env = append(os.Environ(), "GOFLAGS="+os.Getenv("GOFLAGS")+" -ldflags=-w", // debug information takes half of the linker's time
		"GOBIN="+bin, "PATH="+bin+":"+os.Getenv("PATH"),
		"SFC_LISTEN=127.0.0.1:"+port, "SFC_ENDPOINT=http://127.0.0.1:"+port, "NO_COLOR=1", "TMPDIR="+t.TempDir())
	s.shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	s.in, err = s.shell.StdinPipe()
	require.NoError(t, err)
	out, err := s.shell.StdoutPipe()
	require.NoError(t, err)
	s.done = bufio.NewReader(out)
	require.NoError(t, s.shell.Start())
	return s
}

func (s *session) run(st step) {
	file := filepath.Join(s.dir, fmt.Sprint(st.line))
	_, err := fmt.Fprintf(s.in, "{ %s\n} > '%s' 2>&1 < /dev/null\necho done\n", strings.NewReplacer("8484", s.port, "/tmp/", s.tmp+"/").Replace(st.command), file)
	require.NoError(s.t, err)
	_, err = s.done.ReadString('\n')
	require.NoError(s.t, err, "line %d: %s: it ends the shell", st.line, st.command)
	text, err := os.ReadFile(file)
	require.NoError(s.t, err)
	if strings.HasSuffix(st.command, " &") {
		text = s.listening(st, file)
	}
	s.compare(st, string(text))
}

// started matches the output of a server up to its address. What it logs later depends on timing.
var started = regexp.MustCompile(`(?s)^.*?listening on [^\n]*\n(open [^\n]*\n)?`)

// listening waits until a server listens, and returns its output up to then. It waits up to ten minutes, since the server may
// have to be built first.
func (s *session) listening(st step, file string) []byte {
	for deadline := time.Now().Add(10 * time.Minute); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		text, err := os.ReadFile(file)
		require.NoError(s.t, err)
		if text = started.Find(text); text != nil {
			return text
		}
	}
	s.t.Fatalf("line %d: %s: does not listen", st.line, st.command)
	return nil
}

// stop ends the shell and all programs that still run in it.
func (s *session) stop() {
	_ = syscall.Kill(-s.shell.Process.Pid, syscall.SIGTERM)
	_ = s.in.Close()
	_ = s.shell.Wait()
}

// times matches output that differs from run to run: durations, and "(cached)" in the output of go test.
var times = regexp.MustCompile(`\b[0-9.]+m?s\b|\(cached\)`)

func (s *session) compare(st step, out string) {
	norm := func(text string) []string {
		text = times.ReplaceAllString(strings.NewReplacer(":"+s.port, ":8484", s.tmp+"/", "/tmp/").Replace(text), "TIME")
		lines := strings.Split(strings.TrimRight(text, "\n"), "\n")
		for i := range lines {
			lines[i] = strings.TrimRight(lines[i], " \t")
		}
		return lines
	}
	want, got := norm(strings.Join(st.want, "\n")), norm(out)
	if !matches(want, got) {
		s.t.Errorf("line %d: $ %s\nthe document says:\n%s\nit prints:\n%s", st.line, st.command, strings.Join(want, "\n"), strings.Join(got, "\n"))
	}
}

// matches compares lines; `...` stands for any number of lines.
func matches(want, got []string) bool {
	if len(want) == 0 {
		return len(got) == 0
	}
	if want[0] == "..." {
		for i := 0; i <= len(got); i++ {
			if matches(want[1:], got[i:]) {
				return true
			}
		}
		return false
	}
	return len(got) > 0 && want[0] == got[0] && matches(want[1:], got[1:])
}

func TestMatches(t *testing.T) {
	require.True(t, matches([]string{"a", "...", "c"}, []string{"a", "b", "b", "c"}))
	require.True(t, matches([]string{"..."}, nil))
	require.False(t, matches([]string{"a", "..."}, []string{"b"}))
	require.False(t, matches([]string{"a"}, []string{"a", "b"}))
}

// TestExamplesInDocumentsCompile checks that the compiler accepts every Go example in docs/language.md that declares an entity.
func TestExamplesInDocumentsCompile(t *testing.T) {
	text, err := os.ReadFile("docs/language.md")
	require.NoError(t, err)
	found := 0
	for _, block := range goBlock.FindAllStringSubmatch(string(text), -1) {
		source := block[1]
		if !strings.Contains(source, "//sfc:entity") {
			continue
		}
		found++
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(dir+"/go.mod", []byte("module example.com/example\n\ngo 1.26\n"), 0o600))
		require.NoError(t, os.WriteFile(dir+"/example.go", []byte(source), 0o600))
		_, err := frontend.Compile(frontend.Options{Dir: dir, Pattern: "."})
		require.NoError(t, err, source)
	}
	require.Positive(t, found)
}

var goBlock = regexp.MustCompile("(?s)```go\n(.*?)```")
