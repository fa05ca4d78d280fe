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

// Begin must be called before a server without replication creates its database. It returns the
// plan of a restore if the server is to begin with one, and an error if the server must not begin.
func (a *Archiver) Begin(ctx context.Context) (*archive.Plan, error) {
	if a == nil || a.Unchecked && !a.RestoreIfEmpty {
		return nil, nil
	}
	c, err := a.listForEmptyFolder(ctx)
	if err != nil {
		way := "repair the archive, or start without data with --archive-check=false"
		if a.RestoreIfEmpty {
			way = "repair the archive, which must exist even for a new deployment"
		}
		return nil, fmt.Errorf("it is empty, and whether the archive %q has its data is unknown (%w): %s", a.Location, err, way)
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

func (a *Archiver) listForEmptyFolder(ctx context.Context) (*archive.Catalog, error) {
	if a.folder != "" && !a.RestoreIfEmpty {
		_ = os.Mkdir(a.folder, 0o750) // Not its parent, which may be on a disk that is not mounted.
	}
	store := archive.Patient(a.Store, func(err error) { a.Log.Warn("the archive cannot be read, and the server will try again", "error", err) })
	limited, cancel := context.WithTimeout(ctx, patienceWhenEmpty)
	defer cancel()
	if _, err := store.Names(limited, "", ""); err != nil {
		return nil, err
	}
	return archive.Load(ctx, store)
}

// planLatest returns the plan for the latest state, or nil if the archive has no commits. It leaves
// each choice to an operator.
func (a *Archiver) planLatest(c *archive.Catalog) (*archive.Plan, error) {
	if open := c.OpenFindings(); len(open) > 0 {
		return nil, fmt.Errorf("it has the open finding %v: read and accept it with `sfc archive`, or use `sfc restore`", open[0])
	}
	plan, err := c.Plan(archive.Latest, 0)
	if errors.Is(err, archive.ErrEmpty) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("use `sfc restore` for this start, because %w", err)
	}
	if other := plan.Timeline.Header.Program; other != "" && other != a.Program.ID {
		return nil, fmt.Errorf("it is of the program %q, not of %q", other, a.Program.ID)
	}
	return plan, nil
}

// check returns an error if the database is behind its archive, unless an operator has accepted
// that. If the store does not answer, the first listing compares the two.
func (r *Recorder) check() error {
	a, ctx := r.a, r.db.Context()
	lineage, m, err := recall(r.db, r.stamp.Point)
	if err != nil {
		return err
	}
	hasNews, err := archive.HasNews(ctx, a.Store, lineage, r.stamp.Shipped, r.stamp.Position, m.Memory, patienceWithData)
	if err != nil || !hasNews {
		return nil
	}
	own := archive.Header{Lineage: lineage}
	c, err := archive.Load(ctx, a.Store, own)
	if err != nil {
		return nil
	}
	r.origin.isChosen, err = a.admit(ctx, c, r.stamp.Point, m.Memory)
	r.isOutdated = r.origin.isChosen && r.stamp.Position > 0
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
	restore := "restore them to a new folder with `sfc restore`"
	if p.Position == 0 {
		restore += ", or start on an empty folder with --restore-if-empty"
	}
	return false, fmt.Errorf("%w: %s; to go on without them, %s", f, restore, accept)
}

// IsOutdated reports whether an operator has accepted that the database lacks newer commits. As
// after a restore, its processes may have gone on in those commits.
func (r *Recorder) IsOutdated() bool { return r.isOutdated }
