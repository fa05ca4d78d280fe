// This file bounds the segments of the topics that sfc trims. Brokers free only whole segments, which by default grow to 1 GiB or for a week.

package kafka

import (
	"maps"
	"slices"
	"strconv"

	"github.com/IBM/sarama"
)

// withSegmentsFor returns k with segments for a topic that is trimmed after the given number of bytes. A segment must take the largest batch, and
// each costs a broker open files.
func (k kind) withSegmentsFor(trimmed int64) kind {
	k.settings = maps.Clone(k.settings)
	k.settings["segment.bytes"] = strconv.FormatInt(min(max(trimmed/8, 2*MaxRecord), 1<<30), 10)
	return k
}

// boundSegments lowers the limits of segments that topics have from their brokers to those of k. It leaves what is set for a topic itself, which
// an operator may have chosen. Records are safe either way, so it only warns of errors.
func (c *Client) boundSegments(k kind, topics []string) {
	for _, topic := range topics {
		entries, _ := c.entriesOf(sarama.TopicResource, topic) // see check
		for _, e := range entries {
			want := k.settings[e.Name]
			if want == "" || !slices.Contains([]string{"segment.bytes", "segment.ms"}, e.Name) || e.Source == sarama.SourceTopic {
				continue
			}
			if has, err := strconv.ParseInt(e.Value, 10, 64); err == nil && has <= k.settings.number(e.Name, 0) {
				continue
			}
			change := map[string]sarama.IncrementalAlterConfigsEntry{e.Name: {Operation: sarama.IncrementalAlterConfigsOperationSet, Value: &want}}
			if err := c.admin.IncrementalAlterConfig(sarama.TopicResource, topic, change, false); err != nil {
				c.options.Log.Warn("brokers keep the trimmed and erased records of a topic for longer: change its setting, or allow the operation AlterConfigs",
					"topic", topic, "want", e.Name+"="+want, "error", err)
			}
		}
	}
}
