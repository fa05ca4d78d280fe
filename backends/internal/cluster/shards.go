// This file decides how many shards the mirror has, and which of them this server keeps.

package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/stateful-entities/sfc/backends/internal/archiver"
	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/internal/data/backup"
	"github.com/stateful-entities/sfc/internal/deploy/choice"
	"github.com/stateful-entities/sfc/internal/deploy/option"
)

// keeps reports whether this server has a replica of a shard.
func (s Settings) keeps(shard int) bool { return s.Feed && s.own.Has(shard) }

// hasReplicas reports whether this server has a replica of any shard.
func (s Settings) hasReplicas() bool { return s.Feed && !s.own.IsNone() }

// settleShards determines the number of shards. It uses the deployment's number if there is one,
// and otherwise the option. A server that is about to start the feed records its number in the
// control log, for all other servers.
func (a *App) settleShards(ctx context.Context) error {
	o, state := &a.feed, a.control.Last()
	isOpen := state.Epoch() == 0 && state.Shards == 0
	if isOpen && o.shards > 1 && o.Feed && o.HasRun != nil {
		if err := o.create(); err != nil {
			return err
		}
		if err := a.control.SetShards(ctx, o.shards); err != nil {
			return err
		}
		state, isOpen = a.control.Last(), false
	}
	has := state.ShardCount()
	switch {
	case isOpen:
		o.shards = max(o.shards, 1)
	case o.shards != 0 && o.shards != has:
		return fmt.Errorf("--mirror-shards=%d: this deployment has %d, which cannot change in place: leave out the option, or move the data to a new deployment with `sfc backup --final` and --restore", o.shards, has)
	default:
		o.shards = has
	}
	if i := slices.IndexFunc(o.own.Numbers, func(shard int) bool { return shard >= o.shards }); i >= 0 {
		return fmt.Errorf("--mirror-shard=%d: the shards of this mirror are numbered from 0, and it has %d: choose a lower number, or give a new deployment more with --mirror-shards", o.own.Numbers[i], o.shards)
	}
	return nil
}

// checkShards returns an error if the options for shards do not fit the engine or the clock.
func (s *Server) checkShards(settings Settings) error {
	c := s.Config
	switch {
	case settings.shards > 1 && s.Options.Clock != nil:
		return errors.New("--virtual-clock needs a mirror with one shard, whose leader moves the clock: leave out --mirror-shards")
	case !settings.Feed && len(settings.own.Numbers) > 0:
		return errors.New("--mirror-shard names shards, but with --feed=false this server stores none: leave out one of the options")
	case !settings.own.IsAll() && c.Engine == option.Embedded:
		return errors.New("--mirror-shard: no other gateway can reach an embedded engine, so this server must have all shards: leave out the option")
	}
	return nil
}

// warnOfShards warns if a gateway probably stores other shards than its operator thinks.
func (s *Server) warnOfShards() {
	c, o := s.Config, s.feed
	isChosen := c.Given(option.MirrorShard.Name)
	switch {
	case c.Role == choice.Functions:
	case o.shards > 1 && o.Feed && !isChosen && c.Engine == option.Remote:
		c.Log.Warn("this server stores all shards of the mirror: choose one with --mirror-shard, or none", "shards", o.shards)
	case o.archive.Location != "" && !o.hasReplicas():
		c.Log.Warn("this server stores no shard of the mirror, so it archives nothing: the replicas need the option archive")
	}
}

// warnOfFolders warns of the folders of shards that this server no longer keeps. Erasures do not
// reach the data in such folders.
func (s Settings) warnOfFolders(o MirrorOptions) {
	entries, _ := os.ReadDir(o.Data) // A missing folder has none.
	for _, e := range entries {
		shard, n := backup.ParseShardName(e.Name())
		if e.Name() == mirror.Folder {
			n = 1
		}
		if n > 0 && s.Feed && (n != s.shards || !s.keeps(shard)) {
			o.Log.Warn("the data folder has a replica of the mirror that this server does not use: delete it", "folder", e.Name())
		}
	}
}

// checkFolders calls [Settings.CheckProcesses] before the server has connected to Kafka. So it
// takes the number of shards from the folders that an earlier start has left.
func (s *Server) checkFolders(o MirrorOptions) error {
	settings := s.Config.Settings
	settings.shards = 1
	entries, _ := os.ReadDir(o.Data) // A missing folder has none.
	for _, e := range entries {
		if _, n := backup.ParseShardName(e.Name()); n > 0 {
			settings.shards = cmp.Or(s.Config.shards, n)
		}
	}
	if err := s.openArchives(&settings, nil); err != nil {
		return err
	}
	return settings.CheckProcesses(o, s.Config.Role == choice.Gateway)
}

// openArchives prepares the archives of this server's shards. A function server has no archives,
// and ignores the option, so that it can run with the same options as the gateways.
func (s *Server) openArchives(settings *Settings, metrics prometheus.Registerer) error {
	if settings.archive.Location == "" || s.Config.Role == choice.Functions {
		return nil
	}
	settings.archivers = map[int]*archiver.Archiver{}
	for shard := range settings.shards {
		if !settings.keeps(shard) {
			continue
		}
		own := settings.archive.OfShard(shard, settings.shards)
		a, err := own.Open(s.Program, settings.Log, mirror.Labeled(metrics, shard, settings.shards))
		if err != nil {
			return err
		}
		settings.archivers[shard] = a
	}
	return nil
}

// snapshots returns a function that returns the log for the snapshots of a shard.
func (o FeedOptions) snapshots() func(shard int) feed.Log {
	var mu sync.Mutex
	logs := map[int]feed.Log{} // cached, because each log has its own connection
	return func(shard int) feed.Log {
		mu.Lock()
		defer mu.Unlock()
		if logs[shard] == nil {
			logs[shard] = o.log(o.Names.SnapshotsOf(shard))
		}
		return logs[shard]
	}
}

// health returns the last line of `sfc cluster status`. If the mirror has several shards, health
// first calls say with a line for each shard.
func (a *App) health(ctx context.Context, say func(line string)) (string, error) {
	const answers = "the engine answers requests"
	failed := a.CheckEngine(ctx)
	if !a.mirror.IsSharded() {
		return answers, failed
	}
	err := a.mirror.Describe(ctx, say)
	if failed == nil && err != nil {
		say(answers)
	}
	return answers, cmp.Or(failed, err)
}
