// Package meters keeps the readings of electricity meters, which arrive in a Kafka topic.
package meters

import (
	"errors"

	"github.com/stateful-entities/sfc"
)

// ErrNegative is the error for a reading that no meter can have.
var ErrNegative = errors.New("a reading cannot be negative")

// A Reading is the value of a record in the topic readings.
type Reading struct {
	Meter string `json:"meter"`
	Watts int    `json:"watts"`
}

// OnReading receives the topic readings.
func OnReading(r Reading) error {
	meter := sfc.Get[Meter](r.Meter)
	if !sfc.Exists(meter) {
		meter = NewMeter(r.Meter)
	}
	return meter.Add(r.Watts)
}

// A Meter sums up the readings of one household.
//
//sfc:entity
type Meter struct {
	ID       string
	Readings int
	Last     int // in watts
	Peak     int
}

// Key returns the id.
func (m *Meter) Key() string { return m.ID }

// NewMeter returns a meter without readings.
func NewMeter(id string) *Meter { return &Meter{ID: id} }

// Add adds the newest reading.
func (m *Meter) Add(watts int) error {
	if watts < 0 {
		return ErrNegative
	}
	m.Readings++
	m.Last, m.Peak = watts, max(m.Peak, watts)
	return nil
}
