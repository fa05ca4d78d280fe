// This file cleans up after a process that an operator drops or restarts. The engine runs these functions in its place; see docs/ir.md.

package concurrent

import "github.com/stateful-entities/sfc"

// batch is the number of claims that one transaction withdraws, grants or completes, so that it stays within the limits.
const batch = 64

// abandon withdraws from signals and durable locks. claims has pairs of a token and the id of a mailbox.
func abandon(claims []string) {
	for i := 0; i < len(claims); i += 2 {
		if i == 2*batch {
			go abandon(claims[i:])
			return
		}
		if m := sfc.Get[mailbox](claims[i+1]); sfc.Exists(m) {
			m.abandon(claims[i])
		}
	}
}

// abandon removes the listeners with the given token. A value that one of them was handed goes to the next receiver, even if the buffer is full.
func (m *mailbox) abandon(token string) {
	m.inUse++
	if r := m.remove(token, true); r.value == nil {
		m.grant()
	} else {
		m.giveBack(outcome{ok: true, value: r.value})
	}
	m.inUse--
	m.deleteIfIdle()
}

// abandonTimer stops the alarm of a process [timer]. claims has its arguments id and run.
func abandonTimer(claims []string) {
	if a := sfc.Get[alarm](claims[0]); sfc.Exists(a) {
		a.abandon(claims[1])
	}
}

func (a *alarm) abandon(run string) {
	if a.run == run {
		sfc.Delete(a)
	}
}

// Nothing in a program calls these: package lower adds them.
var _, _ = abandon, abandonTimer
