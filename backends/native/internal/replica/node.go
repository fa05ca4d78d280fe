// This file starts and stops a replicated server.

// Package replica replicates the storage engine through a log in Kafka, by the rule of package chain.
//
// One goroutine, the loop, reads and extends the chain, and is the only writer of the data folder. As a standby it applies the leader's write
// batches (follow.go). As the leader it runs a storage engine, appends its batches, and applies each when it is valid (lead.go). So a deposed
// leader only drops its engine, and a folder never has what the log lacks, unless Kafka loses records (loss.go).
package replica

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/internal/chain"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/internal/standby"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// A node is a replicated server. It is the executor of its gateway (executor.go).
type node struct {
	*Settings
	dir     string
	options storage.Options
	log     *slog.Logger
	tls     *tls.Config
	self    member
	writer  [16]byte // the writer id in this server's notices

	ctx      context.Context // its cause is errStopping, or why the server cannot continue
	cancel   context.CancelCauseFunc
	opened   context.Context // ends when Open may return
	open     func()
	leaving  context.Context // ends when the leader must hand over
	leave    func()
	ended    chan struct{}  // closed when the loop has ended
	calls    sync.WaitGroup // goroutines that use client
	noticing sync.Mutex     // keeps notices in the order of their contents
	warnings rate.Sometimes
	progress rate.Sometimes

	client                      *kafka.Client
	reader, producer, snapshots *kafka.Partition
	bridged                     sync.Map // see node.partition
	formats                     formats
	contact                     contact

	// Only the loop uses these.
	folder   standby.Folder
	restore  restoring
	state    chain.State
	earlier  *term          // the term at state.Changed, or nil if that is still the current term
	verified bool           // the record at the tip has been seen in the log since the last error
	last     chain.ID       // the id of the last record that this server has sent, apart from notices
	loads    map[string]int // how often each snapshot has been loaded, by the snapshot's key
	unstored unstored
	election election

	mu sync.Mutex
	published
}

// published is what the loop shares with other goroutines. The loop may read the fields that only it writes without node.mu.
type published struct {
	term      term
	peers     map[string]notice // other standbys, by member.ID
	next, end int64             // offsets: of the next record to read, and the end of the log
	needed    int64             // state.Changed.Length(); a shorter log has lost data
	heard     time.Time         // when the leader's last record was read
	trouble   error             // with Kafka, until a record has been written and read
	stalled   error             // of the bridge
	obstacle  error             // why this server cannot take over
	mute      error             // why no notice has been written for long
	stranger  notice            // see node.heed
	lost      string            // the result of announcement.id for a snapshot from which no server can join
	fitUnder  string            // the leader's program when obstacle was first nil, or empty
	seeds     bool
	draining  bool
	leader    *leader // nil for a standby
	route     route
	onTerm    func()
}

var (
	errStopping = errors.New("this server is stopping")
	errJoining  = errors.New("it has not caught up with the log")
)

// Open starts a server. It returns when the server has caught up and there is a leader, or when it knows why it must refuse requests for now.
// restore is the file of a backup that seeds an empty log, or empty.
func (s *Settings) Open(g gateway.Options, o storage.Options, restore string) (gateway.Executor, error) {
	n := &node{Settings: s, dir: g.Data, options: o, log: g.Log, formats: newFormats(s.program, o.Limits, g.Log), ended: make(chan struct{})}
	brokers, err1 := s.bootstrap()
	url, err2 := s.advertised(g.URL)
	config, err3 := s.peerTLS()
	if err := cmp.Or(err1, err2, err3, n.checkFolder(restore)); err != nil {
		return nil, err
	}
	_, _ = rand.Read(n.writer[:]) // it never fails
	n.last.Writer, n.loads = n.writer, map[string]int{}
	program := sha256.Sum256(s.ir)
	n.self, n.tls = member{hex.EncodeToString(n.writer[:]), url, hex.EncodeToString(program[:6]), s.program.Version}, config
	n.peers, n.obstacle, n.onTerm = map[string]notice{}, errJoining, func() {}
	n.warnings.Interval, n.progress.Interval = 10*time.Second, 5*time.Second
	n.ctx, n.cancel = context.WithCancelCause(context.Background())
	n.opened, n.open = context.WithCancel(n.ctx)
	n.leaving, n.leave = context.WithCancel(context.Background())
	n.setRoute(route{why: errNoLeader}, 0)
	n.register(g.Metrics)

	go n.run(brokers)
	if <-n.opened.Done(); n.ctx.Err() != nil {
		return nil, errors.Join(context.Cause(n.ctx), n.Close())
	}
	context.AfterFunc(n.ctx, func() {
		if err := context.Cause(n.ctx); err != errStopping {
			n.log.Error(err.Error())
			o.Fatal(err)
		}
	})
	return n, nil
}

// halt stops the server for good, unless err is nil. It returns err. The loop retries after all other errors.
func (n *node) halt(err error) error {
	if err != nil {
		n.cancel(err)
	}
	return err
}

// run is the loop.
func (n *node) run(brokers []string) {
	defer close(n.ended)
	n.retry(func() error { return n.connect(brokers) })
	if n.retry(n.prepareFolder); n.ctx.Err() == nil {
		n.calls.Go(n.sendNotices)
	}
	for n.ctx.Err() == nil {
		n.retry(n.follow)
	}
}

// retry calls f until it succeeds, or the server stops.
func (n *node) retry(f func() error) {
	for began := time.Now(); n.ctx.Err() == nil; feed.Sleep(n.ctx, n.heartbeat) {
		err := f()
		if err == nil {
			return
		}
		if n.complain(err); n.client == nil || time.Since(began) > n.patience {
			n.setRoute(route{why: errNoLeader}, 0) // or requests would wait for a leader that may be frozen and replaced
			n.open()
		}
	}
}

// complain notes an error of Kafka, which becomes the reason of refusals.
func (n *node) complain(err error) {
	if n.ctx.Err() == nil {
		n.publish(func() { n.trouble = err })
		n.warnings.Do(func() { n.log.Warn("the replicated log is unavailable", "error", err) })
	}
}

// publish calls f, which may use the published fields.
func (n *node) publish(f func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f()
}

func (n *node) connect(brokers []string) error {
	c, err := await(n.ctx, n, func() (*kafka.Client, error) {
		c, err := kafka.Options{Replicas: n.replicas, Log: n.log, Trimmed: n.snapshotMiB << 20}.Connect(brokers, n.security)
		if err != nil {
			return nil, err
		}
		if err := cmp.Or(c.CreateLogs(n.topic("log"), n.topic("snapshots")), n.createTopics(c, n.wanted), n.ctx.Err()); err != nil {
			return nil, errors.Join(err, c.Close())
		}
		return c, nil
	})
	if kafka.IsUnreachable(err) || n.halt(err) != nil {
		return err
	}
	n.client, n.reader, n.producer, n.snapshots = c, c.Partition(n.topic("log"), 0), c.Partition(n.topic("log"), 0), c.Partition(n.topic("snapshots"), 0)
	return nil
}

// await returns the results of f, which calls Kafka, unless ctx ends first. The client's calls cannot be canceled.
func await[T any](ctx context.Context, n *node, f func() (T, error)) (zero T, _ error) {
	var result T
	done := make(chan error, 1)
	n.calls.Go(func() {
		err := context.Cause(ctx)
		if err == nil {
			result, err = f()
		}
		done <- err
	})
	select {
	case err := <-done:
		return result, err
	case <-ctx.Done():
		return zero, context.Cause(ctx)
	}
}

// resignTimeout and the default time for outside calls fit into the ten seconds that Docker allows for a stop by default.
const resignTimeout = 3 * time.Second

// Drain implements [standby.Router].
func (n *node) Drain(limit time.Duration) {
	n.publish(func() { n.draining = true })
	if l, _ := n.leading(); l != nil {
		ctx, cancel := context.WithTimeout(l.ctx, limit)
		defer cancel()
		l.engine.Drain(ctx)
	}
}

// Resign implements [standby.Router].
func (n *node) Resign() {
	var l *leader
	n.publish(func() { n.draining, l = true, n.leader })
	if n.leave(); l != nil {
		feed.Sleep(l.ctx, resignTimeout)
	}
	n.cancel(errStopping)
}

// Close hands over, and closes the data folder. It does not wait long for Kafka.
func (n *node) Close() (err error) {
	n.Resign()
	<-n.ended
	disconnected, done := context.WithCancel(context.Background())
	go func() {
		defer done()
		if n.calls.Wait(); n.client != nil {
			_ = n.client.Close() // nothing is buffered
		}
	}()
	if n.folder != nil {
		err = n.folder.Close()
	}
	feed.Sleep(disconnected, time.Second)
	return err
}
