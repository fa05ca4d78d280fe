// This file shows that outside functions have their own package variables.

package differences

type counter struct{ n int }

func (c *counter) Add() { c.n++ }

var calls = &counter{}

func add(to interface{ Add() }) { to.Add() }

//sfc:outside
func record() { add(calls) }

// Go: 1
// sfc: 0
//
//sfc:process
func Calls(*Job) int {
	record()
	return calls.n
}
