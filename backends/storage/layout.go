// This file defines the keys of the database.

package storage

import (
	"encoding/binary"
	"fmt"
	"strconv"

	"github.com/stateful-entities/sfc/backends/storage/internal/database"
	"github.com/stateful-entities/sfc/runner"
)

// The first byte of a key is its kind. Pebble orders keys byte by byte.
//
//	a ADDRESS       → 8 bytes: id of the process that has or had this address in another engine (replica_process.go)
//	d ID            → process that has ended (ended.go), as JSON
//	e TYPE 00 KEY   → state, as deterministic CBOR             KEY: strings as they are; integers: see orderedInt
//	f REQUEST       → 8 bytes: first position after the end of the process that this request has called (forget.go)
//	g ID            → process (process.go), as JSON            ID: 8 bytes, big-endian
//	h POSITION      → entry of the history (entry.go)          POSITION: 8 bytes, big-endian, from 1, without gaps
//	i TYPE 00 FIELD 00 VALUE KEY → empty: the field of the entity has this value (index.go)    KEY: as for e
//	i TYPE 00 00 KEY → empty: the state of the entity was unreadable when the indexes were built
//	k REQUEST       → 8 bytes: id of the process that the request with this id has called
//	l TYPE 00 KEY ff FIELD 00 NUMBER → page of a large list or map in a state    KEY: as it is; NUMBER: 8 bytes, big-endian
//	m "adopted"     → 8 bytes: number of the program whose form all processes have, unless later ones have held them
//	m "clock"       → 8 bytes: nanoseconds since 1970 (UTC); no request has been given a later time
//	m "cursor"      → how far a mirror has read its feed (replica.go)
//	m "deleted"     → 8 bytes: nanoseconds since 1970 (UTC); no later generated id was deleted with its entry
//	m "erased"      → empty: the files of the database may have erased values ([database.ErasedKey])
//	m "first"       → 8 bytes: position of the oldest entry that is kept
//	m "indexes" → JSON: the indexes, and whether each is complete (index.go)
//	m "last"        → 8 bytes: position of the newest entry
//	m "milestones v1" → JSON: times by which positions had been reached (forget.go)
//	m "process"     → 8 bytes: id of the process that was started last
//	m "program"     → the program that last opened the folder (stored.go)
//	m "writer " HASH → a program that may have written processes of a mirror (writers.go)
//	o ID            → empty: the process with this id waits for a function outside of the program
//	p NUMBER        → an older program that may have written some of the states (stored.go)    NUMBER: 8 bytes, big-endian
//	r ID            → 8 bytes: position of the request with this id. If the client chose the id, this key stays when
//	                  the entry is deleted, so that the id does not run again (but see forget.go)
//	t DUE ID        → empty: the process with this id is due   DUE: seconds since 1970 in 8 bytes, nanoseconds in 4, big-endian
//	u TOKEN         → 8 bytes, like "clock": when a wake in another shard of a mirror was due
//	                  (wakes.go)
//	w TOKEN         → 8 bytes: id of the process that listens for this token
//	x POSITION ID   → 8 bytes: when the process has ended, like "clock"; then its REQUEST, if it has one
//	z …             → the timeline and position of the folder in its archive (package archiver)
//
// Only replicated servers use the following keys (standby.go). Others delete the messages, and ignore the rest.
//
//	c ID TURN NUMBER → 8 bytes: deaths of leaders during this outside call, if the present one dies now (leading.go)
//	m "erasure"     → random text that each erasure replaces
//	m "final", m "held" → 8 bytes: how often the mark was set or cleared (marks.go)
//	m "logged"      → 8 bytes: like "last", but only written through the log
//	m "position", m "term" → how far the folder has followed the log, and who leads there
//	m "outbox"      → 8 bytes: number of the newest message
//	q NUMBER        → message that may not be published yet (outbox.go)
//	s SOURCE        → cursor of the last input
const (
	prefixAddress = 'a'
	prefixAttempt = 'c'
	prefixCalled  = 'k'
	prefixEnded   = 'd'
	prefixExpiry  = 'x'
	prefixFinish  = 'f'
	prefixEntity  = 'e'
	prefixOutside = 'o'
	prefixProcess = 'g'
	prefixHistory = 'h'
	prefixIndex   = 'i'
	prefixMeta    = 'm'
	prefixPage    = 'l'
	prefixProgram = 'p'
	prefixOutbox  = 'q'
	prefixSource  = 's'
	prefixRequest = 'r'
	prefixDue     = 't'
	prefixToken   = 'w'
	prefixWake    = 'u'
)

// Keys of single values: the database contains each of them at most once.
var (
	keyAdopted = metaKey("adopted")
	keyClock   = metaKey("clock")
	keyCursor  = metaKey("cursor")
	keyDeleted = metaKey("deleted")
	keyErased  = []byte(database.ErasedKey)
	keyFirst   = metaKey("first")
	keyIndexes = metaKey("indexes")
	keyLast    = metaKey("last")
	keyProcess = metaKey("process")
	keyProgram = metaKey("program")

	keyMilestones = metaKey("milestones v1")

	keyErasure  = metaKey("erasure")
	keyLogged   = metaKey("logged")
	keyOutbox   = metaKey("outbox")
	keyPosition = metaKey("position")
	keyTerm     = metaKey("term")
)

func metaKey(name string) []byte { return append([]byte{prefixMeta}, name...) }

// typePrefix returns the common prefix of the keys of all entities of a type. Type names contain no zero byte.
func typePrefix(ty string) []byte {
	k := append(make([]byte, 0, len(ty)+2), prefixEntity)
	return append(append(k, ty...), 0)
}

// typeEnd returns the smallest key after those of all entities of a type.
func typeEnd(ty string) []byte {
	k := typePrefix(ty)
	k[len(k)-1] = 1
	return k
}

// entityKey returns the database key for the state of an entity. The parameter key is the entity's own key, or the key of one of its pages. If the
// entity type has integer keys but key is not an integer, entityKey returns an error.
func entityKey(ty *runner.EntityType, key string) ([]byte, error) {
	return appendEntityKey(make([]byte, 0, len(ty.Name)+len(key)+11), ty, key)
}

func appendEntityKey(k []byte, ty *runner.EntityType, key string) ([]byte, error) {
	prefix := byte(prefixEntity)
	if isPage(key) {
		prefix = prefixPage
	}
	k = append(append(append(k, prefix), ty.Name...), 0)
	if !ty.IntKey || prefix == prefixPage {
		return append(k, key...), nil
	}
	return orderedInt(k, key)
}

// orderedInt appends an integer key to k, in such a way that the database orders the keys by value. The key is given as
// a decimal number without leading zeros, in the range of int64 or uint64. It becomes 9 bytes: first 0 for a negative
// number and 1 for others, and then the two's complement, big-endian.
func orderedInt(k []byte, key string) ([]byte, error) {
	if n, err := strconv.ParseInt(key, 10, 64); err == nil && n < 0 {
		return binary.BigEndian.AppendUint64(append(k, 0), uint64(n)), nil
	}
	n, err := strconv.ParseUint(key, 10, 64)
	if err != nil || strconv.FormatUint(n, 10) != key {
		return nil, fmt.Errorf("key %q is not an integer in canonical decimal form", key)
	}
	return binary.BigEndian.AppendUint64(append(k, 1), n), nil
}

// keyText is the inverse of entityKey: it returns the entity's own key. rest is the database key without the prefix of
// the type.
func keyText(ty *runner.EntityType, rest []byte) (string, error) {
	if !ty.IntKey {
		return string(rest), nil
	}
	if len(rest) != 9 || rest[0] > 1 {
		return "", fmt.Errorf("integer key of %s has the form %x", ty.Name, rest)
	}
	n := binary.BigEndian.Uint64(rest[1:])
	if rest[0] == 0 {
		return strconv.FormatInt(int64(n), 10), nil
	}
	return strconv.FormatUint(n, 10), nil
}

func historyKey(position uint64) []byte {
	return binary.BigEndian.AppendUint64(append(make([]byte, 0, 9), prefixHistory), position)
}

func requestKey(id string) []byte {
	return append(append(make([]byte, 0, len(id)+1), prefixRequest), id...)
}

func number(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

func parseNumber(key, b []byte) (uint64, error) {
	if len(b) != 8 {
		return 0, fmt.Errorf("%d bytes at key %q, not 8", len(b), key)
	}
	return binary.BigEndian.Uint64(b), nil
}
