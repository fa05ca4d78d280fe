// This file defines the entities of the example.

// Package wallets keeps the wallets of the members of clubs. A wallet's key is club/member, and members pay only within their club.
package wallets

import (
	"errors"
	"time"

	"github.com/stateful-entities/sfc"
)

// ErrFunds is the error of a payment that is larger than the balance.
var ErrFunds = errors.New("insufficient funds")

// Wallet holds the money of a member.
//
//sfc:entity
type Wallet struct {
	Owner   string
	Balance int
	Paid    time.Time // of the last payment
	Note    string
}

// NewWallet opens a wallet.
func NewWallet(owner string, balance int) *Wallet { return &Wallet{Owner: owner, Balance: balance} }

// Key returns the owner.
func (w *Wallet) Key() string { return w.Owner }

// Deposit adds money, and returns the new balance.
func (w *Wallet) Deposit(amount int) int {
	w.Balance += amount
	return w.Balance
}

// Pay moves money to another wallet.
func (w *Wallet) Pay(to *Wallet, amount int) error {
	if amount > w.Balance {
		return ErrFunds
	}
	w.Balance, w.Paid = w.Balance-amount, time.Now()
	to.Deposit(amount)
	return nil
}

// Annotate replaces the note.
func (w *Wallet) Annotate(note string) { w.Note = note }

// Merge moves all money of a wallet to another one, and deletes it.
func Merge(from, to *Wallet) {
	to.Deposit(from.Deposit(0))
	sfc.Delete(from)
}
