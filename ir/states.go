// This file checks whether a program can read the states that earlier versions of it have stored.

package ir

import (
	"fmt"
	"slices"
	"strings"
)

// CheckStates returns an error unless the last program in versions can correctly read the states that the others have
// stored. versions contains versions of the same program in ascending order. entities names the entity types that have
// stored states.
//
// holds reports whether a state that versions[i] has stored may have a value of the type with the given text in an interface. If holds is nil, any state may.
func CheckStates(versions []*Program, entities []string, holds func(i int, text string) bool) error {
	now := versions[len(versions)-1]
	faults := misreadStored(versions, entities)
	var outlines []string // for the newest version that is refused
	for i, old := range versions[:len(versions)-1] {
		var refused []Change
		for _, c := range diff(old, now, false) {
			if c.Clients || !c.Compatible && c.Stored != "" && holds != nil && !holds(i, c.Stored) {
				continue
			}
			if wasAccepted(c, old, versions[len(versions)-2]) {
				continue
			}
			place, _, _ := strings.Cut(c.Where, ", ")
			e := slices.IndexFunc(old.Entities, func(e *Entity) bool { return entityPlace(e.Name) == place })
			if !c.Compatible && (e >= 0 && slices.Contains(entities, old.Entities[e].Name) || e < 0 && len(entities) > 0) {
				faults, refused = append(faults, c.String()), append(refused, c)
			}
		}
		if len(refused) > 0 {
			outlines = Outlines(refused)
		}
	}
	if len(faults) == 0 {
		return nil
	}
	slices.Sort(faults)
	advice := ""
	if len(outlines) > 0 {
		advice = ", for example by completing this migration:\n" + strings.Join(outlines, "\n")
	}
	return fmt.Errorf("version %d of program %q cannot read the states in it: %s: nothing was changed: start a version that can, or edit this one%s",
		now.Version, now.ID, strings.Join(slices.Compact(faults), "; "), advice)
}

// wasAccepted reports whether c drops a field from the key type of a map in old, and the version
// previous had already dropped that field. Releases up to 971087c0 accepted such upgrades, so the
// data that they left must still open.
func wasAccepted(c Change, old, previous *Program) bool {
	isSame := func(earlier Change) bool { return earlier.Where == c.Where && !earlier.Compatible }
	return c.What == droppedFromKey && slices.ContainsFunc(diff(old, previous, false), isSame)
}

// misreadStored is like misread, but leaves out the versions in whose form an entity type has no states.
func misreadStored(versions []*Program, entities []string) (faults []string) {
	var rest []string
	for _, name := range entities {
		stored := slices.DeleteFunc(slices.Clone(versions), func(p *Program) bool { return p.Entity(name) != nil && p.Entity(name).Unstored })
		if len(stored) == len(versions) || len(stored) == 0 {
			rest = append(rest, name)
		} else {
			faults = append(faults, misread(stored, []string{name})...)
		}
	}
	return append(faults, misread(versions, rest)...)
}

// StatesDiffer reports whether two programs differ in anything that affects stored states.
func StatesDiffer(a, b *Program) bool {
	more := func(c Change) bool { return !c.Clients }
	return slices.ContainsFunc(diff(a, b, false), more) || slices.ContainsFunc(diff(b, a, false), more)
}

// misread returns a message for each field that would get wrong values, or lose its values, when the last version reads a
// state that an earlier version has stored.
//
// A state keeps the form of the version that stored it until its entity is written again. So the last version may have to
// read states of any version. The result must be the same as if every version in between had read and written the state.
// For example, version 1 has a field a, version 2 drops it, and version 3 adds a new field a. Version 3 would then find
// the old values in a state of version 1.
func misread(programs []*Program, entities []string) (faults []string) {
	last := len(programs) - 1
	now := programs[last]
	steps := make([]map[FieldRef][]FieldRef, len(programs)) // steps[i]: the fields that version i reads from states of version i-1
	for i := 1; i <= last; i++ {
		steps[i] = Carried(programs[i-1], programs[i], entities)
	}
	for k, old := range programs[:last] {
		for from, reads := range Carried(old, now, entities) {
			means, reached := []FieldRef{from}, true
			for _, step := range steps[k+1:] {
				means, reached = follow(step, means, reached)
			}
			if !reached || hiddenName(old, NamedType(from.Type)) != "" || fieldOf(old.Type(from.Type).Struct, from.Field).Abandoned == AbandonedEmpty {
				continue
			}
			for _, f := range reads {
				if !slices.Contains(means, f) && (len(means) > 0 || fieldOf(now.Type(f.Type).Struct, f.Field).Was != from.Field) {
					faults = append(faults, fmt.Sprintf("type %s, field %s: it would take the values of another field %s, of version %d, which were dropped since or are called otherwise: "+
						"give it another name, or, if it is to take them, say //sfc:was %s above it", SourceName(now, f.Type), f.Field, from.Field, old.Version, from.Field))
				}
			}
			for _, f := range means {
				if len(reads) == 0 {
					faults = append(faults, fmt.Sprintf("type %s, field %s: it was called %s in version %d, whose states may be left: keep its name, and //sfc:was %s",
						SourceName(now, f.Type), f.Field, from.Field, old.Version, from.Field))
				}
			}
		}
	}
	return faults
}

// follow returns the fields of the next version that read the values of the given fields. step is the result of [Carried]
// for the two versions. The bool reports whether the values of all fields could be followed up to the next version. It is
// false if reached, the result for the versions before, is false. It is also false if a struct around one of the fields
// has been dropped, which is reported separately.
func follow(step map[FieldRef][]FieldRef, fields []FieldRef, reached bool) ([]FieldRef, bool) {
	var next []FieldRef
	for _, f := range fields {
		carried, known := step[f]
		next, reached = append(next, carried...), reached && known
	}
	return next, reached
}

// The values of FieldDef.Abandoned.
const (
	AbandonedEmpty = "empty" // no state had a value in the field
	AbandonedLost  = "lost"  // the operator has accepted the loss of its values
)
