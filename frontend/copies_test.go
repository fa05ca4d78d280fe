// This file tests the analysis of copies with programs that are known to behave unlike plain Go, and with programs that
// are known not to.

package frontend

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/diag"
)

// Each program under alias/testdata/differ gives other answers, or other final states, when arguments and results are
// copied: its calls.txt shows it. It must be refused, by the analysis or because a call cannot carry what it needs.
func TestProgramsThatDifferAreRefused(t *testing.T) {
	t.Parallel()
	caught := 0
	for name, err := range compileAll(t, "alias/testdata/differ") {
		if err == nil {
			t.Errorf("%s: accepted, but copying shows", name)
			continue
		}
		for _, d := range diag.Of(err) {
			if strings.HasPrefix(d.Code, "SF14") {
				caught++
				break
			}
			if !strings.HasPrefix(d.Code, "SF15") {
				t.Errorf("%s: refused for another reason: %v", name, d)
			}
		}
	}
	require.GreaterOrEqual(t, caught, 45, "too few are refused by the analysis itself")
}

// Each program under alias/testdata/same gives the same answers and states with sharing and with copying.
func TestProgramsThatAgreeAreAccepted(t *testing.T) {
	t.Parallel()
	for name, err := range compileAll(t, "alias/testdata/same") {
		if err == nil {
			continue
		}
		for _, d := range diag.Of(err) {
			if !strings.HasPrefix(d.Code, "SF15") {
				t.Errorf("%s: %v", name, err)
				break
			}
		}
	}
}

// compileAll compiles each archive of a folder. It returns the errors by the names of the archives, and nil for those that are accepted.
func compileAll(t *testing.T, folder string) map[string]error {
	t.Helper()
	archives, err := filepath.Glob(filepath.Join(folder, "*.txtar"))
	require.NoError(t, err)
	require.NotEmpty(t, archives)
	files, errs := map[string]string{}, map[string]error{}
	for _, file := range archives {
		a, err := txtar.ParseFile(file)
		require.NoError(t, err)
		name := strings.TrimSuffix(filepath.Base(file), ".txtar")
		addFiles(files, name+"/", a)
		errs[name] = nil
	}
	m := newTestModule(t, files)
	for name := range errs {
		_, errs[name] = m.result(t, name)
	}
	return errs
}
