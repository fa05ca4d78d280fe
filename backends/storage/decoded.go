// This file spares a mirror from decoding a process again. Its leader reads every process whose turn is running after each update.

package storage

import (
	"bytes"
	"sync"

	"github.com/stateful-entities/sfc/backends/process"
)

// A decoded has the processes that were read last. Each is compared with the stored text, so none is ever out of date.
type decoded struct {
	mu   sync.Mutex
	byID map[uint64]decodedProcess
}

type decodedProcess struct {
	text    []byte
	process process.Process
}

// decodeProcess is like the function. It keeps text, and the result may share slices with earlier ones.
func (e *Engine) decodeProcess(id uint64, text []byte) (*process.Process, error) {
	if !e.options.Passive || len(text) > maxUpcomingBytes {
		return decodeProcess(id, text)
	}
	c := &e.decoded
	c.mu.Lock()
	defer c.mu.Unlock()
	if known, ok := c.byID[id]; ok && bytes.Equal(known.text, text) {
		return new(known.process), nil
	}
	p, err := decodeProcess(id, text)
	if err != nil {
		return nil, err
	}
	if c.byID == nil || len(c.byID) >= maxUpcoming {
		c.byID = map[uint64]decodedProcess{}
	}
	c.byID[id] = decodedProcess{text, *p}
	return p, nil
}
