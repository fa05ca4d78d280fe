// This file implements the command compile.

package main

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/backends/beam"
	"github.com/stateful-entities/sfc/internal/base/progress"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/data/archive"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/ir"
)

// emitTransform is the value of --emit for a Beam transform.
const emitTransform = "transform"

func compileCommand() *cli.Command {
	return &cli.Command{
		Name: "compile", Usage: "compile a package to a bundle for a target, or to IR", ArgsUsage: "[package | file.py | file.yaml]",
		Flags: slices.Concat([]cli.Flag{
			&cli.StringFlag{Name: "target", Usage: "`name` of the target", EnvVars: []string{"SFC_TARGET"}},
			&cli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "output `folder`, which must be new, empty or an earlier bundle", DefaultText: "for a Python file, NAME-TARGET"},
			&cli.BoolFlag{Name: "library", Usage: "write an importable package in your module instead of a server"},
			debugFlag(),
			&cli.StringFlag{Name: "emit", Usage: "another `form` than a server: ir (printed), or transform (a package for your own Beam pipeline)"},
			&cli.StringFlag{Name: "format", Usage: "`format` of the IR (yaml or json), or of diagnostics (text or json)", Value: "yaml", Action: oneOf("format", "yaml", "json", "text")},
			&cli.StringFlag{Name: "previous", Usage: "the deployed `version`: an IR file, bundle, data folder, backup or server URL", DefaultText: "the bundle in the output folder"},
			&cli.BoolFlag{Name: "allow-breaking-clients", Usage: "with --previous: only warn of changes that break clients"},
			&cli.BoolFlag{Name: "rollback", Usage: "go back to older source: only warn of incompatible changes, and let the server check its states"},
			&cli.BoolFlag{Name: "drop-old-code", Usage: "keep no old code for waiting processes; the server does not start if one needs it"},
		}, tokenFlags(), optionFlags()),
		Action: func(c *cli.Context) error {
			arg, err := onePackage(c)
			if err != nil {
				return err
			}
			if isPythonFile(arg) && !c.IsSet("output") && !c.IsSet("emit") { // shop.py becomes shop-beam
				name := strings.TrimSuffix(filepath.Base(arg), filepath.Ext(arg))
				if err := c.Set("output", name+"-"+c.String("target")); err != nil {
					return err
				}
			}
			switch emit := c.String("emit"); {
			case emit != "" && emit != "ir" && emit != emitTransform:
				return usage("--emit: want ir or transform, got %q", emit)
			case emit != "" && c.Bool("library"):
				return usage("compile takes --emit=%s or --library, not both", emit)
			case emit == "ir":
				return emitIR(c, arg)
			case emit == emitTransform && (c.String("target") != beam.Transform{}.Name() || c.String("output") == ""):
				return usage("--emit=transform wants --target=beam and -o FOLDER")
			case c.String("target") == "" || c.String("output") == "":
				return usage("compile wants --target NAME and -o FOLDER, or --emit=ir (sfc targets lists the targets)")
			}
			return compileBundle(c, arg)
		},
	}
}

// before returns a function that load can call to get the previous version of the program: the one that --previous names, or else the one in the
// output folder.
func before(c *cli.Context) func(*source) (earlier, error) {
	return func(*source) (old earlier, err error) {
		if name := c.String("previous"); name != "" {
			census, err := readCensus(c, name)
			if err != nil {
				return old, err
			}
			old = earlier{program: census.Latest(), census: census, named: true, states: true, clients: !c.Bool("allow-breaking-clients") && !c.Bool("rollback")}
		} else if dir := c.String("output"); dir != "" {
			to, unknown := target(c.String("target"))
			old, err = earlierIn(dir, unknown == nil && to.Features().Has(backends.Durable))
		}
		if old.rollback = c.Bool("rollback"); old.census != nil {
			old.census.Drop = c.Bool("drop-old-code")
		}
		return old, err
	}
}

func loadWarned(c *cli.Context, arg string) (*source, error) {
	s, err := load(c.Context, arg, before(c))
	if err == nil && len(s.warnings) > 0 {
		writeFindings(s.warnings, diag.Plain, c.App.Writer, c.App.ErrWriter)
	}
	if err == nil {
		tellKept(c.App.ErrWriter, s.program)
	}
	return s, err
}

// warn prints warnings whose positions are those of the IR, which are relative to the module.
func (s *source) warn(c *cli.Context, warnings diag.List) {
	for _, w := range warnings {
		if s.module != nil && w.Pos.File != "" {
			w.Pos.File = filepath.Join(s.module.Dir, filepath.FromSlash(w.Pos.File))
		}
	}
	if len(warnings) > 0 {
		writeFindings(warnings, diag.Plain, c.App.Writer, c.App.ErrWriter)
	}
}

func emitIR(c *cli.Context, arg string) error {
	s, err := loadWarned(c, arg)
	if err != nil {
		return err
	}
	format := ir.YAML
	if c.String("format") == "json" {
		format = ir.JSON
	}
	text, err := ir.Encode(s.program, format)
	if err != nil {
		return err
	}
	_, err = c.App.Writer.Write(text)
	return err
}

func compileBundle(c *cli.Context, arg string) error {
	to, err := target(c.String("target"))
	if err != nil {
		return err
	}
	s, err := loadWarned(c, arg)
	if err != nil {
		return err
	}
	options, err := optionsOf(c, to)
	if err != nil {
		return err
	}
	s.setOptions(to, options)
	s.debug = c.Bool("debug")
	s.traces, s.replication = true, !c.Bool("library") || option.Replicates(s.config.Targets[nativeTarget]) || len(s.program.Topics) > 0
	s.archives, s.s3 = true, !c.Bool("library") || archive.IsS3(option.Archive.In(s.config.Targets[to.Name()]))
	dir, next := c.String("output"), "`go build` in %s makes the program, sfc.bundle"
	var bundle *backends.Bundle
	transform := c.String("emit") == emitTransform
	if transform {
		to = beam.Transform{}
	}
	done := progress.IfSlow(c.App.ErrWriter, "sfc: generating the code of "+s.program.ID)
	if c.Bool("library") || transform {
		bundle, err = s.lowerLibrary(to, dir)
		next = "%s is a package to import (`go mod tidy` gets what it links with)"
	} else {
		bundle, err = s.lower(to)
	}
	done()
	if err != nil {
		return err
	}
	if transform {
		s.warn(c, beam.Transform{}.Warnings(s.program, s.config.Targets[to.Name()]))
	}
	if err = bundle.Write(dir); err == nil {
		err = module.Tidy(c.Context, dir)
	}
	if err != nil {
		return diag.List{diag.New("SF3004", diag.Position{}, "%v", err)}
	}
	fmt.Fprintf(c.App.ErrWriter, "sfc: wrote %d files of %s version %d; "+next+"\n",
		len(bundle.Files), s.program.ID, s.program.Version, dir)
	return nil
}
