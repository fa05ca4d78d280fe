// This file recognizes offsets that a partition does not have.

package kafka

import (
	"errors"

	"github.com/IBM/sarama"
)

// IsOutOfRange reports whether [Client.Read] has failed because the offset is before the partition's start or beyond its end.
func IsOutOfRange(err error) bool { return errors.Is(err, sarama.ErrOffsetOutOfRange) }
