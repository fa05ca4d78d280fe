// Package funcname knows how the IR tells apart the functions that come from one declaration, as in (*Order).run[variant2][context].
package funcname

import (
	"fmt"
	"regexp"
	"strings"
)

// OfRecord is the suffix of the name of the generated function that runs a workflow for a record of
// a Kafka topic.
const OfRecord = "$record"

var (
	forms     = regexp.MustCompile(`\[(context|process|own\d+|variant\d+)\]`)
	receivers = strings.NewReplacer("(*", "", ").", ".")
)

// Declared returns a name as users know it, such as Order.run.
func Declared(name string) string { return receivers.Replace(forms.ReplaceAllString(name, "")) }

// Variant returns the name of the nth variant of a function. If the name ends in [context], so does the result.
func Variant(name string, n int) string {
	base := strings.TrimSuffix(name, "[context]")
	return fmt.Sprintf("%s[variant%d]%s", base, n, name[len(base):])
}
