// This file has what precedes a change of the engine's program.

package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/cluster/environment"
	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/base/scratch"
	"github.com/stateful-entities/sfc/internal/deploy/choice"
	"github.com/stateful-entities/sfc/internal/deploy/option"
)

// stalledFeed is how long the check of a new version waits for a feed that does not advance. The engine may be down.
const stalledFeed = 5 * time.Second

// announce checks that the program can continue the waiting processes, unless hold is set, and records it for all mirrors. It must precede anything
// that lets the program run entities.
func (s *Server) announce(ctx context.Context, o MirrorOptions, hold bool) error {
	if s.feed.Private || !s.feed.Feed { // a private mirror is opened by every version
		return nil
	}
	state := s.control.Last()
	if s.Config.target == choice.StateFun && !state.Follows(o.Program.Hash, o.Program.Version) {
		o.Log.Warn("this version was not compiled against the deployed one, so transactions that are running when it is deployed may hang or go wrong: give `sfc compile` the flag --previous")
	}
	needsNoRecord := !storage.StartsProcesses(o.IR) && len(state.Programs()) == 0
	if s.Config.Role == choice.Gateway || needsNoRecord {
		return nil
	}
	isHeld := hold || state.Held || state.Refusal(true) != nil
	// At the first deployment, no process can be waiting yet.
	isFirst := state.Epoch() == 0 || state.ShardCount() > 1 && len(state.Programs()) == 0
	if s.Config.Role != choice.Functions && !isHeld && !isFirst {
		var patience time.Duration // a restart after a crash must not wait
		if state.Newest().Hash != o.Program.Hash {
			patience = stalledFeed
		}
		err := s.checkUpgrade(ctx, o, patience)
		switch {
		case errors.As(err, new(storage.UnfitError)):
			return err
		case errors.Is(err, mirror.ErrNoVerdict) && state.ShardCount() > 1:
			return fmt.Errorf("%w. A replica exits if it cannot continue its processes, so read its log. To go on without the check, add --hold", err)
		case err != nil && patience > 0:
			o.Log.Warn("not all waiting processes can be checked before this version runs", "reason", err)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	state, err := s.control.Read(ctx)
	if err != nil {
		return err
	}
	isRenumbered := s.Config.target == choice.StateFun && state.Newest().Version != o.Program.Version
	if state.Newest().Hash == o.Program.Hash && !isRenumbered {
		return nil
	}
	if state.Epoch() == 0 {
		if err := s.feed.create(); err != nil {
			return err
		}
	}
	return s.control.SetProgram(ctx, feed.Program{Number: state.Newest().Number + 1, Hash: o.Program.Hash, Version: o.Program.Version}, o.IR)
}

// announceEnvironment tells separate function servers the names of this gateway's settings. Beam's workers get them with their job.
func (s *Server) announceEnvironment() error {
	c, names := s.Config, strings.Join(environment.Names(s.Program.Environment), " ")
	if c.target != choice.StateFun || c.Engine != option.Remote || c.Role == choice.Functions || names == s.control.Last().Environment {
		return nil
	}
	if err := s.feed.create(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	return s.control.SetEnvironment(ctx, names)
}

// checkUpgrade runs [mirror.Mirror.CheckUpgrade] in the data folder, or else in a temporary one.
func (s *Server) checkUpgrade(ctx context.Context, o MirrorOptions, patience time.Duration) (err error) {
	if o.Data == "" && s.feed.hasReplicas() {
		temporary, failed := scratch.New("", "sfc-mirror-")
		if failed != nil {
			return failed
		}
		defer func() { err = errors.Join(err, temporary.Remove()) }()
		o.Data = temporary.Path
	}
	return mirror.New(s.connected(o)).CheckUpgrade(ctx, patience)
}
