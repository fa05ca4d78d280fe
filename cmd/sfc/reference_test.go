// This file generates the reference of the commands.

package main

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestReferenceHasTheCommands(t *testing.T) {
	var b strings.Builder
	for _, c := range newApp(nil, io.Discard, io.Discard).Commands {
		describeCommand(&b, "sfc "+c.Name, c)
	}
	sample.Generated(t, "../../docs/reference/commands.md", "commands", strings.TrimSuffix(b.String(), "\n"))
}

func describeCommand(b *strings.Builder, name string, c *cli.Command) {
	for _, sub := range c.Subcommands {
		describeCommand(b, name+" "+sub.Name, sub)
	}
	if len(c.Subcommands) > 0 {
		return
	}
	fmt.Fprintf(b, "## %s\n\n```\n%s\n```\n\n%s%s.\n\n", name, strings.TrimSpace(name+" "+c.ArgsUsage), strings.ToUpper(c.Usage[:1]), c.Usage[1:])
	if c.Description != "" {
		fmt.Fprintf(b, "```text\n%s\n```\n\n", c.Description)
	}
	var rows strings.Builder
	var options bool
	for _, f := range c.VisibleFlags() {
		flag := f.(cli.DocGenerationFlag)
		if f.(cli.CategorizableFlag).GetCategory() != "" || c.Name == "run" && option.Program.Find(f.Names()[0]) != nil {
			options = true
			continue
		}
		names, meaning, _ := strings.Cut(flag.String(), "\t")
		names, _, _ = strings.Cut(names, " [") // the mark of a flag that can be repeated
		fmt.Fprintf(&rows, "| `%s` | %s |\n", names, strings.TrimSuffix(meaning, " (default: false)"))
	}
	if rows.Len() > 0 {
		fmt.Fprintf(b, "| flag | meaning |\n|---|---|\n%s\n", &rows)
	}
	if options {
		b.WriteString("It also takes [configuration options](configuration.md) as flags.\n\n")
	}
}
