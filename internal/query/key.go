// This file encodes values as keys. Indexes store these keys, so the encoding must not change.
//
// The keys of one kind are in the order of their values, and no key is the beginning of another.

package query

import (
	"bytes"
	"encoding/binary"
	"math"
	"strings"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// The first bytes of the keys of floats.
const (
	floatNaN = iota
	floatNegative
	floatOther
)

// appendKey appends the key of a value. A string ends with 00 01, and its zero bytes become 00 ff. An
// integer begins with 0 if it is negative, and else with 1.
func appendKey(k []byte, value ref.Val) []byte {
	switch v := value.(type) {
	case types.String:
		return append(append(k, strings.ReplaceAll(string(v), "\x00", "\x00\xff")...), 0, 1)
	case types.Bool:
		return append(k, byte(btoi(bool(v))))
	case types.Int:
		return binary.BigEndian.AppendUint64(append(k, byte(btoi(v >= 0))), uint64(v))
	case types.Uint:
		return binary.BigEndian.AppendUint64(append(k, 1), uint64(v))
	case types.Timestamp:
		return binary.BigEndian.AppendUint32(appendKey(k, types.Int(v.Unix())), uint32(v.Nanosecond()))
	case types.Duration:
		return appendKey(k, types.Int(v.Duration))
	case decimal:
		return v.appendKey(k)
	case types.Double:
		if v < 0 {
			return binary.BigEndian.AppendUint64(append(k, floatNegative), ^math.Float64bits(float64(v)))
		}
		if v >= 0 { // -0 equals 0
			return binary.BigEndian.AppendUint64(append(k, floatOther), math.Float64bits(math.Abs(float64(v))))
		}
	}
	return binary.BigEndian.AppendUint64(append(k, floatNaN), 0) // also a json.Number that is no number
}

// keyLength returns the length of the key with which k begins.
func keyLength(k []byte, kind jsonvalue.FormKind) int {
	switch kind {
	case jsonvalue.Text:
		return bytes.Index(k, []byte{0, 1}) + 2
	case jsonvalue.Bool:
		return 1
	case jsonvalue.Time:
		return 13
	case decimalKind:
		return decimalKeyLength(k)
	}
	return 9
}

// parseKey returns the string or integer with the key k.
func parseKey(k []byte, kind jsonvalue.FormKind) ref.Val {
	switch kind {
	case jsonvalue.Text:
		return types.String(strings.ReplaceAll(string(k[:len(k)-2]), "\x00\xff", "\x00"))
	case jsonvalue.Uint:
		return types.Uint(binary.BigEndian.Uint64(k[1:]))
	}
	return types.Int(binary.BigEndian.Uint64(k[1:]))
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}
