// This file finds text in JSON that is not Unicode.

package textfile

import (
	"bytes"
	"strconv"
	"unicode"
	"unicode/utf16"
)

// replacement is the escape of U+FFFD, which package json substitutes for half a surrogate pair.
const replacement = `\ufffd`

// HasLoneSurrogate reports whether a JSON text has a \u escape that is only half of a surrogate
// pair. Package json would silently replace it with U+FFFD.
func HasLoneSurrogate(raw []byte) bool { return fromLoneSurrogate(raw) != nil }

// ReplaceLoneSurrogates replaces, in place, each \u escape in raw that is only half of a surrogate
// pair with \ufffd.
func ReplaceLoneSurrogates(raw []byte) {
	for raw = fromLoneSurrogate(raw); raw != nil; raw = fromLoneSurrogate(raw) {
		copy(raw, replacement)
	}
}

// fromLoneSurrogate returns the suffix of raw that begins with the first escape of a lone
// surrogate, or nil if there is none.
func fromLoneSurrogate(raw []byte) []byte {
	for i := bytes.IndexByte(raw, '\\'); i >= 0; i = bytes.IndexByte(raw, '\\') {
		raw = raw[i:]
		switch first := escaped(raw); {
		case !utf16.IsSurrogate(first):
			raw = raw[min(2, len(raw)):] // skip two bytes, so that \\u is not taken for an escape
		case utf16.DecodeRune(first, escaped(raw[len(replacement):])) == unicode.ReplacementChar:
			return raw
		default:
			raw = raw[2*len(replacement):]
		}
	}
	return nil
}

// escaped returns the value of the \u escape with which raw begins, or 0.
func escaped(raw []byte) rune {
	if len(raw) < len(replacement) || !bytes.HasPrefix(raw, []byte(`\u`)) {
		return 0
	}
	n, _ := strconv.ParseUint(string(raw[2:len(replacement)]), 16, 16) // 0 if it is invalid
	return rune(n)
}
