// This file implements the command completion: scripts for shells, and the words that these scripts ask for.

package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
)

// shells maps shells to their completion scripts. Each script calls `sfc completion words`.
var shells = map[string]string{
	"bash": `_sfc() {
    COMPREPLY=($(compgen -W "$(sfc completion words -- "${COMP_WORDS[@]:1:COMP_CWORD-1}")" -- "${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F _sfc sfc
`,
	"zsh": `#compdef sfc
_sfc() {
    local -a candidates
    candidates=(${(f)"$(sfc completion words -- "${(@)words[2,CURRENT-1]}")"})
    compadd -a candidates
    _files
}
compdef _sfc sfc
`,
	"fish": `complete -c sfc -a '(sfc completion words -- (commandline -opc)[2..-1])'
`,
}

func completionCommand() *cli.Command {
	return &cli.Command{
		Name: "completion", Usage: "print the completion script for bash, zsh or fish", ArgsUsage: "bash | zsh | fish",
		Description: "bash: source <(sfc completion bash)\nzsh:  source <(sfc completion zsh)\nfish: sfc completion fish | source",
		Action: func(c *cli.Context) error {
			switch name := c.Args().First(); {
			case name == "words":
				for _, w := range candidates(c.App, c.Args().Tail()) {
					fmt.Fprintln(c.App.Writer, w)
				}
				return nil
			case c.NArg() == 1 && shells[name] != "":
				_, err := fmt.Fprint(c.App.Writer, shells[name])
				return err
			}
			return usage("completion wants one of bash, zsh, fish")
		},
	}
}

// candidates returns the words that may come next on a command line. before holds the words so far, without sfc.
func candidates(app *cli.App, before []string) []string {
	if len(before) > 0 && before[0] == "--" {
		before = before[1:]
	}
	if len(before) == 0 {
		return verbNames(app)
	}
	verb := app.Command(before[0])
	if verb == nil {
		return nil
	}
	switch strings.TrimLeft(before[len(before)-1], "-") {
	case "target":
		return targetNames()
	case "format":
		return []string{"text", "json", "yaml", "mermaid", "dot", "table", "csv"}
	}
	switch verb.Name {
	case "explain":
		return codeNames()
	case "completion":
		return []string{"bash", "zsh", "fish"}
	case "cluster":
		if len(before) == 1 {
			return operations
		}
	case "engines":
		if len(before) == 1 {
			return []string{"fetch"}
		}
	}
	return slices.DeleteFunc(flagNames(verb), func(name string) bool { return !strings.HasPrefix(name, "--") || name == "--help" })
}
