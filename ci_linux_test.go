// This file checks that .ci/run and .ci/soak cover the project's tests and folders.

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

// listing returns what .ci/soak --list prints.
func listing(t *testing.T) string {
	sample.Builds(t)
	cmd := script(t, ".ci/soak", "--list")
	if listed == nil {
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
		listed = out
	}
	return string(listed)
}

// listed has the result of listing once a test has needed it.
var listed []byte

// TestEveryTestIsRun checks that exactly one job of the soak selects each test, with all its cases, and that nothing but the package sample
// can skip it there. A job in which a test is skipped fails.
func TestEveryTestIsRun(t *testing.T) {
	out := listing(t)
	jobs := regexp.MustCompile(`(?m) SFC_ALL=1 .* go test .* (\./\S*)(?: (-run|-skip) '(\S+)')?$`).FindAllStringSubmatch(out, -1)
	harmless := []string{`"no program matches -cases"`, `"this Go distribution has no folder test: set SFC_GO_TESTS to the folder of another"`}
	skips, tests := regexp.MustCompile(`\bt\.Skip\w*\((.*)\)`), regexp.MustCompile(`(?m)^func ((?:Test|Fuzz|Example)\w*)\(`)
	for _, file := range projectFiles(t, "_test.go") {
		dir, text := path.Dir(file), read(t, file)
		if script, ok := otherModules[dir]; ok {
			assert.Contains(t, read(t, script), "\nexec go test ./...\n")
			continue
		}
		if strings.HasPrefix(dir, "examples/oms/") {
			assert.Contains(t, out, " go test -C examples/oms -count=1 ./...\n")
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

// TestRaceStageHasTheConcurrentTests checks the packages of the slow tests that the soak runs with the race detector.
func TestRaceStageHasTheConcurrentTests(t *testing.T) {
	lists := regexp.MustCompile(`local sequential='(.*)'\s+local spawning='(.*)'`).FindStringSubmatch(read(t, ".ci/lib.sh"))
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
	for _, name := range append([]string{".ci/owners", "scripts/testplan/main.go", "scripts/testplan/find.go"}, soakScripts...) {
		read(t, name)
	}
	return exec.CommandContext(t.Context(), "bash", args...)
}

// TestOwnersAreUpToDate checks that .ci/owners names only folders and jobs that exist, and that
// each source file is among the owners of some job.
func TestOwnersAreUpToDate(t *testing.T) {
	var names string
	owners := map[string]bool{}
	for _, job := range regexp.MustCompile(`(?m) (\S+)\n    owners: (.+)$`).FindAllStringSubmatch(listing(t), -1) {
		names += job[1] + "\n"
		for _, owner := range strings.Fields(job[2]) {
			owners[owner] = true
		}
	}
	toRegexp := strings.NewReplacer(".", `\.`, "*", ".*", "[!", "[^")
	for line := range strings.Lines(read(t, ".ci/owners")) {
		words := strings.Fields(line)
		switch {
		case len(words) == 0 || words[0] == "#":
		case line[0] == ' ':
			pattern := regexp.MustCompile("(?m)^" + toRegexp.Replace(words[0]) + "$")
			assert.True(t, pattern.MatchString(names), "no job matches %q", words[0])
			assert.Equal(t, "  "+words[0]+"\n", line, "want two spaces and one pattern")
		default:
			for _, owner := range words {
				files, err := filepath.Glob(owner)
				require.NoError(t, err)
				assert.NotEmpty(t, files, "the owner %q does not exist", owner)
			}
		}
	}
	for _, file := range projectFiles(t, ".go") {
		owned := owners[strings.TrimPrefix(path.Dir(file)+"/*", "./")]
		for name := file; name != "."; name = path.Dir(name) {
			owned = owned || owners[name]
		}
		assert.True(t, owned, "%s owns no job: add its folder to .ci/owners", file)
	}
}

// TestCINamesTestsThatExist notices a renamed test, which a pattern with several names would hide.
func TestCINamesTestsThatExist(t *testing.T) {
	var sources strings.Builder
	for _, file := range projectFiles(t, "_test.go") {
		sources.WriteString(read(t, file))
	}
	names := regexp.MustCompile(`\bTest[A-Z]\w+`).FindAllString(read(t, ".ci/run"), -1)
	require.NotEmpty(t, names)
	for _, name := range names {
		assert.True(t, strings.Contains(sources.String(), "\nfunc "+name+"("), "there is no test %s", name)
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
