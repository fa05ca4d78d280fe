package jobs

//sfc:migrate Till 1
func cents(old struct{ Amount int }) (now struct{ Amount int }) {
	now.Amount = 100 * old.Amount
	return now
}
