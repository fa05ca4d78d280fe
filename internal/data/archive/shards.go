// This file restores the archive of a mirror with several shards. Each shard has an archive of its
// own, in a subfolder.
//
// The shards commit at different times, so their states at any one time may include only half of a
// transaction. But about once a second, a barrier passes through the feed, and each shard commits
// exactly at that barrier. The Offset of a shard's commit has one of these values:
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

// A Cut is the Offset of a shard's commit. It tells at or after which barrier the shard has
// committed.
type Cut uint64

// CutAt returns the cut at the barrier that has the given offset in the feed.
func CutAt(offset int64) Cut { return Cut(offset) << 1 }

// Passed returns the cut of a shard that has applied transactions since the barrier of c.
func (c Cut) Passed() Cut { return c | 1 }

// IsExact reports whether c is exactly at a barrier, with no transactions applied since.
func (c Cut) IsExact() bool { return c != c.Passed() }

// ShardLocation returns the location of the archive of one of n shards. If there is only one shard,
// the result is location itself.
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

// OtherLayout looks for a deployment that has archived to s with a number of shards other than n.
// It returns that number, or 0 if there is no such deployment. An undivided archive counts as one
// shard.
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

// LoadShards lists the store s, which is at location, and returns at least one shard. If several
// deployments have archived to the store, it returns the shards of all of them. retrying is like
// the parameter report of [Patient].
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

// chooseLayout returns the catalogs of one deployment's shards. If the archive has deployments with
// different numbers of shards, ids must name a timeline, which selects the deployment.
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

// PlanShards returns the plan for the state at a time, given the result of [LoadShards]. ids has
// the chosen timelines, at most one for each shard.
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

// CheckShards returns an error if the shards of a deployment cannot be restored to a common state.
// It returns a warning in doubt if one shard ends much earlier than the others. It does not report
// the faults of single shards; [Catalog.Verify] does.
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

// usualDelay is longer than all shards normally need to reach a barrier and to upload their commits
// up to it. Also, two barriers that are less than usualDelay apart may have no transaction between
// them.
const usualDelay = 3 * time.Second

// timeAt returns the time at which the history of p has reached the barrier cut, or Latest if it
// never has. A shard that was stopped reaches a barrier long after the other shards.
func (p *Plan) timeAt(cut Cut) Time {
	for _, next := range p.Timeline.history() {
		if Cut(next.Offset) >= cut {
			return next.To
		}
	}
	return Latest
}

// goesOnAfter reports whether the history of p has transactions after the barrier cut that are old
// enough that all shards should have archived them by the time p.at. atCut is the time at which the
// earliest shard reached the barrier.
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

// planShard returns the plan of one shard for the time at, and the last commit of the shard by that
// time.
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

// until returns a plan that ends at the barrier cut, which p has already passed. It prefers the
// history of p. But the replica that wrote that history may have begun after the barrier, so until
// also tries the histories of the shard's other replicas.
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

// until returns a plan with the objects of s that lead to the barrier cut, or nil if s does not
// contain that barrier.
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
