// This file finds text in JSON that is not Unicode.

package textfile

import (
	"bytes"
	"regexp"
	"slices"
)

// surrogate finds \u escapes that stand for surrogates. It matches a pair as a whole, and a single surrogate as group 1. It
// also matches escaped backslashes, since the second backslash in \\ud800 does not begin an escape.
var surrogate = regexp.MustCompile(`\\\\|\\u[dD][89abAB][0-9a-fA-F]{2}\\u[dD][c-fC-F][0-9a-fA-F]{2}|(\\u[dD][89a-fA-F][0-9a-fA-F]{2})`)

// HasLoneSurrogate reports whether a JSON string has a \u escape that is only half of a surrogate pair. Package json
// would silently replace it with U+FFFD.
func HasLoneSurrogate(raw []byte) bool {
	if !bytes.Contains(raw, []byte(`\u`)) {
		return false
	}
	return slices.ContainsFunc(surrogate.FindAllSubmatch(raw, -1), func(m [][]byte) bool { return len(m[1]) > 0 })
}
