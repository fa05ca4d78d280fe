// This file implements a target by asking its executable.

package external

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"unicode"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/ir"
)

// A Backend is a target that is implemented by a separate executable.
type Backend struct {
	path  string
	about description
}

var _ backends.Backend = (*Backend)(nil)

// nameForm matches the valid names of targets. They are restricted because files and folders are named after targets.
var nameForm = regexp.MustCompile(`^[a-z][a-z0-9-]{0,31}$`)

// Find returns the target with the given name, or nil if no folder in $PATH contains an executable for it. It returns
// an error if the executable does not follow the protocol.
func Find(name string) (*Backend, error) {
	if !nameForm.MatchString(name) {
		return nil, nil
	}
	file, err := exec.LookPath(Prefix + name)
	if err != nil {
		if errors.Is(err, exec.ErrNotFound) {
			return nil, nil
		}
		return nil, broken(name, err) // found only relative to the current folder, which is unsafe
	}
	b := &Backend{path: file}
	if err := describe.ask(file, nil, &b.about); err != nil {
		return nil, broken(name, err)
	}
	if err := b.check(name); err != nil {
		return nil, broken(name, err)
	}
	return b, nil
}

func broken(name string, err error) error {
	return diag.List{diag.New("SF3005", diag.Position{}, "target %s: %v", name, err)}
}

// check returns an error if the executable's description of the target is not valid. For example, it may have another
// name than expected, or an unknown feature.
func (b *Backend) check(name string) error {
	a := &b.about
	if err := spoken(b.path, a.Protocol); err != nil {
		return err
	}
	if a.Name != name {
		return fmt.Errorf("%s calls itself %q", b.path, a.Name)
	}
	if a.Doc == "" || strings.ContainsFunc(a.Doc, unicode.IsControl) {
		return fmt.Errorf("%s describes itself with %q: want one line", b.path, a.Doc)
	}
	for _, f := range a.Features {
		if !backends.AllFeatures().Has(f) {
			return fmt.Errorf("%s promises %q, which is no feature (there are %v)", b.path, f, backends.AllFeatures())
		}
	}
	return nil
}

// Names returns the sorted names of all targets that have an executable in a folder of $PATH.
func Names() []string {
	var names []string
	for _, dir := range filepath.SplitList(os.Getenv("PATH")) {
		entries, err := os.ReadDir(dir)
		if err != nil {
			continue // the path may contain folders that do not exist
		}
		for _, e := range entries {
			file, found := strings.CutPrefix(e.Name(), Prefix)
			if runtime.GOOS == "windows" {
				file = strings.TrimSuffix(file, ".exe")
			}
			if found && nameForm.MatchString(file) {
				names = append(names, file)
			}
		}
	}
	slices.Sort(names)
	names = slices.Compact(names)
	return slices.DeleteFunc(names, func(name string) bool {
		_, err := exec.LookPath(Prefix + name)
		return err != nil // a folder or a file that is not executable
	})
}

// Path returns the path of the executable.
func (b *Backend) Path() string { return b.path }

// Name returns the name of the target.
func (b *Backend) Name() string { return b.about.Name }

// Doc returns the executable's description of the target.
func (b *Backend) Doc() string { return b.about.Doc }

// Features returns the features that the executable declares.
func (b *Backend) Features() backends.Features { return b.about.Features }

// Options returns the options that the executable declares.
func (b *Backend) Options() []string { return b.about.Options }

// Lower runs the executable to generate the bundle. If the target cannot run the program, the error says why.
func (b *Backend) Lower(p *ir.Program, o backends.Options) (*backends.Bundle, error) {
	if len(p.Topics) > 0 && !b.Features().Has(backends.Topics) {
		return nil, diag.List{diag.New("SF3002", diag.Position{}, "target %s has no topics, so it would let clients call %q", b.Name(), p.Topics[0].Function).
			WithHelp("choose another target, or a version of this one that promises the feature %q", backends.Topics)}
	}
	guarded := slices.Clone(p.Webhooks)
	for _, h := range o.Webhooks {
		guarded = append(guarded, h.Function)
	}
	if len(guarded) > 0 && !b.Features().Has(backends.Webhooks) { // it would ignore the field
		return nil, diag.List{diag.New("SF3002", diag.Position{}, "target %s has no webhooks, so it would serve %q without checking signatures", b.Name(), guarded[0]).
			WithHelp("choose another target, or a version of this one that promises the feature %q", backends.Webhooks)}
	}
	text, err := ir.Encode(p, ir.JSON)
	if err != nil {
		return nil, err
	}
	in, err := json.Marshal(request{
		Protocol: Protocol, Program: text, Tool: o.Tool, Limits: o.Limits.OrDefault(), Options: o.Target,
		Module: o.Module, GoMod: string(o.GoMod), GoSum: string(o.GoSum), Library: o.Library, Traces: o.Traces, Webhooks: o.Webhooks,
	})
	if err != nil {
		return nil, err
	}
	var a answer
	if err := lower.ask(b.path, in, &a); err != nil {
		return nil, broken(b.Name(), err)
	}
	if err := spoken(b.path, a.Protocol); err != nil {
		return nil, broken(b.Name(), err)
	}
	if len(a.Problems) > 0 {
		return nil, b.refusal(a.Problems)
	}
	bundle, err := a.bundle()
	if err != nil {
		return nil, broken(b.Name(), fmt.Errorf("`%s lower` %w", b.path, err))
	}
	return bundle, nil
}

// refusal returns an error that contains the problems which the executable has reported. sfc shows them like errors of
// the compiler.
func (b *Backend) refusal(problems []Problem) error {
	var l diag.List
	for _, p := range problems {
		d := diag.New("SF3006", diag.Position{File: p.File, Line: max(p.Line, 0), Col: max(p.Col, 0)}, "target %s: %s", b.Name(), p.Message)
		for _, h := range p.Help {
			d.WithHelp("%s", h)
		}
		l.Add(d)
	}
	return l
}

// bundle returns the files of an answer as a bundle. It returns an error if there are none, or if a file has an invalid
// name.
func (a *answer) bundle() (*backends.Bundle, error) {
	b := &backends.Bundle{Files: map[string][]byte{}}
	for name, text := range a.Files {
		b.Files[name] = []byte(text)
	}
	for name, bytes := range a.Binary {
		if _, twice := b.Files[name]; twice {
			return nil, fmt.Errorf("gives the file %q twice", name)
		}
		b.Files[name] = bytes
	}
	if len(b.Files) == 0 {
		return nil, errors.New("gives neither files nor problems")
	}
	for name := range b.Files {
		if why := badName(name); why != "" {
			return nil, fmt.Errorf("gives a file %q: %s", name, why)
		}
		for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
			if _, file := b.Files[dir]; file {
				return nil, fmt.Errorf("gives the files %q and %q: one cannot be a folder too", dir, name)
			}
		}
	}
	return b, nil
}

// badName returns why a bundle cannot contain a file with this name, or "" if it can.
func badName(name string) string {
	first, _, _ := strings.Cut(name, "/")
	switch {
	case name == "" || name == "." || path.Clean(name) != name || path.IsAbs(name) || strings.ContainsRune(name, '\\') || !filepath.IsLocal(filepath.FromSlash(name)):
		return "want a path below the bundle's folder, with slashes"
	case strings.ContainsFunc(name, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) || r == unicode.ReplacementChar }):
		return "it has blanks or control characters"
	case first == ".bundle" || first == ".built" || first == "bin":
		return "sfc keeps its own there"
	}
	return ""
}
