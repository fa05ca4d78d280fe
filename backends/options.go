// This file validates the options of targets.

package backends

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/internal/deploy/option"
)

// Values describes the options of a target: which values each of them takes.
type Values map[string]Value

// A Value describes the values of one option. It returns "" for a valid value, and otherwise a text that says what is
// wanted.
type Value func(given string) (want string)

// Anything accepts every value.
func Anything(string) string { return "" }

// Number accepts integers from 1 to most.
func Number(most int64) Value {
	return func(given string) string {
		if n, err := strconv.ParseInt(given, 10, 64); err == nil && n >= 1 && n <= most {
			return ""
		}
		return fmt.Sprintf("1 to %d", most)
	}
}

// Duration accepts positive durations such as example.
func Duration(example string) Value {
	return func(given string) string {
		if d, err := time.ParseDuration(given); err == nil && d > 0 {
			return ""
		}
		return "a time like " + example
	}
}

// Word accepts the given words.
func Word(words ...string) Value {
	return func(given string) string {
		if slices.Contains(words, given) {
			return ""
		}
		return strings.Join(words, ", ")
	}
}

// WithKafka adds the options that all targets with Kafka have. It returns v.
func (v Values) WithKafka() Values {
	maps.Copy(v, option.Checks[Value](append(option.Set{option.BeamKafka.Option}, option.Kafka...)))
	return v
}

// Names returns the names of the options in order.
func (v Values) Names() []string { return slices.Sorted(maps.Keys(v)) }

// check returns an error if one of the given options has a value that the generated program would refuse.
func (v Values) check(target string, options map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(options)) {
		if value := v[name]; value != nil {
			if want := value(options[name]); want != "" {
				return fmt.Errorf("option %s of target %s: want %s, got %q", name, target, want, options[name])
			}
		}
	}
	return nil
}
