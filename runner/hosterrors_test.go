// This file tests that errors of the standard library keep their type, text and identity.

package runner

import (
	"encoding/json"
	"errors"
	"math"
	"math/big"
	"net/netip"
	"path"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

type refusing struct{ N int }

func (refusing) MarshalJSON() ([]byte, error) { return nil, errors.New("not me") }

// libraryErrors returns an error of each kind, as the standard library makes it.
func libraryErrors(t *testing.T) map[string]error {
	var (
		number struct{ A struct{ B []map[string]int } }
		typed  struct{ D []time.Duration }
		own    map[string]*refusing
	)
	_, num := strconv.ParseInt("9z", 10, 8)
	_, parse := time.Parse(time.DateOnly, "2024-13-01")
	_, duration := time.ParseDuration("3x")
	_, function := json.Marshal(map[string]any{"f": func(int, ...string) [2]error { return [2]error{} }})
	_, keys := json.Marshal(map[[2]int]string{{1, 2}: "x"})
	_, nan := json.Marshal(math.NaN())
	_, marshal := json.Marshal(refusing{})
	_, address := netip.ParseAddr("x")
	_, network := netip.ParsePrefix("x/y")
	_, pattern := path.Match("[", "a")
	_, expr := regexp.Compile("a(")
	var none, seven any = nil, 7 // in variables, because go vet refuses them as constants
	list := map[string]error{
		"num": num, "parse": parse, "duration": duration, "nan": nan, "address": address, "network": network, "pattern": pattern, "expr": expr,
		"function": function, "keys": keys,
		"syntax":  json.Unmarshal([]byte("{"), &number),
		"number":  json.Unmarshal([]byte(`{"A":{"B":[{"x":"y"}]}}`), &number),
		"list":    json.Unmarshal([]byte(`{"A":{"B":[7]}}`), &number),
		"typed":   json.Unmarshal([]byte(`{"D":["y"]}`), &typed),
		"own":     json.Unmarshal([]byte(`{"a":[]}`), &own),
		"pointer": json.Unmarshal([]byte(`1`), none),
		"value":   json.Unmarshal([]byte(`1`), seven),
		"marshal": marshal,
	}
	for name, err := range list {
		require.Error(t, err, name)
	}
	return list
}

func TestLibraryErrorsKeepTypeAndText(t *testing.T) {
	p := &Program{Dyn: []*DynType{{Name: "refusing", Zero: refusing{}}}}
	for name, err := range libraryErrors(t) {
		b, fault := p.Encode(true, func(e *Enc) { e.Array(2); e.Any(err); e.Any(err) })
		require.NoError(t, fault, name)
		var first, again any
		require.NoError(t, p.Decode(b, func(d *Dec) { d.ArrayOf(2); first, again = d.Any(), d.Any() }), name)
		assert.IsType(t, err, first, name)
		assert.Equal(t, err.Error(), first.(error).Error(), name)
		assert.True(t, first == again, "%s: two pointers to one error", name)
		if name != "nan" { // the encoding omits its reflect.Value
			assert.Equal(t, err, first, name)
		}
	}
}

func TestPanicOfBigKeepsItsType(t *testing.T) {
	defer func() {
		caught := &Panic{Val: recover()}
		got, err := (&Program{}).copyPanic(caught)
		require.NoError(t, err)
		assert.Equal(t, caught.Val, got.Val)
		assert.IsType(t, big.ErrNaN{}, got.Val)
	}()
	new(big.Float).SetFloat64(math.NaN())
}

func TestErrorsThatNameUnknownTypesHaveNoEncoding(t *testing.T) {
	_, err := json.Marshal(make(chan int))
	_, fault := (&Program{}).Encode(true, func(e *Enc) { e.Any(err) })
	require.ErrorContains(t, fault, "names the type chan int")
}
