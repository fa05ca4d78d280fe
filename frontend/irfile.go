// This file checks programs that are read from IR files, which any frontend may have written.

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

// CheckIR applies the rules that [ir.Verify] cannot check. The program p, which was read from the
// given file, must be verified and complete.
//
// CheckIR checks the externs against the table in package library, and adds the costs and effects
// that their declarations leave out. If the program says that its source language shares values, or
// if vet is set, CheckIR also looks for copies that the program could notice. If vet is set, it
// also compares the types of externs with those in Go's standard library, which takes some time.
//
// The IR names its source files relative to the folder of the IR file, and the positions of the
// diagnostics are resolved accordingly.
func CheckIR(p *ir.Program, file string, vet bool) diag.List {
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
	ir.Complete(p) // the effects of functions depend on those of externs
	if vet {
		found = append(found, checkSignatures(p, at)...)
	}
	if p.Shares || vet {
		found = append(found, copiesInFile(p, file)...)
	}
	return found
}

// internalExterns lists the name prefixes of the externs that exist only in the runner.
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

// isMissing reports whether Go's standard library certainly has no function or method with the
// given name. The name has the form strings.Fields or strings.Builder.Len.
func isMissing(name string) bool {
	object, isKnown := standardLibrary{}.lookup(name)
	return isKnown && object == nil
}

// A standardLibrary caches the standard packages that have been loaded, by import path.
type standardLibrary map[string][]*packages.Package

// lookup returns the declaration of the named function or method, or nil if there is none. isKnown
// is false if the name does not belong to the standard library, or if its package cannot be loaded.
func (s standardLibrary) lookup(name string) (object types.Object, isKnown bool) {
	slash := strings.LastIndexByte(name, '/') + 1
	parts := strings.Split(name[slash:], ".")
	isStandard := !strings.Contains(name[:slash], ".")
	if !isStandard || len(parts) < 2 {
		return nil, isStandard
	}
	path := name[:slash] + parts[0]
	if s[path] == nil {
		s[path], _ = packages.Load(&packages.Config{Mode: packages.NeedName | packages.NeedTypes}, path)
	}
	if len(s[path]) != 1 {
		return nil, false
	}
	object = s[path][0].Types.Scope().Lookup(parts[1])
	if object != nil && len(parts) > 2 {
		object, _, _ = types.LookupFieldOrMethod(object.Type(), true, nil, parts[2])
	}
	return object, true
}

// checkSignatures warns of externs whose declarations contradict Go's standard library. It compares
// the numbers of parameters and results. It compares their types only where Go has one of the most
// common types, such as int or string.
func checkSignatures(p *ir.Program, at diag.Position) (found diag.List) {
	usual := map[string]ir.Kind{"bool": ir.Bool, "int": ir.Int, "int64": ir.I64, "float64": ir.F64, "string": ir.String, "error": ir.Error}
	fits := func(declared []*ir.Type, actual *types.Tuple) bool {
		return slices.EqualFunc(declared, slices.Collect(actual.Variables()), func(t *ir.Type, v *types.Var) bool {
			kind, isUsual := usual[v.Type().String()]
			return !isUsual || t.Kind == kind
		})
	}
	loaded := standardLibrary{}
	for _, x := range p.Externs {
		if x.Link != "" || x.Replacement != "" || strings.Contains(x.Name, "[") {
			continue
		}
		object, _ := loaded.lookup(strings.TrimPrefix(x.Name, "go:"))
		function, isFunction := object.(*types.Func)
		if !isFunction {
			continue
		}
		params, signature := x.Params, function.Signature()
		if x.Method {
			params = params[1:]
		}
		if !fits(params, signature.Params()) || !fits(x.Results, signature.Results()) {
			found = append(found, diag.New("SF2008", at, "the extern %q has other types than Go's %s", x.Name, signature).AsWarning())
		}
	}
	return found
}
