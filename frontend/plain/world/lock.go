// This file replaces the methods of mutexes. A request skips them, since it runs alone. A process waits for a mutex on a channel, because the
// clock of testing/synctest stands still while a goroutine waits in package sync.

package world

import "sync"

// A lock is the state of a mutex that processes hold.
type lock struct {
	holders int
	freed   chan struct{} // closed when the last one unlocks it
}

// locks holds the mutexes that processes have locked, by their addresses.
var locks = map[any]*lock{}

type locker interface {
	sync.Locker
	TryLock() bool
}

// MutexMethods has the methods that replace those of a sync.Mutex or sync.RWMutex.
type MutexMethods struct{ of locker }

// Mutex returns the receiver for the methods of m.
func Mutex(m locker) MutexMethods { return MutexMethods{m} }

func (m MutexMethods) rw() *sync.RWMutex { return m.of.(*sync.RWMutex) }

// Lock replaces the method of the mutex.
func (m MutexMethods) Lock() { acquire(m.of, m.of.TryLock, m.of.Lock) }

// RLock replaces the method of the mutex.
func (m MutexMethods) RLock() { acquire(m.of, m.rw().TryRLock, m.rw().RLock) }

// TryLock replaces the method of the mutex.
func (m MutexMethods) TryLock() bool { return attempt(m.of, m.of.TryLock) == nil }

// TryRLock replaces the method of the mutex.
func (m MutexMethods) TryRLock() bool { return attempt(m.of, m.rw().TryRLock) == nil }

// Unlock replaces the method of the mutex.
func (m MutexMethods) Unlock() { free(m.of, m.of.Unlock) }

// RUnlock replaces the method of the mutex.
func (m MutexMethods) RUnlock() { free(m.of, m.rw().RUnlock) }

// CheckedMethods is like [MutexMethods] for a mutex that is held beyond one transaction. Requests do not skip it.
type CheckedMethods struct{ MutexMethods }

// CheckedMutex returns the receiver for the methods of m.
func CheckedMutex(m locker) CheckedMethods { return CheckedMethods{Mutex(m)} }

// Lock replaces the method of the mutex.
func (m CheckedMethods) Lock() { checked(m.TryLock, m.MutexMethods.Lock) }

// RLock replaces the method of the mutex.
func (m CheckedMethods) RLock() { checked(m.TryRLock, m.MutexMethods.RLock) }

func checked(try func() bool, wait func()) {
	if !Inside() {
		wait()
	} else if !try() {
		panic("sync: the mutex is held beyond a transaction, and a transaction cannot wait for it")
	}
}

func acquire(mutex any, try func() bool, block func()) {
	switch {
	case Inside():
		current.skipped[mutex]++
	case self() == nil:
		block()
	default:
		for freed := attempt(mutex, try); freed != nil; freed = attempt(mutex, try) {
			<-freed
		}
	}
}

// attempt calls try. It returns nil if that locks the mutex, and otherwise a channel that is closed when it is worth trying again.
func attempt(mutex any, try func() bool) <-chan struct{} {
	if self() == nil && !Inside() {
		if try() {
			return nil
		}
		return closedChannel[struct{}]()
	}
	defer hold()()
	l := locks[mutex]
	switch {
	case try():
		if l == nil {
			l = &lock{freed: make(chan struct{})}
			locks[mutex] = l
		}
		l.holders++
		return nil
	case l == nil: // the test holds it
		return closedChannel[struct{}]()
	}
	return l.freed
}

func free(mutex any, unlock func()) {
	if self() == nil && !Inside() {
		unlock()
		return
	}
	defer hold()()
	if Inside() && current.skipped[mutex] > 0 {
		current.skipped[mutex]--
	} else if l := locks[mutex]; l != nil { // otherwise an earlier request has skipped the Lock
		unlock()
		if l.holders--; l.holders == 0 {
			close(l.freed)
			delete(locks, mutex)
		}
	}
}

// OnceMethods has the method that replaces that of a sync.Once.
type OnceMethods struct{ of *sync.Once }

// Once returns the receiver for the method of o.
func Once(o *sync.Once) OnceMethods { return OnceMethods{o} }

// Do replaces the method of sync.Once. Processes take turns, so that none waits in package sync.
func (m OnceMethods) Do(f func()) {
	if self() != nil && !Inside() {
		acquire(m.of, func() bool { return locks[m.of] == nil }, nil)
		defer free(m.of, func() {})
	}
	m.of.Do(f)
}
