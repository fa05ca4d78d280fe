// This file encodes values as keys. Indexes store these keys, so the encoding must not change.
//
// The keys of values of one kind sort in the same order as the values, and no key is a prefix of
// another key.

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

// appendKey appends the key of a value to k. The key of a string ends with the bytes 00 01, and
// each zero byte in the string becomes 00 ff. The key of an integer begins with 0 if the integer is
// negative, and otherwise with 1.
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
	// This is the key of NaN, and of a json.Number that is not a valid number.
	return binary.BigEndian.AppendUint64(append(k, floatNaN), 0)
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
