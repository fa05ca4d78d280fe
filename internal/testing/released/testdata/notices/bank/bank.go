// Package bank is outside of the program. The scripts say what its functions return.
package bank

func Notify(text string) {}
