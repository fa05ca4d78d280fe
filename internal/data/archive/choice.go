// This file records which histories an operator has given up, and finds the history that remains.

package archive

import (
	"errors"
	"fmt"
	"maps"
	"slices"
)

// A Choice records that an operator has chosen one history, either by a restore or by accepting a
// data folder that is behind its archive. The choice abandons the other histories as far as they
// went at that moment. If such a history gets further commits later, the choice does not explain
// them.
type Choice struct {
	// Ends has the last position of each timeline at the moment of the choice.
	Ends map[ID]uint64 `json:"ends,omitempty"`
	// At is the moment of the choice. It is set if the archive was not listed at that moment, for
	// example when a backup file was restored.
	At Time `json:"at,omitempty"`
	// IsGuess says that the choice was not recorded, because release 971087c0 wrote the folder. At is
	// then only the time at which the folder was last copied.
	IsGuess bool `json:"isGuess,omitempty"`
	// Backup is the checksum of the last backup file that was restored, in this choice or in an
	// earlier one.
	Backup string `json:"backup,omitempty"`
}

// abandons reports whether the choice has given up all of the history of t.
//
// The restore of a backup file does not abandon a history that has begun from the same file. Such a
// restore may be an accident: if the option restore is left in place, it loads the old file again
// on each new volume.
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

// PlanUnattended returns the plan for the latest state, or an error if an operator would have to
// choose a history. If there are several histories, it takes the one whose [Choice] has abandoned
// all others.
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
