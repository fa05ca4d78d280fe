// This file fences a writer without replacing it.

package kafka

import (
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/IBM/sarama"
)

// Fence ends the writer with the given name, and aborts its open transaction. The arguments are
// those of [Client.Writer].
//
// Several clients may fence the same name at once. Fencing takes several requests, so the clients
// then also fence each other. A client that loses this race tries again after a random pause. That
// is safe, because [settle] gives an interrupted transaction the outcome that the first call of
// settle has chosen.
func (c *Client) Fence(name string, topics ...string) error {
	const patience, longestPause = 30 * time.Second, time.Second
	end := time.Now().Add(patience)
	for pause := 20 * time.Millisecond; ; pause = min(2*pause, longestPause) {
		w, err := c.Writer(name, topics...)
		if err == nil {
			return w.Close()
		}
		if !isLostRace(err) || time.Now().After(end) {
			return err
		}
		time.Sleep(rand.N(pause))
	}
}

// isLostRace reports whether err can be caused by another client that uses the same transactional
// id. ErrUnknown is among these errors, because a coordinator has no specific error code for a
// request that arrives while another request has put the id in the state PREPARE_EPOCH_FENCE.
func isLostRace(err error) bool {
	code, _ := errors.AsType[sarama.KError](err)
	return slices.Contains([]sarama.KError{
		sarama.ErrProducerFenced, sarama.ErrInvalidProducerEpoch, sarama.ErrConcurrentTransactions, sarama.ErrInvalidTxnState, sarama.ErrUnknown,
	}, code)
}
