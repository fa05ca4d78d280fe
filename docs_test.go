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
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/frontend"
	sources "github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// TestDocumentsTellTheTruth runs the ```console blocks of all documents. A line `$ command` is followed by its output (stdout and stderr). All
// commands of one file run in order in one shell, as if they were pasted into it. A line `...` stands for any lines. A command must exit with
// status 0, or with another if it ends in `  # fails`. A server runs in the background, also without ` &`; the document has its output up to
// the line with `listening on`.
//
// A block that begins with ```LANGUAGE file=NAME is written to that file, and one with append=NAME is added to it. One that begins with
// ```console engines needs the real engines.
func TestDocumentsTellTheTruth(t *testing.T) {
	sample.Slow(t, "it builds and starts the programs of the documents, for minutes")
	bin := t.TempDir()
	t.Run("path", func(t *testing.T) { runDocument(t, bin, sessions(readPath(t), false)) })
	for _, name := range projectFiles(t, ".md") {
		if steps := sessions(read(t, name), false); len(steps) > 0 && name != "README.md" && !slices.Contains(newcomersPath, name) {
			t.Run(name, func(t *testing.T) { runDocument(t, bin, steps) })
		}
	}
}

// newcomersPath has the pages that continue each other, in one module and one shell.
var newcomersPath = []string{"docs/guides/tutorial.md", "docs/guides/workflows.md", "docs/guides/services.md", "docs/guides/production.md"}

func readPath(t *testing.T) (text string) {
	for _, name := range newcomersPath {
		text += read(t, name)
	}
	return text
}

func TestThePathIsShort(t *testing.T) {
	require.Less(t, len(strings.Fields(readPath(t))), 5000)
}

// TestDocumentsTellTheTruthFromTheStart runs the README, whose reader has not installed sfc yet.
func TestDocumentsTellTheTruthFromTheStart(t *testing.T) {
	sample.Slow(t, "it builds sfc and an example")
	own, err := sources.Find(".")
	require.NoError(t, err)
	sources.Changed(sources.Sources(own.Dir)) // lets Go's test cache notice the packages that only the commands use
	s := newSession(t, t.TempDir())
	defer s.stop()
	for _, step := range sessions(read(t, "README.md"), false) {
		require.NoError(t, s.run(step))
	}
}

func TestCIRunsTheTestCommandOfTheREADME(t *testing.T) {
	command := regexp.MustCompile("tests with `(.*?)`").FindStringSubmatch(read(t, "README.md"))
	require.NotNil(t, command)
	require.Contains(t, read(t, ".ci/run"), "\n  "+command[1]+"\n")
}

func TestWrongCommandsAreNoticed(t *testing.T) {
	for block, want := range map[string]string{
		"$ true":                              "",
		"$ false  # fails":                    "",
		"$ yes | head -n 1\ny":                "",
		"$ false\n...":                        "exits with status 1",
		"$ false | cat\n...":                  "exits with status 1",
		"$ true  # fails":                     "exits with status 0",
		"$ echo a\nb":                         "it prints:\na",
		"$ echo no such flag &\n...":          "ends before it listens:\nno such flag",
		"$ echo no such flag\nlistening on x": "ends before it listens:\nno such flag",
	} {
		s := newSession(t, t.TempDir())
		err := s.run(sessions("```console\n"+block+"\n```", false)[0])
		s.stop()
		if want == "" {
			require.NoError(t, err)
		} else {
			require.ErrorContains(t, err, want, block)
		}
	}
}

func TestTutorialOnFlink(t *testing.T) {
	sample.With(t, sample.Engines)
	runDocument(t, t.TempDir(), sessions(read(t, "docs/guides/flink.md"), true))
}

func TestReplicationOnKafka(t *testing.T) {
	sample.With(t, sample.Engines)
	runDocument(t, t.TempDir(), sessions(read(t, "docs/operations/replication.md"), true))
}

// runDocument runs the steps of a document, with sfc installed in the folder bin.
func runDocument(t *testing.T, bin string, steps []step) {
	s := newSession(t, bin)
	defer s.stop()
	require.NoError(t, s.run(step{command: "go install ./cmd/sfc"}))
	for _, step := range steps {
		assert.NoError(t, s.run(step))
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
			file = false
			for word, command := range map[string]string{" file=": "cat > ", " append=": "cat >> "} {
				if _, name, found := strings.Cut(line, word); found {
					out, file = append(out, step{line: i + 1, command: command + name + " <<'END'"}), true
				}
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
	done  *bufio.Reader // the exit status of each command
}

func newSession(t *testing.T, bin string) *session {
	_, port, err := net.SplitHostPort(sample.Address(t))
	require.NoError(t, err)
	s := &session{t: t, port: port, tmp: t.TempDir(), dir: t.TempDir(), shell: exec.Command("bash", "--norc", "--noprofile", "-o", "pipefail")}
	s.shell.Env = append(os.Environ(), "GOFLAGS="+os.Getenv("GOFLAGS")+" -ldflags=-w", // debug information takes half of the linker's time
		"GOBIN="+bin, "PATH="+bin+":"+os.Getenv("PATH"),
		"SFC_LISTEN=127.0.0.1:"+port, "SFC_ENDPOINT=http://127.0.0.1:"+port, "NO_COLOR=1", "SFC_PROGRESS=off", "TMPDIR="+t.TempDir())
	s.shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	s.in, err = s.shell.StdinPipe()
	require.NoError(t, err)
	out, err := s.shell.StdoutPipe()
	require.NoError(t, err)
	s.done = bufio.NewReader(out)
	require.NoError(t, s.shell.Start())
	return s
}

// run runs a step, and returns an error if its exit status or its output differs from the document.
func (s *session) run(st step) error {
	file := filepath.Join(s.dir, fmt.Sprint(st.line))
	command, server := strings.CutSuffix(strings.NewReplacer("8484", s.port, "/tmp/", s.tmp+"/").Replace(st.command), " &")
	if server = server || started.MatchString(strings.Join(st.want, "\n")+"\n"); server {
		command += " &"
	}
	status := s.send(command, file)
	text := read(s.t, file)
	if server {
		var err error
		if text, err = s.listening(file); err != nil {
			return fmt.Errorf("line %d: $ %s\n%w", st.line, st.command, err)
		}
	}
	const brokenPipe = 128 + int(syscall.SIGPIPE) // as before `| head`
	if failed := status != 0 && status != brokenPipe; failed != strings.HasSuffix(st.command, "  # fails") {
		return fmt.Errorf("line %d: $ %s\nit exits with status %d:\n%s", st.line, st.command, status, text)
	}
	return s.compare(st, text)
}

// send runs a command with its output in a file, and returns its exit status.
func (s *session) send(command, file string) (status int) {
	_, err := fmt.Fprintf(s.in, "{ %s\n} > '%s' 2>&1 < /dev/null\necho $?\n", command, file)
	require.NoError(s.t, err)
	_, err = fmt.Fscanln(s.done, &status)
	require.NoError(s.t, err, "%s: it ends the shell", command)
	return status
}

// started matches the output of a server up to its address. What it logs later depends on timing.
var started = regexp.MustCompile(`(?s)^.*?listening on [^\n]*\n(open [^\n]*\n)?`)

// listening waits until a server listens, and returns its output up to then. It waits up to ten minutes, since the server may
// have to be built first.
func (s *session) listening(file string) (string, error) {
	for deadline := time.Now().Add(10 * time.Minute); ; time.Sleep(50 * time.Millisecond) {
		ended := s.send("kill -0 $!", os.DevNull) != 0
		switch text := read(s.t, file); {
		case started.MatchString(text):
			return started.FindString(text), nil
		case ended:
			return "", fmt.Errorf("it ends before it listens:\n%s", text)
		case time.Now().After(deadline):
			return "", fmt.Errorf("it does not listen:\n%s", text)
		}
	}
}

// stop ends the shell and all programs that still run in it.
func (s *session) stop() {
	_ = syscall.Kill(-s.shell.Process.Pid, syscall.SIGTERM)
	_ = s.in.Close()
	_ = s.shell.Wait()
	// The next document may use the same data folder. The wait is bounded, because a process that nobody reaps stays in its group.
	for deadline := time.Now().Add(10 * time.Second); syscall.Kill(-s.shell.Process.Pid, 0) == nil && time.Now().Before(deadline); {
		time.Sleep(10 * time.Millisecond)
	}
}

// times matches output that differs from run to run: durations, and "(cached)" in the output of go test.
var times = regexp.MustCompile(`\b[0-9.]+m?s\b|\(cached\)`)

func (s *session) compare(st step, out string) error {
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
		return fmt.Errorf("line %d: $ %s\nthe document says:\n%s\nit prints:\n%s", st.line, st.command, strings.Join(want, "\n"), strings.Join(got, "\n"))
	}
	return nil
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

// TestExamplesInDocumentsCompile checks that the compiler accepts every Go example in docs/reference/language.md that declares an entity.
func TestExamplesInDocumentsCompile(t *testing.T) {
	text, err := os.ReadFile("docs/reference/language.md")
	require.NoError(t, err)
	found := 0
	for _, block := range goBlock.FindAllStringSubmatch(string(text), -1) {
		source := block[1]
		if !strings.Contains(source, "//sfc:entity") {
			continue
		}
		found++
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(dir+"/go.mod", []byte("module example.com/example\n\ngo 1.27\n"), 0o600))
		require.NoError(t, os.WriteFile(dir+"/example.go", []byte(source), 0o600))
		_, err := frontend.Compile(frontend.Options{Dir: dir, Pattern: "."})
		require.NoError(t, err, source)
	}
	require.Positive(t, found)
}

var goBlock = regexp.MustCompile("(?s)```go\n(.*?)```")
