// This file gives the tests with the real broker access to this package. They cannot be in it, because package engines imports it.

package kafka

import "github.com/IBM/sarama"

var (
	CheckAbort          = testAbort
	CheckPartition      = testPartition
	CheckGroupLag       = testGroupLag
	CheckExistingTopics = testExistingTopics
	First               = first
)

func (c *Client) Admin() sarama.ClusterAdmin { return c.admin }
