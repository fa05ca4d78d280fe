// This file runs .ci/soak in a small repository, with a script in place of the go command.

package sfc_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var soakScripts = []string{".ci/soak", ".ci/lib.sh", ".ci/ledger.sh"}

// fakeGo stands for the go command in a module with the packages a, b and c. A test notes its
// package in the file $RAN, and then runs the file test.sh of the package.
const fakeGo = `#!/bin/bash
case "$*" in
'run ./scripts/testplan '*) printf '%s\n' 'a ./a' 'b ./b' 'c ./c' ;;
test*) echo "${*: -1}" >>"$RAN" && . "${*: -1}/test.sh" ;;
esac
`

// A soakRepository has the packages a, b and c. The folder lib also owns b and c, and the files
// directly in the folder top also own a.
type soakRepository struct {
	t             *testing.T
	dir, bin, ran string
}

func newSoakRepository(t *testing.T) soakRepository {
	t.Parallel()
	r := soakRepository{t, t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "ran")}
	for _, name := range []string{"go", "npm", "python3", "curl", "gcc", "openssl", "pgrep", "nginx", "dlv", "chromium"} {
		require.NoError(t, os.WriteFile(filepath.Join(r.bin, name), []byte(fakeGo), 0o700))
	}
	for _, name := range append([]string{".gitignore"}, soakScripts...) {
		r.write(name, read(t, name))
	}
	r.write("scripts/python-tools", "#!/bin/sh\necho "+r.bin)
	r.write(".ci/owners", "# comment\nlib\n  tests:[bc]\n\ntop/*\n  tests:a\n")
	for _, name := range []string{"a/test.sh", "b/test.sh", "c/test.sh", "lib/deep/x", "top/x", "top/deep/x"} {
		r.write(name, "true")
	}
	r.git("init")
	r.commit()
	return r
}

func (r soakRepository) write(name, text string) {
	file := filepath.Join(r.dir, name)
	require.NoError(r.t, os.MkdirAll(filepath.Dir(file), 0o700))
	require.NoError(r.t, os.WriteFile(file, []byte(text), 0o700))
}

func (r soakRepository) command(name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(r.t.Context(), name, args...)
	// Variables such as GIT_DIR, which a hook of Git has, would lead to another repository.
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "GIT_") })
	cmd.Env = append(cmd.Env, "PATH="+r.bin+":"+os.Getenv("PATH"), "RAN="+r.ran, "TMPDIR="+r.bin, "GIT_CONFIG_GLOBAL="+os.DevNull)
	cmd.Env = append(cmd.Env, "SFC_GO_TESTS="+r.bin) // so that the soak installs nothing
	cmd.Dir = r.dir
	return cmd
}

func (r soakRepository) git(args ...string) {
	out, err := r.command("git", args...).CombinedOutput()
	require.NoError(r.t, err, "%s", out)
}

func (r soakRepository) commit() {
	r.git("add", "--all")
	r.git("-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "--message=test")
}

// soak returns the command for the stage tests. With its seed, the order of the jobs is a, b, c.
func (r soakRepository) soak(flags string) *exec.Cmd {
	require.NoError(r.t, os.WriteFile(r.ran, nil, 0o600))
	return r.command("bash", append([]string{".ci/soak", "tests", "--seed=3"}, strings.Fields(flags)...)...)
}

// begun returns the packages whose tests the last soak has begun, such as "ab".
func (r soakRepository) begun() string {
	return strings.NewReplacer("./", "", "\n", "").Replace(read(r.t, r.ran))
}

// passes runs a soak that must pass and begin the given jobs. It returns the output.
func (r soakRepository) passes(flags, jobs string) string {
	r.t.Helper()
	out, err := r.soak(flags).CombinedOutput()
	require.NoError(r.t, err, "%s", out)
	require.Equal(r.t, jobs, r.begun(), "%s", out)
	return string(out)
}

// fails is like passes, for a soak that must fail.
func (r soakRepository) fails(flags, jobs string) string {
	r.t.Helper()
	out, err := r.soak(flags).CombinedOutput()
	require.Error(r.t, err, "%s", out)
	require.Equal(r.t, jobs, r.begun(), "%s", out)
	return string(out)
}

func TestSoakFails(t *testing.T) {
	for name, c := range map[string]struct{ test, flags, jobs, want string }{
		"failure":  {"exit 1", "", "abc", "FAILED"},
		"skip":     {"echo '    --- SKIP: TestX/flink'", "", "abc", "SKIPPED"},
		"no tests": {"echo 'ok  a 0.1s [no tests to run]'", "", "abc", "SKIPPED"},
		"hang":     {"sleep 1000", "--changed HEAD --job-time 1s", "a", "HUNG"},
		// The time of the run ends before that of the job, so that the other jobs do not begin.
		"late hang": {"sleep 1000", "--job-time 2s --time 1s", "a", "HUNG"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newSoakRepository(t)
			r.write("a/test.sh", c.test)
			out := r.fails(c.flags, c.jobs)
			assert.Regexp(t, `(?m)^`+c.want+` .* tests:a\n.*\n.* go test .* \./a$`, out)
			assert.Regexp(t, `still due.*\n  tests:a\n`, out)
		})
	}
}

func TestSoakSelectsTheJobsOfChangedOwners(t *testing.T) {
	for name, c := range map[string]struct {
		change func(r soakRepository)
		jobs   string
	}{
		"nothing":          {func(soakRepository) {}, ""},
		"package":          {func(r soakRepository) { r.write("b/test.sh", ":") }, "b"},
		"testdata":         {func(r soakRepository) { r.write("c/testdata/deep/x", "") }, "c"},
		"inner package":    {func(r soakRepository) { r.write("c/inner/x", "") }, ""},
		"folder":           {func(r soakRepository) { r.write("lib/deep/x", "") }, "bc"},
		"untracked file":   {func(r soakRepository) { r.write("lib/new file", "") }, "bc"},
		"ignored file":     {func(r soakRepository) { r.write("lib/x.test", "") }, ""},
		"similar name":     {func(r soakRepository) { r.write("library/x", "") }, ""},
		"file in top":      {func(r soakRepository) { r.write("top/x", "") }, "a"},
		"file below top":   {func(r soakRepository) { r.write("top/deep/x", "") }, ""},
		"removed file":     {func(r soakRepository) { require.NoError(r.t, os.Remove(filepath.Join(r.dir, "top/x"))) }, "a"},
		"moved file":       {func(r soakRepository) { r.git("mv", "top/x", "lib/y") }, "abc"},
		"committed change": {func(r soakRepository) { r.write("top/x", ""); r.commit() }, "a"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newSoakRepository(t)
			r.git("tag", "before")
			r.passes("", "abc")
			c.change(r)
			r.passes("--resume", c.jobs)
			r.passes("--changed before", c.jobs)
			assert.Contains(t, r.passes("--changed before --resume", ""), "none of the selected jobs is due")
		})
	}
}

func TestSoakResumesAfterASignal(t *testing.T) {
	for _, signal := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM} {
		t.Run(signal.String(), func(t *testing.T) {
			r := newSoakRepository(t)
			// The job outlives a soak that is killed, but not this test, which removes the file hang.
			hang := filepath.Join(t.TempDir(), "hang")
			require.NoError(t, os.WriteFile(hang, nil, 0o600))
			r.write("b/test.sh", "while [ -e "+hang+" ]; do sleep 0.05; done")
			var out strings.Builder
			cmd := r.soak("")
			cmd.Stdout = &out
			require.NoError(t, cmd.Start())
			require.Eventually(t, func() bool { return r.begun() == "ab" }, time.Minute, 10*time.Millisecond)
			require.NoError(t, cmd.Process.Signal(signal))
			require.Error(t, cmd.Wait())
			if signal == syscall.SIGTERM {
				assert.Contains(t, out.String(), "2 jobs\n  tests:b\n  tests:c\n")
			}

			require.NoError(t, os.Remove(hang))
			assert.Regexp(t, `(?s)passed \S+ +tests:a.*due +tests:b.*due +tests:c`, r.passes("--list", ""))
			r.passes("--resume", "bc")
			r.passes("--resume", "")
		})
	}
}

func TestFailureAfterAPassIsDue(t *testing.T) {
	r := newSoakRepository(t)
	r.write("b/test.sh", "[ ! -e flaky ]")
	r.passes("", "abc")
	r.write("flaky", "")
	r.fails("", "abc")
	r.fails("--resume", "b")
}

func TestPassDoesNotCountIfOwnersChangeMeanwhile(t *testing.T) {
	r := newSoakRepository(t)
	r.write("b/test.sh", "echo edited >lib/deep/x")
	assert.Contains(t, r.passes("", "abc"), "2 jobs\n  tests:b\n  tests:c\n")
	r.passes("--resume", "bc")
	r.passes("--resume", "")
}

func TestSoakRunsWithoutARepository(t *testing.T) {
	r := newSoakRepository(t)
	require.NoError(t, os.RemoveAll(filepath.Join(r.dir, ".git")))
	r.passes("", "abc")
	r.write("top/x", "")
	r.passes("--resume", "a")
}

func TestSoakRefusesWrongFlags(t *testing.T) {
	r := newSoakRepository(t)
	for flags, want := range map[string]string{
		"--changed nowhere": `--changed is "nowhere": want a commit`,
		"--changed=":        "--changed wants a value",
		"--time 5":          `--time is "5": want a whole number with one unit`,
		"seeds":             "give it --time",
	} {
		assert.Contains(t, r.fails(flags, ""), want)
	}
}
