// This file derives the tables of options in the documents.

package option

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/sample"
)

func TestDocumentsHaveTheOptions(t *testing.T) {
	for _, table := range []struct {
		file, of string
		options  Set
	}{
		{"operations", "programs", Program}, {"operations", "local", Local}, {"operations", "native", Native},
		{"statefun", "statefun", StateFun}, {"beam", "beam", Beam},
	} {
		head := fmt.Sprintf("| option of %s | variable | default | meaning |\n", table.of)
		want := head + "|---|---|---|---|\n"
		for _, o := range table.options {
			name, preset := o.Name, ""
			if o.FlagOnly || table.of == "programs" {
				name = "--" + name
			}
			if o.Preset != "" {
				preset = "`" + o.Preset + "` "
			}
			want += fmt.Sprintf("| `%s` | `%s` | %s| %s |\n", name, Variable(o.Name), preset, strings.ReplaceAll(o.Help, "`", ""))
		}
		file := "../../docs/" + table.file + ".md"
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		rows := regexp.MustCompile(regexp.QuoteMeta(head) + `(\|.*\n)*`)
		if sample.Update() {
			text = rows.ReplaceAllLiteral(text, []byte(want))
			require.NoError(t, os.WriteFile(file, text, 0o644))
		}
		require.Equal(t, want, string(rows.Find(text)), "SFC_UPDATE=1 go test ./internal/option writes the table")
	}
}
