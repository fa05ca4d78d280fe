// This file keeps one *time.Location for each fixed time zone: the common location of the zone. Two times are equal under ==
// only if they point to the same location, so times that are decoded must not get new ones.
//
// Generated code calls the exported functions of this file in place of those of the standard library.

package runner

import (
	"encoding"
	"encoding/json"
	"reflect"
	"runtime"
	"sync"
	"time"
	"unsafe"
	"weak"
)

// zone identifies a fixed time zone.
type zone struct {
	name   string
	offset int
}

// zones holds the locations in use: zone → weak.Pointer[time.Location]. A location can be collected once no time
// refers to it, so requests cannot fill the memory with zones.
var zones sync.Map

// fixedZone is like time.FixedZone, but returns the same location for the same name and offset.
func fixedZone(name string, offset int) *time.Location {
	z := zone{name, offset}
	for {
		if p, ok := zones.Load(z); ok {
			if loc := p.(weak.Pointer[time.Location]).Value(); loc != nil {
				return loc
			}
			zones.CompareAndDelete(z, p) // collected, but its cleanup has not run yet
		}
		loc := time.FixedZone(name, offset)
		p := weak.Make(loc)
		if _, taken := zones.LoadOrStore(z, p); !taken {
			runtime.AddCleanup(loc, func(z zone) { zones.CompareAndDelete(z, p) }, z)
			return loc
		}
	}
}

// inZone returns the same time with another *time.Location for its zone: the one that fixedZone returns. UTC remains UTC, and
// so do locations that LoadLocation returned.
func inZone(at time.Time) time.Time {
	if at.Location() == time.UTC || isLoaded(at.Location()) {
		return at
	}
	return at.In(fixedZone(at.Zone()))
}

// The local time zone of a request is UTC, whatever that of the machine is.

// Unix is like time.Unix, but returns a time in UTC.
func Unix(_ *Thread, sec, nsec int64) time.Time { return time.Unix(sec, nsec).UTC() }

// UnixMilli is like time.UnixMilli, but returns a time in UTC.
func UnixMilli(_ *Thread, msec int64) time.Time { return time.UnixMilli(msec).UTC() }

// UnixMicro is like time.UnixMicro, but returns a time in UTC.
func UnixMicro(_ *Thread, usec int64) time.Time { return time.UnixMicro(usec).UTC() }

// LocalTime replaces the method Local of time.Time.
func LocalTime(_ *Thread, at time.Time) time.Time { return at.UTC() }

// FixedZone is like time.FixedZone, but returns the same *time.Location for the same name and offset.
func FixedZone(_ *Thread, name string, offset int) *time.Location { return fixedZone(name, offset) }

// ParseTime is like time.Parse, but all results in the same zone have the same *time.Location.
func ParseTime(_ *Thread, layout, text string) (time.Time, error) {
	at, err := time.Parse(layout, text)
	return inZone(at), err
}

// ParseTimeIn is like time.ParseInLocation, but all results in the same zone have the same *time.Location.
func ParseTimeIn(_ *Thread, layout, text string, loc *time.Location) (time.Time, error) {
	at, err := time.ParseInLocation(layout, text, loc)
	return inZone(at), err
}

// Unmarshal calls json.Unmarshal and then [InZones], so that decoded times in the same zone have the same *time.Location.
func Unmarshal(t *Thread, text []byte, into any) error {
	err := json.Unmarshal(text, into)
	InZones(t, into)
	return t.jsonErrorInSourceNames(err)
}

// UnmarshalJSON calls into.UnmarshalJSON, and then [InZones] for the result.
func UnmarshalJSON(t *Thread, into json.Unmarshaler, text []byte) error {
	err := into.UnmarshalJSON(text)
	InZones(t, into)
	return err
}

// UnmarshalText calls into.UnmarshalText, and then [InZones] for the result.
func UnmarshalText(t *Thread, into encoding.TextUnmarshaler, text []byte) error {
	err := into.UnmarshalText(text)
	InZones(t, into)
	return err
}

// UnmarshalBinary calls into.UnmarshalBinary, and then [InZones] for the result.
func UnmarshalBinary(t *Thread, into encoding.BinaryUnmarshaler, data []byte) error {
	err := into.UnmarshalBinary(data)
	InZones(t, into)
	return err
}

// InZones changes the locations of all times in the value that into points to. Afterwards, times in the same zone have the
// same *time.Location. InZones is for values that the standard library has decoded. It visits the parts that encoding/json
// can set: exported fields, elements, entries and the targets of pointers. It charges t unless t is nil.
func InZones(t *Thread, into any) {
	switch p := into.(type) {
	case nil:
	case *time.Time:
		if p != nil {
			*p = inZone(*p)
		}
	default:
		w := zoneWalk{t: t, seen: map[target]bool{}}
		w.value(reflect.ValueOf(into))
	}
}

// zoneWalk visits the times in a value.
type zoneWalk struct {
	t     *Thread         // charged for the walk; may be nil
	seen  map[target]bool // pointers that were followed
	moved int             // number of times that got another location
}

// target is a pointer with its type.
type target struct {
	at unsafe.Pointer
	of reflect.Type
}

var timeType = reflect.TypeFor[time.Time]()

func (w *zoneWalk) value(v reflect.Value) {
	if !mayHoldTime(v.Type()) {
		return
	}
	if w.t != nil {
		w.t.Spend(1)
	}
	switch v.Kind() {
	case reflect.Struct:
		if v.Type() == timeType {
			w.time(v)
			return
		}
		for i := range v.NumField() {
			if written(v.Type().Field(i)) {
				w.value(v.Field(i))
			}
		}
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			w.value(v.Index(i))
		}
	case reflect.Map:
		w.entries(v)
	case reflect.Interface:
		if v.Elem().Kind() == reflect.Pointer { // other values in interfaces were made by package json and hold no times
			w.value(v.Elem())
		}
	case reflect.Pointer:
		if to := (target{v.UnsafePointer(), v.Type()}); !v.IsNil() && !w.seen[to] {
			w.seen[to] = true
			w.value(v.Elem())
		}
	}
}

func (w *zoneWalk) time(v reflect.Value) {
	if !v.CanSet() { // an unexported field: package json does not write it
		return
	}
	at := v.Addr().Interface().(*time.Time)
	if moved := inZone(*at); moved != *at {
		*at = moved
		w.moved++
	}
}

// entries changes the times in a map. Since map entries cannot be changed in place, it changes copies of them. If two keys
// become equal, the entry with the greater value remains, so that the result does not depend on the order of the map.
func (w *zoneWalk) entries(m reflect.Value) {
	if !m.CanInterface() {
		return
	}
	type entry struct {
		old, key, value reflect.Value
		moved           bool // key differs from old
	}
	var entries []entry
	for it := m.MapRange(); it.Next(); {
		e := entry{old: it.Key(), key: reflect.New(m.Type().Key()).Elem(), value: reflect.New(m.Type().Elem()).Elem()}
		e.key.Set(e.old)
		e.value.Set(it.Value())
		before := w.moved
		w.value(e.key)
		e.moved = w.moved != before
		w.value(e.value)
		if w.moved != before {
			entries = append(entries, e)
		}
	}
	for _, e := range entries {
		if e.moved {
			m.SetMapIndex(e.old, reflect.Value{})
			if there := m.MapIndex(e.key); there.IsValid() && (comparison{}).of(there, e.value) > 0 {
				continue
			}
		}
		m.SetMapIndex(e.key, e.value)
	}
}

// timed caches mayHoldTime: reflect.Type → bool.
var timed sync.Map

// mayHoldTime reports whether package json may write a time into a value of a type.
func mayHoldTime(ty reflect.Type) bool {
	if known, ok := timed.Load(ty); ok {
		return known.(bool)
	}
	holds := holdsTime(ty, map[reflect.Type]bool{})
	timed.Store(ty, holds)
	return holds
}

// written reports whether package json may write into a field.
func written(f reflect.StructField) bool { return f.IsExported() || f.Anonymous }

func holdsTime(ty reflect.Type, seen map[reflect.Type]bool) bool {
	if seen[ty] {
		return false
	}
	seen[ty] = true
	switch ty.Kind() {
	case reflect.Interface:
		return true
	case reflect.Pointer, reflect.Slice, reflect.Array:
		return holdsTime(ty.Elem(), seen)
	case reflect.Map:
		return holdsTime(ty.Key(), seen) || ty.Elem().Kind() != reflect.Interface && holdsTime(ty.Elem(), seen)
	case reflect.Struct:
		for i := range ty.NumField() {
			if f := ty.Field(i); written(f) && holdsTime(f.Type, seen) {
				return true
			}
		}
	}
	return ty == timeType
}
