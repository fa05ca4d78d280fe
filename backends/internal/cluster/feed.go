// This file starts an application's feed, or turns it off.

package cluster

import (
	"cmp"
	"context"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// FeedOptions configure [App.OpenFeed].
type FeedOptions struct {
	Settings
	Names  feed.Names
	Client *kafka.Client
	// Local, if set, returns a log that the engine keeps itself. Then there is only one gateway.
	Local func(name string) feed.Log
	// Private says that no other gateway can reach the broker.
	Private bool
	// HasRun reports whether the engine may have run a request. It is nil if this server is only a gateway.
	HasRun func() (bool, error)
}

// log returns the log with the given name.
func (o FeedOptions) log(name string) feed.Log {
	if o.Local != nil {
		return o.Local(name)
	}
	return o.Client.Partition(name, 0)
}

// create creates the topics that do not exist.
func (o FeedOptions) create() error {
	if o.Local != nil {
		return nil
	}
	for shard := 1; shard < o.shards; shard++ {
		if err := o.Client.CreateKept(1, o.Names.SnapshotsOf(shard)); err != nil {
			return err
		}
	}
	return o.Names.Create(o.Client)
}

// replyPartitions is the number of partitions of a new topic of replies. Each gateway reads one.
const replyPartitions = 8

// openReplies returns the partition of the reply topic that has the records with the given key. It
// creates the topic if the topic is missing.
func (o FeedOptions) openReplies(key string) (feed.Log, error) {
	topic := o.Names.Replies()
	if err := o.Client.CreateBrief(replyPartitions, topic); err != nil {
		return nil, err
	}
	n, err := o.Client.Partitions(topic)
	if err != nil {
		return nil, err
	}
	return o.Client.Partition(topic, kafka.PartitionOf(key, n)), nil
}

// OpenFeed reads the state of the deployment, and returns its control. It must be called before the engine runs. A server that runs
// entities starts the feed of a new deployment, or turns the feed off if its settings say so. A deployment that has run without a feed
// stays as it is.
func (a *App) OpenFeed(o FeedOptions) (*feed.Control, error) {
	a.feed, a.control = o, feed.NewControl(o.log(o.Names.Control))
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	ran, err := true, error(nil)
	if o.HasRun != nil { // first: whoever has let the engine run has begun the feed before
		ran, err = o.HasRun()
	}
	_, failed := a.control.Read(ctx)
	if err = cmp.Or(err, failed); err == nil {
		err = a.settleShards(ctx)
	}
	o = a.feed
	switch state := a.control.Last(); {
	case err != nil || o.HasRun == nil:
	case state.Epoch() != 0 && !o.Feed:
		o.Log.Warn("the feed is turned off: queries and backups need `sfc cluster mirror` to work again")
		if err = a.appendGap("the feed was turned off"); err == nil {
			err = a.control.SetEpoch(ctx, feed.Off)
		}
	case state.Epoch() != 0:
		err = o.create() // checks the settings of the topics
	case o.Feed && !ran && state.Later == 0:
		if err = o.create(); err == nil {
			err = a.control.Begin(ctx)
		}
	case o.Feed:
		o.Log.Info("this deployment keeps no feed: `sfc cluster mirror` starts one, for queries and backups")
	}
	return a.control, err
}

// hasFeed reports whether the deployment keeps a feed, as far as this server knows.
func (a *App) hasFeed() bool { return a.control != nil && a.control.Epoch() != 0 }

// appendGap tells the mirrors that they no longer follow the engine.
func (a *App) appendGap(why string) error {
	return feed.AppendGap(a.feed.log(a.feed.Names.Feed), why)
}
