// This file makes the arguments with which the effects of library functions are observed.

package library

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"hash/fnv"
	html "html/template"
	"io"
	"log/slog"
	"math/big"
	rand1 "math/rand"
	"math/rand/v2"
	"net/netip"
	"reflect"
	"regexp"
	"runtime"
	"slices"
	"sort"
	"strconv"
	"strings"
	"sync"
	"text/template"
	"time"
	"unicode"
	"unsafe"
)

// A sampler makes the arguments of one call. No two of them share memory that can change, and slices have spare capacity.
type sampler struct {
	*rand.Rand
	small  bool                    // whether big numbers must have one digit
	given  map[unsafe.Pointer]bool // see walker
	called bool                    // whether the library has called a function or method of the program
}

func pick[T any](s *sampler, among ...T) T { return among[s.IntN(len(among))] }

// give returns x, a pointer or slice, and notes that the program has it, too.
func give[T any](s *sampler, x T) T {
	s.given[reflect.ValueOf(x).UnsafePointer()] = true
	return x
}

const long = "a longer text of more than 32 bytes, ä"

// texts contains something that each parser and decoder of the library accepts.
var texts = sync.OnceValue(func() []string {
	all := []string{
		"", "a", "ab", " b a,a\nÄ ", "12", "1/3", "1", "%v", "%w", "%d %s", "$0", `"a"`, `[1, 2]`, `{"N":1,"P":2,"Raw":[3]}`, "INFO", `"WARN"`, "1h", "UTC",
		"10.0.0.1", "10.0.0.1:80", "10.0.0.0/8", "2026-01-02T03:04:05Z", `"2026-01-02T03:04:05Z"`, time.RFC3339, long,
		"a@b", "2 Jan 2026 03:04 +0100", "missingkey=zero",
	}
	for _, encode := range []func() ([]byte, error){
		time.Unix(7, 0).UTC().MarshalBinary, rand.NewPCG(3, 4).MarshalBinary, rand.NewChaCha8([32]byte{3}).MarshalBinary, big.NewInt(5).GobEncode,
		big.NewRat(5, 7).GobEncode, netip.IPv6Loopback().MarshalBinary, netip.MustParsePrefix("10.0.0.0/8").MarshalBinary,
	} {
		b, _ := encode() // cannot fail for these values
		all = append(all, string(b))
	}
	return all
})

func (s *sampler) text() string {
	if s.IntN(2) == 0 { // so that one argument is often a part of another, or its format
		return pick(s, "", "a", "a", "1", "%v")
	}
	return pick(s, texts()...)
}

func (s *sampler) bytes() []byte {
	text := s.text()
	return give(s, append(make([]byte, 0, len(text)+pick(s, 1, 600)), text...))
}

func (s *sampler) big() *big.Int {
	x := new(big.Int).SetBits(make([]big.Word, 0, 8)).SetInt64(pick[int64](s, 0, 1, -6, 7, 97))
	if s.small {
		return x
	}
	return x.Lsh(x, pick[uint](s, 0, 0, 70))
}

// reader returns r after something has been read, or not.
func reader[R interface{ ReadRune() (rune, int, error) }](s *sampler, r R) R {
	for range pick(s, 0, 1, 30) {
		_, _, _ = r.ReadRune() // the end is a state like any other
	}
	return give(s, r)
}

// A record is a struct of the program.
type record struct {
	N   int
	P   *int
	Raw json.RawMessage
}

// An own is a type of the program with the methods that the library calls. They note the call, and change nothing else: what the program's
// methods do is no effect of the library.
type own func()

func (o own) Error() string                  { o(); return "own" }
func (o own) String() string                 { o(); return "own" }
func (o own) Unwrap() error                  { o(); return nil }
func (o own) Write(p []byte) (int, error)    { o(); return len(p), nil }
func (o own) Read([]byte) (int, error)       { o(); return 0, errors.ErrUnsupported }
func (o own) Len() int                       { o(); return 2 }
func (o own) Less(i, j int) bool             { o(); return i > j }
func (o own) Swap(int, int)                  { o() }
func (o own) LogValue() slog.Value           { o(); return slog.IntValue(1) }
func (o own) GoString() string               { o(); return "own" }
func (o own) Scan(fmt.ScanState, rune) error { o(); return nil }

// A formatState is a [fmt.State] that writes to a buffer.
type formatState struct{ *bytes.Buffer }

func (formatState) Width() (int, bool)     { return 3, true }
func (formatState) Precision() (int, bool) { return 0, false }
func (formatState) Flag(int) bool          { return false }

// A scanState is a [fmt.ScanState] that reads from a buffer.
type scanState struct{ *bytes.Buffer }

func (scanState) SkipSpace()                                    {}
func (scanState) Width() (int, bool)                            { return 0, false }
func (s scanState) Token(bool, func(rune) bool) ([]byte, error) { return s.Next(1), nil }

// A maker makes values of one type.
type maker struct {
	typ  reflect.Type
	make func(*sampler) any
}

func of[T any](f func(*sampler) T) maker {
	m := maker{reflect.TypeFor[T](), func(s *sampler) any { return f(s) }}
	if m.typ.Kind() == reflect.Interface { // it stands for a type that is not exported
		m.typ = reflect.TypeOf(f(&sampler{Rand: rand.New(rand.NewPCG(0, 0)), given: map[unsafe.Pointer]bool{}}))
	}
	return m
}

// makers returns the makers of the types whose values cannot be put together from their parts. They also provide the values for interfaces.
func makers() []maker {
	buffer := func(s *sampler) *bytes.Buffer {
		full := give(s, slices.Clip([]byte(long))) // to make room, the buffer moves its contents to the front
		return reader(s, pick(s, bytes.NewBuffer(s.bytes()), bytes.NewBuffer(full), bytes.NewBufferString(long)))
	}
	source := func(s *sampler) rand1.Source { return give(s, rand1.NewSource(s.Int64())) }
	pcg := func(s *sampler) *rand.PCG { return give(s, rand.NewPCG(s.Uint64(), 1)) }
	address := func(s *sampler) netip.Addr { return netip.MustParseAddr(pick(s, "10.1.2.3", "fe80::1%eth0")) }
	failure := func(*sampler) *strconv.NumError { return &strconv.NumError{Err: errors.New("a")} }
	value := func(s *sampler) slog.Value {
		return slog.AnyValue(pick[any](s, true, 1, uint(1), 1.5, "a", time.Second, time.Unix(1, 0), new(1), []slog.Attr{slog.Any("a", new(1))}, own(func() { s.called = true })))
	}
	return []maker{
		of((*sampler).text), of((*sampler).bytes), of((*sampler).big), of(buffer), of(source), of(pcg), of(address), of(failure), of(value),
		of(func(s *sampler) own { return func() { s.called = true } }),
		of(func(s *sampler) int { return pick(s, 0, 0, 1, 1, 2, 10, 64, -1) }),
		of(func(s *sampler) rune { return pick(s, 'a', 'd', 'ä', '\n') }),
		of(func(s *sampler) byte { return pick[byte](s, 'a', 'f', '"', 0) }),
		of(func(s *sampler) *int { return new(s.IntN(9)) }),
		of(func(s *sampler) *string { return new(s.text()) }),
		of(func(s *sampler) *[]byte { return new(s.bytes()) }),
		of(func(*sampler) *error { return new(error) }),
		of(func(*sampler) *any { return new(any(new(5))) }),
		of(func(*sampler) **strconv.NumError { return new(*strconv.NumError) }),
		of(func(s *sampler) *record { return &record{P: new(5), Raw: s.bytes()} }),
		of(func(*sampler) []*int { return append(make([]*int, 0, 8), new(3), nil, nil, new(1)) }),
		of(func(*sampler) map[string]*int { return map[string]*int{"N": new(3)} }),
		of(func(*sampler) sort.IntSlice { return sort.IntSlice{3, 1, 2} }),
		of(func(s *sampler) error { return fmt.Errorf("%w", give(s, failure(s))) }),
		of(func(s *sampler) error { return errors.Join(give(s, failure(s))) }),
		of(func(*sampler) runtime.Error { return &runtime.PanicNilError{} }),
		of(func(*sampler) context.Context { return context.Background() }),
		of(func(*sampler) reflect.Type { return reflect.TypeFor[int]() }),
		of(func(s *sampler) formatState { return formatState{buffer(s)} }),
		of(func(s *sampler) scanState { return scanState{buffer(s)} }),
		of(func(s *sampler) *bytes.Reader { return reader(s, bytes.NewReader(s.bytes())) }),
		of(func(s *sampler) *strings.Reader { return reader(s, strings.NewReader(s.text())) }),
		of(func(s *sampler) *strings.Builder {
			b := give(s, &strings.Builder{})
			b.WriteString(s.text())
			return b
		}),
		of(func(s *sampler) *strings.Replacer { return strings.NewReplacer("ab", "c", s.text(), "d") }),
		of(func(s *sampler) *regexp.Regexp { return regexp.MustCompile(pick(s, "(?P<x>a)(b)?", "^1")) }),
		of(func(s *sampler) *big.Rat { return pick(s, new(big.Rat), new(big.Rat).SetFrac(s.big(), big.NewInt(3))) }),
		of(func(s *sampler) *rand1.Rand { return rand1.New(source(s)) }),
		of(func(s *sampler) *rand1.Zipf { return rand1.NewZipf(give(s, rand1.New(source(s))), 2, 1, 9) }),
		of(func(s *sampler) *rand.Rand { return rand.New(pcg(s)) }),
		of(func(s *sampler) *rand.Zipf { return rand.NewZipf(give(s, rand.New(pcg(s))), 2, 1, 9) }),
		of(func(*sampler) *rand.ChaCha8 { return rand.NewChaCha8([32]byte{1}) }),
		of(func(s *sampler) time.Time { return time.Unix(s.Int64N(1e9), 0).UTC() }),
		of(func(s *sampler) *time.Time { return new(time.Unix(s.Int64N(1e9), 0).UTC()) }),
		of(func(*sampler) *time.Location { return time.FixedZone("a", 60) }),
		of(func(s *sampler) netip.AddrPort { return netip.AddrPortFrom(address(s), 1) }),
		of(func(s *sampler) netip.Prefix { return netip.PrefixFrom(address(s), 9) }),
		of(func(s *sampler) json.RawMessage { return s.bytes() }),
		of(func(s *sampler) *json.RawMessage { return new(json.RawMessage(s.bytes())) }),
		of(func(s *sampler) *json.Encoder { return json.NewEncoder(buffer(s)) }),
		of(func(s *sampler) *json.Decoder {
			d := json.NewDecoder(buffer(s))
			if s.IntN(2) == 0 {
				d.More()
			}
			return d
		}),
		of(func(s *sampler) *template.Template {
			return pick(s, new(template.Template), template.Must(template.New("a").Parse("b")))
		}),
		of(func(*sampler) *html.Template { return html.Must(html.New("a").Parse("b")) }),
		of(func(*sampler) slog.Level { return slog.LevelError }),
		of(func(*sampler) *unicode.RangeTable {
			return &unicode.RangeTable{R16: slices.Clone(unicode.ASCII_Hex_Digit.R16)}
		}),
		of(func(*sampler) *crc32.Table { return new(*crc32.IEEETable) }),
		of(func(*sampler) any { return binary.BigEndian }),
		of(func(*sampler) any { return binary.LittleEndian }),
		of(func(*sampler) any { return fnv.New32() }),
		of(func(*sampler) any { return fnv.New64() }),
		of(func(*sampler) any { return hmac.New(sha256.New, nil) }),
		of(func(*sampler) encoding.BinaryMarshaler { return sha256.New().(encoding.BinaryMarshaler) }),
	}
}

// makersOf returns the makers for a type: its own, or those of the types that implement it.
func makersOf(t reflect.Type) []maker {
	if _, ok := makersByType[t]; !ok {
		makersByType[t] = slices.DeleteFunc(makers(), func(m maker) bool {
			endless := t == reflect.TypeFor[io.Reader]() && strings.HasPrefix(m.typ.String(), "*rand.")
			return endless || m.typ != t && (t.Kind() != reflect.Interface || !m.typ.Implements(t))
		})
	}
	return makersByType[t]
}

var makersByType = map[reflect.Type][]maker{}

// value returns a value of type t. If that is a function, it tells got about the values that the library gets from it. value panics if t is
// an interface that no maker implements.
func (s *sampler) value(t reflect.Type, got func(reflect.Value)) reflect.Value {
	v := reflect.New(t).Elem()
	switch among := makersOf(t); {
	case len(among) > 0:
		v.Set(reflect.ValueOf(pick(s, among...).make(s)))
	case v.CanInt():
		v.SetInt(pick[int64](s, 0, 1, 2, 9))
	case v.CanUint():
		v.SetUint(pick[uint64](s, 0, 1, 2, 9))
	case v.CanFloat():
		v.SetFloat(pick(s, 1.5, 2))
	case t.Kind() == reflect.Bool:
		v.SetBool(s.IntN(2) == 0)
	case t.Kind() == reflect.String:
		v.SetString(s.text())
	case t.Kind() == reflect.Pointer:
		v.Set(s.value(t.Elem(), got).Addr())
	case t.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(t, pick(s, 0, 1, 1, 2, 4), 12))
		for i := range v.Len() {
			v.Index(i).Set(s.value(t.Elem(), got))
		}
	case t.Kind() == reflect.Map:
		v.Set(reflect.MakeMap(t))
		v.SetMapIndex(s.value(t.Key(), got), s.value(t.Elem(), got))
	case t.Kind() == reflect.Struct:
		for i := range t.NumField() {
			if t.Field(i).IsExported() {
				v.Field(i).Set(s.value(t.Field(i).Type, got))
			}
		}
	case t.Kind() == reflect.Func:
		v.Set(s.function(t, got))
	case t.Kind() == reflect.Interface:
		panic(fmt.Sprintf("no maker implements %s", t))
	}
	return v
}

// function returns a function of the program. An iterator yields once; any other function returns samples.
func (s *sampler) function(t reflect.Type, got func(reflect.Value)) reflect.Value {
	values := func(types []reflect.Type) (list []reflect.Value) {
		for _, t := range types {
			list = append(list, s.value(t, got))
			got(list[len(list)-1])
		}
		return list
	}
	return reflect.MakeFunc(t, func(args []reflect.Value) []reflect.Value {
		s.called = true
		if t.CanSeq() || t.CanSeq2() {
			args[0].Call(values(slices.Collect(t.In(0).Ins())))
		}
		return values(slices.Collect(t.Outs()))
	})
}
