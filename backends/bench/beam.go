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

// beam measures the target beam, and adds the rows to the report.
func (a *app) beam(ctx context.Context, dir string, report *Report, say *progress) (err error) {
	var sides []*program
	for _, name := range []string{plan.Beam, plan.ByHand} {
		say.say("%s: starting, and creating %d accounts", name, a.plan.Accounts)
		one, err := a.start(ctx, name, a.plan.Programs[name], filepath.Join(dir, name), "--partitions=1", "--feed=false")
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		defer func() { err = errors.Join(err, one.stop()) }()
		sides = append(sides, one)
	}
	return a.compareAll(ctx, a.besideHand(plan.Beam, sides[0], sides[1]), report, say, func() error { return sides[0].checkMoney(ctx) })
}
