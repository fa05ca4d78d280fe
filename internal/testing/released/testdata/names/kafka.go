// This file uses the fields and methods of the types that have moved out of backends/gateway/kafka.

package names

import (
	"github.com/stateful-entities/sfc/backends/beam/shard"
	"github.com/stateful-entities/sfc/backends/gateway/kafka"
)

var (
	_ func(kafka.Options) (*kafka.Executor, error) = kafka.Open
	_ kafka.Reporter                               = kafka.Status{}
	_ []kafka.Topics                               = []kafka.Topics{shard.Options{}.Topics, new(shard.Shard).Topics}
)

func _(x *kafka.App) []any {
	return []any{
		x.Executor, x.Start, x.Started, x.Close, x.StartBroker, x.StartGateway, x.Manage, x.Operate, x.OpenFeed, x.StartMirror,
		x.Backup, x.Erase, x.OnErasure, x.SetFinal, x.Watch, x.Monitor, x.CheckEngine, x.Answers, x.Processes, x.Retry,
		x.Restart, x.Drop, x.Held, x.Resume, x.Advance, x.Answer,
	}
}

func _(x *kafka.ClusterSettings) []any {
	return []any{
		x.Flink, x.Workers, x.BrokerCount, x.Parallelism, x.StartTimeout, x.Flags, x.Given, x.Sized, x.Resolve, x.Slots,
	}
}

func _(x *kafka.Executor) []any {
	return []any{
		x.Close, x.Call, x.State, x.Recorded, x.Query,
	}
}

func _(x *kafka.FeedOptions) []any {
	return []any{
		x.Settings, x.Names, x.Client, x.Local, x.Private, x.HasRun,
	}
}

func _(x *kafka.MirrorOptions) []any {
	return []any{
		x.Options, x.Program, x.IR, x.Lossy, x.Keys,
	}
}

func _(x *kafka.MonitorOptions) []any {
	return []any{
		x.Delay, x.Lag, x.Seen, x.Metrics, x.Log,
	}
}

func _(x *kafka.Options) []any {
	return []any{
		x.Client, x.Home, x.Topic, x.Key, x.Answers, x.Queue, x.Timeout, x.Log, x.Clock,
	}
}

func _(x *kafka.Settings) []any {
	return []any{
		x.Brokers, x.Security, x.Partitions, x.Replicas, x.Horizon, x.Timeout, x.Queue, x.Changes, x.Feed, x.Hold,
		x.Restore, x.AcceptLoss, x.Log, x.CheckProcesses, x.Flags, x.Check, x.CheckRestore, x.Connect, x.IDRetention,
	}
}

func _(x *kafka.Status) []any {
	return []any{
		x.Version, x.Worker, x.Offset, x.Commits, x.Memory, x.Waits, x.Restarts, x.Messages, x.Status,
	}
}

func _(x kafka.Topics) []any {
	return []any{
		x.Machine, x.Answers, x.DeadLetters, x.Changes, x.Log, x.Reporter.Status, x.Feed, x.Control, x.WithFeed, x.Ready,
		x.Decode, x.Effects, x.Answer,
	}
}

func _(a kafka.Answer, c kafka.Change, l kafka.DeadLetter) []any {
	return []any{
		a.Reply, a.Outcome, a.Text, c.Entity, c.State, c.Error, l.Topic, l.Key, l.Value, l.Error,
	}
}
