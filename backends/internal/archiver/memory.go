// This file stores what a data folder knows of its archive, and of its own origin.

package archiver

import (
	"cmp"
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

	// Ends is only set from the restore of an archive until the next commit. It has the last
	// position of each timeline, so that the restore explains no commit that has come later.
	Ends map[archive.ID]uint64 `json:"ends,omitempty"`
}

func (m *memory) decode(text []byte) error { return json.Unmarshal(text, m) }

func (m *memory) addTo(b *pebble.Batch) error {
	text, err := json.Marshal(m)
	return errors.Join(err, b.Set(keyMemory, text, nil))
}

// recall returns the lineage and the memory of a database whose last commit is p.
func recall(db pebble.Reader, p archive.Point) (l archive.Lineage, m memory, err error) {
	err = errors.Join(
		load(db, keyLineage, func(text []byte) error { return json.Unmarshal(text, &l) }),
		load(db, keyMemory, m.decode))
	if m.Timeline == l.ID() && l.ID() != 0 {
		return l, m, err
	}
	// The folder is new, or its last writer was of release 971087c0. That release stores no memory,
	// so each copy in the lineage counts as a restore.
	m = memory{Ends: m.Ends, Memory: archive.Memory{
		Origin: 1,
		Choice: archive.Choice{Backup: m.Choice.Backup, IsGuess: true},
		Others: m.Others,
		Clock:  archive.Clock{Read: p.Time, IsGuess: true},
	}}
	for _, b := range l.Branches {
		if b.Copied {
			m.Origin, m.Choice.At = b.First, b.Began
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

// Marks are the files with which a restore marks a data folder. They stay when it serves.
type Marks struct {
	Backup string       // the checksum of a backup file, or ""
	IsHeld bool         // the only mark after the restore of an archive by release 971087c0
	At     archive.Time // of the restore
}

// An origin says what has happened to a data folder since its last commit.
type origin struct {
	isNew  bool // it has no spool, like a new folder, a backup and a snapshot
	isCopy bool // its files were copied
	Marks
	isMarked bool // the marks are newer than the last commit

	accepted map[archive.ID]uint64 // like memory.Ends, if an operator has accepted that it is behind
}

// identityFile is in the spool folder, and has the [folder.Identity] of that folder.
const identityFile = "identity.v1"

// findOrigin inspects the data folder, before the first commit.
func (r *Recorder) findOrigin(marks Marks) (o origin) {
	_, err := os.Stat(r.spool.dir)
	o.isNew = err != nil
	o.Marks, o.isMarked = marks, o.isNew && (marks.Backup != "" || marks.IsHeld && r.isExact())
	stored, _ := os.ReadFile(filepath.Join(r.spool.dir, identityFile)) // Release 971087c0 writes none.
	actual := folder.Identity(r.spool.dir)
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
	backup := cmp.Or(o.Backup, m.Choice.Backup)
	fresh := archive.Memory{Origin: child.First, Floor: m.Floor, Holes: m.Holes, Clock: m.Clock}
	fresh.Clock.IsGuess = true // A backup may be old.
	switch {
	case o.accepted != nil:
		fresh.Choice.Ends = o.accepted
		m = memory{Memory: fresh}
	case m.Ends != nil:
		fresh.Choice.Ends = m.Ends
		m = memory{Memory: fresh}
	case o.isMarked:
		fresh.Choice.At = o.At
		m = memory{Memory: fresh}
	case role == Mirror && o.isNew: // The gateway that wrote the snapshot may have another archive.
		fresh.Choice, fresh.Others, fresh.Clock = m.Choice, m.Others, archive.Clock{}
		m = memory{Memory: fresh}
	case role != Mirror && o.isCopy: // All mirrors of a cluster have the same transactions.
		m.Copy = child.ID
	}
	m.Timeline, m.Choice.Backup = child.ID, backup
	return m
}
