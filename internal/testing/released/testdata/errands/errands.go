// Package errands has processes that are stored before, during and after their calls of functions
// with //sfc:outside.
package errands

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc"
)

var ErrSoldOut = errors.New("sold out")

// A Refusal is a final error with fields.
type Refusal struct{ Item string }

func (r *Refusal) Error() string { return "no " + r.Item }
func (r *Refusal) Unwrap() error { return ErrSoldOut }

type Offer struct {
	Cents int
	Tags  []string
}

type courierKey struct{}

// courierIsDown reports whether write.sh runs the program. Only the tests set the variable NOW.
func courierIsDown() bool { return os.Getenv("NOW") == "" }

//sfc:outside
func quote(item string, into *Offer) error {
	if item == "ink" {
		return &Refusal{item}
	}
	into.Cents = 100 * len(item)
	into.Tags = append(into.Tags, "quoted")
	return nil
}

//sfc:outside timeout=1s
func ship(ctx context.Context, offer Offer, label *string) error {
	if courierIsDown() {
		return errors.New("connection refused")
	}
	*label += fmt.Sprint(" by ", ctx.Value(courierKey{}), " for ", offer.Cents, " ", offer.Tags)
	return nil
}

var reminders atomic.Int32

//sfc:outside timeout=1s attempts=3 backoff=1h max-backoff=1h
func remind() error { return fmt.Errorf("attempt %d of this server has failed", reminders.Add(1)) }

// reserve ignores its context, so a canceled call stays in the process until the server ends.
//
//sfc:outside timeout=1h
func reserve(ctx context.Context) error {
	if courierIsDown() {
		time.Sleep(time.Hour)
	}
	return nil
}

//sfc:entity
type Shop struct {
	Name string
	Sold int
}

func NewShop(name string) *Shop { return &Shop{Name: name} }

func (s *Shop) Key() string    { return s.Name }
func (s *Shop) Total() int     { return s.Sold }
func (s *Shop) Sell(cents int) { s.Sold += cents }
func (s *Shop) Close()         { sfc.Delete(s) }

// Buy is stored in the call of ship, with what quote has written.
//
//sfc:process
func (s *Shop) Buy(ctx context.Context, item string) (string, error) {
	offer := Offer{Tags: []string{"new"}}
	if err := quote(item, &offer); err != nil {
		return "", err
	}
	s.Sell(offer.Cents)
	label := item
	err := ship(context.WithValue(ctx, courierKey{}, "bike"), offer, &label)
	return label, err
}

// Ask is stored in its sleep, with the error of quote.
//
//sfc:process
func (s *Shop) Ask(item string) string {
	err := quote(item, new(Offer))
	time.Sleep(time.Hour)
	var refusal *Refusal
	if errors.As(err, &refusal) && errors.Is(err, ErrSoldOut) {
		return refusal.Item + " is sold out"
	}
	return fmt.Sprint(err)
}

// Remind is stored after the first of its three attempts.
//
//sfc:process
func (s *Shop) Remind() string { return remind().Error() }

// Reserve is stored in a call that has been canceled.
//
//sfc:process
func (s *Shop) Reserve(ctx context.Context) error { return reserve(ctx) }
