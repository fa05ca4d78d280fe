// This file defines how entities are divided into groups.

// Package group divides entities into groups by their keys. The transform of the target beam runs a request within one group, and its
// sharded service keeps a group in one shard.
package group

import (
	"errors"
	"flag"
	"fmt"
	"strings"

	"github.com/stateful-entities/sfc/internal/deploy/option"
)

// A Rule assigns entities to groups. With the zero Rule, each entity is its own group. Its JSON form is stored.
type Rule struct {
	Separator string `json:"separator,omitempty"` // a key belongs to the group that its part before the first separator names
	All       bool   `json:"all,omitempty"`       // all entities are in one group
}

// Of returns the name of a key's group. With the zero Rule this is the key, although entities of different types are then in different groups.
func (r Rule) Of(key string) string {
	if r.All {
		return ""
	}
	if r.Separator != "" {
		key, _, _ = strings.Cut(key, r.Separator)
	}
	return key
}

// String returns the flag that selects the rule.
func (r Rule) String() string {
	switch {
	case r.All:
		return "--group=all"
	case r.Separator != "":
		return fmt.Sprintf("--group-separator=%q", r.Separator)
	}
	return "--group=entity"
}

// Settings are the values of the options group and group-separator.
type Settings struct{ Group, Separator string }

// In returns the settings that are among the options of a target, which must be valid.
func In(options map[string]string) Settings {
	return Settings{strings.ToLower(options[option.Group.Name]), options[option.GroupSeparator.Name]}
}

// Flags defines the flags for the settings.
func (s *Settings) Flags(fs *flag.FlagSet) {
	option.Group.Flag(fs, &s.Group)
	option.GroupSeparator.Flag(fs, &s.Separator)
}

// Rule returns the rule that the settings select.
func (s Settings) Rule() (Rule, error) {
	if s.Group != "" && s.Separator != "" {
		return Rule{}, errors.New("the options group and group-separator exclude each other: set one of them, and leave the other empty")
	}
	return Rule{Separator: s.Separator, All: s.Group == "all"}, nil
}
