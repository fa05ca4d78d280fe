// This file defines a request that computes.

package ledger

// Audit computes a checksum in the given number of rounds, and stores one digit of it in the first field.
func (a *Account) Audit(rounds int) {
	sum := uint64(a.balance)
	for i := range uint64(rounds) {
		sum = (sum^sum>>29)*0x9e3779b97f4a7c15 + i
	}
	a.fields[0] = string(rune('0'+sum%10)) + a.fields[0][1:]
}
