// Package ycsb is examples/python/ycsb in Go.
package ycsb

import "fmt"

//sfc:entity
type Account struct {
	key     string
	balance int
}

func NewAccount(key string, balance int) *Account { return &Account{key, balance} }

func (a *Account) Key() string { return a.key }

func (a *Account) Credit(amount int) { a.balance += amount }

func (a *Account) Transfer(to *Account, amount int) error {
	if amount > a.balance {
		return fmt.Errorf("%s lacks %d", a.key, amount-a.balance)
	}
	a.balance -= amount
	to.Credit(amount)
	return nil
}
