// This file contains methods that exceed each limit.

package app

import (
	"fmt"
	"strings"

	"github.com/stateful-entities/sfc"
)

// Burner has methods that use as much of a limited resource as the caller asks for.
//
//sfc:entity
type Burner struct {
	name string
	hits int
	fat  string
}

// NewBurner creates a burner.
func NewBurner(name string) *Burner { return &Burner{name: name} }

// Key returns the name.
func (b *Burner) Key() string { return b.name }

// Hits returns the number of successful calls, not counting those to Key, Hits and Size.
func (b *Burner) Hits() int { return b.hits }

// Size returns the length of the string that Fatten has stored.
func (b *Burner) Size() int { return len(b.fat) }

// Spin runs a loop with the given number of steps.
func (b *Burner) Spin(steps int) (x int) {
	b.hits++
	for i := range steps {
		x = x*31 + i
	}
	return x
}

// Dive calls itself recursively through a reference, as it would call another entity.
func (b *Burner) Dive(depth int) int {
	b.hits++
	if depth == 0 {
		return 0
	}
	me := b
	return me.Dive(depth-1) + 1
}

// Nest calls itself recursively inside the entity, as an ordinary method.
func (b *Burner) Nest(depth int) int {
	b.hits++
	if depth == 0 {
		return 0
	}
	return b.Nest(depth-1) + 1
}

// Allocate allocates the given number of bytes in small pieces, and keeps none of them.
func (b *Burner) Allocate(bytes int) int {
	b.hits++
	sum := 0
	for made := 0; made < bytes; made += 1 << 16 {
		sum += len(make([]byte, 1<<16))
	}
	return sum
}

// AllocateAtOnce allocates the given number of bytes in one piece.
func (b *Burner) AllocateAtOnce(bytes int) int {
	b.hits++
	return len(make([]byte, bytes))
}

// Fatten stores a string of the given length in the entity's state.
func (b *Burner) Fatten(bytes int) int {
	b.hits++
	b.fat = strings.Repeat("x", bytes)
	return len(b.fat)
}

// Answer returns a result of the given length.
func (b *Burner) Answer(bytes int) string {
	b.hits++
	return strings.Repeat("y", bytes)
}

// Take returns the length of its argument.
func (b *Burner) Take(text string) int {
	b.hits++
	return len(text)
}

// Count returns the length of a list whose elements are much larger than their shortest JSON.
func Count(list []Kinds) int { return len(list) }

// Hand passes an argument of the given length to another entity.
func (b *Burner) Hand(other *Burner, bytes int) int {
	b.hits++
	return other.Take(strings.Repeat("z", bytes))
}

// Fetch gets a result of the given length from another entity.
func (b *Burner) Fetch(other *Burner, bytes int) int {
	b.hits++
	return len(other.Answer(bytes))
}

// Hold keeps a string of the given length in a variable while it stores one of the length fat in another entity.
func (b *Burner) Hold(other *Burner, bytes, fat int) int {
	b.hits++
	text := strings.Repeat("h", bytes)
	other.Fatten(fat)
	return strings.Count(text, "h")
}

// Shout panics with a string of the given length.
func (b *Burner) Shout(bytes int) { panic(strings.Repeat("!", bytes)) }

// Provoke makes another entity panic with a string of the given length.
func (b *Burner) Provoke(other *Burner, bytes int) { other.Shout(bytes) }

// Hit counts the call and does nothing else.
func (b *Burner) Hit() { b.hits++ }

// Hammer calls another entity the given number of times.
func (b *Burner) Hammer(other *Burner, times int) int {
	b.hits++
	for range times {
		other.Hit()
	}
	return other.Hits()
}

// Sow creates the given number of entities.
func (b *Burner) Sow(count int) int {
	b.hits++
	for i := range count {
		NewBurner(fmt.Sprint(b.name, "/", i))
	}
	return count
}

// Look checks whether each of count entities exists, and returns how many of them do.
func (b *Burner) Look(count int) (n int) {
	b.hits++
	for i := range count {
		if sfc.Exists(sfc.Get[Burner](fmt.Sprint(b.name, "?", i))) {
			n++
		}
	}
	return n
}
