// This file derives lookup tables from a program.

package runner

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"unsafe"
)

// frameUnit is the size of a frame that counts as one unit of depth, in bytes.
const frameUnit = 512

// tables holds what the runner derives from a Program. It is made once for each Program.
type tables struct {
	pkg        string      // import path of the generated package, as in runtime.Frame.Function
	files      []string    // names of the user's files
	funcs      []funcFacts // by Func.ID
	byName     map[string]*Func
	dyn        map[string]*DynType        // Program.Dyn by name
	byType     map[reflect.Type]*DynType  // and by type; of several names for a type, the first counts
	known      map[reflect.Type]knownType // by type
	knownNames map[string]knownType       // the same, by name in encodings
	named      map[string]error           // error variables by name, of the program and of the standard library
	names      map[error]string           // and their names
	typed      map[string]bool            // the names of those with Sentinel.Typed
	constants  *constants                 // of Program.Variables
	types      map[string]reflect.Type    // types that an error of encoding/json may name
	alike      map[uintptr]uintptr        // see Program.Alike: from the number of each type to that of one of them
	threads    sync.Pool                  // of *Thread
	encoders   sync.Pool                  // of *Enc that have encoded no graph
	large      largeStates
	symbols    func() map[string]symbol
}

// funcFacts is what the runner derives from a Func.
type funcFacts struct {
	units   int  // of depth, for one frame
	args    bool // the arguments of an invocation are encoded: to copy them, or only to measure strings
	results bool // the same for the results
}

// tables returns the derived tables. The first call makes them.
func (p *Program) tables() *tables {
	p.once.Do(func() { p.ready = newTables(p) })
	return p.ready
}

func newTables(p *Program) *tables {
	tb := &tables{byName: map[string]*Func{}, dyn: map[string]*DynType{}, named: map[string]error{}, names: map[error]string{}}
	tb.known, tb.knownNames = knownTypes()
	tb.typed, tb.constants = map[string]bool{}, &constants{variables: p.Variables}
	tb.symbols = sync.OnceValue(func() map[string]symbol { return symbolsOf(p) })
	tb.threads.New = func() any { return newThread(p) }
	tb.encoders.New = func() any { return newEnc(p) }
	files := map[string]bool{}
	for i, fn := range p.Funcs {
		if fn.ID != i {
			panic(fmt.Sprintf("program %s: function %s has ID %d at index %d", p.ID, fn.Name, fn.ID, i))
		}
		f := fn.New()
		if ty := structOf(f).Type(); i == 0 {
			tb.pkg = escapePath(ty.PkgPath())
		}
		tb.funcs = append(tb.funcs, factsOf(fn, f))
		tb.byName[fn.Name] = fn
		if fn.File != "" && !files[fn.File] {
			files[fn.File] = true
			tb.files = append(tb.files, fn.File)
		}
	}
	for i, ty := range p.Types {
		if ty.ID != i {
			panic(fmt.Sprintf("program %s: entity type %s has ID %d at index %d", p.ID, ty.Name, ty.ID, i))
		}
	}
	tb.byType = map[reflect.Type]*DynType{}
	for _, d := range slices.Backward(p.Dyn) {
		tb.dyn[d.Name], tb.byType[reflect.TypeOf(d.Zero)] = d, d
	}
	tb.types = namedTypes(p.Dyn)
	tb.alike = joinAlike(p.Alike)
	for name, err := range hostSentinels {
		tb.named[name], tb.names[err] = err, name
	}
	for _, s := range p.Sentinels {
		tb.named[s.Name], tb.typed[s.Name] = s.Value, s.Typed
		if s.Was != "" && tb.named[s.Was] == nil {
			tb.named[s.Was] = s.Value
		}
		if isComparable(s.Value) && (!s.Typed || tb.names[s.Value] == "") {
			tb.names[s.Value] = s.Name
		}
	}
	if own, ok := tb.named["hex.ErrLength"]; ok { // the first release stored the variable of the library
		tb.named["go:hex.ErrLength"] = own
	}
	return tb
}

// alike returns a map from the numbers of the types in p.Alike to one number for all types that belong together.
func (p *Program) alike() map[uintptr]uintptr {
	if p == nil || p.Alike == nil {
		return nil
	}
	return p.tables().alike
}

// joinAlike returns the map for [Program.alike].
func joinAlike(pairs [][2]reflect.Type) map[uintptr]uintptr {
	same := map[uintptr]uintptr{}
	number := func(t reflect.Type) uintptr {
		n := typeNumber(t)
		if same[n] == 0 {
			same[n] = n
		}
		return same[n]
	}
	for _, p := range pairs {
		a, b := number(p[0]), number(p[1])
		for t, n := range same {
			if n == b {
				same[t] = a
			}
		}
	}
	return same
}

func factsOf(fn *Func, f Frame) funcFacts {
	size := int(structOf(f).Type().Size())
	if h, ok := f.(*Head); ok { // limits must not depend on the release that has generated the code
		size -= int(unsafe.Sizeof(*h))
	}
	return funcFacts{
		units:   (size + frameUnit - 1) / frameUnit,
		args:    fn.CopyArgs || anyText(f.Args()),
		results: fn.CopyResults || anyText(f.Results()),
	}
}

// anyText reports whether one of several variables has a type that contains a string, and so may be arbitrarily large.
// pointers has a pointer to each variable.
func anyText(pointers []any) bool {
	return slices.ContainsFunc(pointers, func(p any) bool { return holdsText(reflect.TypeOf(p).Elem()) })
}

func holdsText(ty reflect.Type) bool {
	return holds(ty, func(ty reflect.Type) bool {
		return ty.Kind() == reflect.String && !ty.Implements(reflect.TypeFor[Ref]())
	}, nil)
}

// holds reports whether is returns true for ty or for a type that occurs in it: the types of fields and elements of arrays. If
// followed is not nil, the types that slices, maps and pointers lead to count too; followed collects these. holds does not look
// into times.
func holds(ty reflect.Type, is func(reflect.Type) bool, followed map[reflect.Type]bool) bool {
	if is(ty) || ty == timeType {
		return is(ty)
	}
	switch ty.Kind() {
	case reflect.Array:
		return holds(ty.Elem(), is, followed)
	case reflect.Struct:
		for i := range ty.NumField() {
			if holds(ty.Field(i).Type, is, followed) {
				return true
			}
		}
	case reflect.Pointer, reflect.Slice, reflect.Map:
		if followed != nil && !followed[ty] {
			followed[ty] = true
			return holds(ty.Elem(), is, followed)
		}
	}
	return false
}

// escapePath returns a package path as it appears in function names: dots in the last element are written as %2e.
func escapePath(path string) string {
	slash := strings.LastIndexByte(path, '/') + 1
	return path[:slash] + strings.ReplaceAll(path[slash:], ".", "%2e")
}

// userFile returns the short name of a source file, given its path. For a file of the program, this is the name in
// Func.File. For any other file, it is the last element of the path, or "" if the file is generated.
func (tb *tables) userFile(file string) string {
	best := ""
	for _, f := range tb.files {
		if len(f) > len(best) && strings.HasSuffix(file, f) && (len(f) == len(file) || file[len(file)-len(f)-1] == '/') {
			best = f
		}
	}
	if best == "" {
		return userBase(file)
	}
	return best
}

// isComparable reports whether v can be compared and hashed. To bound the cost, it returns false for values with more
// than 64 nested interfaces.
func isComparable(v any) bool { return comparableWithin(reflect.ValueOf(v), 64) }

func comparableWithin(v reflect.Value, levels int) bool {
	switch v.Kind() {
	case reflect.Interface:
		return v.IsNil() || levels > 0 && comparableWithin(v.Elem(), levels-1)
	case reflect.Array:
		for i := range v.Len() {
			if !comparableWithin(v.Index(i), levels) {
				return false
			}
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if !comparableWithin(v.Field(i), levels) {
				return false
			}
		}
	}
	return v.Type().Comparable()
}
