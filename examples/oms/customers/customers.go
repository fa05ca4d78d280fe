// Package customers keeps who buys from us, and writes to them.
package customers

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net/mail"
	"strings"
	"text/template"
	"time"

	"example.com/oms/internal/config"
	"example.com/oms/internal/mailer"
	"example.com/oms/internal/money"
)

var (
	ErrBlocked    = errors.New("customer is blocked")
	ErrUnverified = errors.New("address was not confirmed")
)

type Sender interface {
	Send(context.Context, mailer.Message) error
}

// Mail is replaced in tests.
var Mail Sender = mailer.New(config.C.MailURL)

var letter = template.Must(template.New("letter").Parse("Hello {{.Name}},\n\n{{.Text}}\n"))

type Address struct {
	Street   string `json:"street"`
	Postcode string `json:"postcode"`
	Country  string `json:"country"`
}

//sfc:entity
type Customer struct {
	ID       string
	Name     string
	Email    string
	Address  Address
	Card     string
	Verified bool
	Blocked  bool
	Spent    money.Cents
	Orders   []string

	codes chan string
}

func NewCustomer(id, name, email, card string, addr Address) (*Customer, error) {
	parsed, err := mail.ParseAddress(email)
	if err != nil {
		return nil, fmt.Errorf("email: %w", err)
	}
	return &Customer{ID: id, Name: name, Email: parsed.Address, Card: card, Address: addr, codes: make(chan string, 1)}, nil
}

func (c *Customer) Key() string { return c.ID }

func (c *Customer) SetCard(card string) { c.Card = card }

func (c *Customer) Block() { c.Blocked = true }

func (c *Customer) AddSpent(amount money.Cents) { c.Spent += amount }

func (c *Customer) AddOrder(id string) error {
	if c.Blocked {
		return ErrBlocked
	}
	c.Orders = append(c.Orders, id)
	return nil
}

// Confirm takes the code that Verify has mailed.
func (c *Customer) Confirm(code string) error {
	select {
	case c.codes <- code:
		return nil
	default:
		return errors.New("try again")
	}
}

// Verify mails a code and gives the customer two days and three tries to enter it.
//
//sfc:process
func (c *Customer) Verify(ctx context.Context) error {
	code := rand.Text()[:8]
	Notify(ctx, c, "Confirm your address", "Your code is "+code)
	deadline := time.After(48 * time.Hour)
	for range 3 {
		select {
		case got := <-c.codes:
			if got == code {
				c.Verified = true
				return nil
			}
		case <-deadline:
			return ErrUnverified
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return ErrUnverified
}

// Notify writes to a customer. A lost mail never stops the caller.
//
//sfc:internal
func Notify(ctx context.Context, c *Customer, subject, text string) {
	var body strings.Builder
	if err := letter.Execute(&body, map[string]string{"Name": c.Name, "Text": text}); err != nil {
		slog.ErrorContext(ctx, "render mail", "err", err)
		return
	}
	if err := Mail.Send(ctx, mailer.Message{To: c.Email, Subject: subject, Body: body.String()}); err != nil {
		slog.WarnContext(ctx, "mail not sent", "customer", c.ID, "err", err)
	}
}
