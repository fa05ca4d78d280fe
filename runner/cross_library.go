// This file copies the times and errors of the standard library between the program and outside
// functions.

package runner

import (
	"reflect"
	"time"
)

// storableTime returns the same instant with the same offset, in a location that can be encoded.
// That is normally the program's location with the same name. It is a fixed zone if the program has
// no such location, or if the program's location gives a different offset.
func storableTime(at time.Time) time.Time {
	moved := at.In(storableLocation(at.Location()))
	name, offset := at.Zone()
	if _, there := moved.Zone(); there == offset && isLoaded(moved.Location()) {
		return moved
	}
	if hasOneOffset(at) {
		return at
	}
	return at.In(fixedZone(name, offset))
}

// storableLocation returns the program's location with the name of loc. It returns loc itself if
// there is none, or if loc is a fixed zone: time.FixedZone("CET", 3600) has no summer time, unlike
// the location of that name.
func storableLocation(loc *time.Location) *time.Location {
	at := time.Unix(0, 0).In(loc)
	if name, _ := at.Zone(); name == loc.String() && hasOneOffset(at) {
		return loc
	}
	ours, err := loadLocation(loc.String())
	if err != nil || ours == time.UTC { // "Local" is UTC in the program, but need not be outside
		return loc
	}
	return ours
}

// hasOneOffset reports whether the offset of the time's location never changes.
func hasOneOffset(at time.Time) bool {
	start, end := at.ZoneBounds()
	return start.IsZero() && end.IsZero()
}

// libraryError returns a copy of err if its type is in hostErrors. The program and outside
// functions have those types in common. It returns nil for other errors, and for an incoming error
// that cannot be encoded, for example because it refers to a type that the program does not have.
func (c *copier) libraryError(err error) error {
	v := reflect.ValueOf(err)
	if hostErrorNames[v.Type()] == "" {
		return nil
	}
	if v.Kind() == reflect.Pointer && !v.IsNil() {
		twin := snapshotOf(v)
		for f, field := range twin.Elem().Fields() {
			if f.Type == errorType {
				c.copy(settable(field), settable(field))
			}
		}
		err = twin.Interface().(error)
	}
	if c.out {
		return err
	}
	if _, fail := c.program.encodeWithConstants(true, func(e *Enc) { e.Any(err) }); fail != nil {
		return nil
	}
	return err
}
