// This file contains the workflow of the comparison.

package accounts

import "github.com/stateful-entities/sfc/scripts/compare/accounts/card"

// Customer counts orders.
//
//sfc:entity
type Customer struct {
	Name         string
	Placed, Paid int
}

// NewCustomer creates a customer.
func NewCustomer(name string) *Customer { return &Customer{Name: name} }

// Key returns the name.
func (c *Customer) Key() string { return c.Name }

// Order places an order, pays for it, and returns the number of paid ones.
//
//sfc:process
func (c *Customer) Order() int {
	c.Placed++
	return c.pay(card.Charge())
}

func (c *Customer) pay(orders int) int {
	c.Paid += orders
	return c.Paid
}
