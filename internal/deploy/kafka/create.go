// This file creates missing topics with enough replicas, and checks the settings of existing ones.

package kafka

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/IBM/sarama"
)

// A kind is a use of topics.
type kind struct {
	settings properties // of new topics
	// compacted and kept say what must happen to old records: whether the broker must compact them or must not, and whether
	// it must not delete them because of their age or size.
	compacted, kept bool
}

// keyedPolicy is the cleanup.policy of the topics of [Client.CreateKeyed].
const keyedPolicy = "compact,delete"

const (
	uncleanElection = "unclean.leader.election.enable"
	compression     = "compression.type"
)

var (
	never = strconv.FormatInt(math.MaxInt64, 10)

	plain = kind{settings: properties{"cleanup.policy": "delete"}}
	brief = kind{settings: properties{"cleanup.policy": "delete", "retention.ms": strconv.Itoa(600 * 1000), "segment.ms": strconv.Itoa(600 * 1000)}}
	// Brokers require keys only in compacted topics. The lag keeps them from ever compacting these.
	keyed = kind{settings: properties{"cleanup.policy": keyedPolicy, "min.compaction.lag.ms": never, "max.compaction.lag.ms": never}}
	kept  = kind{settings: properties{"cleanup.policy": "delete", "retention.ms": "-1", "retention.bytes": "-1", "segment.bytes": strconv.Itoa(64 << 20)}, kept: true}
	// Brokers delete only whole segments from their disks, so the age of segments bounds the time for which erased data stays there.
	replicated = kind{
		settings: properties{"cleanup.policy": "delete", "retention.ms": "-1", "retention.bytes": "-1", uncleanElection: "false", "segment.ms": strconv.Itoa(3600 * 1000)},
		kept:     true,
	}
	// Brokers never compact the newest segment, which by default grows to 1 GiB or for a week.
	compacted = kind{
		settings:  properties{"cleanup.policy": "compact", "segment.bytes": strconv.Itoa(64 << 20), "segment.ms": strconv.Itoa(4 * 3600 * 1000)},
		compacted: true, kept: true,
	}
)

// defaultReplicas is the number of replicas of new topics in a cluster with enough brokers.
const defaultReplicas = 3

// create creates the topics that do not exist, and checks the others.
func (c *Client) create(partitions int, k kind, topics []string) error {
	least := c.leastReplicas()
	var errs []error
	for _, t := range topics {
		// Brokers refuse a request to create a topic without the ACL for that, even if the topic exists.
		existing, err := c.describe(t)
		if err != nil {
			return err
		}
		if len(existing) > 0 {
			errs = append(errs, c.check(t, k, existing, least))
		} else if err := c.createMissing(t, k, partitions, least); err != nil {
			return err
		}
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	return c.await(topics)
}

// leastReplicas returns the number of replicas that topics should have at least. Unless the options set it, it follows from
// the number of brokers, including those that are down or have not started yet, as far as there are signs of them.
func (c *Client) leastReplicas() int {
	if c.options.Replicas > 0 {
		return c.options.Replicas
	}
	running := c.client.Brokers()
	n := max(len(running), len(slices.Compact(slices.Sorted(slices.Values(c.brokers)))))
	if n < defaultReplicas && len(running) > 0 {
		// Transactions do not work with fewer brokers than this setting says. The ACLs may forbid reading it.
		broker, _ := c.configOf(sarama.BrokerResource, strconv.Itoa(int(running[0].ID())))
		n = max(n, int(broker.number("transaction.state.log.replication.factor", 0)))
	}
	return min(n, defaultReplicas)
}

// createMissing creates a topic. If the cluster has too few brokers for least replicas, it waits for more.
func (c *Client) createMissing(topic string, k kind, partitions, least int) error {
	// A KRaft controller also counts registered brokers that are down, which clients do not see. So it gets the first word.
	replicas := c.options.Replicas
	if replicas == 0 {
		replicas = defaultReplicas
	}
	// Managed services refuse some settings that an existing topic may lack too.
	recommended := slices.DeleteFunc([]string{uncleanElection, compression, "segment.bytes", "segment.ms"}, func(name string) bool { return k.settings[name] == "" })
	recommended = append(recommended, "min.insync.replicas")
	var omitted []string
	for warned := false; ; {
		settings := properties{"max.message.bytes": strconv.Itoa(MaxRecord), "min.insync.replicas": strconv.Itoa(minInSync(replicas))}
		maps.Copy(settings, k.settings)
		maps.DeleteFunc(settings, func(name, _ string) bool { return slices.Contains(omitted, name) })
		entries := map[string]*string{}
		for name, value := range settings {
			entries[name] = &value
		}
		err := c.admin.CreateTopic(topic, &sarama.TopicDetail{NumPartitions: int32(partitions), ReplicationFactor: int16(replicas), ConfigEntries: entries}, false)
		switch {
		case err == nil || errors.Is(err, sarama.ErrTopicAlreadyExists):
			return nil
		case errors.Is(err, sarama.ErrTopicAuthorizationFailed):
			return fmt.Errorf("topic %q does not exist, and the ACLs do not allow creating it: allow the operation Create, or create it yourself with %s", topic, settings)
		case (errors.Is(err, sarama.ErrInvalidConfig) || errors.Is(err, sarama.ErrPolicyViolation)) && len(omitted) < len(recommended):
			omitted = recommended[:len(omitted)+1]
			c.options.Log.Warn("Kafka refuses the settings of a new topic, so recommended ones are left out", "topic", topic, "settings", omitted, "error", err)
		case !errors.Is(err, sarama.ErrInvalidReplicationFactor):
			return fmt.Errorf("creating topic %q: %w", topic, err)
		case replicas > least:
			replicas--
		case time.Now().After(c.waitUntil):
			return fmt.Errorf("topic %q needs %d brokers for its replicas: start them, or set --replicas to a lower number (%w)", topic, replicas, err)
		default:
			if !warned {
				c.options.Log.Warn("waiting for more Kafka brokers", "topic", topic, "replicas", replicas)
			}
			warned = true
			time.Sleep(250 * time.Millisecond)
		}
	}
}

// minInSync returns the min.insync.replicas for a topic with the given number of replicas. It is 2 if writes can then
// continue without one broker.
func minInSync(replicas int) int {
	if replicas >= 3 {
		return 2
	}
	return 1
}

// check returns an error if the settings of an existing topic would lose or refuse records. It logs lesser problems.
func (c *Client) check(topic string, k kind, partitions []*sarama.PartitionMetadata, least int) error {
	log := c.options.Log.With("topic", topic)
	replicas := math.MaxInt
	for _, p := range partitions {
		replicas = min(replicas, len(p.Replicas))
	}
	if replicas < least {
		log.Warn("a topic has too few replicas: add some with kafka-reassign-partitions.sh", "replicas", replicas, "want", least)
	}
	s, err := c.configOf(sarama.TopicResource, topic)
	if errors.Is(err, sarama.ErrTopicAuthorizationFailed) {
		log.Warn("the settings of a topic cannot be checked: allow the operation DescribeConfigs in the ACLs")
		return nil
	}
	if err != nil {
		return fmt.Errorf("the settings of topic %q: %w", topic, err)
	}
	if want := int64(minInSync(replicas)); s.number("min.insync.replicas", want) < want {
		log.Warn("a topic acknowledges records that only one broker has: set min.insync.replicas=2")
	}
	compacts, deletes := strings.Contains(s["cleanup.policy"], "compact"), strings.Contains(s["cleanup.policy"], "delete")
	if k.settings["cleanup.policy"] == keyedPolicy && !compacts {
		log.Warn("a topic accepts records without a key, which stop Flink: change its settings", "want", k.settings.String())
	}

	refuse := func(name, effect string, want properties) error {
		return fmt.Errorf("topic %q has %s=%s, so %s: run kafka-configs.sh --alter --topic %s --add-config '%s'", topic, name, s[name], effect, topic, want)
	}
	const century = 100 * 365 * 24 * 3600 * 1000 // in milliseconds
	expires := func(name string) bool { return k.kept && deletes && s.number(name, -1) >= 0 }
	switch {
	case k.compacted && (!compacts || expires("retention.ms") || expires("retention.bytes")):
		return refuse("cleanup.policy", "Kafka may delete the newest record of a key, or keep all older ones", properties{"cleanup.policy": "compact"})
	case !k.compacted && compacts && s.number("min.compaction.lag.ms", 0) < century:
		return refuse("cleanup.policy", "compaction may delete records before they are read", k.settings)
	case k.settings[uncleanElection] != "" && s[uncleanElection] == "true":
		return refuse(uncleanElection, "Kafka may drop acknowledged records", properties{uncleanElection: "false"})
	case expires("retention.ms"):
		return refuse("retention.ms", "Kafka may delete records before they are processed", k.settings)
	case expires("retention.bytes"):
		return refuse("retention.bytes", "Kafka may delete records before they are processed", k.settings)
	case s.number("max.message.bytes", MaxRecord) < MaxRecord:
		return refuse("max.message.bytes", "Kafka refuses large records", properties{"max.message.bytes": strconv.Itoa(MaxRecord)})
	}
	return nil
}

// properties are the settings of a topic or a broker, by name.
type properties map[string]string

// configOf returns the settings of a topic or a broker.
func (c *Client) configOf(resource sarama.ConfigResourceType, name string) (properties, error) {
	entries, err := c.entriesOf(resource, name)
	s := properties{}
	for _, e := range entries {
		s[e.Name] = e.Value
	}
	return s, err
}

// entriesOf is like configOf, with the sources of the settings. The broker that answers may learn
// of a new topic later than other brokers. So for an unknown topic, entriesOf fails only after newTopicDelay.
func (c *Client) entriesOf(resource sarama.ConfigResourceType, name string) ([]sarama.ConfigEntry, error) {
	for end := time.Now().Add(newTopicDelay); ; time.Sleep(100 * time.Millisecond) {
		results, err := c.admin.DescribeConfigs([]*sarama.ConfigResource{{Type: resource, Name: name}}, sarama.DescribeConfigsOptions{})
		if err != nil || len(results) == 0 {
			return nil, err
		}
		code := results[0].ErrorCode
		if code == sarama.ErrNoError {
			return results[0].Configs, nil
		}
		if code != sarama.ErrUnknownTopicOrPartition || time.Now().After(end) {
			return nil, code
		}
	}
}

// number returns the value of a numeric setting, or otherwise if there is none.
func (s properties) number(name string, otherwise int64) int64 {
	n, err := strconv.ParseInt(s[name], 10, 64)
	if err != nil {
		return otherwise
	}
	return n
}

// String returns the settings in the form that kafka-configs.sh takes.
func (s properties) String() string {
	var all []string
	for _, name := range slices.Sorted(maps.Keys(s)) {
		value := s[name]
		if strings.Contains(value, ",") {
			value = "[" + value + "]"
		}
		all = append(all, name+"="+value)
	}
	return strings.Join(all, ",")
}
