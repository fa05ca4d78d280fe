// This file tests that the analysis of copies sees the writes of library functions, however the memory reaches them.

package frontend

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// TestWritesOfTheLibrary combines each way to write the bytes xs with each way to share them. The verdict must be that for the first way, a
// plain assignment.
func TestWritesOfTheLibrary(t *testing.T) {
	sample.Slow(t, "it compiles many programs")
	t.Parallel()
	const prelude = `package p

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"io"
	"math/big"
	mrand "math/rand/v2"
	"slices"
	"sort"
	"strings"
)

type _ struct {
	_ bytes.Buffer
	_ json.Number
	_ io.Reader
	_ fmt.Stringer
	_ big.Int
	_ binary.ByteOrder
	_ mrand.PCG
	_ strings.Builder
}

func _() { rand.Text(); fnv.New32(); slices.Reverse([]int{}) }

type order []byte

func (o order) Len() int           { return len(o) }
func (o order) Less(i, j int) bool { return o[i] > o[j] }
func (o order) Swap(i, j int)      { o[i], o[j] = o[j], o[i] }
func (o order) String() string     { o[0]++; return "" }

func less(i, j int) bool { return i > j }
func sortAny(x any)      { sort.Slice(x, less) }
func box(xs []byte) any  { return xs }

//sfc:entity
type B struct {
	id string
	xs []byte
}

func NewB(id string) *B    { return &B{id: id, xs: []byte{3, 9, 5}} }
func (b *B) Key() string   { return b.id }
func (b *B) Get() []byte   { return b.xs }
func (b *B) Put(xs []byte) { b.xs = xs }
`
	// These ways are followed well enough to tell a write before a call from one after it.
	exact := []string{
		"xs[0] = 1", "slices.Reverse(xs)", "sort.Slice(xs, less)", "sort.SliceStable(xs, less)", "var x any = xs; sort.Slice(x, less)",
		"sortAny(xs)", "sort.Slice(box(xs), less)", "sort.Slice(order(xs), less)", "rand.Read(xs)",
	}
	others := []string{
		"sort.Sort(order(xs))", "sort.Sort(sort.Reverse(order(xs)))", "defer sort.Slice(xs, less)", "f := sort.Slice; f(xs, less)",
		"mrand.Shuffle(len(xs), order(xs).Swap)", "sort.Search(1, func(i int) bool { xs[i]++; return true })",
		"slices.ContainsFunc([][]byte{xs}, func(x []byte) bool { x[0]++; return true })",
		"r := json.RawMessage(xs); json.Unmarshal([]byte(`1`), &r)", "bytes.NewBuffer(xs[:0]).ReadFrom(strings.NewReader(`a`))",
		"w := bytes.NewBuffer(xs); w.Next(2); w.Grow(1)", "var o binary.ByteOrder = binary.BigEndian; o.PutUint16(xs, 1)", "fnv.New32().Sum(xs[:0])",
		"var r io.Reader = strings.NewReader(`a`); r.Read(xs)", "var w io.Writer = bytes.NewBuffer(xs[:0]); w.Write([]byte{1})",
		"var w io.WriterTo = strings.NewReader(`a`); w.WriteTo(bytes.NewBuffer(xs[:0]))", "var r io.ReaderAt = strings.NewReader(`a`); r.ReadAt(xs, 0)",
		"var w io.ReaderFrom = bytes.NewBuffer(xs[:0]); w.ReadFrom(strings.NewReader(`a`))",
		"r := json.RawMessage(xs); var u json.Unmarshaler = &r; u.UnmarshalJSON([]byte{1})",
		"r := json.RawMessage(xs); var u interface{ UnmarshalJSON([]byte) error } = &r; u.UnmarshalJSON([]byte{1})",
		"var o interface{ PutUint16([]byte, uint16) } = binary.BigEndian; o.PutUint16(xs, 1)",
		"var m json.Marshaler = json.RawMessage(xs); l, _ := m.MarshalJSON(); l[0] = 1",
		"var w interface{ Bytes() []byte } = bytes.NewBuffer(xs); w.Bytes()[0] = 1",
		"var n interface{ FillBytes([]byte) []byte } = big.NewInt(1); n.FillBytes(xs)",
		"fmt.Fprint(bytes.NewBuffer(xs[:0]), 1)", "_ = fmt.Sprint(order(xs))", "_ = fmt.Sprint([]any{order(xs)})",
		"_ = slices.Collect(func(func(int) bool) { xs[0]++ })", "slices.Collect(slices.Chunk(xs, 1))[0][0]++",
		"slices.Collect(func(yield func([]byte) bool) { yield(xs) })[0][0]++",
	}
	uses := []struct {
		code    string
		differs bool
	}{
		{"func (b *B) Close() { WRITE }\nfunc Run(b *B) byte { l := b.Get(); b.Close(); return l[0] }", true},
		{"func (b *B) Close() { xs := b.xs; WRITE }\nfunc Run(b *B) byte { l := b.Get(); b.Close(); return l[0] }", true},
		{"func (b *B) Change(xs []byte) { WRITE }\nfunc Run(b *B) byte { l := []byte{3, 9}; b.Change(l); return l[0] }", true},
		{"func Run(b *B) { xs := b.Get(); WRITE }", true},
		{"func Run(b *B) { xs := []byte{3, 9}; b.Put(xs); WRITE }", true},
		{"func Run(b *B) { for range 2 { xs := []byte{3, 9}; WRITE; b.Put(xs) } }", false},
	}
	// One package has all programs, each in a file of its own, since loading a package takes longer than all else.
	files, differs := map[string]string{}, map[string]bool{}
	names := regexp.MustCompile(`\b(B|NewB|Run|order|less|sortAny|box)\b`)
	for i, write := range append(exact, sample.Of(t, others, 8)...) {
		for j, use := range uses {
			if j == 0 {
				use.code = strings.Replace(use.code, "WRITE", strings.ReplaceAll(write, "xs", "b.xs"), 1)
			}
			if name := fmt.Sprintf("p%dx%d.go", i, j); use.differs || i < len(exact) {
				code := prelude + strings.Replace(use.code, "WRITE", write, 1)
				files["p/"+name], differs[name] = names.ReplaceAllString(code, fmt.Sprintf("${1}%dx%d", i, j)), use.differs
			}
		}
	}
	_, err := newTestModule(t, files).result(t, "p")
	refused := map[string]bool{}
	for _, d := range diag.Of(err) {
		assert.Contains(t, d.Code, "SF14", d)
		refused[filepath.Base(d.Pos.File)] = true
	}
	for name, want := range differs {
		_, code, _ := strings.Cut(files["p/"+name], "{ b.xs = xs }")
		assert.Equal(t, want, refused[name], code)
	}
}

// TestLibraryValuesThatAreOnlyRead checks that the effects of methods do not make package variables look written.
func TestLibraryValuesThatAreOnlyRead(t *testing.T) {
	t.Parallel()
	_, err := newTestModule(t, map[string]string{"p/p.go": `package p

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"math/big"
)

var (
	order   binary.ByteOrder = binary.BigEndian
	source  io.Reader        = rand.Reader
	limit                    = big.NewInt(100)
	table                    = crc32.MakeTable(crc32.Castagnoli)
	newHash                  = sha256.New
	key                      = []byte("key")
)

func Run(b []byte) string {
	source.Read(b)
	n, _ := rand.Int(source, limit)
	c, h := crc32.New(table), hmac.New(newHash, key)
	c.Write(key)
	c.Reset()
	h.Write(key)
	h.Reset()
	var small interface{ Int64() int64 } = limit
	return fmt.Sprint(order.Uint64(b), n, c.Sum(nil), h.Sum(nil), small.Int64())
}
`}).result(t, "p")
	assert.NoError(t, err)
}
