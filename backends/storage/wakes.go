// This file stores the wakes that belong to a mirror's other shards, so that they survive a
// restart.
//
// Invariant: the folder has a wake only while a process in the folder listens for its token. So
// there are never more wakes than tokens.

package storage

import (
	"context"
	"time"
)

func wakeKey(token string) []byte { return append([]byte{prefixWake}, token...) }

// writeWakes adds to the commit group each of the given wakes for whose token a process listens. It
// also deletes the stored wakes for whose tokens no process listens any more. The changes of
// processes must already have been added to the group.
func (x *executor) writeWakes(wakes map[string]time.Time) error {
	g := x.group
	listens := changedTokens(g.processes)
	for token := range wakes {
		if _, isChanged := listens[token]; isChanged {
			continue
		}
		listener, err := get(x.e.db, tokenKey(token))
		if err != nil {
			return err
		}
		listens[token] = listener != nil
	}
	for token, hasListener := range listens {
		due, isGiven := wakes[token]
		if hasListener && !isGiven {
			continue
		}
		stored, err := get(x.e.db, wakeKey(token))
		switch {
		case err != nil:
			return err
		case hasListener && stored == nil:
			g.puts = append(g.puts, keyValue{wakeKey(token), number(unix(due))})
		case !hasListener && stored != nil:
			g.deletes = append(g.deletes, wakeKey(token))
		}
	}
	return nil
}

// changedTokens returns the tokens of the changed processes. The value for each token says whether
// a process listens for it after the changes.
func changedTokens(changes []processChange) map[string]bool {
	listens := map[string]bool{}
	for _, c := range changes {
		if c.before != nil {
			for _, token := range c.before.Tokens {
				listens[token] = false
			}
		}
		if c.after != nil {
			for _, token := range c.after.Tokens {
				listens[token] = true
			}
		}
	}
	return listens
}

func (m mirrorDB) Wakes() (map[string]time.Time, error) {
	wakes := map[string]time.Time{}
	err := m.e.view(context.Background(), func(s *view) error {
		return s.scan([]byte{prefixWake}, []byte{prefixWake + 1}, func(key, value []byte) (bool, error) {
			due, err := parseNumber(key, value)
			wakes[string(key[1:])] = time.Unix(0, int64(due)).UTC()
			return true, err
		})
	})
	return wakes, err
}

func (m mirrorDB) ForgetWakes() error {
	wakes, err := m.Wakes()
	if err != nil || len(wakes) == 0 {
		return err
	}
	return m.e.onExecutor(func(x *executor) error {
		for token := range wakes {
			x.group.deletes = append(x.group.deletes, wakeKey(token))
		}
		x.group.updated = true
		return nil
	})
}
