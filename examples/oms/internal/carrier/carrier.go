// Package carrier is the client of the parcel service.
package carrier

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"
)

var ErrUndeliverable = errors.New("carrier: address is undeliverable")

type Parcel struct {
	Reference string `json:"reference"`
	Postcode  string `json:"postcode"`
	Grams     int    `json:"grams"`
}

type Label struct {
	Tracking string    `json:"tracking"`
	ETA      time.Time `json:"eta"`
}

type Client struct {
	base string
	http *http.Client
}

func New(base string) *Client {
	return &Client{base: base, http: &http.Client{Timeout: 15 * time.Second}}
}

func (c *Client) Book(ctx context.Context, p Parcel) (*Label, error) {
	var l Label
	if err := c.post(ctx, "/parcels", p, &l); err != nil {
		return nil, fmt.Errorf("book %s: %w", p.Reference, err)
	}
	return &l, nil
}

func (c *Client) Void(ctx context.Context, tracking string) error {
	return c.post(ctx, "/parcels/"+tracking+"/void", nil, new(struct{}))
}

func (c *Client) post(ctx context.Context, path string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, c.base+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close() //nolint:errcheck // it is only read
	switch {
	case resp.StatusCode == http.StatusUnprocessableEntity:
		return ErrUndeliverable
	case resp.StatusCode >= 300:
		return fmt.Errorf("carrier: %s", resp.Status)
	}
	return json.NewDecoder(resp.Body).Decode(out)
}
