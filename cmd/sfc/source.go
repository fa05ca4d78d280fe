// This file loads a program from the argument of a command, which is a package or an IR file.

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/base/progress"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/compile/typenames"
	"github.com/stateful-entities/sfc/internal/http/webhook"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/internal/workflow/upgrade"
	"github.com/stateful-entities/sfc/ir"
)

// A source is a program together with its origin.
type source struct {
	program     *ir.Program
	warnings    diag.List
	omitted     []frontend.Omission // exported functions that cannot be requested
	stacks      map[token.Position][]string
	final       map[token.Position][]string
	blocking    map[token.Position]bool
	consts      map[string]any    // for typed clients; nil for an IR file
	guarded     map[string][]byte // see frontend.Result.Source
	module      *module.Module    // the user's module; nil for an IR file outside a module
	config      *module.Config
	webhooks    []gateway.Webhook
	arg         string // the argument
	dir         string // absolute path of the folder with the package or IR file
	isIR        bool   // the argument is an IR file, or a Python file compiled to IR
	quick       bool   // build it quickly, because it changes again soon
	debug       bool   // build it for a debugger
	traces      bool   // the executable can send traces
	replication bool   // a program for native links replication
	archives    bool   // the program keeps the option archive
	s3          bool   // the program can keep its archive in an S3-compatible store

	listed func(files map[string][]string) // as in [frontend.Options]
}

// isIRFile reports whether an argument is an IR file and not a package.
func isIRFile(arg string) bool {
	switch strings.ToLower(filepath.Ext(arg)) {
	case ".yaml", ".yml", ".json":
		return true
	}
	return false
}

// load compiles a package or a Python file, or reads an IR file. If before is not nil, load calls
// it to get the previous version of the program. before can use the fields of the source that
// describe its location.
func load(ctx context.Context, arg string, before func(*source) (earlier, error)) (*source, error) {
	s := &source{isIR: isFile(arg), arg: arg, dir: arg}
	switch {
	case s.isIR:
		s.dir = filepath.Dir(arg)
	case !isFolder(arg): // an import path
		s.dir = "."
	}
	var err error
	if s.dir, err = filepath.Abs(s.dir); err != nil {
		return nil, err
	}
	if s.module, err = module.Find(s.dir); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	s.config = &module.Config{}
	if s.module != nil {
		if s.config, err = module.ReadConfig(s.module.Dir); err != nil {
			return nil, err
		}
		if err := cmp.Or(s.config.CheckOutside(s.module.Path, s.module.Dir), s.config.CheckWebhooks(s.module.Path, s.module.Dir),
			s.config.CheckTopics(s.module.Path, s.module.Dir), s.config.CheckPublic(s.module.Path, s.module.Dir), s.checkOptions()); err != nil {
			return nil, err
		}
	}
	if s.isIR { // before may need the program's name
		if err := s.readFile(ctx); err != nil {
			return nil, err
		}
	}
	var old earlier
	if before != nil {
		if old, err = before(s); err != nil {
			return nil, err
		}
	}
	defer progress.IfSlow(os.Stderr, "sfc: analyzing "+relative(arg))()
	if s.isIR {
		err = s.checkFile(old.program)
	} else {
		err = s.compile(ctx, old.program)
	}
	if err == nil {
		err = s.keep(ctx, old)
	}
	if err == nil {
		s.webhooks, err = s.config.WebhooksOf(s.program)
		webhook.Mark(s.program, s.webhooks)
	}
	if err != nil {
		return nil, err
	}
	if s.module != nil {
		s.warnings = append(s.warnings, s.module.Unread(s.dir)...)
	} else if s.isIR {
		s.warnings = append(s.warnings, module.UnreadBeside(filepath.Join(s.dir, filepath.Base(arg)))...)
	}
	refusal := s.checkWaits(old) // follows renames the types of the old program
	return s, cmp.Or(s.follows(old), refusal)
}

func isFolder(arg string) bool {
	info, err := os.Stat(arg)
	return err == nil && info.IsDir()
}

// compile compiles the package that s.arg names. before is the previous version of the program, or nil.
func (s *source) compile(ctx context.Context, before *ir.Program, retain ...string) error {
	// The program uses the types of its outside packages, also if these are in other modules.
	o := frontend.Options{Pattern: s.arg, Pure: slices.Concat(s.config.Pure, sortedNames(s.config.Outside)), Outside: sortedNames(s.config.Outside), Previous: before, Listed: s.listed, Retain: retain}
	o.Public, o.Immutable, o.Extend = s.config.Public, s.config.Immutable, s.config.AddTopics
	o.Fields = map[string]frontend.FormerFields{}
	for name, former := range s.config.Fields {
		o.Fields[name] = frontend.FormerFields(former)
	}
	o.Bounded = func(path, function string) bool {
		return s.config.Outside[path].Attempts > 0 || s.config.Outside[path].Functions[function].Attempts > 0
	}
	if isFolder(s.arg) { // the folder may be in another module than the current folder
		o.Dir, o.Pattern = s.arg, "."
	} else if strings.Contains(s.arg, "...") {
		return diag.List{diag.New("SF0003", diag.Position{}, "%q names several packages; a program is one package", s.arg)}
	} else if filepath.Ext(s.arg) == ".go" {
		return diag.List{diag.New("SF0003", diag.Position{}, "%q is a file, but a program is a package", s.arg).
			WithHelp("name the folder: `sfc vet %s`", relative(filepath.Dir(s.arg)))}
	} else if strings.HasPrefix(s.arg, ".") || filepath.IsAbs(s.arg) {
		return diag.List{diag.New("SF0001", diag.Position{}, "there is no folder %q", s.arg)}
	}
	result, err := compileUntil(ctx, o)
	if err != nil {
		return err
	}
	s.program, s.warnings, s.omitted = result.Program, result.Warnings, result.Omitted
	s.consts, s.blocking, s.stacks, s.final = result.Constants, result.Blocking, result.Stacks, result.Final
	s.guarded = result.Source
	return nil
}

// compileUntil is like [frontend.Compile], but returns as soon as ctx ends. The compiler then goes on until the command exits.
func compileUntil(ctx context.Context, o frontend.Options) (*frontend.Result, error) {
	var result *frontend.Result
	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer func() {
			if p := recover(); p != nil {
				err = fmt.Errorf("a bug in sfc: %v (SF9001)\n%s", p, debug.Stack())
			}
		}()
		result, err = frontend.Compile(o)
	}()
	select {
	case <-done:
		return result, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

const rollbackHelp = "to go back to an earlier version, add --rollback"

const removalHelp = "to remove an entity type, delete its entities, and give --previous what shows that: " +
	"the URL of the server, its data folder or a backup"

// follows returns an error if the program cannot replace its previous version, because stored states or clients would no
// longer fit. Other incompatible changes may only add warnings to s.
func (s *source) follows(old earlier) error {
	if old.program == nil {
		return nil
	}
	if old.program.ID != s.program.ID {
		if !old.states && !old.clients {
			return nil // nothing is left of the old one
		}
		return diag.List{diag.New("SF2005", diag.Position{}, "the program before is %q, this one is %q", old.program.ID, s.program.ID).
			WithHelp("%s", movedHelp(old.program, s.program))}
	}
	var l diag.List
	typenames.Upgrade(old.program, s.program)
	if old.states {
		for _, text := range upgrade.Renumbered(old.program, s.program) {
			s.warnings.Add(diag.New("SF2004", diag.Position{}, "%s", text).AsWarning())
		}
	}
	outlined := map[string]bool{"": true}
	for _, c := range old.census.Diff(old.program, s.program) {
		d := diag.New("SF2004", diag.Position{}, "%s", c)
		if s.program.Language != "" { // the default advice mentions Go directives
			d.Help = nil
		}
		if !outlined[c.Migration] {
			outlined[c.Migration] = true
			d.WithHelp("to keep the stored values, complete this migration:\n%s", c.Migration)
		}
		switch {
		case c.Compatible, !old.states && !old.clients:
		case c.Clients && old.clients:
			l.Add(d.WithHelp("if no client depends on it, add --allow-breaking-clients"))
		case c.Clients:
			s.warnings.Add(d.AsWarning().WithHelp("clients of version %d will notice", old.program.Version))
		case old.rollback:
			d.Help = nil
			s.warnings.Add(d.AsWarning().WithHelp("the server checks at its start whether stored values would be lost, and may ask for --accept-loss"))
		case old.named:
			if old.program.Entity(strings.TrimPrefix(c.Where, "entity type ")) != nil && strings.HasPrefix(c.What, "is gone") {
				d.Help = []string{removalHelp}
			}
			d.Help = append(d.Help, rollbackHelp)
			l.Add(d)
		case strings.HasPrefix(c.What, "is gone") && !strings.Contains(c.Where, ", field "): // allowed if no state has such a value, which only the target knows
		case old.bundle != "":
			l.Add(d.WithHelp("compared with the earlier bundle in %q: if its data need not be kept, delete the bundle or give -o another folder; "+
				"`sfc explain SF2004` says what may change", old.bundle).WithHelp(rollbackHelp))
		default:
			l.Add(d.WithHelp("`sfc run --fresh` starts from nothing; `sfc explain SF2004` says what may change"))
		}
	}
	return l.Err()
}

// readIR reads an IR file.
func readIR(file string) (*ir.Program, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, diag.List{diag.New("SF2001", diag.Position{}, "%v", err)}
	}
	p, err := ir.Decode(text, file)
	if err != nil {
		return nil, irProblems("SF2001", file, err)
	}
	return p, nil
}

// verify checks the program, normalizes the order of its blocks, and computes derived facts.
func (s *source) verify() error {
	if err := ir.Verify(s.program); err != nil {
		return irProblems("SF2002", s.arg, err)
	}
	ir.Normalize(s.program)
	ir.Complete(s.program)
	return nil
}

// verifyWithTopics is like verify, and adds the topics in sfc.yaml and the code that consumes them.
func (s *source) verifyWithTopics() error {
	if err := s.verify(); err != nil {
		return err
	}
	if err := s.config.AddTopics(s.program); err != nil || len(s.program.Topics) == 0 {
		return err
	}
	ir.Complete(s.program)
	return s.verify()
}

// irProblems converts problems found by package ir to diagnostics.
func irProblems(code, file string, err error) error {
	if err == nil {
		return nil
	}
	var problems ir.Problems
	if !errors.As(err, &problems) {
		return diag.List{diag.New(code, diag.Position{File: file}, "%v", err)}
	}
	var l diag.List
	for _, p := range problems {
		text := p.Message
		if p.Where != "" {
			text = p.Where + ": " + text
		}
		name := p.File
		if name == "" {
			name = file
		}
		l.Add(diag.New(code, diag.Position{File: name, Line: p.Line, Col: p.Col}, "%s", text))
	}
	return l
}

// name returns the name of the program's folder in .sfc. For a package, this is its path in the module with dots instead of
// slashes, such as examples.shop. For the package at the root of a module, it is the last element of the module path. For an
// IR file, it is the name of the program.
func (s *source) name() string {
	if s.isIR {
		return s.program.Name
	}
	if s.module == nil { // the compiler will report the missing module
		return filepath.Base(s.dir)
	}
	below, ok := strings.CutPrefix(s.arg, s.module.Path+"/")
	if isFolder(s.arg) {
		rel, err := filepath.Rel(s.module.Dir, s.dir)
		below, ok = filepath.ToSlash(rel), err == nil && rel != "."
	}
	if !ok {
		below = path.Base(s.module.Path)
	}
	return strings.ReplaceAll(below, "/", ".")
}

// work returns the path of the folder .sfc. It is next to the go.mod of the user's module, or next to the IR file if there
// is no module.
func (s *source) work() string {
	if s.module != nil {
		return filepath.Join(s.module.Dir, ".sfc")
	}
	return filepath.Join(s.dir, ".sfc")
}

// makeWork creates the folder .sfc with a .gitignore.
func (s *source) makeWork() error {
	if err := os.MkdirAll(s.work(), 0o755); err != nil {
		return err
	}
	ignore := filepath.Join(s.work(), ".gitignore")
	if _, err := os.Stat(ignore); err == nil {
		return nil
	}
	return os.WriteFile(ignore, []byte("*\n"), 0o644)
}
