// This file records which histories an operator has given up, and finds the one that is left.

package archive

import (
	"errors"
	"fmt"
	"maps"
	"slices"
)

// A Choice is a restore, or the acceptance of a folder that is behind its archive. It abandons the
// other histories as far as they went at that moment, and explains none of their later commits.
type Choice struct {
	// Ends has the last position of each timeline at that moment.
	Ends map[ID]uint64 `json:"ends,omitempty"`
	// At is the moment, if the archive was not listed then, as at the restore of a backup file.
	At Time `json:"at,omitempty"`
	// IsGuess says that At is only when a folder of release 971087c0 was last copied.
	IsGuess bool `json:"isGuess,omitempty"`
	// Backup is the checksum of the last backup file that was restored, in this choice or before.
	Backup string `json:"backup,omitempty"`
}

// abandons reports whether the choice has given up all of the history of t.
//
// A backup file abandons no history that has begun from the same file. The option restore may have
// been left in place, and then loads the old file on each new volume.
func (c Choice) abandons(t *Timeline) bool {
	hasSameFile := c.Backup != "" && t.Header.Choice.Backup == c.Backup
	return t.last <= c.Ends[t.ID] || c.At != 0 && t.latest <= c.At && !hasSameFile
}

// Ends returns the last position of each timeline.
func (c *Catalog) Ends() map[ID]uint64 {
	ends := map[ID]uint64{}
	for _, t := range c.Timelines {
		ends[t.ID] = t.last
	}
	return ends
}

// PlanUnattended returns the plan for the latest state, unless an operator would have to choose. Of
// several histories, it takes one whose choice has abandoned all others.
func (c *Catalog) PlanUnattended() (*Plan, error) {
	heads, chosen := c.Heads(Latest), ID(0)
	for _, t := range heads {
		competes := func(u *Timeline) bool { return u != t && !t.Header.Choice.abandons(u) }
		if !t.Header.Choice.IsGuess && !slices.ContainsFunc(heads, competes) {
			chosen = t.ID
		}
	}
	p, err := c.Plan(Latest, chosen)
	if errors.Is(err, ErrEmpty) {
		return nil, errors.New("it has timelines, but none of their commits")
	}
	if err != nil {
		return nil, err
	}
	for _, t := range c.Timelines {
		continues := maps.Collect(t.ancestry())[p.Timeline] >= p.Timeline.last
		abandons := !t.Header.Choice.IsGuess && t.Header.Choice.abandons(p.Timeline)
		if t.last == 0 && abandons && !continues {
			return nil, fmt.Errorf("timeline %v has abandoned the latest history, but none of its commits is archived", t.ID)
		}
	}
	return p, nil
}
