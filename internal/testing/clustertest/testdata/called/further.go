// This file has the processes that create entities.

package called

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc"
)

//sfc:process
func Hire(id, address string) int { return NewJob(id).Add() + len(address) }

//sfc:entity
//sfc:internal
type Vault struct{ ID, Pin string }

func NewVault(id string) *Vault { return &Vault{id, "secret pin"} }
func (v *Vault) Key() string    { return v.ID }
func (v *Vault) remove()        { sfc.Delete(v) }

func (v *Vault) hold() int {
	var mu sync.Mutex
	mu.Lock()
	go func() {
		time.Sleep(time.Hour)
		mu.Unlock()
	}()
	pin := v.Pin
	time.Sleep(0)
	mu.Lock()
	defer mu.Unlock()
	return len(pin)
}

//sfc:process
func Guard() int {
	var n atomic.Int32
	v, m := NewVault("top secret"), map[uint]int{3: 0, 1: 0, 2: 0}
	n.Add(4)
	size := v.hold()
	v.remove()
	v.remove()
	return size + len(m) + int(n.Load())
}
