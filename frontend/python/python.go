// Package python runs the frontend for the paper's Python subset. That frontend is written in
// Python, in the folder compiler, and its only result is the text of an IR file.
package python

import (
	"bytes"
	"context"
	"embed"
	"encoding/json"
	"errors"
	"os"
	"os/exec"

	"github.com/stateful-entities/sfc/internal/base/scratch"
	"github.com/stateful-entities/sfc/internal/compile/diag"
)

//go:embed compiler/*.py compiler/prelude/*.py
var compiler embed.FS

// start is the Python script that runs the compiler from the folder in its first argument. Every
// version of Python can parse the script, so that an old interpreter reports its version instead of
// a syntax error.
const start = `import sys
if sys.version_info < (3, 15):
    sys.stderr.write("it is version %d.%d" % sys.version_info[:2])
    sys.exit(3)
sys.path.insert(0, sys.argv[1])
from compiler.main import main
sys.exit(main(sys.argv[2]))`

// tooOld is the exit code of the script start if the interpreter is too old.
const tooOld = 3

// Compile compiles the program whose main module is in the given file, and returns its IR in JSON.
// It runs the interpreter that the variable SFC_PYTHON names, or else python3. It does not run the
// program. If the program is refused, the error is a [diag.List].
func Compile(ctx context.Context, file string) (ir []byte, warnings diag.List, err error) {
	interpreter, err := find()
	if err != nil {
		return nil, nil, needsPython(file, err.Error())
	}
	temp, err := scratch.New("", "sfc-python-")
	if err != nil {
		return nil, nil, err
	}
	defer func() { err = join(err, temp.Remove()) }()
	if err := os.CopyFS(temp.Path, compiler); err != nil {
		return nil, nil, err
	}
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, interpreter, "-I", "-S", "-B", "-c", start, temp.Path, file)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	runErr := cmd.Run()
	var found diag.List
	switch {
	case ctx.Err() != nil:
		return nil, nil, ctx.Err()
	case cmd.ProcessState.ExitCode() == tooOld:
		return nil, nil, needsPython(file, interpreter+": "+stderr.String())
	case json.Unmarshal(stderr.Bytes(), &found) != nil:
		const text = "the frontend for Python has failed with %s: %v\n%s"
		return nil, nil, diag.List{diag.New("SF9001", diag.Position{File: file}, text, interpreter, runErr, &stderr)}
	case found.Refused():
		return nil, nil, found
	}
	return stdout.Bytes(), found, nil
}

// join is like [errors.Join], but returns err itself if other is nil, so that err keeps its type.
func join(err, other error) error {
	if other == nil {
		return err
	}
	return errors.Join(err, other)
}

// find returns the path of the interpreter.
func find() (string, error) {
	if name := os.Getenv("SFC_PYTHON"); name != "" {
		return exec.LookPath(name)
	}
	for _, name := range []string{"python3", "python"} {
		if path, err := exec.LookPath(name); err == nil {
			return path, nil
		}
	}
	return "", errors.New("there is no python3 in PATH")
}

func needsPython(file, problem string) error {
	return diag.List{diag.New("SF1700", diag.Position{}, "compiling %q needs Python 3.15 or later: %s", file, problem)}
}
