// This file notices brokers that have failed without closing their connections.

package kafka

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"
)

// defaultSilence is how long a broker may take to answer the watchdog. Kafka itself replaces a broker after nine seconds by default, so giving up
// earlier would gain nothing.
const defaultSilence = 8 * time.Second

// A watchdog makes a broker that has lost its power or its network look like one that was killed: it closes the connections to it, and refuses new
// ones until the broker is back. Otherwise each request to that broker would wait for a timeout, again at each retry, and the client library
// would hold up the requests to other brokers meanwhile.
//
// The watchdog asks each broker for the members of the cluster, over a connection of its own. A broker is down if it is silent while another one
// answers, or if most brokers no longer list it. So a client that is itself slow or cut off gives up none.
type watchdog struct {
	conf    sarama.Config // of its own connections
	silence time.Duration
	log     *slog.Logger
	changed chan struct{} // has a token if leaders and coordinators may have moved
	ctx     context.Context
	stop    context.CancelFunc

	mu    sync.Mutex
	peers map[string]*peer // by address
	heard time.Time        // when a peer last answered
}

// A peer is an address of a broker. Its fields are guarded by watchdog.mu.
type peer struct {
	members    []string  // the addresses in its latest answer; nil if it has not answered the latest question
	advertised bool      // a broker has listed it; a bootstrap address may be another name, or a load balancer
	wanted     time.Time // when it was last dialed or listed
	silent     bool
	up         context.Context // ends when it goes down
	down       context.CancelFunc
	conns      []*net.TCPConn
}

// newWatchdog starts a watchdog that signs in as conf says.
func newWatchdog(bootstrap []string, conf sarama.Config, silence time.Duration, log *slog.Logger) *watchdog {
	conf.ClientID += "-watchdog"
	conf.Net.DialTimeout, conf.Net.ReadTimeout, conf.Net.WriteTimeout = silence*5/4, silence*5/4, silence*5/4
	dialWith(&conf, &net.Dialer{Timeout: conf.Net.DialTimeout})
	w := &watchdog{conf: conf, silence: silence, log: log, changed: make(chan struct{}, 1), peers: map[string]*peer{}}
	w.ctx, w.stop = context.WithCancel(context.Background())
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, address := range bootstrap {
		w.peer(address)
	}
	return w
}

// guard makes the client library open its connections through the watchdog.
func (w *watchdog) guard(conf *sarama.Config) { dialWith(conf, w) }

// peer returns the peer with an address, and begins to watch it if it is new. The caller holds w.mu.
func (w *watchdog) peer(address string) *peer {
	p := w.peers[address]
	if p == nil {
		p = &peer{}
		p.up, p.down = context.WithCancel(w.ctx)
		w.peers[address] = p
		go w.watch(address, p)
	}
	p.wanted = time.Now()
	return p
}

// Dial opens a connection to a broker, unless that is down.
func (w *watchdog) Dial(network, address string) (net.Conn, error) {
	w.mu.Lock()
	p := w.peer(address)
	up := p.up
	w.mu.Unlock()
	conn, err := (&net.Dialer{Timeout: w.conf.Net.DialTimeout}).DialContext(up, network, address)
	w.mu.Lock()
	defer w.mu.Unlock()
	if err == nil {
		p.conns = append(p.conns, conn.(*net.TCPConn))
	}
	if up.Err() == nil {
		return conn, err
	}
	if err == nil {
		_ = conn.Close()
	}
	return nil, &net.OpError{Op: "dial", Net: network, Err: fmt.Errorf("broker %q is silent, or has left the cluster", address)}
}

// watch questions a peer until the watchdog stops, or nobody has wanted the peer for a day.
func (w *watchdog) watch(address string, p *peer) {
	broker := sarama.NewBroker(address)
	defer func() { _ = broker.Close() }() // it only fails if the connection has
	for w.note(address, p, w.ask(broker, p)) {
		select {
		case <-time.After(w.silence / 8):
		case <-w.ctx.Done():
			return
		}
	}
}

// ask returns the members of the cluster according to a peer, or nil. It marks the peer as silent if that takes too long.
func (w *watchdog) ask(broker *sarama.Broker, p *peer) (members []string) {
	halfway := time.Now().Add(w.silence / 2)
	defer time.AfterFunc(w.silence, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		p.members, p.silent = nil, p.silent || w.heard.After(halfway)
		w.judge()
	}).Stop()
	conf := w.conf         // Open may change it
	_ = broker.Open(&conf) // it may be open, and the request reports other errors
	response, err := broker.GetMetadata(&sarama.MetadataRequest{Version: 7, Topics: []string{}})
	if err != nil {
		_ = broker.Close()
		return nil
	}
	for _, b := range response.Brokers {
		members = append(members, b.Addr())
	}
	slices.Sort(members)
	return members
}

// note records the result of ask, and reports whether the peer is still to be watched.
func (w *watchdog) note(address string, p *peer, members []string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if members != nil {
		w.heard = time.Now()
		if p.silent = false; p.members != nil && !slices.Equal(members, p.members) {
			select {
			case w.changed <- struct{}{}:
			default:
			}
		}
	}
	for _, member := range members {
		w.peer(member).advertised = true
	}
	p.members, p.conns = members, slices.DeleteFunc(p.conns, isClosed)
	if len(p.conns) == 0 && time.Since(p.wanted) > 24*time.Hour {
		p.down()
		delete(w.peers, address)
		return false
	}
	w.judge()
	return true
}

func isClosed(c *net.TCPConn) bool {
	raw, err := c.SyscallConn()
	return err != nil || raw.Control(func(uintptr) {}) != nil
}

// judge gives up the peers that are down, and admits those that are back. The caller holds w.mu.
func (w *watchdog) judge() {
	votes, voters := map[string]int{}, 0
	for _, p := range w.peers {
		if p.advertised && p.members != nil {
			voters++
			for _, member := range p.members {
				votes[member]++
			}
		}
	}
	for address, p := range w.peers {
		// A broker that does not list its own address knows that it has left, or has another name now, which clients must learn from it.
		aware := p.members != nil && !slices.Contains(p.members, address)
		switch down := p.silent || p.advertised && !aware && 2*votes[address] < voters; {
		case w.ctx.Err() != nil || down == (p.up.Err() != nil):
		case down:
			w.log.Warn("a Kafka broker is silent or has left the cluster, so its connections are closed", "broker", address)
			p.down()
			for _, c := range p.conns {
				_ = c.SetLinger(0) // requests that have not left must not arrive later
				_ = c.Close()
			}
		default:
			w.log.Info("a Kafka broker is tried again", "broker", address)
			p.up, p.down = context.WithCancel(w.ctx)
		}
	}
}

// onChange calls f whenever the members of the cluster have changed, until the watchdog stops.
func (w *watchdog) onChange(f func()) {
	for {
		select {
		case <-w.changed:
			f()
		case <-w.ctx.Done():
			return
		}
	}
}

// Bootstrap returns the addresses that the client was connected with, except those of silent brokers. If all are silent, it returns all.
func (c *Client) Bootstrap() []string {
	w := c.watchdog
	w.mu.Lock()
	defer w.mu.Unlock()
	if rest := slices.DeleteFunc(slices.Clone(c.brokers), func(address string) bool { return w.peer(address).silent }); len(rest) > 0 {
		return rest
	}
	return c.brokers
}
