// This file reads dates and times.

package bulk

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"time"
)

// timeForm matches a time. The groups are the date, the time of day, AM or PM, and the offset.
var timeForm = regexp.MustCompile(`(?i)^(\d{1,4}[-./]\d\d?[-./]\d{1,4}|(?:\d\d?[- ][a-z]+[- ]|[a-z]+ \d\d?,? )\d{4})(?:(?:T|,? +)(\d\d?:\d\d(?::\d\d(?:[.,]\d{1,9})?)?)[ \x{202f}]*([AP]M)? *(Z|UTC|[-+]\d\d(?::?\d\d)?)?)?$`)

var fullYear = regexp.MustCompile(`\d{4}`)

var dashes = strings.NewReplacer(".", "-", "/", "-", " ", "-", ",", "")

// dateReadings returns a date as 2006-01-02 for each order of day and month in which text is one.
func dateReadings(text string) readings {
	r := readings{}
	for order, layout := range map[string]string{"dmy": "2-1-2006", "mdy": "1-2-2006"} {
		for _, layout := range []string{"2006-1-2", layout, "2-Jan-2006", "2-January-2006", "Jan-2-2006", "January-2-2006"} {
			if t, err := time.Parse(layout, dashes.Replace(text)); err == nil {
				r[order] = t.Format(time.DateOnly)
				break
			}
		}
	}
	return r
}

// time returns the JSON for a time.
func (n *notation) time(text string) (json.RawMessage, error) {
	wrong := fmt.Errorf("want a time such as 2006-01-02T15:04:05Z, with all digits of the year and the month as a number or in English, got %.100q", text)
	m := timeForm.FindStringSubmatch(strings.ToUpper(text))
	if m == nil {
		return nil, wrong
	}
	r := dateReadings(m[1])
	if len(r) == 0 && strings.ToLower(m[1]) == m[1] && fullYear.MatchString(m[1]) {
		return nil, fmt.Errorf("the calendar has no day %q", m[1])
	}
	date, certain := n.orders.choose(r, n.Dates)
	if !certain {
		return nil, fmt.Errorf("%q is on %s with --dates=dmy and on %s with --dates=mdy: give one of them", text, r["dmy"], r["mdy"])
	}
	clock, layout := cmp.Or(m[2], "0:00"), "2006-01-02 15:04:05"
	if strings.Count(clock, ":") == 1 {
		clock += ":00"
	}
	if m[3] != "" {
		layout = "2006-01-02 3:04:05PM"
	}
	offset := strings.NewReplacer("UTC", "Z", ":", "").Replace(m[4])
	if len(offset) == len("+01") {
		offset += "00"
	}
	t, err := time.Parse(layout+"Z0700", date+" "+clock+m[3]+cmp.Or(offset, "Z"))
	switch {
	case err != nil:
		return nil, wrong
	case offset != "":
		return json.Marshal(t)
	case n.Zone == nil:
		return nil, fmt.Errorf("%q has no time zone: give one, as in --zone=UTC or --zone=Europe/Amsterdam", text)
	}
	if t, ok := inZone(t, n.Zone); ok {
		return json.Marshal(t)
	}
	return nil, fmt.Errorf("the clocks of %s skip or repeat %q: add the offset, as in +01:00", n.Zone, text)
}

// inZone returns the time at which the clocks of a zone show what those of UTC show at wall. It returns false if there is not exactly one.
func inZone(wall time.Time, zone *time.Location) (found time.Time, ok bool) {
	for _, around := range []time.Duration{-24 * time.Hour, 0, 24 * time.Hour} {
		_, offset := wall.Add(around).In(zone).Zone()
		t := wall.Add(-time.Duration(offset) * time.Second).In(zone)
		if _, actual := t.Zone(); actual != offset {
			continue
		}
		if ok && !t.Equal(found) {
			return found, false
		}
		if found, ok = t, true; offset%60 != 0 { // JSON has no seconds in offsets
			found = t.UTC()
		}
	}
	return found, ok
}
