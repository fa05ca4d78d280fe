// This file parses the arguments of go test.

// Package gotest knows the command line of go test, and runs it for several groups of packages as if they were one.
package gotest

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// The flags of go test, with and without a value.
var (
	valued = strings.Fields(`C asmflags bench benchtime blockprofile blockprofilerate buildmode compiler count covermode coverpkg coverprofile cpu
		cpuprofile exec fuzz fuzzminimizetime fuzztime gccgoflags gcflags installsuffix ldflags list memprofile memprofilerate mod modfile mutexprofile
		mutexprofilefraction o outputdir overlay p parallel pgo pkgdir run shuffle skip tags timeout toolexec trace vet`)
	switches = strings.Fields(`a artifacts asan benchmem buildvcs c cover failfast fullpath json linkshared modcacherw msan n race short trimpath v work x`)
	coverage = []string{"cover", "covermode", "coverpkg", "coverprofile"}
)

type flag struct{ name, value string }

func (f flag) String() string { return "-" + f.name + "=" + f.value }

// cutFlag parses a word such as -count=1. Without a value in the word, that is "true".
func cutFlag(word string) (f flag, hasValue bool) {
	f.name, f.value, hasValue = strings.Cut(strings.TrimPrefix(strings.TrimLeft(word, "-"), "test."), "=")
	if !hasValue {
		f.value = "true"
	}
	return f, hasValue
}

// Args is a command line of go test.
type Args struct {
	Packages []string
	Own      []string // the flags that the caller of [Parse] defines, and those that ask for help
	flags    []flag
	defaults []flag   // from GOFLAGS
	rest     []string // for the test binaries
}

// Parse parses the words after "go test". own names further flags with a value. As in Go, unknown flags are for the test binary, and no package can
// follow them.
func Parse(words []string, own ...string) (*Args, error) {
	a := &Args{}
	for i := 0; i < len(words); i++ {
		word := words[i]
		f, hasValue := cutFlag(word)
		switch {
		case !strings.HasPrefix(word, "-") && a.rest == nil:
			a.Packages = append(a.Packages, word)
		case !strings.HasPrefix(word, "-"):
			a.rest = append(a.rest, word)
		case word == "--" && a.Packages == nil && a.rest == nil: // as in the other commands of sfc
			a.Packages = words[i+1:]
			return a, nil
		case word == "--" || f.name == "args":
			a.rest = append(a.rest, words[i:]...)
			return a, nil
		case f.name == "h" || f.name == "help":
			a.Own = append(a.Own, "--help")
		case !slices.Contains(slices.Concat(valued, switches, own), f.name):
			a.rest = append(a.rest, word)
		default:
			if !hasValue && !slices.Contains(switches, f.name) {
				i++
				if i == len(words) {
					return nil, fmt.Errorf("flag %q wants a value", word)
				}
				f.value = words[i]
			}
			if slices.Contains(own, f.name) {
				a.Own = append(a.Own, f.String())
			} else {
				a.flags = append(a.flags, f)
			}
		}
	}
	return a, nil
}

// field matches a word of GOFLAGS.
var field = regexp.MustCompile(`'([^']*)'|"([^"]*)"|(\S+)`)

// quote returns a word as GOFLAGS and -toolexec want it.
func quote(word string) string {
	if strings.Contains(word, "'") {
		return `"` + word + `"`
	}
	return "'" + word + "'"
}

// SetDefaults adds the flags in a value of GOFLAGS.
func (a *Args) SetDefaults(goflags string) {
	for _, m := range field.FindAllStringSubmatch(goflags, -1) {
		f, _ := cutFlag(m[1] + m[2] + m[3])
		a.defaults = append(a.defaults, f)
	}
}

// Value returns the last value of a flag. That is "" if the flag is absent or switched off.
func (a *Args) Value(name string) (value string) {
	for _, f := range slices.Concat(a.defaults, a.flags) {
		if f.name == name {
			value = f.value
		}
	}
	if on, _ := strconv.ParseBool(value); !on && slices.Contains(switches, name) {
		return ""
	}
	return value
}

// Has reports whether one of the named flags has a value.
func (a *Args) Has(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return a.Value(name) != "" })
}

// GOFLAGS returns a value for that variable, for other commands than go test. It has the named flags of the command line, and none that adds counters
// or changes the output. It is not empty, because the go command would then read its configuration file.
func (a *Args) GOFLAGS(names ...string) string {
	list := slices.DeleteFunc(slices.Clone(a.defaults), func(f flag) bool { return slices.Contains(coverage, f.name) || f.name == "json" })
	return join(append(list, slices.DeleteFunc(slices.Clone(a.flags), func(f flag) bool { return !slices.Contains(names, f.name) })...))
}

func join(flags []flag) string {
	var words []string
	for _, f := range flags {
		word := f.String()
		if strings.ContainsAny(word, " \t") {
			word = quote(word)
		}
		words = append(words, word)
	}
	return strings.Join(words, " ") + " "
}
