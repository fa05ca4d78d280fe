// This file encodes texts for tests.

// Package saved returns a text in the forms in which editors and shells save it, for the tests of readers.
package saved

import (
	"encoding/binary"
	"strings"
	"unicode/utf16"
)

// Forms returns the forms of a text whose lines end in LF, by their names.
func Forms(text string) map[string][]byte {
	forms := map[string][]byte{}
	for ends, lines := range map[string]string{
		"LF": text, "CRLF": strings.ReplaceAll(text, "\n", "\r\n"), "CR": strings.ReplaceAll(text, "\n", "\r"),
		"no last LF": strings.TrimSuffix(text, "\n"),
	} {
		for mark, s := range map[string]string{"": lines, " with mark": "\uFEFF" + lines} {
			name := mark + ", " + ends
			forms["UTF-8"+name] = []byte(s)
			for suffix, order := range map[string]binary.ByteOrder{"LE": binary.LittleEndian, "BE": binary.BigEndian} {
				forms["UTF-16"+suffix+name], _ = binary.Append(nil, order, utf16.Encode([]rune(s))) // fails only for other types
				forms["UTF-32"+suffix+name], _ = binary.Append(nil, order, []rune(s))
			}
		}
	}
	return forms
}
