package webhook

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

type (
	untagged struct {
		Addr struct{ A int }
		Both int
		Deep int
		shared
	}
	tagged struct {
		Where *rivals `json:"Addr"`
		Both  int
		shared
	}
	shared struct {
		Twice int
		below
	}
	below struct{ Once int }
	named struct{ A int }

	// rivals has fields with conflicting names. tagged.Where wins over untagged.Addr, and the two
	// fields named Both cancel each other. tagged and untagged also embed the same struct: its own
	// field Twice is ambiguous and omitted, but the more deeply embedded field Once is kept.
	rivals struct {
		untagged
		tagged
		named  `json:"named"`
		A      int
		Lower  int `json:"a"`
		DEEP   int
		Strict int `json:"strict,case:strict"`
		Value  struct{ A, Both int }
		Counts map[string]int
		Floats map[float64]int
	}
)

// randomObject returns an object whose names repeat, differ in case, or are unknown.
func randomObject(r *rand.Rand, depth int) string {
	numbers := []string{"A", "a", "Both", "Deep", "DEEP", "deep", "strict", "STRICT", "Twice", "Once", "other"}
	objects := []string{"Addr", "addr", "Value", "VALUE", "named"}
	var list []string
	for range r.IntN(6) {
		name, value := numbers[r.IntN(len(numbers))], fmt.Sprint(r.IntN(100))
		switch kind := r.IntN(8); {
		case kind == 0:
			name, value = "Counts", fmt.Sprintf(`{"%d":%s}`, r.IntN(3), value)
		case kind == 1:
			name, value = "Floats", fmt.Sprintf(`{%q:%s}`, []string{"1.5", "+2", "1e30", "-Inf"}[r.IntN(4)], value)
		case kind < 5 && depth > 0:
			name, value = objects[r.IntN(len(objects))], randomObject(r, depth-1)
		}
		if r.IntN(6) == 0 {
			value = "null"
		}
		list = append(list, fmt.Sprintf("%q: %s", name, value))
	}
	return "{ " + strings.Join(list, ", ") + " }"
}

func TestRandomBodiesAreReadAsByEncodingJSON(t *testing.T) {
	r, codec := sample.Rand(t, 1), jsonvalue.For(&runner.Program{})
	for range 3000 {
		text := randomObject(r, 3)
		var want, got [1]rivals
		require.NoError(t, json.Unmarshal([]byte(text), &want[0]), text)
		args, err := Hook{}.Arguments(reflect.TypeFor[rivals](), nil, []byte(text))
		require.NoError(t, err, text)
		require.NoError(t, codec.Decode(args, "body", &got), text)
		require.Equal(t, want, got, text)
	}
}
