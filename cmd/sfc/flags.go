// This file reorders the command line, so that flags may follow arguments.

package main

import (
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/internal/base/near"
	"github.com/stateful-entities/sfc/internal/compile/diag"
)

// order returns the words of the command line in a new order: the command, its flags, --, and the arguments. This is
// necessary because package cli stops parsing flags at the first argument. Unknown flags are an error. Negative numbers
// and words after -- are arguments.
func order(app *cli.App, args []string) ([]string, error) {
	if len(args) == 0 || isHelp(args[0]) {
		return []string{"--help"}, nil
	}
	name := args[0]
	if name == "--version" || name == "-version" {
		name = "version"
	}
	if name == "help" && len(args) > 1 {
		name, args = args[1], []string{args[1], "--help"}
	} else if name == "help" {
		return []string{"--help"}, nil
	}
	if strings.HasPrefix(name, "-") {
		return nil, usage("a verb comes first, got %q (sfc help lists the verbs)", name)
	}
	verb := app.Command(name)
	if verb == nil {
		return nil, usage("no verb %q%s (sfc help lists the verbs)", name, near.Hint(name, verbNames(app)))
	}
	if name == "test" {
		return orderTest(args[1:])
	}
	flags, words, err := split(verb, args[1:])
	if err != nil {
		return nil, err
	}
	if verb.ArgsUsage == " " && len(words) > 0 {
		return nil, usage("%s takes no argument", name)
	}
	return slices.Concat([]string{name}, flags, []string{"--"}, words), nil
}

func verbNames(app *cli.App) []string {
	return each(app.Commands, func(c *cli.Command) string { return c.Name })
}

// each returns f(x) for each element x of a list.
func each[T, R any](list []T, f func(T) R) []R {
	var results []R
	for _, x := range list {
		results = append(results, f(x))
	}
	return results
}

// split separates the flags of a command from its arguments. A flag may be repeated only if it takes a list of values.
// For other flags this is an error, since all values but one would be ignored.
func split(verb *cli.Command, args []string) (flags, words []string, err error) {
	seen := map[cli.Flag]bool{}
	for i := 0; i < len(args); i++ {
		arg := args[i]
		if arg == "--" {
			return flags, append(words, args[i+1:]...), nil
		}
		if !looksLikeFlag(arg) {
			words = append(words, arg)
			continue
		}
		if isHelp(arg) {
			return []string{"--help"}, nil, nil // package cli would take an argument for a help topic
		}
		name, _, hasValue := strings.Cut(strings.TrimLeft(arg, "-"), "=")
		flag := flagOf(verb, name)
		if flag == nil {
			return nil, nil, usage("%s has no flag %q%s (-- ends flags)", verb.Name, arg, near.Hint("--"+name, flagNames(verb)))
		}
		if _, isList := flag.(*cli.StringSliceFlag); seen[flag] && !isList {
			return nil, nil, usage("flag %q is given twice: it takes one value", "--"+flag.Names()[0])
		}
		seen[flag] = true
		flags = append(flags, arg)
		if _, isBool := flag.(*cli.BoolFlag); isBool || hasValue {
			continue
		}
		if i++; i == len(args) {
			return nil, nil, usage("flag %q wants a value", arg)
		}
		flags = append(flags, args[i])
	}
	return flags, words, nil
}

func isHelp(arg string) bool { return arg == "-h" || arg == "-help" || arg == "--help" }

// looksLikeFlag reports whether a word is a flag. A single - and negative numbers are not.
func looksLikeFlag(arg string) bool {
	return len(arg) > 1 && arg[0] == '-' && (arg[1] < '0' || arg[1] > '9')
}

func flagOf(verb *cli.Command, name string) cli.Flag {
	for _, f := range verb.Flags {
		if slices.Contains(f.Names(), name) {
			return f
		}
	}
	return nil
}

func flagNames(verb *cli.Command) []string {
	var names []string
	for _, f := range verb.Flags {
		for _, n := range f.Names() {
			names = append(names, strings.Repeat("-", min(len(n), 2))+n) // -f, --file
		}
	}
	return names
}

func debugFlag() cli.Flag {
	return &cli.BoolFlag{Name: "debug", Usage: "prepare the program for Delve, with the absolute paths of its source files"}
}

// formatFlag returns the flag --format for commands that can print text or JSON.
func formatFlag() *cli.StringFlag {
	return &cli.StringFlag{Name: "format", Usage: "output `format`: text or json", Value: "text", Action: oneOf("format", "text", "json")}
}

// oneOf returns an action for the flag with the given name, whose value must be one of those listed.
func oneOf(name string, values ...string) func(*cli.Context, string) error {
	return func(_ *cli.Context, got string) error {
		if slices.Contains(values, got) {
			return nil
		}
		return usage("--%s: want %s, got %q", name, strings.Join(values, " or "), got)
	}
}

// findingFormats maps values of --format to formats of diagnostics. Others stand for text.
var findingFormats = map[string]diag.Format{"json": diag.JSON, "sarif": diag.SARIF}

// formatIn returns the format of diagnostics that a command line asks for. It is for errors that occur when the parsed flags are not
// available.
func formatIn(args []string) diag.Format {
	end := slices.Index(args, "--")
	for i, a := range args[:max(end, 0)] {
		name, value, given := strings.Cut(strings.TrimLeft(a, "-"), "=")
		if name != "format" {
			continue
		}
		if !given {
			value = args[i+1]
		}
		return findingFormats[value]
	}
	return diag.Plain
}

// onePackage returns the only argument of a command, or "." if there is none.
func onePackage(c *cli.Context) (string, error) {
	switch c.NArg() {
	case 0:
		return ".", nil
	case 1:
		return c.Args().First(), nil
	}
	return "", usage("%s takes one package or IR file, got %d", c.Command.Name, c.NArg())
}
