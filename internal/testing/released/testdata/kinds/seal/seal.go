// Package seal has an interface that only its own types implement.
package seal

type Sealed interface{ number() int }

type Stamp struct{ N int }

func (s Stamp) number() int { return s.N }

// Number returns the number of a sealed value, or -1.
func Number(v any) int {
	if s, ok := v.(Sealed); ok {
		return s.number()
	}
	return -1
}
