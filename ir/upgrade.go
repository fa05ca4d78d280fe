// This file brings programs that earlier releases of sfc have written into the present form.

package ir

import (
	"cmp"
	"go/token"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// upgrade rewrites what earlier releases wrote differently. It keeps the meaning of p, and does not change a program in the
// present form. [Decode] calls it before anything is verified, so each step must accept invalid programs.
func upgrade(p *Program) {
	qualifyMethods(p)
	WrapOutsideStarts(p)
	for _, x := range p.Externs {
		upgradeCosts(p, x)
	}
	upgradeFacts(p)
}

// upgradeFacts derives the facts of p again if an earlier release has derived others. Releases differ in what they can prove of calls,
// and the facts are not part of the meaning. The ranks show that a compiler has written them: facts that somebody has stated by hand in a
// program without ranks stay, so that [Verify] checks them. upgradeFacts must be the last step.
func upgradeFacts(p *Program) {
	if slices.ContainsFunc(p.Entities, func(e *Entity) bool { return e.Rank == 0 }) || Verify(p) == nil {
		return
	}
	c := cloneProgram(p)
	c.Edges = nil
	for _, f := range c.Funcs {
		f.Suspends, f.Recursive, f.Effects = false, false, ""
		for _, b := range f.Blocks {
			b.Live = nil
		}
	}
	if Verify(c) == nil { // nothing else is wrong
		Complete(p)
	}
}

// compiledLibrary translates the names in those packages of the library that the first release called, and later ones compile with the program.
var compiledLibrary = strings.NewReplacer("go:encoding/hex.", "hex.", "go:encoding/base64.", "base64.", "go:net/url.", "url.")

// useCompiledLibrary makes f use these packages as if they were part of the program, so that it can be compared with a function that
// does. The names in its text remain to be translated.
func useCompiledLibrary(f *Func) {
	for _, b := range f.Blocks {
		for i, step := range b.Do {
			if c, ok := step.(*CallExtern); ok && compiledLibrary.Replace(c.Extern) != c.Extern {
				b.Do[i] = &Call{Func: c.Extern, Args: c.Args, Into: c.Into}
			}
		}
	}
	WalkExprs(f, func(x Expr) {
		if g, ok := x.(*Global); ok && compiledLibrary.Replace(g.Name) != g.Name {
			g.Type = nil
		}
	})
}

// qualifyMethods puts the package before the names of the unexported methods of other packages. The first release had it in
// Sig.Package for the methods of interfaces. The methods of a concrete type belonged to the package of the type.
func qualifyMethods(p *Program) {
	hasPackage := func(d *TypeDef) bool {
		return slices.ContainsFunc(d.Iface, func(s *Sig) bool { return s.Package != "" })
	}
	if !slices.ContainsFunc(p.Types, hasPackage) {
		return
	}
	qualified := func(pkg, name string) string {
		if token.IsExported(name) || pkg == "" || pkg == p.ID {
			return name
		}
		return packageName(p, pkg) + "." + name
	}
	for _, f := range p.Funcs {
		scope := NewScope(p, f)
		for step := range f.Steps() {
			call, ok := step.(*CallInterface)
			if !ok {
				continue
			}
			if t, err := scope.TypeOf(call.Recv); err == nil {
				sigs, _ := Sigs(p, t)
				if i := slices.IndexFunc(sigs, func(s *Sig) bool { return s.Name == call.Method }); i >= 0 {
					call.Method = qualified(sigs[i].Package, call.Method)
				}
			}
		}
	}
	for _, d := range p.Types {
		for _, m := range d.Methods {
			m.Name = qualified(d.Package, m.Name)
		}
		for _, s := range d.Iface {
			s.Name, s.Package = qualified(s.Package, s.Name), ""
		}
		sortByName(d.Iface, func(s *Sig) string { return s.Name })
	}
}

// packageName returns the name that the package with the given import path has in the names of the types of p.
func packageName(p *Program, importPath string) string {
	for _, d := range p.Types {
		if name, _, ok := strings.Cut(d.Name, "."); ok && d.Package == importPath {
			return name
		}
	}
	return path.Base(importPath)
}

// formerFactor matches the factors of costs that only the first release had.
var formerFactor = regexp.MustCompile(`\b(sum|log|deep|flat|move|slots)\(`)

// upgradeCosts translates the costs of x if they are in the notation of the first release. That had more factors, and len and
// result counted the elements of lists and maps, not their bytes. Costs are rough upper bounds, so an element counts as one word, and
// the logarithm of a length as 16.
func upgradeCosts(p *Program, x *Extern) {
	if !formerFactor.MatchString(x.Steps + " " + x.Bytes) {
		return
	}
	for _, cost := range []*string{&x.Steps, &x.Bytes} {
		if *cost == "" {
			continue
		}
		terms := strings.Split(*cost, "+")
		for i, term := range terms {
			terms[i] = upgradeTerm(p, x, term)
		}
		*cost = strings.Join(terms, "+")
	}
}

// upgradeTerm translates one product in a cost of x, such as len(0)*log(0)/4. It returns a term that is not valid as it is.
func upgradeTerm(p *Program, x *Extern, term string) string {
	product, text, _ := strings.Cut(term, "/")
	divisor, err := strconv.Atoi(cmp.Or(strings.TrimSpace(text), "1"))
	if err != nil {
		return term
	}
	factors := strings.Split(product, "*")
	for i, factor := range factors {
		name, index, _ := strings.Cut(strings.TrimSuffix(strings.TrimSpace(factor), ")"), "(")
		var of *Type // what the factor measures
		if n, err := strconv.Atoi(index); err == nil && n >= 0 && n < len(x.Params) {
			of = x.Params[n]
		} else if name == "result" && len(x.Results) > 0 {
			of = x.Results[0]
		} else {
			continue
		}
		switch name {
		case "log":
			factors[i] = "16"
		case "sum", "deep", "flat":
			factors[i] = "size(" + index + ")"
		case "move":
			factors[i], divisor = "len("+index+")", divisor*1024
		case "slots":
			factors[i], divisor = "len("+index+")", divisor*elementSize(p, of)
		case "len", "result":
			divisor *= elementSize(p, of)
		}
	}
	if product = strings.Join(factors, "*"); divisor == 1 {
		return product
	}
	return product + "/" + strconv.Itoa(divisor)
}

// elementSize returns the number of bytes that [upgradeCosts] assumes for an element of a value of type t.
func elementSize(p *Program, t *Type) int {
	switch u := Underlying(p, t); {
	case u == nil:
	case u.Kind == MapKind:
		return 16
	case u.Kind == ListKind && u.Elem.Kind != U8, IsInterface(p, u):
		return 8
	}
	return 1
}
