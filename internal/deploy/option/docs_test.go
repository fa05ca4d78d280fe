// This file derives the tables of options in the documents.

package option

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestDocumentsHaveTheOptions(t *testing.T) {
	own := func(all Set) Set {
		return slices.DeleteFunc(slices.Clone(all), func(o Option) bool {
			return slices.ContainsFunc(slices.Concat(Cluster, Kafka), func(k Option) bool { return k.Name == o.Name })
		})
	}
	for part, options := range map[string]Set{"server": Program, "local": Local, "native": Native[:len(Native)-len(Replicated)], "replication": Replicated, "statefun": own(StateFun), "beam": own(Beam), "cluster": Cluster, "kafka": Kafka} {
		table := "| option | variable | default | meaning |\n|---|---|---|---|\n"
		for _, o := range options {
			name, preset := o.Name, ""
			if o.FlagOnly || part == "server" {
				name = "--" + name
			}
			if o.Preset != "" {
				preset = "`" + o.Preset + "` "
			}
			table += fmt.Sprintf("| `%s` | `%s` | %s| %s |\n", name, Variable(o.Name), preset, strings.ReplaceAll(o.Help, "`", ""))
		}
		sample.Generated(t, "../../../docs/reference/configuration.md", part, table)
	}
}
