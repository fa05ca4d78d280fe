// This file defines the flags and the transaction machine that the targets with Kafka have in common.

package cluster

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/internal/archiver"
	"github.com/stateful-entities/sfc/internal/data/backup"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
	"github.com/stateful-entities/sfc/runner/txn"
)

// Settings are the values of the flags that all targets with Kafka have.
type Settings struct {
	Brokers    string // host:port, separated by commas
	Security   kafka.Security
	Partitions int // of each topic that the program creates
	Replicas   int // of each topic that the program creates; 0 means that the number of brokers decides
	Horizon    time.Duration
	history    bool // of processes
	turns      int  // maximum concurrent turns of processes
	Timeout    time.Duration
	Queue      int
	Changes    bool
	Feed       bool
	Hold       bool
	Restore    string       // file of a backup
	AcceptLoss string       // fields whose stored values may be lost
	Log        *slog.Logger `json:"-"` // receives the client's warnings and errors; may be nil

	archive   archiver.Settings
	archivers map[int]*archiver.Archiver // by shard; set by [Server.Open]

	shards int           // of the mirror; 0 until [App.OpenFeed], unless the option sets it
	own    option.Shards // the shards of which this server has replicas
}

// Flags defines the flags for all settings except Brokers, whose flag depends on the target.
func (s *Settings) Flags(fs *flag.FlagSet) {
	kafka.SecurityFlags(fs, &s.Security)
	option.Replicas.Flag(fs, &s.Replicas)
	option.Partitions.Flag(fs, &s.Partitions)
	option.Horizon.Flag(fs, &s.Horizon)
	option.ProcessHistory.Flag(fs, &s.history)
	option.Turns.Flag(fs, &s.turns)
	option.Timeout.Flag(fs, &s.Timeout)
	option.Queue.Flag(fs, &s.Queue)
	option.Changes.Flag(fs, &s.Changes)
	option.Feed.Flag(fs, &s.Feed)
	option.MirrorShards.Flag(fs, &s.shards)
	option.MirrorShard.Flag(fs, &s.own)
	option.Hold.Flag(fs, &s.Hold)
	option.Restore.Flag(fs, &s.Restore)
	option.AcceptLoss.Flag(fs, &s.AcceptLoss)
	s.archive.Flags(fs)
}

// Check returns an error if a value is out of range. The flags accept no such values.
func (s *Settings) Check() error {
	return cmp.Or(option.Partitions.Validate(s.Partitions), option.Horizon.Validate(s.Horizon), option.Timeout.Validate(s.Timeout), option.Queue.Validate(s.Queue))
}

// CheckRestore returns an error if the settings name a file that is no backup. It is quick, and should precede the start of an engine.
func (s *Settings) CheckRestore() error {
	if s.Restore == "" {
		return nil
	}
	if _, err := backup.Sum(s.Restore); err != nil {
		return fmt.Errorf("--restore %q: %w", s.Restore, err)
	}
	return nil
}

// Connect connects to the brokers.
func (s *Settings) Connect() (*kafka.Client, error) {
	return kafka.Options{Replicas: s.Replicas, Log: s.Log}.Connect(strings.Split(s.Brokers, ","), s.Security)
}

// NewMachine returns the machine that runs the program's transactions. It writes results and states as JSON, in the
// form of the gateway's API.
func NewMachine(p *runner.Program, o gateway.Options) *txn.Machine {
	codec := jsonvalue.For(p)
	limits := o.Limits.OrDefault()
	return txn.New(txn.Options{
		Program: p, Limits: limits,
		Result: func(f runner.Frame) (json.RawMessage, *sfc.Error) { return gateway.Result(codec, f, limits.Message) },
		State:  func(state any) (json.RawMessage, *sfc.Error) { return gateway.StateOf(codec, state) },
		Log:    o.Log,
	})
}

// IDRetention returns the time after which the engine may forget a request id.
func (s *Settings) IDRetention() time.Duration { return s.Horizon + option.Remembered(s.Horizon) }
