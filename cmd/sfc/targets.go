// This file defines the list of targets and implements the command targets.

package main

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/backends/beam"
	"github.com/stateful-entities/sfc/backends/external"
	"github.com/stateful-entities/sfc/backends/local"
	"github.com/stateful-entities/sfc/backends/native"
	"github.com/stateful-entities/sfc/backends/statefun"
	"github.com/stateful-entities/sfc/internal/base/near"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/deploy/option"
)

// defaultTarget is the target of `sfc run`.
const defaultTarget = "native"

// targets returns the built-in targets.
func targets() []backends.Backend {
	return []backends.Backend{
		local.Backend{},
		native.Backend{},
		statefun.Backend{},
		beam.Backend{},
	}
}

// target returns the target with the given name: a built-in one, or an executable sfc-backend-NAME.
func target(name string) (backends.Backend, error) {
	if b := backends.Find(targets(), name); b != nil {
		return b, nil
	}
	b, err := external.Find(name)
	if err != nil {
		return nil, err
	}
	if b != nil {
		return b, nil
	}
	d := diag.New("SF3001", diag.Position{}, "there is no target %q%s", name, near.Hint(name, targetNames()))
	return nil, diag.List{d.WithHelp("the targets are: %s", strings.Join(targetNames(), ", "))}
}

// targetNames returns the names of the built-in targets, followed by those of the executables sfc-backend-NAME.
func targetNames() []string {
	names := each(targets(), backends.Backend.Name)
	for _, name := range external.Names() {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

func targetsCommand() *cli.Command {
	return &cli.Command{
		Name: "targets", Usage: "list the targets with their features and options", ArgsUsage: "[target]", Flags: []cli.Flag{formatFlag()},
		Action: func(c *cli.Context) error {
			names := targetNames()
			if c.NArg() > 1 {
				return usage("targets takes one name at most")
			}
			if c.NArg() == 1 {
				names = c.Args().Slice()
			}
			var list []backends.Backend
			for _, name := range names {
				b, err := target(name)
				if err != nil && c.NArg() == 1 {
					return err
				}
				if err != nil { // the others can still be listed
					report(err, diag.Plain, c.App.Writer, c.App.ErrWriter)
					continue
				}
				list = append(list, b)
			}
			if c.String("format") == "json" {
				return writeTargetsJSON(c, list)
			}
			return writeTargets(c, list)
		},
	}
}

func writeTargets(c *cli.Context, list []backends.Backend) error {
	w := tabwriter.NewWriter(c.App.Writer, 0, 0, 2, ' ', 0)
	for _, b := range list {
		fmt.Fprintf(w, "%s\t%s\n\tpromises %s\n", b.Name(), b.Doc(), featureList(b.Features()))
		if options := b.Options(); len(options) > 0 {
			fmt.Fprintf(w, "\toptions %s\n", strings.Join(options, ", "))
		}
		for _, o := range option.Targets[b.Name()] {
			if c.NArg() == 1 && !o.FlagOnly {
				fmt.Fprintf(w, "\t  %s\n", describeOption(o))
			}
		}
		if file := executable(b); file != "" {
			fmt.Fprintf(w, "\tis %s\n", file)
		}
	}
	return w.Flush()
}

// executable returns the path of a target's executable, or "" for a built-in target.
func executable(b backends.Backend) string {
	if x, ok := b.(*external.Backend); ok {
		return x.Path()
	}
	return ""
}

func featureList(fs backends.Features) string {
	return strings.Join(each(fs, func(f backends.Feature) string { return string(f) }), ", ")
}

func writeTargetsJSON(c *cli.Context, targets []backends.Backend) error {
	type entry struct {
		Name       string            `json:"name"`
		Doc        string            `json:"doc"`
		Features   backends.Features `json:"features"`
		Options    []string          `json:"options,omitempty"`
		Default    bool              `json:"default"`
		Executable string            `json:"executable,omitempty"`
	}
	return writeJSON(c.App.Writer, each(targets, func(b backends.Backend) entry {
		return entry{b.Name(), b.Doc(), b.Features(), b.Options(), b.Name() == defaultTarget, executable(b)}
	}))
}
