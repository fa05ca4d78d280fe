// This file connects to Kafka, and writes records.

// Package kafka is a client of Apache Kafka. Only this package uses the client library.
package kafka

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"sync"
	"time"

	"github.com/IBM/sarama"
	"golang.org/x/time/rate"

	"github.com/stateful-entities/sfc/internal/deploy/kafka/settings"
)

// MaxRecord is the maximum size of a record in the topics that this package creates, in bytes.
const MaxRecord = settings.MaxRecord

// A Record is a record of a topic.
type Record struct {
	Topic     string
	Partition int       // where the record was read, or where a [Writer] writes it
	Offset    int64     // set when it is read
	Time      time.Time // time at which the record was written; set when it is read
	Key       []byte
	Value     []byte
	Headers   []Header // only read by [Client.Foreign]
	Epoch     int32    // the leader epoch in which it was written; only read by [Client.Foreign]
	Aborted   bool     // its transaction was aborted; only [Partition.Fetch] returns such records
}

// A Client is a connection to a cluster. It is safe for concurrent use.
type Client struct {
	brokers  []string
	security Security
	options  Options
	client   sarama.Client
	watchdog *watchdog
	admin    admin
	producer sarama.SyncProducer
	consumer sarama.Consumer // has its own connections: a read that waits would block other requests

	waitUntil  time.Time      // end of the wait for missing brokers
	complaints rate.Sometimes // limits the log records about readers' errors

	mu         sync.Mutex
	partitions []*Partition // closed with the client
}

// admin is the client library's interface for administration.
type admin interface {
	sarama.ClusterAdmin
	sarama.TransactionClusterAdmin
}

// Options are the optional settings of a [Client].
type Options struct {
	Replicas int          // of new topics; 0 means three, or the number of brokers if that is lower
	Log      *slog.Logger // receives warnings, and errors that no call returns; nil discards them
	// Trimmed is the number of bytes after which the topics of [Client.CreateLogs] are trimmed. It decides the size of their segments.
	Trimmed int64

	silence time.Duration // see defaultSilence
}

// Connect connects to a cluster with the default options. brokers are the addresses, host:port, of some of its brokers.
func Connect(brokers []string, s Security) (*Client, error) { return Options{}.Connect(brokers, s) }

// Connect is like the function [Connect], with the options o.
func (o Options) Connect(brokers []string, s Security) (*Client, error) {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	conf := config()
	if err := s.set(conf); err != nil {
		return nil, err
	}
	w := newWatchdog(brokers, *conf, cmp.Or(o.silence, defaultSilence), o.Log)
	w.guard(conf)
	client, err := sarama.NewClient(brokers, conf)
	if err != nil {
		err = addCause(err, brokers, conf)
		w.stop()
		return nil, fmt.Errorf("Kafka at %q: %w", brokers, err)
	}
	c := &Client{brokers: brokers, security: s, options: o, client: client, watchdog: w, waitUntil: time.Now().Add(30 * time.Second), complaints: rate.Sometimes{Interval: 10 * time.Second}}
	go w.onChange(func() { _ = client.RefreshMetadata() }) // some requests would go to a cached leader or controller for ten minutes
	a, err := sarama.NewClusterAdminFromClient(client)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("the controller of Kafka at %q: %w", brokers, err), c.Close())
	}
	c.admin = a.(admin)
	if c.producer, err = sarama.NewSyncProducerFromClient(client); err == nil {
		c.consumer, err = sarama.NewConsumer(brokers, conf)
	}
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

var errStarting = errors.New("the broker has not joined its cluster yet")

// addCause adds the cause that sarama leaves out of an error. sarama reports only that it has run
// out of brokers, both if a broker is still starting and lists no brokers yet, and if a broker
// refuses the SASL mechanism.
func addCause(err error, brokers []string, conf *sarama.Config) error {
	hasNoCause := errors.Is(err, sarama.ErrOutOfBrokers) && errors.Unwrap(err) == nil
	if !hasNoCause {
		return err
	}
	broker := sarama.NewBroker(brokers[0])
	cause := broker.Open(conf)
	if cause == nil {
		_, cause = broker.GetMetadata(sarama.NewMetadataRequest(conf.Version, nil))
		_ = broker.Close() // it fails if there is no connection
	}
	return fmt.Errorf("%w: %w", err, cmp.Or(cause, errStarting))
}

const clientID = "sfc"

func config() *sarama.Config {
	c := sarama.NewConfig()
	c.ClientID = clientID
	c.Version = sarama.V3_6_0_0
	c.Metadata.AllowAutoTopicCreation = false // the topic would get the broker's default settings
	// A record that is sent again after a failure must not be stored twice.
	c.Producer.Idempotent, c.Net.MaxOpenRequests = true, 1
	c.Producer.RequiredAcks = sarama.WaitForAll
	c.Producer.Return.Successes = true
	c.Producer.Partitioner = sarama.NewMurmur2Partitioner // as the Java client does
	c.Producer.MaxMessageBytes = MaxRecord
	c.Consumer.Return.Errors = true
	c.Consumer.IsolationLevel = sarama.ReadCommitted
	c.Consumer.Fetch.Default = MaxRecord            // a longer record is requested twice
	c.Consumer.MaxWaitTime = 100 * time.Millisecond // maximum time to start and to stop reading a partition
	return c
}

// Close closes the connection. All readers must have been closed.
func (c *Client) Close() error {
	defer c.watchdog.stop()
	var errs []error
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range c.partitions {
		errs = append(errs, p.Close())
	}
	if c.consumer != nil {
		errs = append(errs, c.consumer.Close())
	}
	if c.producer != nil {
		errs = append(errs, c.producer.Close())
	}
	return errors.Join(append(errs, c.client.Close())...)
}

// Send writes records and returns when they are acknowledged. Records with the same key go to the same partition of their
// topic, which is the one that the Java client chooses.
func (c *Client) Send(records ...Record) error {
	messages := make([]*sarama.ProducerMessage, len(records))
	for i, r := range records {
		messages[i] = message(r)
	}
	return writeError(c.producer.SendMessages(messages))
}

// writeError returns an error that names the topics and the causes in err, which is a result of SendMessages.
func writeError(err error) error {
	failed, ok := errors.AsType[sarama.ProducerErrors](err)
	if !ok {
		return err
	}
	var errs []error
	seen := map[string]bool{}
	for _, f := range failed {
		if e := fmt.Errorf("writing to topic %q: %w", f.Msg.Topic, f.Err); !seen[e.Error()] {
			seen[e.Error()], errs = true, append(errs, e)
		}
	}
	return errors.Join(errs...)
}

// Append writes one record and returns its offset.
func (c *Client) Append(r Record) (offset int64, err error) {
	if _, offset, err = c.producer.SendMessage(message(r)); err != nil {
		return offset, fmt.Errorf("writing to topic %q: %w", r.Topic, err)
	}
	return offset, nil
}

// PartitionOf returns the partition of the records with the given key, in a topic with the given number of partitions. It uses MurmurHash2, as
// the Java client does. The client library's partitioner allocates, and a shard calls this several times for each request.
func PartitionOf(key string, partitions int) int {
	const seed, m = 0x9747b28c, 0x5bd1e995
	h := seed ^ uint32(len(key))
	for ; len(key) >= 4; key = key[4:] {
		k := binary.LittleEndian.Uint32([]byte(key[:4])) * m
		h = h*m ^ (k^k>>24)*m
	}
	if key != "" {
		var rest [4]byte
		copy(rest[:], key)
		h = (h ^ binary.LittleEndian.Uint32(rest[:])) * m
	}
	h = (h ^ h>>13) * m
	return int((h^h>>15)&math.MaxInt32) % partitions
}
