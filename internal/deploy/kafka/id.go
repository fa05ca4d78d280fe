// This file identifies topics.

package kafka

import (
	"fmt"

	"github.com/IBM/sarama"
)

// TopicID returns the id that tells a topic from deleted ones of the same name. It does not use cached metadata.
func (c *Client) TopicID(topic string) (id [16]byte, err error) {
	described, err := c.admin.DescribeTopics([]string{topic})
	switch {
	case err != nil:
	case len(described) != 1:
		err = sarama.ErrIncompleteResponse
	case described[0].Err != sarama.ErrNoError:
		err = described[0].Err
	default:
		return described[0].Uuid, nil
	}
	return id, fmt.Errorf("topic %q: %w", topic, err)
}
