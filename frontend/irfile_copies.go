// This file reports the findings of package alias for a program whose source is not at hand.

package frontend

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/alias"
	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/internal/base/funcname"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/ir"
)

// copyAdvice holds the help text for a write to a copy, by source language. The key "" is the
// default.
var copyAdvice = map[string]string{
	"":        "or, only if the other side is not meant to see the write, give away a copy, or put `accept: true` on the call",
	ir.Python: "or, only if the other side is not meant to see the write, give away a copy: `list(xs)`, `dict(d)`, or `dataclasses.replace(x, items=list(x.items))`, which copies the inner list too",
}

// copiesInFile returns the places where the program of an IR file could notice that calls to other
// entities copy values. The findings are only warnings unless the file sets the key "shares". A
// file without that key defines its calls as copying, so a copy is no mistake.
func copiesInFile(p *ir.Program, file string) (found diag.List) {
	plain := map[string]bool{}
	for _, x := range p.Externs {
		for _, t := range slices.Concat(x.Params, x.Results) {
			save, _ := library.LookupType(strings.TrimPrefix(t.Name, "go:"))
			plain[t.Name] = t.Kind == ir.Host && save == library.SaveValue
		}
	}
	for _, f := range alias.Check(p, plain).Findings {
		d := fileFinding{f, p, file}.diagnostic()
		if d == nil {
			continue
		}
		if f.Guess != "" {
			d.Message += " (the compiler is not sure, because " + f.Guess + ")"
		}
		d.Warning = d.Warning || !p.Shares || f.Unsure || f.Guess != ""
		if !slices.ContainsFunc(found, func(e *diag.Diagnostic) bool { return e.Error() == d.Error() }) {
			found = append(found, d)
		}
	}
	return found
}

// A fileFinding is a finding of package alias about the program of an IR file.
type fileFinding struct {
	alias.Finding
	p    *ir.Program
	file string
}

// diagnostic returns the diagnostic for f, or nil if the source language cannot notice the
// difference.
func (f fileFinding) diagnostic() *diag.Diagnostic {
	at, write := f.position(f.At), f.position(f.Write)
	f.What = funcname.Declared(f.What)
	switch f.Kind {
	case alias.Writes, alias.Kept:
		code, text := "SF1401", "%s is a copy, but %s writes to it"
		if f.Kind == alias.Kept {
			code, text = "SF1402", "%s is a copy, but %s writes to the original later"
		}
		d := diag.New(code, at, text, f.What, inWords(f.Write.Func)).
			WithRelated(write, "written here: a call to another entity copies, so the other side does not see this")
		if f.Other.Func != "" {
			d = d.WithRelated(f.position(f.Other), "still in use here")
		}
		return d.WithHelp("make the change in a method of the entity that has the original").
			WithHelp("%s", cmp.Or(copyAdvice[f.p.Language], copyAdvice[""]))
	case alias.Identity:
		return diag.New("SF1404", at, "compares the identity of objects of which one may be a copy (%s)", f.What).
			WithHelp("compare a key or the values")
	case alias.Key:
		return diag.New("SF1107", at, "%s sets what the key of %s is made of: an entity cannot change its identity", inWords(f.At.Func), f.What).
			WithHelp("set it in the constructor only; what users may change is a field of its own")
	case alias.Constant:
		return diag.New("SF1204", at, "%s writes to what the global %s holds, which is neither stored nor rolled back", inWords(f.At.Func), f.What).
			WithHelp("write to a copy, or keep what must be remembered in an entity")
	case alias.TooLarge:
		return diag.New("SF1406", at, "copies, and writes to keys and globals, are not all checked: %s", heavyWork(f.Finding)).
			WithHelp("hand other entities plain values: numbers, text and references").AsWarning()
	case alias.Capacity, alias.StateCap, alias.Room:
		// The lists of a strict program are behind pointers, and never share their spare capacity.
		if !f.p.Strict {
			return diag.New("SF1405", at, "%s depends on the capacity of a list that may be a copy", inWords(f.At.Func)).
				WithHelp("use the length, and append to a list only once from the same length")
		}
	}
	return nil
}

// position returns the position of a place in the source, or else the name of the IR file.
func (f fileFinding) position(place alias.Place) diag.Position {
	fn := f.p.Func(place.Func)
	if fn == nil || fn.File == "" {
		return diag.Position{File: f.file}
	}
	at := diag.Position{File: filepath.Join(filepath.Dir(f.file), filepath.FromSlash(fn.File)), Line: place.Line}
	for _, b := range fn.Blocks {
		if i := slices.Index(b.Steps(), place.Step); i >= 0 && i < len(b.Columns) {
			at.Col = b.Columns[i]
		}
	}
	return at
}
