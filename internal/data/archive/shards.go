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
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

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

// OtherLayout returns the number of shards of a deployment that has archived to a store, and does not
// have n shards. It returns 0 if there is none. An undivided archive counts as one shard.
func OtherLayout(ctx context.Context, s Store, n int) (int, error) {
	shards, err := listShards(ctx, s)
	for _, shard := range shards {
		if shard.Of != n {
			return shard.Of, nil
		}
	}
	return 0, err
}

// A Shard is the archive of one shard of a deployment, or an undivided archive.
type Shard struct {
	*Catalog
	Number, Of int
}

// listShards returns the shards that have a folder in a store, in order and without catalogs.
func listShards(ctx context.Context, s Store) (shards []Shard, _ error) {
	names, err := s.Names(ctx, "", "")
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		number, n := backup.ParseShardName(name)
		if _, err := ParseID(name); err == nil {
			n = 1
		}
		if n > 0 {
			shards = append(shards, Shard{Number: number, Of: n})
		}
	}
	slices.SortFunc(shards, func(a, b Shard) int { return cmp.Or(a.Of-b.Of, a.Number-b.Number) })
	return slices.Compact(shards), nil
}

// LoadShards lists the store at a location, and returns at least one shard. If the store has been
// given to several deployments, it returns the shards of all. retrying is as for [Patient].
func LoadShards(ctx context.Context, s Store, location string, retrying func(error)) ([]Shard, error) {
	shards, err := listShards(ctx, Patient(s, retrying))
	if err != nil {
		return nil, fmt.Errorf("listing the objects: %w", err)
	}
	if len(shards) == 0 {
		shards = []Shard{{Of: 1}}
	}
	for i, shard := range shards {
		own := s
		if shard.Of > 1 {
			if own, err = Open(ShardLocation(location, shard.Number, shard.Of)); err != nil {
				return nil, err
			}
		}
		if shards[i].Catalog, err = Load(ctx, Patient(own, retrying)); err != nil {
			return nil, err
		}
	}
	return shards, nil
}

// chooseLayout returns the catalogs of one deployment's shards. If there are deployments with different
// numbers of shards, the timelines ids must choose one.
func chooseLayout(shards []Shard, ids []ID) (catalogs []*Catalog, _ error) {
	var counts []int
	for _, shard := range shards {
		isChosen := len(ids) == 0 || shard.byID[ids[0]] != nil
		if isChosen && len(shard.Timelines) > 0 && !slices.Contains(counts, shard.Of) {
			counts = append(counts, shard.Of)
		}
	}
	if len(counts) > 1 {
		return nil, fmt.Errorf("it has different histories, of deployments with %d and with %d shards: compare them with `sfc archive`, and choose one with --timeline", counts[0], counts[1])
	}
	n := append(counts, shards[0].Of)[0]
	for number := range n {
		i := slices.IndexFunc(shards, func(s Shard) bool { return s.Number == number && s.Of == n })
		if i < 0 {
			return nil, fmt.Errorf("it lacks the folder %q: a replica of each shard needs the option archive", backup.ShardName(number, n))
		}
		catalogs = append(catalogs, shards[i].Catalog)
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

// PlanShards returns the plan for the state at a time, given the result of [LoadShards]. ids has the
// chosen timelines, at most one for each shard.
func PlanShards(ctx context.Context, shards []Shard, at Time, ids ...ID) (*Plan, error) {
	catalogs, err := chooseLayout(shards, ids)
	if err != nil {
		return nil, err
	}
	if len(catalogs) == 1 {
		return planWhole(catalogs[0], at, ids)
	}
	for _, id := range ids {
		if !slices.ContainsFunc(catalogs, func(c *Catalog) bool { return c.byID[id] != nil }) {
			return nil, fmt.Errorf("it has no commits of a timeline %v: `sfc archive` lists the timelines", id)
		}
	}
	plans, reached := make([]*Plan, len(catalogs)), make([]Point, len(catalogs))
	slowest := 0
	for shard, c := range catalogs {
		if plans[shard], reached[shard], err = c.planShard(ctx, at, ids); err != nil {
			return nil, fmt.Errorf("shard %d: %w", shard, err)
		}
		if reached[shard].Offset < reached[slowest].Offset {
			slowest = shard
		}
		cluster, _ := plans[0].Timeline.source()
		if its, name := plans[shard].Timeline.source(); its != cluster || name != backup.ShardName(shard, len(catalogs)) {
			return nil, fmt.Errorf("shard %d: %w", shard, errForeign)
		}
	}
	cut, isShortened := Cut(reached[slowest].Offset)&^1, false
	atCut := Latest
	for _, p := range plans {
		atCut = min(atCut, p.timeAt(cut))
	}
	for shard, p := range plans {
		isShortened = isShortened || p.goesOnAfter(cut, atCut)
		if plans[shard], err = p.until(cut); err != nil {
			return nil, fmt.Errorf("shard %d: %w", shard, err)
		}
	}
	if isShortened {
		plans[slowest].shortened = errors.New("its archive lags behind those of the other shards, so the restore may lack their later requests")
	}
	whole := *plans[0]
	whole.Shards = plans
	return &whole, nil
}

var errForeign = errors.New("its folder has the archive of another shard or deployment: choose a timeline of each shard with --timeline")

// CheckShards returns an error if the shards of a deployment have no common state. doubt says that
// one shard ends much earlier than the others. The faults of single shards are left to [Catalog.Verify].
func CheckShards(ctx context.Context, shards []Shard) (doubt, err error) {
	for _, first := range shards {
		group := slices.DeleteFunc(slices.Clone(shards), func(s Shard) bool { return s.Of != first.Of })
		if first.Of == 1 || first != group[0] {
			continue
		}
		p, failed := PlanShards(ctx, group, Latest)
		isOfSeveral := errors.Is(failed, ErrEmpty) || errors.Is(failed, errNoCut) || errors.Is(failed, errForeign)
		if len(group) < first.Of || isOfSeveral {
			err = errors.Join(err, fmt.Errorf("its shards cannot be restored together: %w", failed))
		}
		for i := 0; failed == nil && i < first.Of; i++ {
			if why := p.Shards[i].shortened; why != nil {
				doubt = fmt.Errorf("shard %d: %w", i, why)
			}
		}
	}
	return doubt, err
}

// usualDelay is more than the time in which all shards reach a barrier and upload it. Barriers that
// are closer together may also have no transaction between them.
const usualDelay = 3 * time.Second

// timeAt returns when the history of p has reached a barrier, or Latest if it has not. A shard that
// was stopped reaches a barrier long after the others.
func (p *Plan) timeAt(cut Cut) Time {
	for _, next := range p.Timeline.history() {
		if Cut(next.Offset) >= cut {
			return next.To
		}
	}
	return Latest
}

// goesOnAfter reports whether the history of p has transactions after a barrier, which the archives of
// all shards should have had by the time of p. atCut is when the first shard has reached the barrier.
func (p *Plan) goesOnAfter(cut Cut, atCut Time) bool {
	due := min(p.at, p.catalog.began).Add(-usualDelay)
	var previous Cut
	for _, next := range p.Timeline.history() {
		reached := Cut(next.Offset)
		isNewState := reached > cut && reached != previous
		if isNewState && next.To.Sub(atCut) > usualDelay && next.To < due {
			return true
		}
		previous = reached
	}
	return false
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
		return nil, fmt.Errorf("it is the folder %q of a larger archive: restore the folder above it, which has all shards", shard)
	}
	return p, nil
}

// planShard returns the plan of one shard for a time, and the commit that the shard had reached.
func (c *Catalog) planShard(ctx context.Context, at Time, ids []ID) (*Plan, Point, error) {
	var chosen ID
	if i := slices.IndexFunc(ids, func(id ID) bool { return c.byID[id] != nil }); i >= 0 {
		chosen = ids[i]
	}
	p, err := c.Plan(at, chosen)
	if err != nil {
		return nil, Point{}, err
	}
	end := *p
	end.base.parts, end.commits = nil, p.commits[max(0, len(p.commits)-1):]
	reached, err := end.Replay(ctx, func([]byte) error { return nil }, func(int64) {})
	return p, reached, err
}

// errNoCut is the error for a shard whose archive cannot restore a barrier that the others have.
var errNoCut = errors.New("its archive has no state that fits those of the other shards at that time: `sfc archive` lists the times of each shard, so give --at a time that all have had for some seconds")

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
