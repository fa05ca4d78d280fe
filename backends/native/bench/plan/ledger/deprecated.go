// This file keeps the names of earlier releases.

// Package ledger has moved.
//
// Deprecated: Use [github.com/stateful-entities/sfc/backends/bench/plan/ledger].
package ledger

import (
	"github.com/stateful-entities/sfc/backends/bench/plan/ledger"
)

// The types of the package.
//
// Deprecated: Use those of [github.com/stateful-entities/sfc/backends/bench/plan/ledger].
type (
	Account  = ledger.Account
	Document = ledger.Document
	Journal  = ledger.Journal
	Part     = ledger.Part
)

// The constants of the package.
//
// Deprecated: Use those of [github.com/stateful-entities/sfc/backends/bench/plan/ledger].
const (
	Fields = ledger.Fields
)

// The variables of the package.
//
// Deprecated: Use those of [github.com/stateful-entities/sfc/backends/bench/plan/ledger].
var (
	ErrFunds = ledger.ErrFunds
)

// NewAccount calls [ledger.NewAccount].
//
// Deprecated: Use [ledger.NewAccount].
func NewAccount(id string, balance int, fields [Fields]string) *Account {
	return ledger.NewAccount(id, balance, fields)
}

// NewDocument calls [ledger.NewDocument].
//
// Deprecated: Use [ledger.NewDocument].
func NewDocument(id string, n int, text string) *Document { return ledger.NewDocument(id, n, text) }

// NewJournal calls [ledger.NewJournal].
//
// Deprecated: Use [ledger.NewJournal].
func NewJournal(id string) *Journal { return ledger.NewJournal(id) }
