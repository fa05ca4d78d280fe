// This file finds what a stored process has registered at signals and durable locks.

package runner

import (
	"slices"
	"strings"
)

// Claims returns a token and the id of a signal or durable lock for each registration in the encoded frames, as one list.
//
// Operators restart the processes whose frames the program cannot decode, so Claims needs no types. It looks for the field names of the struct
// waiter of package concurrent, which are stored in a fixed order. A false match is harmless, because no signal knows its token.
func Claims(frames []byte) (pairs []string) {
	var texts []string
	_ = (&Dec{b: frames}).run(func(d *Dec) { // of damaged frames, the beginning counts
		for d.i < len(frames) {
			switch d.peek() & 0xe0 {
			case majorText:
				texts = append(texts, string(d.stringBytes()))
			case majorArray:
				texts = append(texts, waiterAsArray(frames[d.i:])...)
				d.head()
			case majorMap, majorTag:
				d.head()
			default:
				d.skipHead()
			}
		}
	})
	isID := func(s string) bool {
		return keyFault(s) == "" && strings.Trim(s, "0123456789abcdefghijklmnopqrstuvwxyz") == ""
	}
	for ; len(texts) > 4; texts = texts[1:] {
		if texts[0] != "token" || !slices.Equal(texts[2:4], []string{"blocked", "signals"}) {
			continue
		}
		for i := 4; i < len(texts) && texts[i] != "signaled" && texts[i] != "token" && isID(texts[i]); i++ {
			pairs = append(pairs, texts[1], texts[i])
		}
	}
	return pairs
}

// waiterAsArray returns the texts that a waiter has as a map, if b begins with one as an array of its fields. Release a210fe60 has stored those
// that closures lead to in this form.
func waiterAsArray(b []byte) (texts []string) {
	if len(b) < 2 || b[0] != majorArray|6 || b[1] != simpleFalse && b[1] != simpleTrue {
		return nil
	}
	_ = (&Dec{b: b[1:]}).run(func(d *Dec) {
		_, _, _ = d.Bool(), d.Int(), d.Bool()
		found := []string{"token", d.String(), "blocked", "signals"}
		for range d.Array() {
			found = append(found, d.String())
		}
		texts = append(found, "signaled")
	})
	return texts
}
