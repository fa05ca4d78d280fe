// This file shows a template that fails where its output could differ.

package differences

import (
	"strings"
	"text/template"
)

// Go: "int"
// sfc: error: Unimplemented
func TypeInTemplate(*Job) string {
	var out strings.Builder
	_ = template.Must(template.New("").Parse(`{{printf "%T" .}}`)).Execute(&out, 1)
	return out.String()
}
