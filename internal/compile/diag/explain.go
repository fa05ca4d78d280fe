// This file contains the long explanations of the codes.

package diag

import "embed"

//go:embed explain/*.md
var texts embed.FS

// Explain returns the explanation of a code in Markdown: what is wrong, why sfc cannot accept it, and what to write
// instead. The bool reports whether the code exists.
func Explain(code string) (text string, ok bool) {
	b, err := texts.ReadFile("explain/" + code + ".md")
	return string(b), err == nil
}
