// This file checks the effects in the table by calling the library: which memory of its arguments a function writes, which of it the results
// and other arguments get, and whether it calls the program.

package library

import (
	"encoding/binary"
	"fmt"
	"go/types"
	"io"
	"log"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
)

// notCalled has the allowed functions that the test does not call, with the reasons.
var notCalled = map[string]string{
	"time.AfterFunc": "it is compiled to the start of a process, so the library's function never runs",
	"time.Sleep":     "it is compiled to the wait of a process, so the library's function never runs",

	"math/rand/v2.Rand.N": "reflection cannot call a generic method; it shares its row with IntN",

	"text/template.Must": must, "html/template.Must": must,
}

// undeclared has the observations that the table rightly lacks, with the reasons.
var undeclared = map[string]string{
	"strings.Replacer.Replace w0": lazy, "strings.Replacer.WriteString w0": lazy,
	"hash.Hash.Sum w0":          "an HMAC uses its outer hash as scratch space, and resets it before each use",
	"hash.Cloner.Clone r0":      "the clone of an HMAC shares the padded keys, which never change",
	"math/big.Int.SetBits k1>0": literal, "math/big.Int.SetBits r1": literal,
	"hash/crc32.New r0": "the hash only reads its table, but b0 and W0 would count it as written, and refuse a table in a package variable",

	"encoding/json.Decoder.Decode r0": sticky, "encoding/json.Decoder.Token r0": sticky,

	"html/template.Template.Execute w0": escapes, "html/template.Template.ExecuteTemplate w0": escapes,
	"text/template.Template.Clone e0": trees, "html/template.Template.Clone r0": trees,
}

const (
	local      = "it is neither stored nor passed to another entity, and no result is a part of it that programs can write to"
	lazy       = "the first use builds a table from the pairs, which no method shows"
	literal    = "the argument must be a literal (fresh), so nothing else has its memory"
	must       = "it returns its first argument if the second is nil, and no sample of an error is"
	escapes    = "the replacement escapes a copy"
	trees      = "the clone shares parse trees, which programs cannot reach and no replacement changes"
	interfaces = "other implementations of the interface may write"
	sticky     = "a decoder returns its first error again, which has no memory of the input"
	lends      = "it returns a pointer into the number, through which that can be written"
)

// unobserved has the writes that the table declares although no call shows them, with the reasons.
var unobserved = map[string]string{
	"fmt.ScanState.SkipSpace W0": interfaces, "fmt.ScanState.Width W0": interfaces,
	"math/big.Rat.Num w0": lends, "math/big.Rat.Denom w0": lends,
	"slices.Grow s0": "it stands for the append that follows, which uses the room that Grow finds",

	"html/template.Template.Clone W0": "it fails after an execution, so for a package variable its result would depend on earlier requests",
}

// unshared has the types with hidden memory that the table does not declare, with the reasons.
var unshared = map[string]string{
	"strings.Builder":        "it only appends, and a write to a copy panics",
	"encoding/json.Decoder":  local,
	"html/template.Template": local, "text/template.Template": local,
}

// hides precedes the name of a type in the observation that a call has written to memory behind its unexported fields, or has returned that memory.
const hides = "hides "

// An observation is something that a call has done, in the notation of [ir.Effect], or "calls". Each stands for the least effect that covers it.
type observation = string

// covers reports whether the row allows for an observation.
func covers(row Row, o observation) bool {
	has := func(words ...string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return slices.Contains(strings.Fields(row.Effects), w) })
	}
	arg, into, _ := strings.Cut(o[1:], ">")
	switch o[0] {
	case 'p':
		return has(o) || covers(row, "w"+arg)
	case 'w':
		return has(o, "W"+arg, "b"+arg)
	case 's':
		return has(o, "W"+arg)
	case 'W':
		return has(o, "b"+arg)
	case 'e':
		return has(o, "r"+arg)
	case 'k':
		return has(o) || has("e"+arg) && has("w"+into, "s"+into)
	case 'r':
		return has(o)
	}
	return row.Calls
}

func TestEffectsAreThoseOfTheLibrary(t *testing.T) {
	sample.Slow(t, "it reads much of the standard library")
	silence(t)
	used := map[string]bool{} // exceptions
	for _, name := range slices.Sorted(maps.Keys(table().rows)) {
		row := Lookup(name)
		if !row.Allowed || isVariable(t, name) {
			continue
		}
		if used[name] = true; notCalled[name] != "" {
			continue
		}
		f := functionOf(name)
		if !assert.True(t, f.IsValid(), "%s cannot be called: update the list of functions, or give a reason in notCalled", name) {
			continue
		}
		seen, err := observeAll(t, name, f)
		assert.NoError(t, err, "%s: add a sample that it accepts, or give a reason in notCalled", name)
		for _, o := range slices.Sorted(maps.Keys(seen)) {
			if typ, ok := strings.CutPrefix(o, hides); ok {
				save, _ := LookupType(typ) // a program cannot copy a value whose type it cannot name
				assert.True(t, used[typ] || save == SaveRefused || Hidden(typ) != "" || unshared[typ] != "", "%s writes or returns hidden memory of a %s", name, typ)
				used[typ] = true
			} else if key := name + " " + o; !covers(row, o) {
				used[key] = true
				assert.NotEmpty(t, undeclared[key], "%s: observed %s, declared %q", name, o, row.Effects)
			}
		}
		// Each declared write must show, too. Otherwise the samples would be too poor to find one that is not declared.
		for _, word := range unseenWrites(t, name, f, seen) {
			key := name + " " + word
			used[key] = true
			assert.NotEmpty(t, unobserved[key], "%s: declared %s, observed %v", name, word, slices.Sorted(maps.Keys(seen)))
		}
	}
	for _, exceptions := range []map[string]string{notCalled, undeclared, unobserved, unshared, table().hidden} {
		for key := range exceptions {
			assert.True(t, used[key], "the exception %q is not needed", key)
		}
	}
}

// unseenWrites returns the writes that the table declares for f, and that no observation shows.
func unseenWrites(t *testing.T, name string, f reflect.Value, seen map[observation]bool) (words []string) {
	effects, err := ir.ParseEffects(table().rows[name].Effects, f.Type().NumIn())
	require.NoError(t, err, name)
	for _, e := range effects {
		word := fmt.Sprintf("%c%d", e.Kind, e.Arg)
		shows := slices.ContainsFunc(slices.Collect(maps.Keys(seen)), func(o observation) bool { return covers(Row{Effects: word}, o) })
		if strings.Contains("wWbps", word[:1]) && !shows {
			words = append(words, word)
		}
	}
	return words
}

// TestObservations checks the observer with functions whose effects are plain to see.
func TestObservations(t *testing.T) {
	for want, f := range map[string]any{
		"":        func(p *record, b []byte) []byte { return slices.Clone(b) },
		"w0":      func(p *record) { p.N++ },
		"W0":      func(p *record) { *p.P++ },
		"w1":      func(_ int, m map[string]*int) { clear(m) },
		"p0":      func(l []*int) { l[0], l[3] = l[3], l[0] },
		"s0":      func(b []byte) { _ = append(b, 1) },
		"r0":      func(b []byte) any { return struct{ b []byte }{b[len(b):]} },
		"e0":      func(l []*int) []*int { return slices.Clone(l) },
		"e1":      func(_ int, l []*int) func(func(*int) bool) { return slices.Values(l[:1]) },
		"k1>0 w0": func(p *record, n *int) { p.P = n },
		"calls":   func(f func()) { f() },
	} {
		seen, err := observeAll(t, "", reflect.ValueOf(f))
		require.NoError(t, err)
		assert.Equal(t, want, strings.Join(slices.Sorted(maps.Keys(seen)), " "))
	}
	_, err := observeAll(t, "", reflect.ValueOf(func(int) { panic("never") }))
	assert.ErrorContains(t, err, "never")
}

// silence discards what the library prints until the test ends.
func silence(t *testing.T) {
	null, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	require.NoError(t, err)
	stdout, logged := os.Stdout, log.Writer()
	os.Stdout = null
	log.SetOutput(struct{ io.Writer }{null})
	t.Cleanup(func() {
		os.Stdout = stdout
		log.SetOutput(logged)
		require.NoError(t, null.Close())
	})
}

func isVariable(t *testing.T, name string) bool {
	path, rest := splitExtern(name)
	for _, p := range libraryAPI(t) {
		if p.Path() == path {
			_, ok := p.Scope().Lookup(rest).(*types.Var)
			return ok
		}
	}
	return false
}

// functionOf returns a function of the table, or the zero Value. The first parameter of a method is its receiver.
func functionOf(name string) reflect.Value {
	dot := strings.LastIndex(name, ".")
	t := libraryReceivers[name[:dot]]
	for _, hidden := range []any{binary.BigEndian, binary.LittleEndian} { // their types are not exported
		if name[:dot] == "encoding/"+reflect.TypeOf(hidden).String() {
			t = reflect.TypeOf(hidden)
		}
	}
	if t == nil {
		return reflect.ValueOf(libraryFunctions[name])
	}
	m, ok := t.MethodByName(name[dot+1:])
	if !ok {
		m, _ = reflect.PointerTo(t).MethodByName(name[dot+1:])
	}
	if t.Kind() != reflect.Interface {
		return m.Func
	}
	params := append([]reflect.Type{t}, slices.Collect(m.Type.Ins())...)
	return reflect.MakeFunc(reflect.FuncOf(params, slices.Collect(m.Type.Outs()), false), func(args []reflect.Value) []reflect.Value {
		return args[0].MethodByName(m.Name).Call(args[1:])
	})
}

// callsOfEach is the number of calls of each function. Functions whose parameters have no memory are only called until they succeed.
const callsOfEach = 500

// observeAll calls f with many arguments, which the seed chooses. It returns an error if f panics for all of them, or returns an error.
func observeAll(t *testing.T, name string, f reflect.Value) (seen map[observation]bool, err error) {
	seen = map[observation]bool{}
	random, succeeded := sample.Rand(t, 2), strings.HasPrefix(name, "log.Panic")
	plain := !slices.ContainsFunc(slices.Collect(f.Type().Ins()), func(t reflect.Type) bool { return t.Kind() > reflect.Complex128 && t.Kind() != reflect.String })
	least := callsOfEach
	if name == "text/template.Template.Option" {
		// No other method shows the type's hidden memory, and only one sample in 200 is a valid option.
		least *= 20
	}
	for i := range 20 * callsOfEach {
		// Some writes are rare: fmt.Fscanf writes only if its input, format and operand agree.
		calledEnough := plain || i >= least
		if calledEnough && succeeded && len(unseenWrites(t, name, f, seen)) == 0 {
			break
		}
		s := &sampler{Rand: random, small: name == "math/big.Int.Exp", given: map[unsafe.Pointer]bool{}}
		err = observe(s, f, seen)
		succeeded = succeeded || err == nil
	}
	if succeeded {
		return seen, nil
	}
	return seen, fmt.Errorf("no call succeeds: %w", err)
}

// observe calls f once, and adds what that does to seen, even if the call fails.
func observe(s *sampler, f reflect.Value, seen map[observation]bool) error {
	args, before := make([]reflect.Value, f.Type().NumIn()), make([]walker, f.Type().NumIn())
	for i := range args {
		before[i].given = s.given
		args[i] = s.value(f.Type().In(i), func(v reflect.Value) { before[i].walk(v, deep, false) })
		before[i].walk(args[i], inValue, false)
	}
	var results walker
	err := call(f, args, &results)
	if s.called {
		seen["calls"] = true
	}
	after := make([]walker, len(args))
	for i, arg := range args {
		after[i].walk(arg, inValue, false)
		if arg.Kind() == reflect.Slice { // what has been appended
			after[i].walk(arg.Slice(0, arg.Cap()), inValue, false)
		}
	}
	for i, arg := range args {
		if arg.Kind() == reflect.Interface {
			arg = arg.Elem()
		}
		for _, b := range before[i].blocks {
			lent := slices.ContainsFunc(results.blocks, func(r block) bool { return !r.hidden && r.overlaps(b) })
			if b.hidden && b.region == direct && (lent || b.contents() != b.before) {
				t := reflect.Indirect(arg).Type()
				seen[hides+t.PkgPath()+"."+t.Name()] = true
			}
			if b.contents() != b.before {
				kind := map[region]string{direct: "w", deep: "W", spare: "s"}[b.region]
				if kind == "w" && arg.Kind() == reflect.Slice && b.isPermuted(arg.Type().Elem().Size()) {
					kind = "p"
				}
				seen[fmt.Sprint(kind, i)] = true
			}
			if slices.ContainsFunc(results.blocks, b.overlaps) {
				seen[fmt.Sprint(map[region]string{direct: "r", deep: "e", spare: "r"}[b.region], i)] = true
			}
			for j := range args {
				if j != i && slices.ContainsFunc(after[j].blocks, b.overlaps) {
					seen[fmt.Sprintf("k%d>%d", i, j)] = true
				}
			}
		}
	}
	return err
}

// call calls f, and lets results walk what it returns, and what iterators among that yield. It returns the panic or the error of f.
func call(f reflect.Value, args []reflect.Value, results *walker) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v", p)
		}
	}()
	do := f.Call
	if f.Type().IsVariadic() {
		do = f.CallSlice
	}
	for i, r := range do(args) {
		results.walk(r, inValue, false)
		switch t := f.Type().Out(i); {
		case t.Kind() == reflect.Func:
			r.Call([]reflect.Value{reflect.MakeFunc(t.In(0), func(yielded []reflect.Value) []reflect.Value {
				for _, v := range yielded {
					results.walk(v, inValue, false)
				}
				return []reflect.Value{reflect.ValueOf(true)}
			})})
		case t == reflect.TypeFor[error]() && !r.IsNil() && (i > 0 || f.Type().NumIn() > 1 && !f.Type().IsVariadic()): // other functions make errors
			err = r.Interface().(error)
		}
	}
	return err
}
