// This file tests the verdicts for processes that range over queries.

package upgrade

import (
	"testing"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestQueries(t *testing.T) {
	sample.Slow(t, "it compiles two versions of a program for each edit")
	const (
		loan     = " }\n//sfc:entity\ntype Loan struct { ID string\nDays int\n}\nfunc (l *Loan) Key() string { return l.ID"
		loop     = "for range sfc.Select[Loan](context.TODO(), `Days > d`, sfc.Args{`d`: n}) {\nj.ship(1) }\n"
		around   = "j.charge(1); WAIT\n" + loop + "WAIT; j.ship(5)" + loan
		unknown  = "args := sfc.Args{`d`: n}; for range sfc.Select[Loan](context.TODO(), `Days > d`, args) {}" + loan
		variable = "f := `Days > 1`; for range sfc.Select[Loan](context.TODO(), f, nil) {}" + loan
	)
	renamed := []string{"Days int", "Age int //sfc:was Days", "Days >", "Age >"}
	testEdits(t, []edit{
		{"further field", around, []string{"Days int", "Days, Fees int"}, "unchanged unchanged unchanged unchanged"},
		{"behind the loop", around, []string{"ship(5)", "ship(6)"}, "new new new new"},
		{"body", around, []string{"ship(1)", "ship(2)"}, "new new old unchanged"},
		{"filter", around, []string{"Days >", "Days <"}, "new new old unchanged"},
		{"removed loop", around, []string{loop, ""}, "new old old old"},
		{"renamed field", around, renamed, "new new refused unchanged"},
		{"renamed field ahead of old code", around, pastAnd(renamed...), "new refused refused unchanged"},
		{"type of the field", around, []string{"Days int", "Days string", ": n}", ": `a`}"}, "new new refused unchanged"},
		{"gone entity type", around, []string{"Loan", "Debt"}, "new new refused unchanged"},
		{"unknown arguments", unknown, renamed, "new refused"},
		{"unknown arguments and another field", unknown, []string{"ID", "Name", "Days >", "Days <"}, "new old"},
		{"field with the name of an argument", around, []string{"Days int", "Days, d int", "> d`", "> e`", "`d`", "`e`"}, "new new refused unchanged"},
		{"filter that is no constant", variable, renamed, "new unchanged"},
	}, false)
}
