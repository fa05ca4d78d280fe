// Package crm is the first version of a program whose states are changed by later ones; see versions_test.go.
package crm

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

var _, _ = strconv.Itoa, strings.Cut

type Item struct {
	Name  string
	Count int
}

type Badge interface{ Text() string }

type Gold struct{ Year int }

func (g Gold) Text() string { return fmt.Sprintf("%T of %d", g, g.Year) }

//sfc:entity
type Customer struct {
	ID       string
	Name     string
	Phone    int
	Credit   int
	Items    []*Item
	Favorite *Item
	Visits   []int
	Badge    Badge
	Added    int
	Greeted  int
	// more fields
}

func NewCustomer(id, name string, phone, visits int) *Customer {
	pen := &Item{Name: "pen"}
	c := &Customer{ID: id, Name: name, Phone: phone, Credit: 7, Items: []*Item{{Name: "ink"}, pen}, Favorite: pen, Badge: Gold{2020}}
	for i := range visits {
		c.Visits = append(c.Visits, i)
	}
	return c
}

func (c *Customer) Key() string { return c.ID }

func (c *Customer) Add() {
	c.Added++
	c.Favorite.Count++
}

func (c *Customer) Greet() { c.Greeted++ }

func (c *Customer) Show() string { return c.Badge.Text() }

// AddBoth is a transaction of two entities.
func AddBoth(a, b *Customer) {
	a.Add()
	b.Add()
}

//sfc:entity
type Gate struct {
	ID   string
	open chan struct{}
}

func NewGate(id string) *Gate           { return &Gate{ID: id, open: make(chan struct{})} }
func (g *Gate) Key() string             { return g.ID }
func (g *Gate) Open()                   { close(g.open) }
func (g *Gate) opened() <-chan struct{} { return g.open }

// Welcome starts a process that greets a customer now, and again when the gate opens.
func Welcome(g *Gate, c *Customer) { go welcome(g, c) }

func welcome(g *Gate, c *Customer) {
	c.Greet()
	select {
	case <-g.opened():
		c.Greet()
	case <-time.After(24 * time.Hour):
	}
}

// more declarations
