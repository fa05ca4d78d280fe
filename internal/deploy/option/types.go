// This file defines the types of the values of options.

package option

import (
	"fmt"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// A Type parses the value of an option. If the text is invalid, it returns a text that says what is wanted.
type Type[T any] func(given string) (value T, want string)

// Check returns "" for a valid value, and otherwise a text that says what is wanted.
func (t Type[T]) Check(given string) (want string) {
	_, want = t(given)
	return want
}

func text(given string) (string, string) { return given, "" }

func boolean(given string) (bool, string) {
	b, err := strconv.ParseBool(given)
	if err != nil {
		return false, "true, false"
	}
	return b, ""
}

// Octal matches the numbers that have another value than they seem to have, because a leading 0 makes them octal: 010, but not 07.
var Octal = regexp.MustCompile(`^\+?0[0_]*[1-7]_*\d`)

// number returns the type of the integers from 1 to most. unit is what they count, or empty.
func number[T int | int64 | uint64](most T, unit string) Type[T] {
	return func(given string) (T, string) {
		if Octal.MatchString(given) {
			return 0, "a number without a leading 0"
		}
		if n, err := strconv.ParseUint(strings.TrimPrefix(given, "+"), 0, 64); err == nil && n >= 1 && n <= uint64(most) {
			return T(n), ""
		}
		if unit != "" {
			return 0, fmt.Sprintf("a number of %s without a unit, 1 to %d", unit, most)
		}
		return 0, fmt.Sprintf("1 to %d", most)
	}
}

// duration returns the type of the durations of at least least, such as example.
func duration(least time.Duration, example string) Type[time.Duration] {
	return func(given string) (time.Duration, string) {
		if d, err := time.ParseDuration(given); err == nil && d >= least {
			return d, ""
		}
		return 0, "a time like " + example
	}
}

// word returns the type of the given words, in upper or lower case. The empty text stands for the first one.
func word(words ...string) Type[string] {
	return func(given string) (string, string) {
		for _, w := range words {
			if given == "" || strings.EqualFold(w, given) {
				return w, ""
			}
		}
		return "", strings.TrimPrefix(strings.Join(words, ", "), ", ")
	}
}

// address returns the type of the URLs of HTTP servers, such as example.
func address(example string) Type[string] {
	return func(given string) (string, string) {
		if u, err := url.Parse(given); err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != "" {
			return given, ""
		}
		return "", "a URL like " + example
	}
}

// alias returns the type t with further words, each of which stands for a value.
func alias(t Type[string], words map[string]string) Type[string] {
	return func(given string) (string, string) {
		if value, ok := words[strings.ToLower(given)]; ok {
			return value, ""
		}
		return t(given)
	}
}

// optional returns the type t with the empty text for the zero value.
func optional[T any](t Type[T]) Type[T] {
	return func(given string) (zero T, want string) {
		if given == "" {
			return zero, ""
		}
		return t(given)
	}
}
