// This file turns the options of programs and targets into flags of commands, and passes their values on.

package main

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/internal/deploy/option"
)

// programFlag returns the flag of an option that every program has.
func programFlag(o option.Option) cli.Flag {
	variables := []string{option.Variable(o.Name)}
	if os.Getenv(variables[0]) == "" { // package cli takes an empty variable for a value, and programs do not
		variables, o.Help = nil, o.Help+" [$"+variables[0]+"]"
	}
	if o.IsSwitch {
		return &cli.BoolFlag{Name: o.Name, Usage: o.Help, Value: o.Preset == "true", EnvVars: variables}
	}
	return &cli.StringFlag{Name: o.Name, Usage: o.Help, Value: o.Preset, EnvVars: variables}
}

// programArguments returns the arguments for the flags from programFlag that are set.
func programArguments(c *cli.Context) (args []string, err error) {
	for _, o := range option.Program {
		if !c.IsSet(o.Name) {
			continue
		}
		value := fmt.Sprint(c.Value(o.Name))
		if want := o.Check(value); want != "" {
			return nil, usage("--%s: want %s, got %q", o.Name, want, value)
		}
		args = append(args, "--"+o.Name+"="+value)
	}
	return args, nil
}

// optionFlags returns flags for the options of all targets. Flags take precedence over sfc.yaml.
func optionFlags() []cli.Flag {
	of := map[string][]string{} // targets, by option
	for _, b := range targets() {
		for _, name := range b.Options() {
			of[name] = append(of[name], b.Name())
		}
	}
	return each(sortedNames(of), func(name string) cli.Flag {
		help, list := option.Targets[of[name][0]].Find(name).Help, strings.Join(of[name], ", ")
		if slices.ContainsFunc(of[name], func(t string) bool { return option.Targets[t].Find(name).Help != help }) {
			help = "`value` that depends on the target; see sfc targets NAME"
		}
		const category = "Target options, also in sfc.yaml"
		help += " (" + list + ")"
		if o := slices.Concat(option.Replication, option.ArchiveStart).Find(name); o != nil && o.IsSwitch {
			return &cli.BoolFlag{Name: name, Usage: help, Category: category, Value: o.Preset == "true"}
		}
		return &cli.StringFlag{Name: name, Usage: help, Category: category}
	})
}

// describeOption returns a line that explains an option.
func describeOption(o option.Option) string {
	help := strings.ReplaceAll(o.Help, "`", "")
	if o.Preset != "" {
		help += " (default " + o.Preset + ")"
	}
	return o.Name + ": " + help
}

// checkOption returns an error if a built-in target refuses a value of one of its options. Other targets check theirs when they get them.
func checkOption(target, name, value string) error {
	if o := option.Targets[target].Find(name); o != nil {
		if want := o.Check(value); want != "" {
			return fmt.Errorf("option %s of target %s: want %s, got %q", name, target, want, value)
		}
	}
	return nil
}

// optionsOf returns the options that the command line sets for a target. It returns an error if the command line sets an
// option that this target does not have, or a value that it refuses.
func optionsOf(c *cli.Context, to backends.Backend) (map[string]string, error) {
	set := map[string]string{}
	for _, flag := range optionFlags() {
		name := flag.Names()[0]
		if !c.IsSet(name) {
			continue
		}
		if !slices.Contains(to.Options(), name) {
			others := slices.DeleteFunc(slices.Clone(targets()), func(b backends.Backend) bool { return !slices.Contains(b.Options(), name) })
			return nil, usage("target %s has no option %q: leave it out, or say --target=%s", to.Name(), "--"+name,
				strings.Join(each(others, backends.Backend.Name), " or --target="))
		}
		set[name] = c.String(name)
		if err := checkOption(to.Name(), name, set[name]); err != nil {
			return nil, err
		}
	}
	return set, nil
}

// givenOptions returns the options from optionsOf as arguments for the target's program, such as "--engine", "flink".
func givenOptions(c *cli.Context, to backends.Backend) ([]string, error) {
	options, err := optionsOf(c, to)
	var args []string
	for _, name := range sortedNames(options) {
		if o := option.Targets[to.Name()].Find(name); o != nil && o.IsSwitch { // it would not take the next argument
			args = append(args, "--"+name+"="+options[name])
		} else {
			args = append(args, "--"+name, options[name])
		}
	}
	return args, err
}

// effectiveOptions returns the options of a target that are set: by the command line, or else by the environment, or else by sfc.yaml.
func (s *source) effectiveOptions(c *cli.Context, to backends.Backend) (map[string]string, error) {
	if err := s.checkOptions(); err != nil {
		return nil, err
	}
	set := map[string]string{}
	for _, name := range to.Options() {
		value := cmp.Or(os.Getenv(option.Variable(name)), s.config.Targets[to.Name()][name])
		if c.IsSet(name) {
			value = c.String(name)
		} else if value == "" {
			continue
		}
		if set[name] = value; name == option.Servers.Name || name == option.Brokers.Name { // the program checks the other variables
			if err := checkOption(to.Name(), name, value); err != nil {
				return nil, err
			}
		}
	}
	return set, nil
}

// variableOptions returns the options of a target that the environment sets, as names and values in turn. The program reads them itself.
func variableOptions(to backends.Backend) (args []string) {
	for _, name := range to.Options() {
		if value := os.Getenv(option.Variable(name)); value != "" {
			args = append(args, "--"+name, value)
		}
	}
	return args
}
