// This file restores the archive of a mirror with several shards. Each shard has an archive of its
// own, in a subfolder.
//
// The shards commit at different times, so their states at one time show half transactions. But
// about once a second, a barrier passes through the feed, and each shard commits exactly there. The
// commits of a shard have these values as their Offset:
//
//	2b       the shard is at the barrier with the offset b in the feed
//	2b + 1   it has applied transactions since
//
// A restore takes the latest barrier that all shards had reached.

package archive

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/data/backup"
)

// A Cut is the Offset of a shard's commit.
type Cut uint64

// CutAt returns the cut at the barrier with an offset in the feed.
func CutAt(offset int64) Cut { return Cut(offset) << 1 }

// Passed returns the cut of a shard that has applied transactions since the barrier of c.
func (c Cut) Passed() Cut { return c | 1 }

// IsExact reports whether a shard is at a barrier.
func (c Cut) IsExact() bool { return c != c.Passed() }

// ShardLocation returns the location of the archive of one of n shards. A single shard has the archive itself.
func ShardLocation(location string, shard, n int) string {
	switch {
	case n <= 1:
		return location
	case IsS3(location):
		return strings.TrimRight(location, "/") + "/" + backup.ShardName(shard, n)
	}
	return filepath.Join(location, backup.ShardName(shard, n))
}

// ShardSource returns the [Header] field Source for one of n shards of a cluster.
func ShardSource(cluster string, shard, n int) string {
	if n <= 1 {
		return cluster
	}
	return cluster + " " + backup.ShardName(shard, n)
}

// CountShards returns the number of shards that have their archives in a store, or 0.
func CountShards(ctx context.Context, s Store) (int, error) {
	names, err := s.Names(ctx, backup.ShardPrefix, "")
	if err != nil {
		return 0, err
	}
	return backup.CountShards(names)
}

// LoadShards lists the store at a location, and returns the catalog of each shard. An archive without
// shards has one catalog. retrying is as for [Patient].
func LoadShards(ctx context.Context, s Store, location string, retrying func(error)) ([]*Catalog, error) {
	n, err := CountShards(ctx, Patient(s, retrying))
	if err != nil {
		return nil, fmt.Errorf("listing the objects: %w", err)
	}
	catalogs := make([]*Catalog, max(n, 1))
	for shard := range catalogs {
		if n > 1 {
			if s, err = Open(ShardLocation(location, shard, n)); err != nil {
				return nil, err
			}
		}
		if catalogs[shard], err = Load(ctx, Patient(s, retrying)); err != nil {
			return nil, err
		}
	}
	return catalogs, nil
}

// source returns the cluster of a timeline, and the name of its shard if the mirror has several.
func (t *Timeline) source() (cluster, shard string) {
	for t.Header.Source == "" && len(t.objects) == 0 && t.Parent != nil {
		t = t.Parent
	}
	cluster, shard, _ = strings.Cut(t.Header.Source, " ")
	return cluster, shard
}

// PlanShards returns the plan for the state at a time, given the catalog of each shard. A single
// catalog is that of a whole archive. ids has the chosen timelines, at most one for each shard.
func PlanShards(ctx context.Context, catalogs []*Catalog, at Time, ids ...ID) (*Plan, error) {
	if len(catalogs) == 1 {
		return planWhole(catalogs[0], at, ids)
	}
	for _, id := range ids {
		if !slices.ContainsFunc(catalogs, func(c *Catalog) bool { return c.byID[id] != nil }) {
			return nil, fmt.Errorf("it has no commits of a timeline %v: `sfc archive` lists the timelines", id)
		}
	}
	plans, cut := make([]*Plan, len(catalogs)), Cut(math.MaxUint64)
	for shard, c := range catalogs {
		p, reached, err := c.planShard(ctx, at, ids)
		if err != nil {
			return nil, fmt.Errorf("shard %d: %w", shard, err)
		}
		plans[shard], cut = p, min(cut, reached&^1)
		cluster, _ := plans[0].Timeline.source()
		if its, name := p.Timeline.source(); its != cluster || name != backup.ShardName(shard, len(catalogs)) {
			return nil, fmt.Errorf("the folder of shard %d has the archive of another shard or deployment: choose a timeline of each shard with --timeline", shard)
		}
	}
	for shard, p := range plans {
		var err error
		if plans[shard], err = p.until(cut); err != nil {
			return nil, fmt.Errorf("shard %d: %w", shard, err)
		}
	}
	whole := *plans[0]
	whole.Shards = plans
	return &whole, nil
}

func planWhole(c *Catalog, at Time, ids []ID) (*Plan, error) {
	if len(ids) > 1 {
		return nil, errors.New("it is not the archive of several shards: choose one timeline")
	}
	p, err := c.Plan(at, append(ids, 0)[0])
	if err != nil {
		return nil, err
	}
	if _, shard := p.Timeline.source(); shard != "" {
		return nil, fmt.Errorf("it only has the %s of a mirror: restore the folder above it, which has all shards", shard)
	}
	return p, nil
}

// planShard returns the plan of one shard for a time, and the cut that the shard had reached.
func (c *Catalog) planShard(ctx context.Context, at Time, ids []ID) (*Plan, Cut, error) {
	var chosen ID
	if i := slices.IndexFunc(ids, func(id ID) bool { return c.byID[id] != nil }); i >= 0 {
		chosen = ids[i]
	}
	p, err := c.Plan(at, chosen)
	if err != nil {
		return nil, 0, err
	}
	end := *p
	end.base.parts, end.commits = nil, p.commits[max(0, len(p.commits)-1):]
	reached, err := end.Replay(ctx, func([]byte) error { return nil }, func(int64) {})
	return p, Cut(reached.Offset), err
}

// errNoCut is the error for a shard whose archive cannot restore a barrier that the others have.
var errNoCut = errors.New("its archive does not have the last second that the other shards have: `sfc archive` lists the times of each shard, so choose one that all have with --at")

// until returns a plan that ends at a barrier which p has passed. It prefers the history of p, but
// the replica that has written p may have begun after the barrier.
func (p *Plan) until(cut Cut) (*Plan, error) {
	for _, t := range append([]*Timeline{p.Timeline}, p.catalog.Timelines...) {
		if !t.mirrors(p.Timeline) || t.last == 0 {
			continue
		}
		spans, _ := t.Spans()
		for _, s := range slices.Backward(spans) {
			if found := s.until(cut); found != nil {
				found.Timeline, found.catalog, found.at, found.overlaps = t, p.catalog, p.at, p.overlaps
				return found, nil
			}
		}
	}
	return nil, errNoCut
}

// until returns the objects of s that lead to a barrier, or nil if s does not contain it.
func (s Span) until(cut Cut) *Plan {
	p, found := &Plan{cut: &cut}, false
	for _, b := range s.bases {
		if Cut(b.Offset) <= cut && b.fault == nil {
			p.base, found = b, true
		}
	}
	reached := Cut(p.base.Offset)
	for _, next := range s.commits {
		if next.last > p.base.First && reached < cut {
			p.commits, reached = append(p.commits, next), Cut(next.Offset)
		}
	}
	if !found || reached < cut {
		return nil
	}
	return p
}
