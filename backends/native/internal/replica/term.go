// This file defines the data of the records that are no write batches. It is JSON, and has the version of its record.

package replica

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/chain"
	"github.com/stateful-entities/sfc/backends/internal/feed"
)

// A member is one start of a server.
type member struct {
	ID      string `json:"id"`
	URL     string `json:"url"`
	Program string `json:"program"` // hash of the IR
	Version int    `json:"version"` // of the program
}

// A term is the data of a record of kind Term. It replaces the previous one, and is stored in each folder.
type term struct {
	Origin   string     `json:"origin"`           // random; tells this log from others of the same name
	Backup   string     `json:"backup,omitempty"` // checksum of the backup that has seeded the log
	Number   uint64     `json:"number"`           // counts the claims
	Leader   member     `json:"leader"`
	Resigned bool       `json:"resigned,omitempty"`
	Ends     chain.Ends `json:"ends v1,omitempty"` // of the earlier terms; a leader of release fab77b21 drops them
	Programs []string   `json:"programs"`          // the last ones that have led, in the order in which they first did
	// Former has the ids of the leaders before this one, the latest first. A leader of release fab77b21 drops it.
	Former []string `json:"former v1,omitempty"`
	quietTimes
	Snapshot announcement `json:"snapshot"`
	bridging
}

// maxPrograms bounds term.Programs.
const maxPrograms = 16

// An announcement describes the newest snapshot. Before the first one, it only has the time at which the log began.
type announcement struct {
	feed.Location
	Offset int64     `json:"offset"` // the snapshot has at least the log up to this record
	Bytes  int64     `json:"bytes"`  // length of that prefix
	Time   time.Time `json:"time"`
	Erased string    `json:"erased,omitempty"` // identifies the last erasure before it
}

// A notice is what a standby says about itself.
type notice struct {
	member
	Lag      int64     `json:"lag"`
	Obstacle string    `json:"obstacle,omitempty"`   // why it cannot take over
	Seeds    bool      `json:"seeds,omitempty"`      // it has the data for an empty log
	Stranded bool      `json:"stranded,omitempty"`   // it needs a new snapshot
	Objects  string    `json:"objects v1,omitempty"` // the origin of its folder, if the log lacks records of that; see loss.go
	Sent     time.Time `json:"sent"`

	seen time.Time
}

// isNewer reports whether a has a newer program than b. Within a version, a program that has never led is the newest.
func (t *term) isNewer(a, b member) bool {
	rank := func(m member) uint { return uint(slices.Index(t.Programs, m.Program)) } // -1 becomes the highest
	return cmp.Or(cmp.Compare(a.Version, b.Version), cmp.Compare(rank(a), rank(b))) > 0
}

func encode[T term | notice | mark](v T) []byte {
	text, _ := json.Marshal(v) // these types have no value that JSON lacks
	return text
}
