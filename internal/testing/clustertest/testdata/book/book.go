// Package book has loans with every kind of field that queries know. Its test also runs it as plain Go.
package book

import (
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/shopspring/decimal"

	"github.com/stateful-entities/sfc"
)

// Status has several values with the text "other".
type Status int8

func (s Status) String() string               { return []string{"open", "late", "closed", "other"}[min(s, 3)] }
func (s Status) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

func (s *Status) UnmarshalText(text []byte) error {
	*s = map[string]Status{"late": 1, "closed": 2, "other": 3}[string(text)]
	return nil
}

type Cents int64

func (c Cents) String() string               { return fmt.Sprintf("%.2f", float64(c)/100) }
func (c Cents) MarshalText() ([]byte, error) { return []byte(c.String()), nil }

func (c *Cents) UnmarshalText(text []byte) error {
	x, err := strconv.ParseFloat(string(text), 64)
	*c = Cents(math.Round(x * 100))
	return err
}

type Amount struct{ decimal.Decimal }

type Audit struct {
	Tenant  string    //sfc:index
	Created time.Time //sfc:index
}

type Terms struct {
	Principal Amount  //sfc:index
	Rate      float32 `json:"rate,omitempty"` //sfc:index
}

//sfc:entity
type Loan struct {
	ID int
	Audit
	Terms    Terms
	Renewal  *Terms
	Status   Status              `json:"status,omitempty"` //sfc:index
	Fee      Cents               `json:",omitzero"`        //sfc:index
	Balance  decimal.Decimal     //sfc:index
	Limit    decimal.NullDecimal //sfc:index
	Score    *int                //sfc:index
	Parent   *Loan               //sfc:index
	Days     int                 //sfc:index
	Paid     bool                //sfc:index
	Payments []Cents
	Offers   []Terms
}

func (l *Loan) Key() int { return l.ID }

//sfc:migrate Loan 1
func weeksToDays(old struct{ Days, ID int }) (now struct{ Days int }) {
	now.Days = 7*old.Days + old.ID%2
	return now
}

type source uint64

func (s *source) below(n int) int {
	*s = *s*6364136223846793005 + 1442695040888963407
	return int(*s>>33) % n
}

// number returns decimals with many equal values in different scales, and some that no float has.
func (s *source) number() decimal.Decimal {
	d := decimal.New(int64(s.below(31)-10), int32(s.below(4)-2))
	switch s.below(8) {
	case 0:
		return decimal.Decimal{}
	case 1:
		return decimal.Zero
	case 2:
		return d.Add(decimal.New(1, 20))
	}
	return d
}

func (s *source) terms() Terms { return Terms{Amount{s.number()}, float32(s.below(5)-1) / 10} }

// Draw sets the fields to values that follow from a seed.
func (l *Loan) Draw(seed uint32) {
	s := source(seed)
	l.Audit = Audit{[]string{"", "a", "a\x00", "ab", "é"}[s.below(5)], time.Unix(int64(1.7e9+s.below(40)*500_000), 0).UTC()}
	l.Terms, l.Status, l.Fee, l.Days = s.terms(), Status(s.below(6)), Cents(250*(s.below(9)-2)), s.below(20)
	l.Balance, l.Limit = s.number(), decimal.NullDecimal{Decimal: s.number(), Valid: s.below(3) > 0}
	l.Paid = s.below(2) == 0
	l.Renewal, l.Score, l.Payments, l.Offers = nil, nil, nil, nil
	for range []int{0, 1, 2, 3, 3, 3, 3, 3, 3, 9000}[s.below(10)] { // a long list is stored in pages
		l.Payments = append(l.Payments, Cents(250*s.below(9)))
	}
	for range s.below(3) {
		l.Offers = append(l.Offers, s.terms())
	}
	switch s.below(5) { // some fields share memory with fields that a query does not read
	case 0:
		l.Balance = l.Terms.Principal.Decimal
	case 1:
		l.Renewal = &l.Terms
	case 2, 3:
		terms, score := s.terms(), s.below(7)-3
		l.Renewal, l.Score = &terms, &score
	}
}

func (l *Loan) SetParent(parent *Loan) { l.Parent = parent }
func (l *Loan) Close()                 { sfc.Delete(l) }
func NewLoan(id int) *Loan             { return &Loan{ID: id} }
