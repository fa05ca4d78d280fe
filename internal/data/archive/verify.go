// This file finds the missing and the damaged objects of an archive.

package archive

import (
	"cmp"
	"context"
	"errors"
	"slices"
)

// A suspect is a listed object that has turned out to be missing or damaged.
type suspect struct {
	Object
	owner *Timeline // in the catalog that has listed the object
	fault error
}

// Verify reads all objects, and passes the size of each object of c to done. It returns the faults
// that it has found.
//
// A server may meanwhile delete expired objects, and write a base that replaces them. So after a
// fault, Verify lists the store again, and also reads the new objects.
func (c *Catalog) Verify(ctx context.Context, done func(size int64)) (faults []error, _ error) {
	var suspects []suspect
	var isListed map[Object]bool // can be large, so it is built only after a fault
	for {
		found, err := c.readNew(ctx, isListed, done)
		if err != nil {
			return nil, err
		}
		suspects = append(suspects, found...)
		if len(suspects) > 0 {
			isListed = c.objectSet()
		}
		if len(found) == 0 {
			break
		}
		c, err = Load(ctx, c.store)
		if err != nil {
			return nil, err
		}
		done = func(int64) {} // the caller's total does not include the new objects
	}
	problems := c.lacks()
	for _, s := range suspects {
		if isListed[s.Object] || c.hasLostEnd(s) {
			problems = append(problems, s.fault)
		}
	}
	seen := map[Fault]bool{}
	for _, err := range problems {
		f, isFault := errors.AsType[*Fault](err) // a gap that the writer has declared is not a fault
		if isFault && !seen[*f] {
			seen[*f] = true
			faults = append(faults, f)
		}
	}
	return faults, nil
}

func (c *Catalog) objectSet() map[Object]bool {
	set := map[Object]bool{}
	for _, t := range c.Timelines {
		for _, o := range t.objects {
			set[o] = true
		}
	}
	return set
}

// readNew reads the objects that are not in isRead, and returns the faulty ones.
func (c *Catalog) readNew(ctx context.Context, isRead map[Object]bool, done func(size int64)) (found []suspect, _ error) {
	for _, t := range c.Timelines {
		unread := slices.DeleteFunc(slices.Clone(t.objects), func(o Object) bool { return isRead[o] })
		err := readEach(ctx, c.store, unread, func(o Object, _ []byte, err error) error {
			done(o.Size)
			if isFault(err) {
				found = append(found, suspect{o, t, err})
				return nil
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return found, nil
}

// hasLostEnd reports whether a history in c now ends before the object s, which an earlier listing
// had. Such a loss leaves no gap that [Catalog.lacks] could find. There are two exceptions, in
// which a server itself deletes objects at the end of a history: the parts of an unfinished base,
// and the objects of an abandoned history.
func (c *Catalog) hasLostEnd(s suspect) bool {
	var end uint64
	if t := c.byID[cmp.Or(s.owner.at(s.Last), s.owner).ID]; t != nil {
		end = t.last
	}
	isOld := Now().Sub(s.To) > s.owner.Header.Retention
	isOvertaken := slices.ContainsFunc(c.Timelines, func(t *Timeline) bool { return t.latest > s.To })
	mayBeAbandoned := isOld && isOvertaken
	return s.Last > end && s.Kind != Part && !mayBeAbandoned
}

// lacks returns the faults and gaps that the listing alone shows. Some of the errors are nil.
func (c *Catalog) lacks() (found []error) {
	for _, t := range c.Heads(Latest) {
		spans, err := t.Spans()
		found = append(found, err)
		for _, s := range spans {
			found = append(found, s.Next)
			for _, b := range s.bases {
				found = append(found, b.fault)
			}
		}
	}
	for _, t := range c.Timelines {
		found = slices.Concat(found, []error{t.fault}, t.lostErasures(0))
	}
	return found
}
