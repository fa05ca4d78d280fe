// This file checks programs that come from IR files, and so from any frontend.

package frontend

import (
	"cmp"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/ir"
)

// CheckIR applies the rules that [ir.Verify] cannot, to a verified and complete program that comes
// from the given file. It checks the externs against the table of the library, and adds the costs
// and effects that their declarations leave out. If the program says that its source language
// shares values, or if copies is set, CheckIR also looks for copies that the program could notice.
//
// The positions of findings in the source are relative to the folder of the file.
func CheckIR(p *ir.Program, file string, copies bool) diag.List {
	var found diag.List
	at := diag.Position{File: file}
	for _, x := range p.Externs {
		if d := checkExtern(x, at); d != nil {
			found = append(found, d)
		}
	}
	for _, f := range p.Funcs {
		if f.Exported && p.Entity(f.Name) != nil {
			const text = "the function %q has the name of an entity type, so `sfc call` cannot call it"
			found = append(found, diag.New("SF2009", at, text, f.Name).AsWarning())
		}
	}
	if found.Refused() {
		return found
	}
	ir.Complete(p) // the effects of externs decide those of functions
	if p.Shares || copies {
		found = append(found, copiesInFile(p, file)...)
	}
	return found
}

// internalExterns are the beginnings of the names of externs that only the runner has.
var internalExterns = []string{"go:builtin.", "go:fmt.Shown", "go:iter.misused"}

// checkExtern completes the declaration of an extern, or returns what is wrong with it.
func checkExtern(x *ir.Extern, at diag.Position) *diag.Diagnostic {
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(x.Name, prefix) }
	isInternal := x.Replacement != "" && slices.ContainsFunc(internalExterns, hasPrefix)
	if x.Link != "" || isInternal {
		return nil
	}
	name, _, _ := strings.Cut(strings.TrimPrefix(x.Name, "go:"), "[")
	row := library.Lookup(name)
	isUnbounded := row.Code == "SF1301" || row.Code == "SF1302"
	switch {
	case row.Allowed || row.Initial:
		x.Effects, x.Replacement = cmp.Or(x.Effects, row.Effects), cmp.Or(x.Replacement, row.Replacement)
		x.Steps, x.Bytes = cmp.Or(x.Steps, row.Steps), cmp.Or(x.Bytes, row.Bytes)
		x.Calls, x.Debug = x.Calls || row.Calls, x.Debug || row.Debug
		return nil
	case x.Replacement != "": // a function of the runner runs in its place
		return nil
	case !isUnbounded:
		return diag.New("SF2008", at, "the extern %q is not allowed: %s", x.Name, row.Why)
	case isMissing(name):
		return diag.New("SF2008", at, "the extern %q does not exist in Go's library", x.Name)
	}
	return diag.New("SF2008", at, "the extern %q is not in the table of the library: %s", x.Name, row.Why).AsWarning()
}

// isMissing reports whether Go certainly has no function with a name such as strings.Fields or
// strings.Builder.Len.
func isMissing(name string) bool {
	slash := strings.LastIndexByte(name, '/') + 1
	parts := strings.Split(name[slash:], ".")
	isStandard := !strings.Contains(name[:slash], ".")
	if !isStandard || len(parts) < 2 {
		return isStandard
	}
	loaded, err := packages.Load(&packages.Config{Mode: packages.NeedName | packages.NeedTypes}, name[:slash]+parts[0])
	if err != nil || len(loaded) != 1 {
		return false
	}
	object := loaded[0].Types.Scope().Lookup(parts[1])
	if object != nil && len(parts) > 2 {
		object, _, _ = types.LookupFieldOrMethod(object.Type(), true, nil, parts[2])
	}
	return object == nil
}
