// Package billing charges cards and keeps the accountants' ledger.
package billing

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/stripe/stripe-go/v87"

	"example.com/oms/customers"
	"example.com/oms/internal/money"
	"example.com/oms/internal/retry"
)

var ErrDeclined = errors.New("card declined")

var vat = map[string]int{"DE": 19, "FR": 20, "NL": 21}

// dunning has the pauses before a declined card is tried again.
var dunning = []time.Duration{time.Hour, 24 * time.Hour, 72 * time.Hour}

type Status string

const (
	Open   Status = "open"
	Paid   Status = "paid"
	Unpaid Status = "unpaid"
)

//sfc:entity
type Invoice struct {
	Number   string
	Customer *customers.Customer
	Net, Tax money.Cents
	Refunded money.Cents
	Status   Status
	Payment  string
	Attempts int
}

func NewInvoice(number string, c *customers.Customer, net money.Cents) *Invoice {
	return &Invoice{Number: number, Customer: c, Net: net, Tax: net.Percent(vat[c.Address.Country]), Status: Open}
}

func (inv *Invoice) Key() string { return inv.Number }

func (inv *Invoice) Total() money.Cents { return inv.Net + inv.Tax }

// Collect charges the card, and gives the customer four days to replace one that is declined.
//
//sfc:process
func (inv *Invoice) Collect(ctx context.Context) error {
	err := inv.charge(ctx)
	for _, pause := range dunning {
		if !errors.Is(err, ErrDeclined) {
			break
		}
		customers.Notify(ctx, inv.Customer, "Payment failed", fmt.Sprintf("We will try to collect %s again in %s.", inv.Total(), pause))
		if err = retry.Sleep(ctx, pause); err == nil {
			err = inv.charge(ctx)
		}
	}
	if err != nil {
		inv.Status = Unpaid
		return fmt.Errorf("invoice %s: %w", inv.Number, err)
	}
	inv.Status = Paid
	inv.Customer.AddSpent(inv.Total())
	book(ctx, inv.Payment, inv.Number, inv.Total())
	return nil
}

func (inv *Invoice) charge(ctx context.Context) error {
	inv.Attempts++
	params := &stripe.PaymentIntentCreateParams{
		Amount:        stripe.Int64(int64(inv.Total())),
		Currency:      stripe.String(stripe.CurrencyEUR),
		PaymentMethod: stripe.String(inv.Customer.Card),
		Confirm:       stripe.Bool(true),
	}
	params.AddMetadata("invoice", inv.Number)
	params.SetIdempotencyKey(fmt.Sprintf("%s-%d", inv.Number, inv.Attempts))
	pi, err := sc.V1PaymentIntents.Create(ctx, params)
	if err != nil {
		var se *stripe.Error
		if errors.As(err, &se) && se.Type == stripe.ErrorTypeCard {
			return fmt.Errorf("%w: %s", ErrDeclined, se.Code)
		}
		return fmt.Errorf("create payment: %w", err)
	}
	inv.Payment = pi.ID
	return nil
}

// Refund pays back a net amount with its share of the tax.
//
//sfc:process
func (inv *Invoice) Refund(ctx context.Context, reference string, net money.Cents) (money.Cents, error) {
	amount := net * inv.Total() / inv.Net
	if inv.Status != Paid || inv.Refunded+amount > inv.Total() {
		return 0, fmt.Errorf("invoice %s: cannot refund %s", inv.Number, amount)
	}
	inv.Refunded += amount
	params := &stripe.RefundCreateParams{PaymentIntent: stripe.String(inv.Payment), Amount: stripe.Int64(int64(amount))}
	params.SetIdempotencyKey("refund-" + reference)
	r, err := sc.V1Refunds.Create(ctx, params)
	if err != nil {
		inv.Refunded -= amount
		return 0, fmt.Errorf("refund %s: %w", reference, err)
	}
	inv.Customer.AddSpent(-amount)
	book(ctx, r.ID, inv.Number, -amount)
	return amount, nil
}

// book writes a line of the ledger. Reconcile finds the lines that are missing.
func book(ctx context.Context, id, invoice string, amount money.Cents) {
	_, err := db.Exec(ctx, `insert into ledger (id, invoice, cents) values ($1, $2, $3) on conflict do nothing`, id, invoice, int64(amount))
	if err != nil {
		slog.ErrorContext(ctx, "ledger", "invoice", invoice, "err", err)
	}
}

// Reconcile returns how much more Stripe has collected than the ledger shows.
//
//sfc:process
func Reconcile(ctx context.Context) (money.Cents, error) {
	collected, err := sumPayments(ctx)
	if err != nil {
		return 0, fmt.Errorf("list payments: %w", err)
	}
	var booked int64
	if err := db.QueryRow(ctx, `select coalesce(sum(cents), 0) from ledger where cents > 0`).Scan(&booked); err != nil {
		return 0, fmt.Errorf("sum ledger: %w", err)
	}
	return money.Cents(collected - booked), nil
}

//sfc:outside timeout=5m
func sumPayments(ctx context.Context) (sum int64, _ error) {
	for pi, err := range sc.V1PaymentIntents.List(ctx, &stripe.PaymentIntentListParams{}).All(ctx) {
		if err != nil {
			return 0, err
		}
		sum += pi.Amount
	}
	return sum, nil
}
