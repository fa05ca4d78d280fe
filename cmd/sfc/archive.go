// This file implements the command archive, and the command restore for archives.

package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/base/progress"
	"github.com/stateful-entities/sfc/internal/data/archive"
	"github.com/stateful-entities/sfc/internal/project/module"
)

func archiveCommand() *cli.Command {
	return &cli.Command{
		Name: "archive", Usage: "list the times that an archive can restore, verify them, and accept findings", ArgsUsage: "ARCHIVE",
		Description: "ARCHIVE is what a server has as its option archive: a folder or s3://BUCKET/PREFIX. Only --accept changes it.",
		Flags: []cli.Flag{
			&cli.BoolFlag{Name: "verify", Usage: "read all objects, and fail if one is missing or damaged, or if a finding is open"},
			&cli.StringFlag{Name: "accept", Usage: "comma-separated `findings` to accept, so that servers start, and delete what has expired"},
		},
		Action: func(c *cli.Context) error {
			if c.NArg() != 1 || c.Args().First() == "" {
				return usage("archive wants a folder or s3://BUCKET/PREFIX")
			}
			accepted, err := findingsToAccept(c)
			if err != nil {
				return err
			}
			return withArchive(c, func(shards []archive.Shard) error {
				if err := acceptFindings(c, shards, accepted); err != nil {
					return err
				}
				var faults []error
				for i, shard := range shards {
					name := "without shards"
					if shard.Of > 1 {
						name = fmt.Sprintf("shard %d of %d", shard.Number, shard.Of)
					}
					isNamed := len(shards) > 1 || shard.Of > 1
					if isNamed {
						fmt.Fprintf(c.App.Writer, "%s%s:\n", strings.Repeat("\n", min(i, 1)), name)
					}
					err := describeArchive(c, shard.Catalog, len(accepted) > 0)
					if err != nil && isNamed {
						err = fmt.Errorf("%s: %w", name, err)
					}
					faults = append(faults, err)
				}
				doubt, err := archive.CheckShards(c.Context, shards)
				if c.Bool("verify") {
					faults, err = append(faults, err), nil
				}
				if warning := errors.Join(doubt, err); warning != nil {
					fmt.Fprintf(c.App.ErrWriter, "sfc: warning: %v\n", warning)
				}
				return errors.Join(faults...)
			})
		},
	}
}

// describeArchive lists the archive of one shard, and verifies it if the flags say so.
func describeArchive(c *cli.Context, catalog *archive.Catalog, hasAccepted bool) error {
	if err := listFindings(c, catalog); err != nil {
		return err
	}
	if hasAccepted && !c.Bool("verify") {
		return nil
	}
	if err := listArchive(c.App.Writer, catalog); err != nil || !c.Bool("verify") {
		return err
	}
	return verifyArchive(c, catalog)
}

// findingsToAccept parses the flag --accept.
func findingsToAccept(c *cli.Context) (ids []archive.ID, _ error) {
	if !c.IsSet("accept") {
		return nil, nil
	}
	for text := range strings.SplitSeq(c.String("accept"), ",") {
		id, err := archive.ParseID(strings.TrimSpace(text))
		if err != nil {
			return nil, usage("--accept: %q is not the name of a finding, which has 16 hexadecimal digits", text)
		}
		ids = append(ids, id)
	}
	return ids, nil
}

// acceptFindings accepts the findings with the given ids. If the archive lacks one of them, it
// accepts none.
func acceptFindings(c *cli.Context, shards []archive.Shard, ids []archive.ID) error {
	var findings []archive.Finding
	var homes []archive.Shard // homes[i] is the shard of findings[i]
	for _, id := range ids {
		lacksIt := func(x archive.Shard) bool { return !x.Has(archive.Raised, id) }
		raisers := slices.DeleteFunc(slices.Clone(shards), lacksIt)
		if len(raisers) == 0 {
			raisers = shards[:1] // Finding will return the error for an unknown id
		}
		for _, home := range raisers {
			f, err := home.Finding(c.Context, id)
			if err != nil {
				return err
			}
			findings, homes = append(findings, f), append(homes, home)
		}
	}
	for i, f := range findings {
		if err := homes[i].Add(c.Context, archive.Accepted, f); err != nil {
			return err
		}
		fmt.Fprintf(c.App.ErrWriter, "sfc: accepted finding %v: %s\n", f.ID, f.Text)
	}
	return nil
}

// listFindings prints the open findings.
func listFindings(c *cli.Context, catalog *archive.Catalog) error {
	for _, id := range catalog.OpenFindings() {
		f, err := catalog.Finding(c.Context, id)
		if err != nil {
			return err
		}
		fmt.Fprintf(c.App.Writer, "open finding: %s\n  nothing is deleted until: %s\n\n", f.Text, f.AcceptCommand(c.Args().First()))
	}
	return nil
}

func listArchive(to io.Writer, catalog *archive.Catalog) error {
	heads := catalog.Heads(archive.Latest)
	if len(heads) == 0 {
		return archive.ErrEmpty
	}
	table := tabwriter.NewWriter(to, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "TIMELINE\tBEGAN\tPARENT\tPROGRAM")
	for _, t := range catalog.Timelines {
		parent := "-"
		if t.Parent != nil {
			parent = fmt.Sprintf("%v at commit %d", t.Parent.ID, t.First-1)
		}
		if t.Parent != nil && t.Copied {
			parent += ", copied"
		}
		if t.Header.Program != "" {
			fmt.Fprintf(table, "%v\t%v\t%s\t%s version %d\n", t.ID, t.Began, parent, t.Header.Program, t.Header.Version)
		}
	}
	for _, t := range heads {
		fmt.Fprintf(table, "\nthe history of timeline %v can be restored\n", t.ID)
		spans, err := t.Spans()
		if err != nil {
			fmt.Fprintf(table, "  to no time: %v\n", err)
		}
		for _, s := range spans {
			fmt.Fprintf(table, "  from %v to %v\n", s.From, s.To)
			if s.Next != nil {
				fmt.Fprintf(table, "  gap: %v\n", s.Next)
			}
		}
	}
	return table.Flush()
}

func verifyArchive(c *cli.Context, catalog *archive.Catalog) error {
	work := progress.Start(c.App.ErrWriter, "sfc: verifying", progress.Bytes)
	work.Total(catalog.Size)
	faults, err := catalog.Verify(c.Context, work.Add)
	work.Stop()
	if err != nil {
		return err
	}
	for _, fault := range faults {
		fmt.Fprintf(c.App.ErrWriter, "sfc: %v\n", fault)
	}
	if len(faults) > 0 {
		return errors.New("the times that need these objects cannot be restored: put back copies, or delete the damaged ones so that the server writes a new base")
	}
	if len(catalog.OpenFindings()) > 0 {
		return errors.New("its objects are intact, but it has open findings: look into them, and accept them")
	}
	fmt.Fprintf(c.App.ErrWriter, "sfc: verified %s\n", progress.Bytes(catalog.Size))
	return nil
}

// isArchive reports whether the argument of the command restore is an archive.
func isArchive(name string) bool {
	info, err := os.Stat(name)
	exists := err == nil
	isURL := strings.Contains(name, "://")
	isFolder := exists && info.IsDir()
	isMistypedURL := !exists && archive.IsMistypedS3(name)
	return isURL || isFolder || isMistypedURL
}

func restoreArchive(c *cli.Context, dir string) (err error) {
	at := archive.Latest
	if c.IsSet("at") {
		if at, err = parseMoment(c.String("at")); err != nil {
			return err
		}
	}
	var timelines []archive.ID
	if c.IsSet("timeline") {
		for text := range strings.SplitSeq(c.String("timeline"), ",") {
			id, err := archive.ParseID(strings.TrimSpace(text))
			if err != nil {
				return usage("--timeline: %v", err)
			}
			timelines = append(timelines, id)
		}
	}
	return withArchive(c, func(shards []archive.Shard) error {
		plan, err := archive.PlanShards(c.Context, shards, at, timelines...)
		if err != nil {
			return err
		}
		work := progress.Start(c.App.ErrWriter, "sfc: restoring to "+dir, progress.Bytes)
		r, err := storage.RestoreArchive(c.Context, plan, dir, work)
		work.Stop()
		if err == nil {
			reportRestore(c.App.ErrWriter, r, len(plan.Shards))
		}
		return err
	})
}

// parseMoment parses the flag --at.
func parseMoment(given string) (archive.Time, error) {
	text := strings.Replace(strings.ToUpper(strings.TrimSpace(given)), " ", "T", 1)
	text = strings.NewReplacer(" ", "", "UTC", "Z").Replace(text)
	for _, clock := range []string{"15:04:05", "15:04"} {
		for _, zone := range []string{"Z07:00", "Z0700", "Z07"} {
			if t, err := time.Parse(time.DateOnly+"T"+clock+zone, text); err == nil && t.Year() >= 1970 {
				return archive.Time(t.Sub(time.Unix(0, 0))), nil // unlike UnixNano, it does not overflow
			}
		}
	}
	return 0, usage("--at: want a time with its zone, like 2027-01-05T09:30:00Z or 2027-01-05T10:30:00+01:00, got %q", given)
}

func reportRestore(to io.Writer, r archive.Restored, shards int) {
	origin := fmt.Sprintf("commit %d of timeline %v", r.Position, r.Timeline)
	if shards > 0 {
		origin = fmt.Sprintf("from %d shards", shards)
	}
	fmt.Fprintf(to, "sfc: restored %s version %d to %v, %s\n", r.Program, r.Version, r.Time, origin)
	for _, doubt := range r.Doubts {
		fmt.Fprintf(to, "sfc: warning: %v\n", doubt)
	}
	for _, entity := range sortedNames(r.Undone) {
		fmt.Fprintf(to, "sfc: this undoes the erasure of %q at %v: delete and erase it again\n", entity, r.Undone[entity])
	}
	for _, erased := range r.Unnamed {
		fmt.Fprintf(to, "sfc: this undoes an erasure at %v, of an entity that has neither a state nor requests here\n", erased)
	}
	fmt.Fprintln(to, "sfc: processes are held until `sfc ps resume`")
}

// withArchive opens the archive that the command's argument names, and calls f with the archive of
// each shard. There is at least one shard.
func withArchive(c *cli.Context, f func(shards []archive.Shard) error) error {
	location := c.Args().First()
	store, err := archive.Open(location)
	if errors.Is(err, archive.ErrNoS3) {
		return runWithS3(c)
	}
	if err != nil {
		return fmt.Errorf("archive: %w", err)
	}
	done := progress.IfSlow(c.App.ErrWriter, "sfc: listing "+location)
	shards, err := archive.LoadShards(c.Context, store, location, func(err error) {
		fmt.Fprintf(c.App.ErrWriter, "sfc: trying again: %v\n", err)
	})
	done()
	if err == nil {
		err = f(shards)
	}
	if err != nil {
		return fmt.Errorf("archive %q: %w", location, err)
	}
	return nil
}

// runWithS3 runs the command in a build of sfc with the client of S3. Few commands need that, and all would take longer to build.
func runWithS3(c *cli.Context) error {
	done := progress.IfSlow(c.App.ErrWriter, "sfc: building the client of S3 (the first time takes longest)")
	exe, err := module.BuildCommand(c.Context, os.Getenv("SFC_MODULE"), "s3")
	done()
	if err != nil {
		return fmt.Errorf("building the client of S3: %w: install sfc with `go install -tags s3`, or copy the archive to a folder", err)
	}
	args := []string{c.Command.Name}
	for _, name := range c.LocalFlagNames() {
		args = append(args, fmt.Sprintf("--%s=%v", name, c.Value(name)))
	}
	cmd := exec.CommandContext(c.Context, exe, append(args, c.Args().First())...)
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = c.App.Writer, c.App.ErrWriter, 10*time.Second
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // so that it removes its temporary folder
	err = cmd.Run()
	if cmd.ProcessState.ExitCode() > 0 {
		return errReported
	}
	return err
}
