// This file keeps a mirror from forgetting its archive when a snapshot replaces its data folder.
//
// The memory in a snapshot belongs to another gateway, so the new folder begins without a memory.
// Suppose that the archive is deleted just before the folder is replaced. The new folder would
// write a base, and nobody would learn that last week's history is gone. So the former folder
// leaves its memory in a file. The next writer first uses that file to look for the losses that the
// former folder would have found after a restart.

package archiver

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/data/archive"
)

// formerFile is the name of a file next to a mirror's data folder. The file contains a formerFolder
// as JSON.
const formerFile = "archive-memory.v1"

// A formerFolder is what a closed data folder would know at its next start.
type formerFolder struct {
	Lineage archive.Lineage `json:"lineage"`
	Shipped uint64          `json:"shipped"`
	Memory  archive.Memory  `json:"memory"`
	// Later has the timelines of later folders that were themselves replaced before this folder's
	// memory was compared with the archive.
	Later []archive.Branch `json:"later,omitempty"`

	path string // of its formerFile
}

func (r *Recorder) formerPath() string { return filepath.Join(filepath.Dir(r.db.Dir()), formerFile) }

// noteClosed notes what a mirror's folder knows, for [Archiver.Abandon]. The caller must hold r.mu.
func (r *Recorder) noteClosed() {
	if r.a == nil || r.role != Mirror || r.db.Context().Err() != nil {
		return
	}
	lineage, m, err := recall(r.db, r.stamp.Point)
	if err != nil || lineage.ID() == 0 {
		return
	}
	child := archive.Branch{First: r.stamp.Position + 1, Began: archive.Now(), After: r.stamp.Time}
	r.a.closed.Store(&formerFolder{
		Lineage: lineage.Fork(child),
		Shipped: max(r.stamp.Shipped, r.shipped.Load()),
		Memory:  r.origin.memoryAfter(m, child, r.role).Memory,
		path:    r.formerPath(),
	})
}

// Abandon saves the memory of the data folder that a mirror has closed last. It must be called
// before the mirror removes that folder. If the saved memory of an earlier folder has not been
// compared with the archive yet, Abandon keeps the earlier memory instead.
func (a *Archiver) Abandon() {
	if a == nil {
		return
	}
	f := a.closed.Swap(nil)
	if f == nil {
		return
	}
	earlier, err := readFormer(f.path)
	switch {
	case err == nil:
		earlier.Later = append(earlier.Later, earlier.successors(f.Lineage, f.Memory.Origin)...)
		err = earlier.write()
	case errors.Is(err, fs.ErrNotExist) || errors.Is(err, errDamaged):
		err = f.write()
	}
	if err != nil {
		a.Log.Warn("the memory of the mirror's replaced folder cannot be kept, so the mirror may not notice objects that are lost by now", "error", err)
	}
}

// write replaces the file atomically.
func (f *formerFolder) write() error {
	file, err := os.OpenFile(f.path+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	if err := errors.Join(json.NewEncoder(file).Encode(f), file.Sync(), file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), f.path)
}

// successors returns the timelines that a later folder has begun. l is that folder's lineage, and
// origin is the first position that the folder has written itself. These timelines have pruned
// nothing while f was waiting for its comparison. So the comparison must not take them for another
// mirror whose pruning explains a loss.
func (f *formerFolder) successors(l archive.Lineage, origin uint64) []archive.Branch {
	return slices.DeleteFunc(slices.Clone(l.Branches), func(b archive.Branch) bool {
		// After a crash, the former folder may still be in use, so l may have its timelines.
		isFormer := f.Lineage.At(b.First) == b.ID
		return b.First < origin || isFormer
	})
}

var errDamaged = errors.New("the file is damaged")

// readFormer reads a formerFile. It returns errDamaged only if it could read the whole file and the
// content is invalid, and not for an I/O error.
func readFormer(path string) (f formerFolder, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return f, err
	}
	if json.Unmarshal(text, &f) != nil || f.Lineage.ID() == 0 {
		return formerFolder{}, errDamaged
	}
	f.path = path
	return f, nil
}

// former returns the former folder whose memory waits for its comparison, or nil if there is none.
// It removes a damaged formerFile.
func (u *upload) former() (*formerFolder, error) {
	if u.w.r.role != Mirror {
		return nil, nil
	}
	path := u.w.r.formerPath()
	f, err := readFormer(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case errors.Is(err, errDamaged):
		u.Log.Warn("the memory of the mirror's former folder is damaged, so the mirror may not notice lost objects", "file", path)
		return nil, os.Remove(path)
	case err != nil:
		return nil, fmt.Errorf("nothing is pruned until the memory of the mirror's former folder is read: make the file readable, or delete it (%w)", err)
	}
	return &f, nil
}

// compareFormer compares the archive with the memory of a former folder, if there is one. It raises
// a finding for each loss, and then deletes that memory.
func (u *upload) compareFormer() error {
	f, err := u.former()
	if f == nil {
		return err
	}
	l, err := confirmed(func() (listing, error) { return u.listFormer(f) })
	if err != nil {
		return err
	}
	if err := u.raise(l.Catalog, l.found...); err != nil {
		return err
	}
	return os.RemoveAll(f.path)
}

// listFormer lists the archive and compares it with the memory in f. The listing omits the
// timelines of the folders that have replaced f.
func (u *upload) listFormer(f *formerFolder) (listing, error) {
	m, _ := u.w.recall()
	own := slices.Concat(f.Later, f.successors(u.header.Lineage, m.Origin))
	header := u.header
	header.Lineage = f.Lineage
	c, err := archive.Load(u.ctx, storeWithout{u.Store, own}, header)
	if err != nil {
		return listing{}, err
	}
	view := archive.View{Lineage: f.Lineage, Shipped: f.Shipped, Clock: archive.Clock{Read: archive.Now()}}
	_, losses := c.Compare(view, f.Memory)
	return listing{Catalog: c, found: losses}, nil
}

// A storeWithout leaves the objects of some timelines out of its listings.
type storeWithout struct {
	archive.Store
	timelines []archive.Branch
}

func (s storeWithout) List(ctx context.Context, f func(name string, size int64)) error {
	hidden := map[string]bool{}
	for _, b := range s.timelines {
		hidden[b.ID.String()] = true
	}
	return s.Store.List(ctx, func(name string, size int64) {
		if timeline, _, _ := strings.Cut(name, "/"); !hidden[timeline] {
			f(name, size)
		}
	})
}
