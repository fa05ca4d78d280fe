// This file defines the codec of a program.

// Package jsonvalue converts values of generated types to and from JSON, by reflection.
//
// The format is that of encoding/json, with these differences. A reference is written as its key. NaN, infinities,
// cyclic values and maps with keys of any type have a JSON form. Decoding is strict. Results do not include
// unexported fields, as in encoding/json, but states include them, at every depth.
//
//	reference             its key: a string, or a number for integer keys; null for nil
//	integer               a number; also read from a string, since many clients lose digits beyond 2^53
//	NaN, +Inf, -Inf       strings
//	error                 its message
//	interface             written as the value in it; read as {"$type": "Circle", "$value": …}, where Circle means the
//	                      type Circle, or *Circle if only that implements the interface; for any, all other JSON is
//	                      read as encoding/json does
//	json.Number           a number with all its digits; also read from a string
//	map                   an object if the keys are strings, integers, references or marshal to text; otherwise
//	                      [[key, value], …], sorted
//	cyclic pointer        written as {"$cycle": n}: it leads to the object or array that is n levels up, where 1 is the
//	                      one that directly contains it
//
// Strict programs and types with a form have further rules, which docs/internals/ir.md gives.
//
// Start with [For].
package jsonvalue

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"sync"
	"time"

	"github.com/stateful-entities/sfc/runner"
)

// MaxDepth is the limit for the nesting of arrays and objects, for encoding and decoding. It is also the limit of
// encoding/json.
const MaxDepth = 10_000

// A Codec encodes and decodes the values of one program. It is safe for concurrent use.
type Codec struct {
	types  map[string]reflect.Type // by the names that "$type" may have
	fields sync.Map                // cache: fieldsKey → []field
	voices sync.Map                // cache: reflect.Type → voice
	strict bool                    // as in runner.Program

	encoders sync.Pool // of *encoder
}

// For returns the codec of a program. The program lists the types that interfaces may hold.
func For(p *runner.Program) *Codec {
	c := &Codec{types: basicTypes(), strict: p.Strict}
	for _, d := range p.Dyn {
		if d.Zero == nil {
			continue
		}
		c.types[d.Name] = reflect.TypeOf(d.Zero)
		if name, isPointer := strings.CutPrefix(d.Name, "ptr "); isPointer {
			c.types["*"+name] = reflect.TypeOf(d.Zero)
		}
	}
	for _, d := range p.Dyn { // clients write `ref Item` as "Item": the state type of an entity is never a value
		name, isRef := strings.CutPrefix(d.Name, "ref ")
		if isRef && d.Zero != nil {
			c.types[name] = reflect.TypeOf(d.Zero)
		}
	}
	return c
}

// typeFor returns the type that name stands for in {"$type": name}, where a value of the interface type face is expected.
// For the name T, this is the type T, or *T if only *T implements face. typeFor returns nil if the program has no such
// type.
func (c *Codec) typeFor(name string, face reflect.Type) reflect.Type {
	t, p := c.types[name], c.types["*"+name]
	if t == nil || p != nil && !t.AssignableTo(face) {
		return p
	}
	return t
}

// basicTypes returns the types that every program has, by their names in Go and in the IR.
func basicTypes() map[string]reflect.Type {
	return map[string]reflect.Type{
		"int8": reflect.TypeFor[int8](), "int16": reflect.TypeFor[int16](), "int32": reflect.TypeFor[int32](),
		"int64": reflect.TypeFor[int64](), "uint8": reflect.TypeFor[uint8](), "uint16": reflect.TypeFor[uint16](),
		"uint32": reflect.TypeFor[uint32](), "uint64": reflect.TypeFor[uint64](), "byte": reflect.TypeFor[byte](),
		"rune": reflect.TypeFor[rune](), "float32": reflect.TypeFor[float32](), "float64": reflect.TypeFor[float64](),
		"time.Time": reflect.TypeFor[time.Time](), "time.Duration": reflect.TypeFor[time.Duration](),
		"bool": reflect.TypeFor[bool](), "string": reflect.TypeFor[string](),
		"int": reflect.TypeFor[int](), "i8": reflect.TypeFor[int8](), "i16": reflect.TypeFor[int16](),
		"i32": reflect.TypeFor[int32](), "i64": reflect.TypeFor[int64](),
		"uint": reflect.TypeFor[uint](), "u8": reflect.TypeFor[uint8](), "u16": reflect.TypeFor[uint16](),
		"u32": reflect.TypeFor[uint32](), "u64": reflect.TypeFor[uint64](),
		"f32": reflect.TypeFor[float32](), "f64": reflect.TypeFor[float64](),
		"time": reflect.TypeFor[time.Time](), "duration": reflect.TypeFor[time.Duration](),
	}
}

// An Error reports a value that cannot be encoded or decoded.
type Error struct {
	Path    string // place of the value, as in lines[2].price; "" for the whole value
	Problem string
	TooLong bool // encoding: the value exceeds a limit of length, depth or computation

	Unavailable bool // decoding: the server has failed, so the same text may succeed later
}

func (e *Error) Error() string {
	if e.Path == "" {
		return e.Problem
	}
	return fmt.Sprintf("%s: %s", e.Path, e.Problem)
}

var (
	refType   = reflect.TypeFor[runner.Ref]()
	errorType = reflect.TypeFor[error]()

	numberType = reflect.TypeFor[json.Number]()
)
