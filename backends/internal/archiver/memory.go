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

// A memory is what a data folder remembers of its archive. It is stored under keyMemory, and passes
// through the replicated log, so that a new leader has it too.
type memory struct {
	archive.Memory
	Timeline archive.ID `json:"timeline"` // the timeline that has written the memory
	// Copy is a timeline that began in a copy of the data folder, until a finding has reported it.
	Copy     archive.ID   `json:"copy,omitempty"`
	Base     uint64       `json:"base,omitempty"`     // position of the base that was last read back
	BaseRead archive.Time `json:"baseRead,omitempty"` // when that base was read back

	// Ends is set only between a restore from the archive and the next commit. It has the last
	// position of each timeline at the time of the restore. The restore explains why the folder lacks
	// the commits up to these positions, but it does not explain later commits.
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

// Marks describes the marker files that a restore leaves in a data folder. The files remain after a
// server has started on the folder.
type Marks struct {
	Backup string // the checksum of a backup file, or ""
	// IsHeld says that the processes are held. Release 971087c0 leaves no other mark when it restores
	// an archive.
	IsHeld bool
	At     archive.Time // the time of the restore
}

// An origin says what has happened to a data folder since its last commit.
type origin struct {
	isNew  bool // the folder has no spool: it is new, or comes from a backup or a snapshot
	isCopy bool // its files were copied
	Marks
	isMarked bool // the marks are newer than the last commit

	// accepted is like memory.Ends. It is set if an operator has accepted that the folder is behind
	// the archive.
	accepted map[archive.ID]uint64
}

// identityFile is the name of a file in the spool folder, which contains the [folder.Identity] of
// the spool folder.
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
	// A failure is tolerable. Without the file, a copy of the data folder is still detected, but only
	// once the copy and the original have different commits.
	_ = os.WriteFile(filepath.Join(spool, identityFile), []byte(folder.Identity(spool)), 0o600)
}

// memoryAfter returns the memory with which the timeline child begins. m is the memory of its
// parent timeline.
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
	// A copy of a mirror is harmless, because all mirrors of a cluster apply the same transactions.
	case role != Mirror && o.isCopy:
		m.Copy = child.ID
	}
	m.Timeline, m.Choice.Backup = child.ID, backup
	return m
}
