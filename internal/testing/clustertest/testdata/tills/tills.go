// This file defines entities of any size.

// Package tills starts no processes, so it runs without a mirror.
package tills

// A Till counts payments.
//
//sfc:entity
type Till struct {
	ID, Note string
	Paid     int
}

// NewTill creates a till, whose id is the first eight bytes of its note.
func NewTill(note string) *Till { return &Till{ID: note[:min(8, len(note))], Note: note} }

// Key returns the till's id.
func (t *Till) Key() string { return t.ID }

// Pay adds an amount.
func (t *Till) Pay(amount int) { t.Paid += amount }
