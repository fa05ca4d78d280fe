// This file contains payments that a provider reports with a webhook.

package booking

import "github.com/stateful-entities/sfc"

// Checkout reserves the seats for a customer who pays on the provider's page. It returns the price in cents.
func (o *Order) Checkout() (int, error) { return o.reserve() }

// Payment has what the program needs of the provider's event.
type Payment struct {
	Type string `json:"type"`
	Data struct {
		Order string `json:"order"`
	} `json:"data"`
}

// Paid receives the webhook /webhooks/payments.
func Paid(p Payment) error {
	if p.Type != "payment.succeeded" {
		return nil
	}
	return sfc.Get[Order](p.Data.Order).sell()
}
