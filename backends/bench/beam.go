// This file measures a generated pipeline on Beam against a hand-written one. Each runs as a separate process, since
// only these programs link with Beam.

package bench

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/stateful-entities/sfc/backends/bench/plan"
)

// beam measures the target beam, and adds the rows to the report. The hand-written pipeline runs only on Prism, and has no transfers, so the
// other rows have no baseline.
func (a *app) beam(ctx context.Context, dir string, report *Report, say *progress) (err error) {
	way, names, args := plan.Beam, []string{plan.Beam, plan.ByHand}, []string{"--partitions=1"}
	if a.spawns() {
		way, names, args = beamOnFlink, names[:1], a.engineFlags()
	}
	var sides []*program
	for _, name := range names {
		say.say("%s: starting, and creating %d accounts", name, a.plan.Accounts)
		one, failed := a.start(ctx, name, a.plan.Programs[name], filepath.Join(dir, name), args...)
		if failed != nil {
			return fmt.Errorf("%s: %w", name, failed)
		}
		defer func() { err = errors.Join(err, one.stop()) }()
		sides = append(sides, one)
	}
	if err := a.warm(ctx, sides[0], report, say); err != nil {
		return err
	}
	races := a.besideHand(way, sides[0], sides[len(sides)-1])
	for i := range races {
		if r := &races[i]; a.spawns() || shares[r.row.Workload][transfer] > 0 {
			r.baseline, r.row.Baseline, r.row.Aim = nil, Side{}, nil
		}
	}
	return a.compareAll(ctx, races, report, say, func() error { return sides[0].checkMoney(ctx) })
}

// beamOnFlink is the value of Row.Way for the target beam with the engine spawn.
const beamOnFlink = "beam-flink"
