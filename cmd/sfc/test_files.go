// This file plays the scripts of programs that are IR files or Python files.

package main

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/cmd/sfc/internal/gotest"
	"github.com/stateful-entities/sfc/internal/compile/diag"
)

// testFile runs the script that is in the same folder as file, and reports whether all answers are
// as expected. The script of wallet.yaml is wallet.txt if that exists, and otherwise calls.txt.
func testFile(c *cli.Context, r *gotest.Runner, file string) (bool, error) {
	s, err := load(c.Context, file, nil)
	if err != nil {
		return false, err
	}
	if len(s.warnings) > 0 {
		writeFindings(s.warnings, diag.Plain, c.App.Writer, c.App.ErrWriter)
	}
	own := strings.TrimSuffix(file, filepath.Ext(file)) + ".txt"
	script := filepath.Join(filepath.Dir(file), "calls.txt")
	switch {
	case exists(own):
		script = own
	case !exists(script):
		return false, fmt.Errorf("%q has no script to play: write its requests into %q", file, script)
	}
	var output strings.Builder
	ok, err := testCalls(c, s, script, &output)
	if err != nil {
		return false, err
	}
	return ok, r.Report(script, output.String(), ok)
}
