// This file checks the table of the standard library against the library of the installed Go.

package library

import (
	"fmt"
	"go/types"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/internal/base/stdname"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
)

// libraryAPI returns the packages of the table, as the installed Go declares them.
func libraryAPI(t testing.TB) []*types.Package {
	t.Helper()
	ps, err := loadedLibrary()
	require.NoError(t, err)
	return ps
}

// loadedLibrary loads the types of the packages of the table, once for all tests.
var loadedLibrary = sync.OnceValues(func() (ps []*types.Package, err error) {
	loaded, err := packages.Load(&packages.Config{Mode: packages.NeedTypes}, Packages()...)
	for _, p := range loaded {
		if len(p.Errors) > 0 {
			return nil, p.Errors[0]
		}
		ps = append(ps, p.Types)
	}
	return ps, err
})

// exported calls f with every exported function, type and variable of a package, and every method of its types.
func exported(p *types.Package, f func(name string, o types.Object)) {
	for _, n := range p.Scope().Names() {
		o := p.Scope().Lookup(n)
		if !o.Exported() {
			continue
		}
		if _, ok := o.(*types.Const); ok {
			continue
		}
		f(p.Path()+"."+n, o)
		named, ok := types.Unalias(o.Type()).(*types.Named)
		if _, isType := o.(*types.TypeName); !isType || !ok || stdname.Stored(named.String()) != p.Path()+"."+n && named.Obj() != o {
			continue
		}
		for m := range named.Methods() {
			if m.Exported() {
				f(p.Path()+"."+n+"."+m.Name(), m)
			}
		}
		if i, ok := named.Underlying().(*types.Interface); ok {
			for m := range i.ExplicitMethods() {
				if m.Exported() {
					f(p.Path()+"."+n+"."+m.Name(), m)
				}
			}
		}
	}
}

// explicit reports whether the table itself decides about a name: by a row, by a row for Type.*, or because it allows
// all variables of the package.
func explicit(name string) bool {
	t := table()
	if _, ok := t.rows[name]; ok {
		return true
	}
	pkg, rest := splitExtern(name)
	typ, _, _ := strings.Cut(rest, ".")
	_, glob := t.globs[pkg+"."+typ]
	return glob || t.allVars[pkg] && !strings.Contains(rest, ".")
}

func TestEveryExportedNameOfACoveredPackageHasARow(t *testing.T) {
	for _, p := range libraryAPI(t) {
		if slices.Contains(Compiled, p.Path()) {
			continue // the table only lists variables
		}
		if _, refused := table().wholePackage(p.Path()); refused {
			continue // what has no row is refused
		}
		exported(p, func(name string, o types.Object) {
			if StandIn(name) != "" {
				return
			}
			switch o.(type) {
			case *types.TypeName:
				pkg, rest := splitExtern(name)
				_, known := table().types[name]
				_, glob := table().globs[pkg+"."+rest]
				if _, alias := o.Type().(*types.Alias); !alias {
					assert.True(t, known || glob, "type %s has neither a line in types nor a refusal", name)
				}
			case *types.Var:
				// A variable that is not listed is refused: variables are listed one by one where they are constants.
			default:
				assert.True(t, explicit(name), "%s has no row", name)
			}
		})
	}
}

func TestEveryRowNamesSomething(t *testing.T) {
	have := map[string]types.Object{}
	for _, p := range libraryAPI(t) {
		exported(p, func(name string, o types.Object) { have[name] = o })
	}
	hidden := regexp.MustCompile(`^encoding/binary\.(littleEndian|bigEndian)\.`) // methods of unexported types behind exported variables
	for name := range table().rows {
		if !hidden.MatchString(name) {
			assert.Truef(t, have[name] != nil, "the row of %s names nothing", name)
		}
	}
	for name := range table().globs {
		assert.Truef(t, have[name] != nil, "%s.* names no type", name)
	}
	for name := range table().types {
		assert.Truef(t, have[name] != nil, "the type %s does not exist", name)
	}
}

func TestRowsFitTheirSignatures(t *testing.T) {
	for _, p := range libraryAPI(t) {
		exported(p, func(name string, o types.Object) {
			f, ok := o.(*types.Func)
			row := Lookup(name)
			if !ok || !row.Allowed {
				return
			}
			sig := f.Signature()
			n := sig.Params().Len()
			if sig.Recv() != nil {
				n++
			}
			_, err := ir.ParseEffects(row.Effects, n)
			assert.NoError(t, err, name)
			checkCost(t, row, row.Steps, sig)
			checkCost(t, row, row.Bytes, sig)
			process := name == "time.AfterFunc" // the function is not called in this request
			assert.True(t, row.Calls || process || !takesCallbacks(sig), "%s may call back", name)
		})
	}
}

// takesCallbacks reports whether a function has a parameter with functions or methods that it may call.
func takesCallbacks(sig *types.Signature) bool {
	has := false
	look := func(v *types.Var) {
		t := v.Type()
		if s, ok := t.Underlying().(*types.Slice); ok {
			t = s.Elem()
		}
		switch u := t.Underlying().(type) {
		case *types.Signature:
			has = true
		case *types.Interface:
			has = has || !harmless(v, t, u)
		}
	}
	for v := range sig.Params().Variables() {
		look(v)
	}
	if r := sig.Recv(); r != nil {
		look(r)
	}
	return has
}

// harmless reports whether a parameter of an interface type has no methods that the function calls: it is a type
// parameter, or the function only stores the value.
func harmless(v *types.Var, t types.Type, u *types.Interface) bool {
	if p, ok := t.(*types.TypeParam); ok {
		core := p.Constraint().Underlying().(*types.Interface)
		return core.NumMethods() == 0 && !strings.Contains(core.String(), "func(")
	}
	stored := map[string]bool{ // kept or handed on, not called
		"log/slog": true, "context": true, "encoding/binary": true, "hash": true,
	}
	if v.Pkg() != nil && stored[v.Pkg().Path()] && v.Pkg().Path() != "log/slog" {
		return true
	}
	return v.Name() == "value" && v.Pkg().Path() == "log/slog" || v.Name() == "errs" // slog.Any, errors.Join
}

var factor = regexp.MustCompile(`^(\d+|result|(len|size|arg|pad)\((\d)\))$`)

func checkCost(t *testing.T, r Row, cost string, sig *types.Signature) {
	t.Helper()
	if cost == "" {
		return
	}
	var args []types.Type
	if sig.Recv() != nil {
		args = append(args, sig.Recv().Type())
	}
	for v := range sig.Params().Variables() {
		if v.Type().String() != "context.Context" { // calls in the IR do not have it
			args = append(args, v.Type())
		}
	}
	for _, term := range strings.Split(cost, "+") {
		product, by, divided := strings.Cut(term, "/")
		if divided {
			k, err := strconv.Atoi(by)
			assert.True(t, err == nil && k > 0, "%s: divisor in %q", r.Name, term)
		}
		for _, f := range strings.Split(product, "*") {
			m := factor.FindStringSubmatch(f)
			if !assert.NotNil(t, m, "%s: factor %q of %q", r.Name, f, cost) {
				continue
			}
			if m[3] != "" {
				k, _ := strconv.Atoi(m[3])
				if assert.Less(t, k, len(args), "%s: cost %q names an argument it does not have", r.Name, cost) {
					assert.True(t, measures(m[2], args[k]), "%s: %s of a %s in %q", r.Name, m[2], args[k], cost)
				}
			}
		}
	}
}

// measures reports whether a factor of a cost, such as len, is defined for an argument of type t.
func measures(factor string, t types.Type) bool {
	basic, _ := t.Underlying().(*types.Basic)
	switch factor {
	case "arg":
		return basic != nil && basic.Info()&types.IsInteger != 0
	case "pad":
		return basic != nil && basic.Info()&types.IsString != 0
	case "len":
		_, generic := types.Unalias(t).(*types.TypeParam)
		switch u := t.Underlying().(type) {
		case *types.Basic:
			return u.Info()&types.IsString != 0
		case *types.Slice, *types.Map:
			return true
		case *types.Interface:
			return generic || u.Empty()
		}
		known := []string{"*math/big.Int", "*math/big.Rat", "*bytes.Buffer", "*bytes.Reader", "*strings.Builder", "*strings.Reader", "*regexp.Regexp"}
		return slices.Contains(known, t.String()) // by runner.Length
	}
	return true
}

func TestEveryRefusalSaysWhyAndWhatInstead(t *testing.T) {
	check := func(name, code, why, instead string) {
		assert.NotEmpty(t, diag.Title(code), "%s: code %q", name, code)
		assert.NotEmpty(t, why, name)
		assert.NotEmpty(t, instead, name)
	}
	for name, r := range table().rows {
		if !r.Allowed {
			check(name, r.Code, r.Why, r.Instead)
		}
	}
	for name, r := range table().globs {
		check(name, r.Code, r.Why, r.Instead)
	}
	for _, p := range table().refused {
		check(p.Names, p.Code, p.Why, p.Instead)
	}
}

func TestLookup(t *testing.T) {
	for _, c := range []struct {
		name    string
		allowed bool
		code    string
	}{
		{"strings.Fields", true, ""},
		{"strings.Builder.WriteString", true, ""},
		{"math/rand/v2.Rand.IntN", true, ""},
		{"unicode.Latin", true, ""},
		{"io.EOF", true, ""},
		{"time.LoadLocationFromTZData", false, "SF1302"},
		{"time.AfterFunc", true, ""},
		{"time.Sleep", true, ""},
		{"strings.Reader.Len", true, ""},
		{"os.Args", false, "SF1303"},
		{"os/exec.Command", false, "SF1303"},
		{"sync.Cond.Wait", false, "SF1305"},
		{"net/netip.ParseAddr", true, ""},
		{"net/http.Get", false, "SF1303"},
		{"made/up.Name", false, "SF1301"},
		{"strings.NoSuchFunction", false, "SF1302"},
	} {
		r := Lookup(c.name)
		assert.Equal(t, c.name, r.Name)
		assert.Equal(t, c.allowed, r.Allowed, c.name)
		assert.Equal(t, c.code, r.Code, c.name)
	}
}

func TestLookupType(t *testing.T) {
	for name, want := range map[string]Save{
		"strings.Builder": SaveSaver, "math/big.Int": SaveText, "time.Time": SaveBuiltin, "time.Month": SaveValue,
		"hash.Hash": SaveIface, "sync.Mutex": SaveRefused, "os.File": SaveRefused,
	} {
		got, row := LookupType(name)
		assert.Equal(t, want, got, name)
		assert.Equal(t, want != SaveRefused, row.Allowed, name)
	}
}

// TestExternNames tests the names that functions have in the table.
func TestExternNames(t *testing.T) {
	all := libraryAPI(t)
	p := all[slices.IndexFunc(all, func(p *types.Package) bool { return p.Path() == "strings" })]
	assert.Equal(t, "strings.Fields", NameOf(p.Scope().Lookup("Fields").(*types.Func)))
	builder := p.Scope().Lookup("Builder").Type().(*types.Named)
	var names []string
	for m := range builder.Methods() {
		names = append(names, NameOf(m))
	}
	assert.Contains(t, names, "strings.Builder.WriteString", fmt.Sprint(names))
}

// A program can pass its own implementation of each interface that an allowed function takes. So all methods of these
// interfaces must be in the list of methods that the library calls.
func TestMethodsOfTakenInterfacesAreInTheListOfMethodsThatTheLibraryCalls(t *testing.T) {
	taken := map[*types.Named]string{}
	var take func(t types.Type, by string)
	take = func(t types.Type, by string) {
		switch t := types.Unalias(t).(type) {
		case *types.Slice:
			take(t.Elem(), by)
		case *types.Signature:
			for v := range t.Results().Variables() {
				take(v.Type(), by)
			}
		case *types.Named:
			if types.IsInterface(t) && t.Obj().Pkg() != nil && t.String() != "context.Context" && t.String() != "encoding/binary.ByteOrder" { // see runner.BinaryRead
				taken[t] = by
			}
		}
	}
	for _, p := range libraryAPI(t) {
		exported(p, func(name string, o types.Object) {
			if f, ok := o.(*types.Func); ok && Lookup(name).Allowed {
				for v := range f.Signature().Params().Variables() {
					take(v.Type(), name)
				}
			}
		})
	}
	require.NotEmpty(t, taken)
	for face, by := range taken {
		for m := range face.Underlying().(*types.Interface).Methods() {
			if m.Exported() {
				assert.NotZero(t, ir.UsedByHost(m.Name()), "%s.%s, taken by %s", face, m.Name(), by)
			}
		}
	}
}

// TestErrorVariablesKeepTheirIdentity checks that the runner knows each error variable of the library that the table
// allows.
func TestErrorVariablesKeepTheirIdentity(t *testing.T) {
	errorType := types.Universe.Lookup("error").Type()
	n := 0
	for _, p := range libraryAPI(t) {
		exported(p, func(name string, o types.Object) {
			if _, isVar := o.(*types.Var); !isVar || !types.Identical(o.Type(), errorType) || !Lookup(name).Allowed {
				return
			}
			n++
			prog := &runner.Program{}
			b, err := prog.Encode(false, func(e *runner.Enc) { e.Array(2); e.String("sentinel"); e.String("go:" + p.Name() + "." + o.Name()) })
			require.NoError(t, err)
			assert.NoError(t, prog.Decode(b, func(d *runner.Dec) { d.Any() }), name)
		})
	}
	assert.Greater(t, n, 10)
}
