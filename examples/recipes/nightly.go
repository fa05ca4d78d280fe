// This file has a nightly job over all entities that match a filter.

package recipes

import (
	"context"

	"github.com/stateful-entities/sfc"
)

// A Loan costs a fee for each night in which it is late.
//
//sfc:entity
type Loan struct {
	ID   int
	Late bool //sfc:index
	Fees int
}

// NewLoan returns a loan without fees.
func NewLoan(id int, late bool) *Loan { return &Loan{ID: id, Late: late} }

// Key returns the id of the loan.
func (l *Loan) Key() int { return l.ID }

// Nightly charges each late loan a fee, and returns the number of these loans.
//
//sfc:process
func Nightly(ctx context.Context, fee int) (charged int, err error) {
	var batch []*Loan
	for loan, err := range sfc.Select[Loan](ctx, "Late", nil) {
		if err != nil {
			return charged, err
		}
		batch = append(batch, loan)
		if len(batch) == 100 {
			charged += chargeAll(batch, fee)
			batch = nil
		}
	}
	return charged + chargeAll(batch, fee), nil
}

// chargeAll is one transaction. It checks each loan again, because the query is no part of it.
func chargeAll(loans []*Loan, fee int) (charged int) {
	for _, loan := range loans {
		if sfc.Exists(loan) && loan.Late {
			loan.Fees += fee
			charged++
		}
	}
	return charged
}
