// This file stores findings, the differences that servers cannot explain. They are stored in the
// archive itself, so that they survive restarts and failovers, and so that an operator can accept
// them without a running server.

package archive

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"regexp"
	"slices"
)

// A Finding is a difference between a data folder and its archive that a server cannot explain. A
// finding is open if it has been raised but not accepted. While any finding is open, no writer
// deletes anything.
type Finding struct {
	ID   ID // the same whenever the same difference is found
	Text string
}

// NewFinding returns a finding with the given text. Its ID is a hash of facts, and does not depend
// on the text.
func NewFinding(text string, facts ...any) Finding {
	sum := sha256.Sum256(fmt.Appendln(nil, facts...))
	return Finding{ID(max(1, binary.BigEndian.Uint64(sum[:]))), text}
}

func (f Finding) Error() string { return f.Text }

// plainWord matches the arguments that need no quotes in any shell.
var plainWord = regexp.MustCompile(`^[\w./][\w./:-]*$`)

// AcceptCommand returns the command that accepts the finding in the archive at a location.
func (f Finding) AcceptCommand(location string) string {
	if !plainWord.MatchString(location) {
		location = "ARCHIVE"
	}
	return fmt.Sprintf("sfc archive --accept %v %s", f.ID, location)
}

// Has reports whether the archive has an object of the given kind, such as Raised, for the finding
// id.
func (c *Catalog) Has(kind Kind, id ID) bool { return c.findings[Object{Timeline: id, Kind: kind}] }

// Knows reports whether a finding has been raised or accepted.
func (c *Catalog) Knows(f Finding) bool { return c.Has(Raised, f.ID) || c.Has(Accepted, f.ID) }

// Add stores a finding as an object of the given kind.
func (c *Catalog) Add(ctx context.Context, kind Kind, f Finding) error {
	o := Object{Timeline: f.ID, Kind: kind}
	if err := Write(ctx, c.store, o, []byte(f.Text)); err != nil {
		return err
	}
	c.findings[o] = true
	return nil
}

// OpenFindings returns the findings that are raised and not accepted.
func (c *Catalog) OpenFindings() (open []ID) {
	for o := range c.findings {
		if o.Kind == Raised && !c.Has(Accepted, o.Timeline) {
			open = append(open, o.Timeline)
		}
	}
	slices.Sort(open)
	return open
}

// Finding reads a finding that a server has stored. If the finding's object is damaged, the text of
// the result says so.
func (c *Catalog) Finding(ctx context.Context, id ID) (Finding, error) {
	for _, kind := range []Kind{Raised, Refused} {
		if !c.Has(kind, id) {
			continue
		}
		text, err := read(ctx, c.store, Object{Timeline: id, Kind: kind})
		if isFault(err) {
			return Finding{id, err.Error()}, nil
		}
		return Finding{id, string(text)}, err
	}
	return Finding{}, fmt.Errorf("it has no finding %v: copy the command from the server's log", id)
}

// IsAccepted asks a store, without listing it, whether a finding is accepted.
func IsAccepted(ctx context.Context, s Store, id ID) bool {
	_, err := read(ctx, s, Object{Timeline: id, Kind: Accepted})
	return err == nil
}

// ReadBack reads the parts of a base. The error is a [Finding] if one is missing or damaged.
func ReadBack(ctx context.Context, s Store, parts []Object) error {
	err := readTwice(ctx, s, parts)
	if isFault(err) {
		return damagedBase(parts[len(parts)-1], err)
	}
	return err
}

// readTwice reads objects, and reads an object a second time if it seems missing or damaged. A
// proxy may wrongly report once that an object does not exist.
func readTwice(ctx context.Context, s Store, objects []Object) error {
	return readEach(ctx, s, objects, func(o Object, _ []byte, err error) error {
		if isFault(err) {
			_, err = read(ctx, s, o)
		}
		return err
	})
}

func damagedBase(b Object, cause error) Finding {
	return NewFinding(fmt.Sprintf("the base of %v cannot be restored: %v", b.To, cause), "damaged", b.Name())
}

// markDamaged marks the bases for which [ReadBack] has returned a finding at some earlier time.
func (c *Catalog) markDamaged() {
	for _, t := range c.Timelines {
		for i, o := range t.objects {
			t.objects[i].isDamaged = o.Kind == Base && c.Knows(damagedBase(o, nil))
		}
	}
}
