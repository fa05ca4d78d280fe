// This file has fast paths for decoding small values that occur often in states.

package runner

import (
	"math/big"
	"reflect"
	"strconv"
	"sync/atomic"
	"unsafe"
)

// shortText returns the bytes of the next value without consuming it, if it is a CBOR text of 1 to
// 23 bytes. Otherwise it returns nil. The head of such a text is a single byte.
func (d *Dec) shortText() []byte {
	n := int(d.peek()) - majorText
	if n < 1 || n > 23 || d.i+n >= len(d.b) {
		return nil
	}
	return d.b[d.i+1:][:n]
}

// fieldNames caches the names of fields by a hash. A collision only costs an allocation.
var fieldNames [1 << 12]atomic.Pointer[string]

// fieldName is like [Dec.String], but usually allocates nothing.
func (d *Dec) fieldName() string {
	text := d.shortText()
	if text == nil {
		return d.String()
	}
	n := len(text)
	hash := uint32(text[0]) | uint32(text[n/2])<<8 | uint32(text[n-1])<<16 | uint32(n)<<24
	slot := &fieldNames[hash*0x9e3779b1>>20] // Fibonacci hashing
	known := slot.Load()
	if known != nil && *known == string(text) {
		d.i += 1 + d.reserve(n, 1)
		return *known
	}
	name := d.String()
	if known == nil {
		slot.Store(new(name))
	}
	return name
}

// shortInteger reads a big.Int, such as the digits of a decimal, if it fits into an int and is not
// zero. Otherwise it reads nothing and returns false.
func (d *Dec) shortInteger(into *big.Int) bool {
	text := d.shortText()
	n, err := strconv.Atoi(string(text))
	if err != nil || n == 0 {
		return false
	}
	d.i += 1 + d.reserve(len(text), 1)
	into.SetInt64(int64(n))
	return true
}

// isPlainVariable reports whether the next value is the target of a pointer that is neither nil nor
// shared, and the decoder need not record the new variable for a second pass over the input.
func (d *Dec) isPlainVariable() bool {
	next := d.peek()
	return next != simpleNull && next&0xe0 != majorTag && d.made == nil
}

// plainVariable is a fast path of [Dec.pointer] for a value of type t for which isPlainVariable is
// true.
func (d *Dec) plainVariable(t reflect.Type, c *Codec) unsafe.Pointer {
	d.enter()
	d.reserve(1, t.Size())
	p := reflect.New(t).UnsafePointer()
	c.Fill(d, p)
	d.leave()
	return p
}
