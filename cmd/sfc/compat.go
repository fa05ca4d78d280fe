// This file implements the command compat, which checks whether a program can replace an earlier version.

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/internal/compile/callgraph"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/compile/typenames"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/internal/workflow/upgrade"
	"github.com/stateful-entities/sfc/ir"
)

func compatCommand() *cli.Command {
	return &cli.Command{
		Name: "compat", Usage: "check that a new version of a program is compatible with the old one's data and clients",
		ArgsUsage: "OLD NEW | --backup FILE NEW",
		Description: "NEW is a package, a Python file or an IR file. OLD can also be a bundle, a data folder, a backup or the URL of a server.\n" +
			"For each wait, compat says whether a process continues in the new code, finishes in its old code, or is refused.\n" +
			"With a data folder, backup or server, it counts the processes.\n" +
			"The exit code is 1 if a change is incompatible, or if a counted process that has not failed is refused.\n" +
			"With --backup, NEW is built and reads all entities in the backup. Those that it cannot read or migrate are listed.",
		Flags: append([]cli.Flag{
			formatFlag(),
			&cli.StringFlag{Name: "backup", Usage: "try the new version on the data in this backup `file`"},
			&cli.StringFlag{Name: option.AcceptLoss.Name, Usage: "with --backup: " + option.AcceptLoss.Help},
		}, tokenFlags()...),
		Action: func(c *cli.Context) error {
			if c.IsSet("backup") {
				return tryBackup(c)
			}
			if c.NArg() != 2 {
				return usage("compat takes two packages or IR files, got %d", c.NArg())
			}
			old, err := readCensus(c, c.Args().First())
			if errors.Is(err, errNoVersion) {
				var s *source
				if s, err = load(c.Context, c.Args().First(), nil); err == nil {
					old = upgrade.Of(s.program)
				}
			}
			if err != nil {
				return err
			}
			s, err := loadAfter(c.Context, old, c.Args().Get(1))
			if err != nil {
				return err
			}
			report, transactions := upgrade.Compare(old, s.program), compareTransactions(old.Latest(), s)
			typenames.Upgrade(old.Latest(), s.program)
			return reportChanges(c, old.Diff(old.Latest(), s.program), report, transactions)
		},
	}
}

// loadAfter compiles a package as the version that follows old. It takes an IR file as it is.
func loadAfter(ctx context.Context, old *upgrade.Census, arg string) (*source, error) {
	s, err := load(ctx, arg, func(s *source) (earlier, error) {
		if isIRFile(s.arg) {
			return earlier{}, nil
		}
		return earlier{program: old.Latest(), census: old}, nil
	})
	if id := old.Latest().ID; err == nil && id != s.program.ID {
		err = diag.List{diag.New("SF2005", diag.Position{}, "the old program is %q, the new one is %q", id, s.program.ID).WithHelp("%s", movedHelp(old.Latest(), s.program))}
	}
	return s, err
}

// movedHelp returns the advice for a program whose id differs from the id of its previous version.
func movedHelp(old, now *ir.Program) string {
	if now.Language == ir.Python {
		return fmt.Sprintf("if the file has only been renamed, write `__sfc_id__ = %q` in it", old.ID)
	}
	return fmt.Sprintf("if the package has only moved, say //sfc:was %s above its package clause", old.ID)
}

// tryBackup builds a program for the target native, and lets it read the states in a backup.
func tryBackup(c *cli.Context) error {
	if c.NArg() != 1 || c.IsSet("format") {
		return usage("compat --backup takes one package or IR file, the new version, and no --format: the backup has the old version")
	}
	name := c.String("backup")
	old, err := censusOfBackup(name, c.App.ErrWriter)
	if err != nil {
		return fmt.Errorf("--backup %q: %w", name, err)
	}
	to, err := target(nativeTarget)
	if err != nil {
		return err
	}
	s, err := loadAfter(c.Context, old, c.Args().First())
	if err != nil {
		return err
	}
	writeWaits(c.App.Writer, upgrade.Compare(old, s.program))
	compareTransactions(old.Latest(), s).write(c.App.Writer)
	exe, err := s.build(c.Context, to, c.App.ErrWriter)
	if err != nil {
		return err
	}
	p := &prepared{exe: exe, args: []string{
		"--data=" + filepath.Join(s.work(), s.name(), "try"), "--listen=127.0.0.1:0", "--try-backup=" + name, "--accept-loss=" + c.String(option.AcceptLoss.Name),
	}}
	return p.serve(c.Context, c.App.Writer, c.App.ErrWriter)
}

// reportChanges prints the changes, and what becomes of the processes.
func reportChanges(c *cli.Context, changes []ir.Change, report upgrade.Report, transactions regrouped) error {
	prevented := slices.ContainsFunc(report.Waits, preventsUpgrade)
	compatible := !prevented && !slices.ContainsFunc(changes, func(ch ir.Change) bool { return !ch.Compatible })
	if c.String("format") == "json" {
		refusals := []string{}
		for _, w := range notable(report.Waits) {
			if w.Verdict == upgrade.Refused {
				refusals = append(refusals, describeWait(w, ": "))
			}
		}
		err := writeJSON(c.App.Writer, map[string]any{
			"compatible": compatible, "changes": append([]ir.Change{}, changes...), "processes": refusals, "waits": report.Waits, "changed": report.Changed,
			"warnings": append(report.Warnings, slices.Concat(report.Renumbered, transactions.guessed)...), "lost_transactions": transactions.lost, "new_transactions": transactions.gained,
		})
		return cmp.Or(err, failUnless(compatible))
	}
	for _, ch := range changes {
		verdict := "compatible"
		if !ch.Compatible {
			verdict = "NOT COMPATIBLE"
		}
		fmt.Fprintf(c.App.Writer, "%s: %s\n", verdict, ch)
	}
	for _, outline := range ir.Outlines(changes) {
		fmt.Fprintf(c.App.Writer, "to keep the stored values, complete this migration:\n%s\n", outline)
	}
	writeWaits(c.App.Writer, report)
	transactions.write(c.App.Writer)
	if !compatible && !prevented && !slices.ContainsFunc(changes, func(ch ir.Change) bool { return !ch.Compatible && !ch.Clients }) {
		fmt.Fprintln(c.App.ErrWriter, "sfc: only clients are affected: the new version can read all stored states")
	}
	if slices.ContainsFunc(changes, func(ch ir.Change) bool { return !ch.Compatible && !ch.Clients && ch.Stored != "" }) {
		fmt.Fprintln(c.App.ErrWriter, "sfc: a field of an interface type, such as any, could hold a changed type: `sfc compat --backup FILE NEW` tells whether one does")
	}
	if len(changes)+len(transactions.lost)+len(transactions.gained)+len(notable(report.Waits))+len(report.Changed)+len(report.Warnings)+len(report.Renumbered) == 0 {
		fmt.Fprintln(c.App.ErrWriter, "sfc: nothing that stored states or clients could notice has changed")
	}
	return failUnless(compatible)
}

func preventsUpgrade(w upgrade.Wait) bool { return w.Verdict == upgrade.Refused && w.Count > w.Failed }

// notable returns the waits that are worth showing. A brief one without processes is only shown if no lasting wait of its function has the same verdict.
func notable(waits []upgrade.Wait) []upgrade.Wait {
	return slices.DeleteFunc(slices.Clone(waits), func(w upgrade.Wait) bool {
		covers := func(x upgrade.Wait) bool {
			return !x.Brief && x.Process == w.Process && x.Version == w.Version && x.Verdict == w.Verdict
		}
		return w.Count == 0 && (w.Verdict == upgrade.Unchanged || w.Version > 0 && w.Verdict == upgrade.Old || w.Brief && (w.Verdict == upgrade.New || slices.ContainsFunc(waits, covers)))
	})
}

// describeWait returns a wait with its counts and, after the separator, the reason for its verdict.
func describeWait(w upgrade.Wait, separator string) string {
	text := w.String()
	if w.Count > w.Failed {
		text += fmt.Sprintf(", %d waiting", w.Count-w.Failed)
	}
	if w.Failed > 0 {
		text += fmt.Sprintf(", %d failed", w.Failed)
	}
	if w.Why != "" {
		text += separator + w.Why
	}
	return text
}

func writeWaits(out io.Writer, report upgrade.Report) {
	verdicts := map[upgrade.Verdict]string{upgrade.Unchanged: "unchanged", upgrade.New: "new code", upgrade.Old: "old code", upgrade.Refused: "refused if a process waits"}
	for _, w := range notable(report.Waits) {
		verdict := verdicts[w.Verdict]
		if preventsUpgrade(w) {
			verdict = "REFUSED"
		}
		fmt.Fprintf(out, "%s: %s\n", verdict, describeWait(w, "\n    "))
	}
	for _, name := range report.Changed {
		fmt.Fprintf(out, "changed for all processes: %s\n", name)
	}
	for _, text := range report.Renumbered {
		fmt.Fprintf(out, "warning: %s (SF2004)\n", text)
	}
	for _, text := range report.Warnings {
		fmt.Fprintf(out, "warning: %s (SF2007)\n", text)
	}
}

// regrouped describes how transactions differ between two versions. lost has the functions that are
// no longer transactions, and gained those that have become transactions. guessed has the warnings
// about decisions that the compiler made in the new version with a less precise analysis.
type regrouped struct {
	lost, gained []callgraph.Loss
	guessed      []string
}

func compareTransactions(old *ir.Program, now *source) regrouped {
	before, after := callsOf(old).Workflows(), callsOf(now.program).Workflows()
	r := regrouped{lost: callgraph.Losses(before, after), gained: callgraph.Losses(after, before)}
	for _, d := range now.warnings {
		if d.Code == "SF1407" {
			r.guessed = append(r.guessed, fmt.Sprintf("%s:%d: %s", relative(d.Pos.File), d.Pos.Line, d.Message))
		}
	}
	return r
}

func (r regrouped) write(out io.Writer) {
	for _, text := range r.guessed {
		fmt.Fprintf(out, "warning: %s (SF1407)\n", text)
	}
	for _, l := range r.lost {
		fmt.Fprintf(out, "warning: %s is no longer a transaction in the workflow %s (called at %s): it waits, so each of its calls commits alone\n", l.Function, l.Workflow, strings.Join(l.Calls, ", "))
	}
	for _, l := range r.gained {
		fmt.Fprintf(out, "warning: %s is now one transaction in the workflow %s: it no longer waits, so all its calls share the limits of one request, "+
			"and only the error that it returns undoes changes\n", l.Function, l.Workflow)
	}
}
