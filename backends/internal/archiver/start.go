// This file decides whether a server without replication may serve its data folder.

package archiver

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/stateful-entities/sfc/internal/data/archive"
)

// How long a starting server waits for the store to answer.
const (
	patienceWithData  = 5 * time.Second
	patienceWhenEmpty = 30 * time.Second
)

// Begin must be called before a server without replication creates its database. It returns a plan
// if the server should first restore the archive, and an error if the server must not start.
func (a *Archiver) Begin(ctx context.Context) (*archive.Plan, error) {
	if a == nil || a.Unchecked && !a.RestoreIfEmpty {
		return nil, nil
	}
	c, err := a.listForEmptyFolder(ctx)
	if errors.Is(err, errShards) {
		return nil, fmt.Errorf("it is empty, and the archive %q %w", a.Location, err)
	}
	if err != nil {
		way := ""
		if !a.RestoreIfEmpty {
			way = "; to start without data anyway, add --archive-check=false"
		}
		return nil, fmt.Errorf("it is empty, and the archive %q, which may have its data, cannot be read: %w%s", a.Location, err, way)
	}
	if !a.RestoreIfEmpty {
		_, err := a.admit(ctx, c, archive.Point{}, archive.Memory{})
		return nil, err
	}
	plan, err := a.planLatest(c)
	if err != nil {
		return nil, fmt.Errorf("--restore-if-empty: archive %q: %w", a.Location, err)
	}
	return plan, nil
}

var errShards = errors.New("has the shards of a mirror: restore them with `sfc restore`, and give this server another archive")

func (a *Archiver) listForEmptyFolder(ctx context.Context) (*archive.Catalog, error) {
	if a.folder != "" && !a.RestoreIfEmpty {
		// Do not create the parent folders: they may be missing because a disk is not mounted.
		_ = os.Mkdir(a.folder, 0o750)
	}
	store := a.patientStore()
	limited, cancel := context.WithTimeout(ctx, patienceWhenEmpty)
	defer cancel()
	shards, err := archive.OtherLayout(limited, store, 1)
	if err != nil {
		return nil, err
	}
	if shards > 0 {
		return nil, errShards
	}
	return archive.Load(ctx, store)
}

func (a *Archiver) patientStore() archive.Store {
	return archive.Patient(a.Store, func(err error) {
		a.Log.Warn("the archive cannot be read, and the server will try again", "error", err)
	})
}

// planLatest returns the plan that restores the latest state, or nil if the archive is empty. If
// the restore requires a decision, such as one between two histories, planLatest returns an error
// and leaves the decision to an operator.
func (a *Archiver) planLatest(c *archive.Catalog) (*archive.Plan, error) {
	if open := c.OpenFindings(); len(open) > 0 {
		return nil, fmt.Errorf("it has the open finding %v: read and accept it with `sfc archive`, or use `sfc restore`", open[0])
	}
	if len(c.Timelines) == 0 {
		a.Log.Warn("the data folder and the archive are both empty, so a new deployment begins without data")
		return nil, nil
	}
	plan, err := c.PlanUnattended()
	if err != nil {
		return nil, fmt.Errorf("`sfc restore` must make the data folder, because %w", err)
	}
	if other := plan.Timeline.Header.Program; other != "" && other != a.Program.ID {
		return nil, fmt.Errorf("it is of the program %q, not of %q", other, a.Program.ID)
	}
	return plan, nil
}

// check returns an error if the database is behind its archive. If an operator has accepted that,
// check records the acceptance in r.origin instead. If the store does not answer, check returns
// nil, and the first listing compares the database with the archive later.
func (r *Recorder) check() error {
	a, ctx := r.a, r.db.Context()
	lineage, m, err := recall(r.db, r.stamp.Point)
	if err != nil {
		return err
	}
	isRestored := r.origin.isMarked || m.Ends != nil && r.isExact()
	isFromFile := r.origin.isMarked && r.origin.Backup != ""
	if isRestored && !isFromFile {
		return nil
	}
	m = r.origin.memoryAfter(m, archive.Branch{First: r.stamp.Position + 1}, Alone)
	// Commits that have reached the archive since the restore do not prevent the start. They only
	// cause a finding.
	if isFromFile {
		m.Choice.At = archive.Latest
	}
	store := a.patientStore()
	hasNews, err := archive.HasNews(ctx, store, lineage, r.stamp.Shipped, r.stamp.Position, m.Memory, patienceWithData)
	var c *archive.Catalog
	if hasNews {
		a.Log.Info("the archive may have newer commits than the data folder, so the server lists it before it starts")
		c, err = archive.Load(ctx, store, archive.Header{Lineage: lineage})
	}
	isFirstUse := errors.Is(err, archive.ErrNoFolder) && r.stamp.Shipped < m.Origin
	if err != nil && !isFirstUse {
		a.Log.Warn("the server starts without knowing whether its data folder is behind the archive", "error", err)
	}
	if c == nil {
		return nil
	}
	isAccepted, err := a.admit(ctx, c, r.stamp.Point, m.Memory)
	if err != nil && isFromFile {
		return fmt.Errorf("its backup file has been restored with this archive before, so remove the option restore, and empty the folder: %w", err)
	}
	if isAccepted {
		r.origin.accepted = c.Ends()
	}
	return err
}

// admit returns an error if a folder whose last commit is p is behind the catalog, unless an
// operator has accepted that.
func (a *Archiver) admit(ctx context.Context, c *archive.Catalog, p archive.Point, m archive.Memory) (isAccepted bool, _ error) {
	f, isBehind := c.Behind(p, m)
	if !isBehind || c.Has(archive.Accepted, f.ID) {
		return isBehind, nil
	}
	accept := "run `" + f.AcceptCommand(a.Location) + "`"
	if err := c.Add(ctx, archive.Refused, f); err != nil {
		accept = "start with --archive-check=false"
	}
	restore := "to get them, use `sfc restore`, or start on an empty folder with --restore-if-empty"
	return false, fmt.Errorf("%w: %s; to go on without them, %s", f, restore, accept)
}

// IsOutdated reports whether an operator has accepted that the database lacks newer commits of the
// archive. As after a restore, the database's processes may already have advanced in those commits.
// IsOutdated must be called before the first commit.
func (r *Recorder) IsOutdated() bool { return r.origin.accepted != nil && r.stamp.Position > 0 }
