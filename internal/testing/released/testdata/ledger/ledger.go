// Package ledger has a transaction that is suspended twice, with variables of many kinds.
package ledger

import (
	"errors"
	"fmt"
)

var ErrLow = errors.New("low")

//sfc:entity
type Account struct {
	name    string
	balance int
	notes   []any
}

func NewAccount(name string) *Account { return &Account{name: name, balance: 100} }
func (a *Account) Key() string        { return a.name }
func (a *Account) Add(n int) int      { a.balance += n; return n }
func (a *Account) Show() string       { return fmt.Sprint(a.balance, len(a.notes)) }

func (a *Account) Pay(to *Account, amounts []int) (text string) {
	type paid struct{ Amount int }
	sum, rest, err := 0, amounts[1:], fmt.Errorf("pay: %w", ErrLow)
	defer func() { text = fmt.Sprint(sum, rest, errors.Is(err, ErrLow)) }()
	for i, n := range amounts {
		a.balance -= n
		a.notes = append(a.notes, paid{n})
		sum += to.Add(n)
		amounts[i] = -n
	}
	return ""
}
