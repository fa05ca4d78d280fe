// Package loans is the program whose queries are compared with those of PostgreSQL.
package loans

import (
	"time"

	"github.com/shopspring/decimal"
)

// A Status is shown as a text.
type Status int

// MarshalText returns the name of the status.
func (s Status) MarshalText() ([]byte, error) {
	return []byte([]string{"current", "late", "delinquent", "repaid"}[s]), nil
}

// A Loan has the columns of the table loans.
//
//sfc:entity
type Loan struct {
	ID           int
	Status       Status
	Balance      decimal.Decimal
	Created      time.Time //sfc:index
	Installments []decimal.Decimal
}

// Key returns the number of the loan.
func (l *Loan) Key() int { return l.ID }

// Open creates the loans with the numbers first to end-1.
func Open(first, end, installments int) (loans []*Loan) {
	for n := first; n < end; n++ {
		cents := int64(n) * 7919 % 1_000_003
		var parts []decimal.Decimal
		for i := range int64(installments) {
			parts = append(parts, decimal.New(cents/100+i, -2))
		}
		loans = append(loans, &Loan{n, Status(cents % 4), decimal.New(cents, -2), time.Unix(1.7e9+cents*60, 0).UTC(), parts})
	}
	return loans
}
