// This file runs go test, and merges the coverage profiles of its runs.

package gotest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// ToolVerb is the first argument with which the go command runs this executable for -toolexec. The arguments of cover.Tool follow.
const ToolVerb = "toolexec"

// A Runner runs go test several times with the same flags.
type Runner struct {
	*Args
	Stdout, Stderr io.Writer
	profile        []byte // of the runs so far
}

// Run tests packages from the folder dir, with an overlay file unless that is "". It reports whether the tests have passed.
func (r *Runner) Run(ctx context.Context, dir, overlay string, packages []string) (ok bool, err error) {
	temp, err := os.MkdirTemp("", "sfc-test-")
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(temp)) }()
	profile := filepath.Join(temp, "profile")
	flags, err := r.flagsFor(overlay, profile)
	if err != nil {
		return false, err
	}
	cmd := exec.CommandContext(ctx, "go", slices.Concat([]string{"test"}, flags, packages, r.rest)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, r.Stdout, r.Stderr
	cmd.Env = append(cmd.Environ(), "GOFLAGS="+join(r.defaults))
	err = cmd.Run()
	if _, failed := errors.AsType[*exec.ExitError](err); err != nil && !failed {
		return false, err
	}
	return err == nil, r.addProfile(profile)
}

// flagsFor returns the flags of one run, which writes its coverage to the file profile.
func (r *Runner) flagsFor(overlay, profile string) (flags []string, err error) {
	for _, f := range r.flags {
		if f.name != "C" { // the caller changes the folder
			flags = append(flags, f.String())
		}
	}
	if r.Has("coverprofile") {
		flags = append(flags, "-coverprofile="+profile)
	}
	if overlay == "" {
		return flags, nil
	}
	flags = append(flags, "-vet=off", "-overlay="+overlay) // vet would look for the files of the overlay on disk
	if !r.Has(coverage...) {
		return flags, nil
	}
	self, err := os.Executable()
	return append(flags, "-toolexec="+strings.Join([]string{quote(self), ToolVerb, quote(overlay), r.Value("toolexec")}, " ")), err
}

// addProfile adds a coverage profile, if it exists, to the one that the user has asked for.
func (r *Runner) addProfile(file string) error {
	text, err := os.ReadFile(file)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	if len(r.profile) > 0 {
		_, text, _ = bytes.Cut(text, []byte("\n")) // the mode
	}
	r.profile = append(r.profile, text...)
	to := r.Value("coverprofile")
	if !filepath.IsAbs(to) {
		to = filepath.Join(r.Value("outputdir"), to)
	}
	return os.WriteFile(to, r.profile, 0o644)
}

// Report prints the output of something that go test has not run. With -json, that becomes the events of a package with the given name.
func (r *Runner) Report(name, output string, ok bool) error {
	if !r.Has("json") {
		_, err := io.WriteString(r.Stdout, output)
		return err
	}
	type event struct {
		Action, Package string
		Output          string `json:",omitempty"`
	}
	e := json.NewEncoder(r.Stdout)
	err := e.Encode(event{"start", name, ""})
	for line := range strings.Lines(output) {
		err = errors.Join(err, e.Encode(event{"output", name, line}))
	}
	return errors.Join(err, e.Encode(event{map[bool]string{true: "pass", false: "fail"}[ok], name, ""}))
}
