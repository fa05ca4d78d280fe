// This file stores what a data folder knows of its archive, and of its own origin.

package archiver

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/internal/base/folder"
	"github.com/stateful-entities/sfc/internal/data/archive"
)

// A memory is the value of keyMemory. It passes through the replicated log, so a new leader has it.
type memory struct {
	archive.Memory
	Timeline archive.ID   `json:"timeline"`           // of its writer
	Copy     archive.ID   `json:"copy,omitempty"`     // began in a copy of the folder, and has no finding yet
	Base     uint64       `json:"base,omitempty"`     // the position of the base that was last read back
	BaseRead archive.Time `json:"baseRead,omitempty"` // and the time
}

func (m memory) addTo(b *pebble.Batch) error {
	text, err := json.Marshal(m)
	return errors.Join(err, b.Set(keyMemory, text, nil))
}

// recall returns the lineage and the memory of a database whose last commit is p.
func recall(db pebble.Reader, p archive.Point) (l archive.Lineage, m memory, err error) {
	err = errors.Join(
		load(db, keyLineage, func(text []byte) error { return json.Unmarshal(text, &l) }),
		load(db, keyMemory, func(text []byte) error { return json.Unmarshal(text, &m) }))
	if m.Timeline == l.ID() && l.ID() != 0 {
		return l, m, err
	}
	// The folder is new, or its last writer was of release 971087c0. That release stores no memory,
	// so each copy in the lineage counts as a restore.
	m = memory{Memory: archive.Memory{Origin: 1, Others: m.Others, Clock: archive.Clock{Read: p.Time, IsGuess: true}}}
	for _, b := range l.Branches {
		if b.Copied {
			m.Origin, m.ChosenAt = b.First, b.Began
		}
	}
	return l, m, err
}

// A Role says how a database gets its data.
type Role int

// The roles.
const (
	Alone   Role = iota // from its own requests
	Replica             // from a replicated log
	Mirror              // from the feed of a cluster
)

// An origin says what has happened to a data folder since its last commit.
type origin struct {
	isNew    bool // it has no spool, like a new folder, a backup and a snapshot
	isChosen bool // an operator has restored it, or has accepted that it is behind
	isCopy   bool // its files were copied
}

// identityFile is in the spool folder, and has the [folder.Identity] of that folder.
const identityFile = "identity.v1"

// originOf inspects the spool of a database whose last commit has a position. isRestored says that a
// restore has once made the data folder.
func originOf(spool string, position uint64, isRestored bool) (o origin) {
	// A server that is killed in its first commit leaves only the record of that commit.
	if files, _ := os.ReadDir(spool); len(files) == 1 && firstOf(files[0].Name()) > position {
		_ = os.RemoveAll(spool) // If the folder stays, the data folder only seems older.
	}
	_, err := os.Stat(spool)
	o.isNew = err != nil
	o.isChosen = o.isNew && isRestored
	stored, _ := os.ReadFile(filepath.Join(spool, identityFile)) // Release 971087c0 writes none.
	actual := folder.Identity(spool)
	o.isCopy = len(stored) > 0 && actual != "" && string(stored) != actual
	return o
}

// claim stores the identity of a spool folder.
func claim(spool string) {
	// Without the file, a copy is only found when it and its original have different commits.
	_ = os.WriteFile(filepath.Join(spool, identityFile), []byte(folder.Identity(spool)), 0o600)
}

// memoryAfter returns the memory with which a timeline begins, given that of its parent.
func (o origin) memoryAfter(m memory, child archive.Branch, role Role) memory {
	fresh := archive.Memory{Origin: child.First, Floor: m.Floor, Holes: m.Holes, Clock: m.Clock}
	fresh.Clock.IsGuess = true // A backup may be old.
	switch {
	case o.isChosen:
		fresh.ChosenAt = archive.Latest
		m = memory{Memory: fresh}
	case role == Mirror && o.isNew: // The gateway that wrote the snapshot may have another archive.
		fresh.Others = m.Others
		m = memory{Memory: fresh}
	case role != Mirror && o.isCopy: // All mirrors of a cluster have the same transactions.
		m.Copy = child.ID
	}
	m.Timeline = child.ID
	return m
}
