// Package rollout installs firmware on devices. It shows a workflow that a client calls, waits for and cancels.
package rollout

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/stateful-entities/sfc/examples/rollout/device"
)

// ErrNotApproved is returned if nobody approves a release within a day.
var ErrNotApproved = errors.New("the release was not approved in time")

// A Release is a version of the firmware.
//
//sfc:entity
type Release struct {
	Version   string
	Installed int
	approved  chan struct{}
}

// NewRelease creates a release that is not approved yet.
func NewRelease(version string) *Release {
	return &Release{Version: version, approved: make(chan struct{})}
}

// Key returns the version.
func (r *Release) Key() string { return r.Version }

// Approve lets rollouts begin.
func (r *Release) Approve() {
	select {
	case <-r.approved:
	default:
		close(r.approved)
	}
}

// Roll waits for the approval, installs the release on the devices, and returns how many have it.
//
//sfc:process
func (r *Release) Roll(ctx context.Context, devices []string) (int, error) {
	select {
	case <-r.approved:
	case <-ctx.Done():
		return 0, ctx.Err()
	case <-time.After(24 * time.Hour):
		return 0, ErrNotApproved
	}
	var g errgroup.Group
	for _, name := range devices {
		g.Go(func() error { return r.install(ctx, name) })
	}
	err := g.Wait()
	return r.Installed, err
}

func (r *Release) install(ctx context.Context, name string) error {
	if err := device.Flash(ctx, name, r.Key()); err != nil {
		return err
	}
	r.Installed++
	return nil
}
