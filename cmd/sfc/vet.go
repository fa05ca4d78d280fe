// This file implements the command vet.

package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/frontend/alias"
	"github.com/stateful-entities/sfc/internal/compile/callgraph"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner/codegen"
)

func vetCommand() *cli.Command {
	return &cli.Command{
		Name: "vet", Usage: "check packages, Python files or IR files", ArgsUsage: "[packages | file.py | file.yaml]",
		Flags: []cli.Flag{
			&cli.BoolFlag{Name: "v", Usage: "list the functions that clients can call, why they cannot call others, and the transactions of workflows"},
			&cli.BoolFlag{Name: "strict", Usage: "fail if there is a warning"},
			&cli.StringFlag{Name: "format", Usage: "output `format`: text, json or sarif", Value: "text", Action: oneOf("format", "text", "json", "sarif")},
		},
		Action: vet,
	}
}

func vet(c *cli.Context) error {
	programs, err := programsOf(c.Args().Slice())
	if err != nil {
		return err
	}
	var found diag.List
	var sources []*source
	for _, arg := range sortedNames(programs) {
		s, err := load(c.Context, arg, nil)
		if list, refused := errors.AsType[diag.List](programs[arg].Explain(err)); refused {
			found.Add(list...)
			continue
		} else if err != nil {
			return err
		}
		if err := checkCode(s); err != nil {
			found.Add(diag.New("SF1511", diag.Position{}, "%v", err))
		}
		found.Add(s.warnings...)
		found.Add(s.vetFindings()...)
		sources = append(sources, s)
	}
	if found.Refused() || c.Bool("strict") && len(found) > 0 {
		return found
	}
	format := findingFormats[c.String("format")]
	if format != diag.Plain && !c.Bool("v") || len(found) > 0 {
		writeFindings(found, format, c.App.Writer, c.App.ErrWriter)
	}
	if !c.Bool("v") {
		return nil
	}
	return writeSurfaces(c.App.Writer, sources, format)
}

// programsOf returns arguments for load. A pattern with a wildcard stands for the programs that its packages belong to; other arguments map to nil.
func programsOf(args []string) (map[string]*module.Package, error) {
	programs := map[string]*module.Package{}
	if len(args) == 0 {
		args = []string{"."}
	}
	for _, arg := range args {
		if !strings.Contains(arg, "...") {
			programs[arg] = nil
			continue
		}
		matched, err := module.Match([]string{arg})
		if err != nil {
			return nil, err
		}
		for _, p := range matched {
			for _, program := range p.Programs {
				programs[relative(program.Dir)] = program
			}
		}
	}
	if len(programs) == 0 {
		return nil, diag.List{diag.New("SF0004", diag.Position{}, "no package in %q belongs to a program", strings.Join(args, " ")).
			WithHelp("mark a struct type with //sfc:entity, or name the package without a wildcard")}
	}
	return programs, nil
}

// writeSurfaces writes the requests and workflows of programs. If there are several, it names them.
func writeSurfaces(to io.Writer, sources []*source, format diag.Format) error {
	var all []request
	for _, s := range sources {
		list, calls := requests(s), callsOf(s.program)
		workflows, name := calls.Workflows(), ""
		if len(sources) > 1 {
			name = cmp.Or(s.program.Path, s.program.ID)
		}
		if format != diag.JSON {
			if name != "" {
				fmt.Fprintf(to, "# %s\n", name)
			}
			if err := cmp.Or(writeRequests(to, list), writeWorkflows(to, workflows)); err != nil {
				return err
			}
			continue
		}
		for _, r := range list {
			r.Program = name
			if r.Path != "" {
				r.Workflows = calls.StartedBy(s.program.Func(r.Name), workflows)
			}
			all = append(all, r)
		}
	}
	if format != diag.JSON {
		return nil
	}
	return writeJSON(to, all)
}

// checkCode returns an error if the program cannot be expressed in Go.
func checkCode(s *source) error {
	if !s.isIR {
		return codegen.Check(s.program)
	}
	_, err := codegen.Generate(s.program, codegen.Options{})
	return err
}

func writeRequests(to io.Writer, list []request) error {
	w := tabwriter.NewWriter(to, 0, 0, 2, ' ', 0)
	for _, r := range list {
		if r.Why != "" {
			fmt.Fprintf(w, "not requestable\t%s %s\n", r.Name, r.Why)
			continue
		}
		fmt.Fprintf(w, "%s\t%s\n", r.Path, r.Signature)
	}
	return w.Flush()
}

// callsOf returns the call graph of a verified program. It is empty if the program has no
// processes.
func callsOf(p *ir.Program) *callgraph.Graph {
	if len(ir.Started(p)) == 0 {
		return callgraph.New(p, nil)
	}
	return alias.Decide(p, &alias.Options{}).Calls(ir.Analyze(p))
}

func writeWorkflows(to io.Writer, list []*callgraph.Workflow) error {
	w := tabwriter.NewWriter(to, 0, 0, 2, ' ', 0)
	for _, flow := range list {
		fmt.Fprintf(w, "\nworkflow %s (%s)\n", flow.Name, flow.At)
		for _, p := range flow.Parts {
			fmt.Fprintf(w, "  %s\t%s\t%s\n", p.Kind, p.Name, p.At)
		}
	}
	return w.Flush()
}

// A request describes how clients can request a function, or why they cannot.
type request struct {
	Program   string `json:"program,omitempty"` // its import path, if there are several
	Name      string `json:"name"`
	Path      string `json:"path,omitempty"` // for POST; empty if it cannot be requested
	Signature string `json:"signature,omitempty"`
	Why       string `json:"why,omitempty"` // why it cannot be requested

	Workflows []*callgraph.Workflow `json:"workflows,omitempty"` // that it starts, itself or through others
}

// requests returns the functions that clients can request, and then the other exported ones.
func requests(s *source) []request {
	var list []request
	for _, f := range s.program.Funcs {
		if !s.program.Serves(f) {
			continue
		}
		path := "/v1/" + f.Name
		if f.Entity != "" {
			path = "/v1/" + f.Entity + "/{key}/" + strings.TrimPrefix(f.Name, f.Entity+".")
		}
		signature := speller{s.program}.signature(f)
		if f.Process {
			signature += " //sfc:process"
		}
		list = append(list, request{Name: f.Name, Path: path, Signature: signature})
	}
	for _, t := range s.program.Topics {
		list = append(list, request{Name: t.Function, Why: fmt.Sprintf("it receives the topic %q", t.Name)})
	}
	for _, o := range s.omitted {
		list = append(list, request{Name: o.Name, Why: o.Why})
	}
	return list
}
