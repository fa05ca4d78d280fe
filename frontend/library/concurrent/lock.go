// This file implements durable locks, which take the place of the mutexes of entities that are held beyond one transaction.
//
// A durable lock is a mailbox. Its listeners are the holders, which have a result, and then those that wait, in the order of arrival. Writers are
// senders. A goroutine keeps a waiter for each holder until the lock is released, so dropping or restarting its process releases the lock.

package concurrent

import (
	"crypto/sha256"
	"strconv"
	"time"

	"github.com/stateful-entities/sfc"
)

// MutexOf returns the durable lock for a field, such as "Job.mu", of the entity whose key is the given text or number.
func MutexOf(field, text string, number int64) *Mutex {
	sum := sha256.Sum256([]byte(field + "/" + strconv.FormatInt(number, 10) + "/" + text))
	id := ""
	for _, b := range sum[:16] {
		id += strconv.FormatUint(0x100|uint64(b), 16)[1:]
	}
	return &Mutex{durable: id}
}

// Acquire is Lock, or else RLock, for a mutex that may be a durable lock.
func (m *Mutex) Acquire(write bool) {
	switch {
	case m.durable != "":
		acquire(m.durable, write, true)
	case write:
		m.Lock()
	default:
		m.RLock()
	}
}

// TryAcquire is like [Mutex.Acquire] for TryLock and TryRLock.
func (m *Mutex) TryAcquire(write bool) bool {
	if m.durable == "" {
		return m.try(write)
	}
	return acquire(m.durable, write, false)
}

// Release is like [Mutex.Acquire] for Unlock and RUnlock. It counts as waiting, so its callers are no transactions, and no error undoes it.
func (m *Mutex) Release(write bool) {
	if m.durable != "" && !write { // so that the other readers stay with their processes
		for _, token := range lockHolders(m.durable) {
			if listens(token + released) {
				releaseLock(m.durable, token, write)
				return
			}
		}
	}
	m.ReleaseNow(write)
}

// AcquireNow is Acquire in a transaction. kept says that the lock may outlive it.
func (m *Mutex) AcquireNow(write, kept bool) {
	if !m.TryAcquireNow(write, kept) {
		panic(contended)
	}
}

// TryAcquireNow is like [Mutex.AcquireNow] for TryAcquire.
func (m *Mutex) TryAcquireNow(write, kept bool) bool {
	if m.durable == "" {
		return m.try(write)
	}
	if !kept {
		return claimLock(m.durable, briefly, write, false)
	}
	token := newID()
	ok := claimLock(m.durable, token, write, false)
	if ok {
		go lockHolder(&waiter{token: token, signals: []string{m.durable}})
	}
	return ok
}

// ReleaseNow is Release in a transaction. It ignores a lock that is free: an operator may have dropped its holder, or an earlier version of the
// program skipped the Lock.
func (m *Mutex) ReleaseNow(write bool) {
	switch {
	case m.durable != "":
		releaseLock(m.durable, "", write)
	case write:
		m.UnlockNow()
	default:
		m.RUnlockNow()
	}
}

func (m *Mutex) try(write bool) bool { return write && m.TryLock() || !write && m.TryRLock() }

// acquire takes a durable lock, and reports whether it has. Unless wait is set, it gives up if the lock is held.
func acquire(id string, write, wait bool) bool {
	w := &waiter{blocked: true, token: newID(), signals: []string{id}}
	listen(w.token) // first, so that the claim is not stored without it
	ok := claimLock(id, w.token, write, wait)
	for !ok && wait {
		park(&w.blocked, time.Time{})
		listen(w.token)
		ok = !hasClaim(id, w.token, false)
	}
	if listen(""); ok {
		keepHolder(w)
		w.blocked = false
		park(&w.blocked, time.Time{}) // until that goroutine listens
	}
	return ok
}

func keepHolder(w *waiter) {
	detach()
	lockHolder(w)
}

const (
	released = "-" // follows the token of a holder in the token that tells of its release
	briefly  = "." // is the token of the holders that release the lock in the same transaction
)

// lockHolder waits until w does not hold its lock any more.
func lockHolder(w *waiter) {
	for listen(w.token + released); hasClaim(w.signals[0], w.token, true); listen(w.token + released) {
		blocked := true
		park(&blocked, time.Time{})
	}
}

func claimLock(id, token string, write, wait bool) bool {
	ensureMailbox(id)
	return sfc.Get[mailbox](id).claim(token, write, wait)
}

// hasClaim reports whether the claim with the given token is granted, or else whether it waits.
func hasClaim(id, token string, granted bool) bool {
	m := sfc.Get[mailbox](id)
	return sfc.Exists(m) && m.hasClaim(token, granted)
}

func lockHolders(id string) []string {
	if m := sfc.Get[mailbox](id); sfc.Exists(m) {
		return m.holders()
	}
	return nil
}

func releaseLock(id, token string, write bool) {
	if m := sfc.Get[mailbox](id); sfc.Exists(m) {
		m.release(token, write)
	}
}

// claim takes the lock if it is free, and reports whether it has. Otherwise it queues the claim if wait is set. As in Go, a writer that waits bars
// new readers.
func (m *mailbox) claim(token string, write, wait bool) bool {
	n := len(m.listeners)
	free := n == 0 || !write && !m.listeners[n-1].send && m.listeners[n-1].result.done
	if free || wait {
		m.register(listener{offer: offer{send: write}, token: token, result: outcome{done: free}, lock: true})
	}
	return free
}

func (m *mailbox) hasClaim(token string, granted bool) bool {
	if !granted {
		m.grant()
	}
	for i := range m.listeners {
		if m.listeners[i].token == token {
			return m.listeners[i].result.done == granted
		}
	}
	return false
}

func (m *mailbox) holders() (tokens []string) {
	for i := 0; i < len(m.listeners) && m.listeners[i].result.done; i++ {
		tokens = append(tokens, m.listeners[i].token)
	}
	return tokens
}

// release removes the holder with the given token, or else the newest one.
func (m *mailbox) release(token string, write bool) {
	if m.listeners[0].send != write {
		return
	}
	if all := m.holders(); !m.hasClaim(token, true) {
		token = all[len(all)-1]
	}
	if token != briefly {
		go wake(token + released)
	}
	for i := range m.listeners {
		if m.listeners[i].token == token {
			m.listeners = append(m.listeners[:i], m.listeners[i+1:]...)
			break
		}
	}
	m.grant()
	m.deleteIfIdle()
}

// grant hands a durable lock to the next writer, or the next readers, if they can have it. It wakes at most a batch of them, and these
// wake the next. It does nothing to a signal.
func (m *mailbox) grant() {
	woken := 0
	for i := range m.listeners {
		l := m.listeners[i]
		if !l.lock || woken == batch || i > 0 && (l.send || m.listeners[0].send) {
			return
		}
		if !l.result.done {
			m.listeners[i].result.done = true
			woken++
			go wake(l.token)
		}
	}
}
