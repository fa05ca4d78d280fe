// This file implements the command vet.

package main

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/frontend/alias"
	"github.com/stateful-entities/sfc/internal/callgraph"
	"github.com/stateful-entities/sfc/internal/diag"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner/codegen"
)

func vetCommand() *cli.Command {
	return &cli.Command{
		Name: "vet", Usage: "check a package or an IR file", ArgsUsage: "[package | file.yaml]",
		Flags: []cli.Flag{
			&cli.BoolFlag{Name: "v", Usage: "list the functions that clients can call, why they cannot call others, and the transactions of workflows"},
			&cli.StringFlag{Name: "format", Usage: "output `format`: text, json or sarif", Value: "text", Action: oneOf("format", "text", "json", "sarif")},
		},
		Action: func(c *cli.Context) error {
			arg, err := onePackage(c)
			if err != nil {
				return err
			}
			s, err := load(arg, nil)
			if err != nil {
				return err
			}
			if err := checkCode(s); err != nil {
				return diag.List{diag.New("SF1511", diag.Position{}, "%v", err)}
			}
			format := findingFormats[c.String("format")]
			if format != diag.Plain && !c.Bool("v") || len(s.warnings) > 0 {
				writeFindings(s.warnings, format, c.App.Writer, c.App.ErrWriter)
			}
			if !c.Bool("v") {
				return nil
			}
			list, calls := requests(s), callsOf(s.program)
			workflows := calls.Workflows()
			if format != diag.JSON {
				return cmp.Or(writeRequests(c.App.Writer, list), writeWorkflows(c.App.Writer, workflows))
			}
			for i, r := range list {
				if r.Path != "" {
					list[i].Workflows = calls.StartedBy(s.program.Func(r.Name), workflows)
				}
			}
			return writeJSON(c.App.Writer, list)
		},
	}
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

// callsOf returns the call graph of a verified program. It is empty if the program has no processes, or is too complex.
func callsOf(p *ir.Program) *callgraph.Graph {
	empty := callgraph.New(p, nil)
	if len(ir.Started(p)) == 0 {
		return empty
	}
	return cmp.Or(alias.Check(p, nil).Calls(ir.Analyze(p)), empty)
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
		if !f.Exported {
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
	for _, o := range s.omitted {
		list = append(list, request{Name: o.Name, Why: o.Why})
	}
	return list
}
