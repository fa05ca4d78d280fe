// This file tests .ci/soak and what it shares with .ci/run.

package sfc_test

import (
	"fmt"
	"go/build"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// otherModules has, for each folder with tests outside of this module, the script that runs them.
var otherModules = map[string]string{"examples/embedded": "cmd/sfc/testdata/script/builds/embedded.txtar"}

// TestEveryTestIsRun checks that exactly one job of the soak selects each test, with all its cases, and that nothing but the package sample
// can skip it there. A job in which a test is skipped fails.
func TestEveryTestIsRun(t *testing.T) {
	sample.Builds(t)
	out, err := script(t, ".ci/soak", "--list", "faults", "tests").CombinedOutput()
	require.NoError(t, err, "%s", out)
	jobs := regexp.MustCompile(`(?m) SFC_ALL=1 .* go test .* (\./\S*)(?: (-run|-skip) '(\S+)')?$`).FindAllStringSubmatch(string(out), -1)
	harmless := []string{`"no program matches -cases"`, `"this Go distribution has no folder test"`}
	skips, tests := regexp.MustCompile(`\bt\.Skip\w*\((.*)\)`), regexp.MustCompile(`(?m)^func ((?:Test|Fuzz|Example)\w*)\(`)
	for _, file := range projectFiles(t, "_test.go") {
		dir, text := path.Dir(file), read(t, file)
		if script, ok := otherModules[dir]; ok {
			assert.Contains(t, read(t, script), "\nexec go test ./...\n")
			continue
		}
		if strings.HasPrefix(dir, "examples/oms/") {
			assert.Contains(t, read(t, ".ci/run"), " go test -C examples/oms ./...\n")
			continue
		}
		built, err := build.Default.MatchFile(dir, path.Base(file))
		require.NoError(t, err)
		assert.True(t, built, "%s is not built on Linux", file)
		for _, skip := range skips.FindAllStringSubmatch(text, -1) {
			assert.Contains(t, harmless, skip[1], "%s: skip tests with the package sample", file)
		}
		for _, test := range tests.FindAllStringSubmatch(text, -1) {
			its := slices.DeleteFunc(slices.Clone(jobs), func(job []string) bool {
				return path.Clean(job[1]) != dir || regexp.MustCompile(job[3]).MatchString(test[1]) == (job[2] == "-skip")
			})
			assert.True(t, len(its) == 1 || test[1] == "TestMain", "%s: %d jobs run %s", file, len(its), test[1])
		}
	}
}

// TestRaceStageHasTheConcurrentTests checks the packages of those tests that the stage long leaves to the stage race.
func TestRaceStageHasTheConcurrentTests(t *testing.T) {
	lists := regexp.MustCompile(`local sequential='(.*)'\s+local spawning='(.*)'`).FindStringSubmatch(read(t, ".ci/run"))
	require.NotNil(t, lists)
	concurrent := regexp.MustCompile(`\tsample\.SlowAndConcurrent\(`)
	for _, file := range projectFiles(t, "_test.go") {
		if concurrent.MatchString(read(t, file)) {
			assert.NotRegexp(t, "/("+lists[1]+"|"+lists[2]+")$", path.Join("/sfc", path.Dir(file)))
		}
	}
}

// script returns a command that runs bash. It reads the scripts, so that Go's test cache notices their changes.
func script(t *testing.T, args ...string) *exec.Cmd {
	for _, name := range []string{".ci/soak", ".ci/lib.sh", "scripts/testplan/main.go", "scripts/testplan/find.go"} {
		read(t, name)
	}
	return exec.CommandContext(t.Context(), "bash", args...)
}

// fakeGo stands for the go command in a module with the packages good and other. The tests of other run $OTHER.
const fakeGo = `#!/bin/sh
case "$*" in
'run ./scripts/testplan '*) printf 'good ./good\nother ./other\n' ;;
test*./other) eval "$OTHER" ;;
esac
`

func TestSoakFails(t *testing.T) {
	bin := t.TempDir()
	for _, name := range []string{"go", "git", "npm", "python3", "curl", "gcc", "openssl", "pgrep", "nginx", "dlv", "chromium"} {
		require.NoError(t, os.WriteFile(filepath.Join(bin, name), []byte(fakeGo), 0o700))
	}
	soak := func(other string, args ...string) (string, error) {
		cmd := script(t, append([]string{".ci/soak", "tests", "--out", t.TempDir()}, args...)...)
		cmd.Env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"), "OTHER="+other)
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	out, err := soak("true")
	require.NoError(t, err, out)
	require.Contains(t, out, "2 jobs passed")
	for _, c := range []struct{ other, flags, want string }{
		{"exit 1", "", "FAILED"},
		{"echo '    --- SKIP: TestX/flink'", "", "SKIPPED"},
		{"sleep 1000", "--seed 2 --job-time 1s", "HUNG"},
		{"sleep 1000", "--seed 1 --job-time 2s --time 1s", "HUNG"}, // the seed puts it first, and the time of the stage ends before its own
	} {
		out, err := soak(c.other, strings.Fields(c.flags)...)
		require.Error(t, err, out)
		require.Regexp(t, `(?m)^`+c.want+` .* \./other$`, out)
	}
}

func TestBuildCacheIsBounded(t *testing.T) {
	cache := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(cache, "0a"), 0o700))
	files := []string{"0a/new-d", "0a/recent-d", "0a/old-d", "README"}
	for age, name := range files {
		name = filepath.Join(cache, name)
		require.NoError(t, os.WriteFile(name, make([]byte, 400<<10), 0o600))
		require.NoError(t, os.Chtimes(name, time.Time{}, time.Now().AddDate(0, 0, -age)))
	}
	out, err := script(t, "-c", fmt.Sprintf("export GOCACHE=%q SFC_CACHE_MB=1; . .ci/lib.sh; trim_cache", cache)).CombinedOutput()
	require.NoError(t, err, "%s", out)
	for _, name := range files {
		_, err := os.Stat(filepath.Join(cache, name))
		assert.Equal(t, name == "0a/old-d", os.IsNotExist(err), name)
	}
}

func TestWorkflowRunsEveryStage(t *testing.T) {
	for _, name := range []string{"run", "soak"} {
		var ran []string
		for _, job := range regexp.MustCompile(`"`+name+` (?:--time \w+ )?(.*?)"`).FindAllStringSubmatch(read(t, ".github/workflows/ci.yml"), -1) {
			ran = append(ran, strings.Fields(job[1])...)
		}
		stages := regexp.MustCompile(`stages=\((.*)\)`).FindStringSubmatch(read(t, ".ci/"+name))
		assert.ElementsMatch(t, strings.Fields(stages[1]), ran)
	}
}
