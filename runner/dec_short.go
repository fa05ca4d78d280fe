// This file has fast paths for the short texts of which states have many.

package runner

import (
	"math/big"
	"strconv"
	"sync/atomic"
)

// shortText returns the next value without reading it, if it is a text of 1 to 23 bytes. The head of
// such a text is one byte.
func (d *Dec) shortText() []byte {
	n := int(d.peek()) - majorText
	if n < 1 || n > 23 || d.i+n >= len(d.b) {
		return nil
	}
	return d.b[d.i+1:][:n]
}

// fieldNames caches the names of fields by a hash. A collision only costs an allocation.
var fieldNames [1024]atomic.Pointer[string]

// fieldName is like [Dec.String], but usually allocates nothing.
func (d *Dec) fieldName() string {
	text := d.shortText()
	if text == nil {
		return d.String()
	}
	var hash uint
	for _, b := range text {
		hash = hash*31 + uint(b)
	}
	slot := &fieldNames[hash%uint(len(fieldNames))]
	known := slot.Load()
	if known != nil && *known == string(text) {
		d.i += 1 + d.reserve(len(text), 1)
		return *known
	}
	name := d.String()
	if known == nil {
		slot.Store(new(name))
	}
	return name
}

// shortInteger reads a big.Int, such as the digits of a decimal, if it has at most 64 bits and is not
// zero. Otherwise it reads nothing and returns false.
func (d *Dec) shortInteger(into *big.Int) bool {
	text := d.shortText()
	n, err := strconv.ParseInt(string(text), 10, 64)
	if err != nil || n == 0 {
		return false
	}
	d.i += 1 + d.reserve(len(text), 1)
	into.SetInt64(n)
	return true
}
