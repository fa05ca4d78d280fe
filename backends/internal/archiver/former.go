// This file keeps a mirror from forgetting its archive when a snapshot replaces its data folder.
//
// The memory in a snapshot is that of another gateway, so the new folder begins without one. Suppose
// that the archive is deleted just before. The new folder would write a base, and nobody would
// learn that the last week is gone. So the next writer first makes the comparison that the former
// folder would have made after a restart.

package archiver

import "github.com/stateful-entities/sfc/internal/data/archive"

// A formerFolder is what a closed data folder would know at its next start.
type formerFolder struct {
	archive.View // without a clock
	memory       archive.Memory
}

// leaveMemory passes the memory of a mirror's folder to the next writer. The memory of an earlier
// folder stays until it has been compared. The caller must hold r.mu.
func (r *Recorder) leaveMemory() {
	if r.a == nil || r.role != Mirror || r.db.Context().Err() != nil {
		return
	}
	lineage, m, err := recall(r.db, r.stamp.Point)
	if err != nil || lineage.ID() == 0 {
		return
	}
	child := archive.Branch{First: r.stamp.Position + 1, Began: archive.Now(), After: r.stamp.Time}
	r.a.former.CompareAndSwap(nil, &formerFolder{
		View:   archive.View{Lineage: lineage.Fork(child), Shipped: max(r.stamp.Shipped, r.shipped.Load())},
		memory: r.origin.memoryAfter(m, child, r.role).Memory,
	})
}

// compareFormer raises the losses that only a former folder can show.
func (u *upload) compareFormer() error {
	former := u.former.Load()
	if former == nil {
		return nil
	}
	c, losses, err := u.listFormer(*former)
	if len(losses) > 0 { // The listing may have overlapped with the pruning of another writer.
		c, losses, err = u.listFormer(*former)
	}
	if err == nil {
		err = u.raise(c, losses...)
	}
	if err == nil {
		u.former.CompareAndSwap(former, nil)
	}
	return err
}

func (u *upload) listFormer(f formerFolder) (*archive.Catalog, []archive.Finding, error) {
	header := u.header
	header.Lineage = f.Lineage
	c, err := archive.Load(u.ctx, u.Store, header)
	if err != nil {
		return nil, nil, err
	}
	f.Clock.Read = archive.Now()
	_, losses := c.Compare(f.View, f.memory)
	return c, losses, nil
}
