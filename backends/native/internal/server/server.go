// This file defines the flags of the target native, and opens its executor.

// Package server describes a program on the target native to the gateway, with or without replication.
package server

import (
	"errors"
	"flag"
	"fmt"
	"os"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/internal/archiver"
	"github.com/stateful-entities/sfc/backends/internal/lane"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/runner"
)

// Replication is the part of a server that links Kafka.
type Replication interface {
	lane.Source
	// Flags defines the flags of option.Replication, except replicate.
	Flags(*flag.FlagSet)
	Open(g gateway.Options, o storage.Options, restore string) (gateway.Executor, error)
}

// Target returns the description of a program. replication is nil if the program does not link it.
func Target(p *runner.Program, text []byte, limits runner.Limits, replication Replication) gateway.Target {
	var o storage.Options
	var archive archiver.Settings
	var replicate bool
	flags := new(flag.FlagSet)
	var cacheMiB int64
	var restore, try string
	history := true
	return gateway.Target{
		Name: "native", Program: p, IR: text, Limits: limits,
		Flags: func(fs *flag.FlagSet) {
			option.Chaos.Flag(fs, &o.Chaos)
			option.Hold.Flag(fs, &o.Hold)
			option.Restore.Flag(fs, &restore)
			option.AcceptLoss.Flag(fs, &o.AcceptLoss)
			option.TryBackup.Flag(fs, &try)
			option.Horizon.Flag(fs, &o.Horizon)
			option.ProcessHistory.Flag(fs, &history)
			option.History.Flag(fs, &o.HistoryCount)
			option.ForgetIDs.Flag(fs, &o.ForgetIDs)
			option.Cache.Flag(fs, &cacheMiB)
			option.Queue.Flag(fs, &o.Queue)
			option.PageSize.Flag(fs, &o.PageSize)
			option.NativeWorkers.Flag(fs, &o.Workers)
			option.ForceWorkers.Flag(fs, &o.ForceWorkers)
			archive.Flags(fs)
			archive.StartFlags(fs)
			if option.Replicate.Flag(fs, &replicate); replication != nil {
				replication.Flags(fs)
			}
			for _, x := range option.Replication {
				if fs.Lookup(x.Name) == nil { // sfc.yaml may set it
					fs.String(x.Name, x.Preset, x.Help)
				}
			}
			flags = fs
		},
		Open: func(g gateway.Options) (gateway.Executor, error) {
			if g.Data == "" {
				return nil, errors.New("the target native keeps its state in a folder: add --data FOLDER")
			}
			o.Cache, o.Limits, o.Log, o.Metrics, o.Outside = cacheMiB<<20, g.Limits, g.Log, g.Metrics, g.Outside
			o.VirtualClock, o.NoProcessHistory = g.Clock, !history
			if err := storage.CheckOwner(g.Data); err != nil {
				g.Log.Warn(err.Error())
			}
			if try != "" {
				if err := storage.TryBackup(try, g.Data, p, text, o, os.Stdout, os.Stderr); err != nil {
					return nil, fmt.Errorf("backup %q: %w", try, err)
				}
				os.Exit(0) // nothing has been started
			}
			o.Fatal = func(error) { g.Exit() } // the reason is logged
			watchDisk(g.Data, g.Metrics)
			err := archive.CheckStart(replicate, restore != "")
			if err != nil {
				return nil, err
			}
			if o.Archiver, err = archive.Open(p, g.Log, g.Metrics); err != nil {
				return nil, err
			}
			switch {
			case replicate && replication == nil:
				return nil, errors.New("--replicate: this executable was built without replication: build the bundle that `sfc compile` writes")
			case replicate:
				return replication.Open(g, o, restore)
			}
			flags.Visit(func(f *flag.Flag) {
				isForTopics := lane.Consumes(p) && option.Consuming.Find(f.Name) != nil
				if x := option.Replication.Find(f.Name); x != nil && f.Name != option.Replicate.Name && f.Value.String() != x.Preset && !isForTopics {
					g.Log.Warn("the option "+f.Name+" has no effect without --replicate: the data is only in the folder", "folder", g.Data)
				}
			})
			if restore != "" {
				if err := storage.Restore(restore, g.Data, p, text, o, os.Stderr); err != nil {
					return nil, fmt.Errorf("--restore %q: %w", restore, err)
				}
			}
			engine, err := storage.Open(g.Data, p, text, o)
			if err != nil || replication == nil || !lane.Consumes(p) {
				return engine, err
			}
			return consuming{engine, replication}, nil
		},
	}
}

// consuming is the executor of a server that consumes topics without replication.
type consuming struct {
	*storage.Engine
	lane.Source
}

// CanEnqueue lets streams queue their requests directly in the engine. The engine normally refuses
// that if it is wrapped, because the wrapper might need to see each call. consuming does not need
// to, so it passes the engine itself as the executor.
func (c consuming) CanEnqueue(gateway.Executor) bool { return c.Engine.CanEnqueue(c.Engine) }
