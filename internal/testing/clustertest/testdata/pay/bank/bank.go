// Package bank sends requests to a test's server.
package bank

import (
	"context"
	"errors"
	"net/http"
)

// ErrDeclined is a final error.
var ErrDeclined = errors.New("declined")

// Send asks for an action with an idempotency key, and returns a receipt.
func Send(ctx context.Context, url, action, key string) (string, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, url+"/"+action+"/"+key, nil)
	if err != nil {
		return "", err
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return "", err
	}
	_ = response.Body.Close()
	switch response.StatusCode {
	case http.StatusOK:
		return action + " of " + key, nil
	case http.StatusPaymentRequired:
		return "", ErrDeclined
	}
	return "", errors.New(response.Status)
}

// Try is like Send, but sfc.yaml bounds its attempts.
func Try(ctx context.Context, url, key string) error {
	_, err := Send(ctx, url, "try", key)
	return err
}

// Crash panics.
func Crash() { panic("no ink") }

// Fetch returns n bytes.
func Fetch(n int) ([]byte, error) { return make([]byte, n), nil }

// Take is like Fetch, without an error.
func Take(n int) []byte { return make([]byte, n) }
