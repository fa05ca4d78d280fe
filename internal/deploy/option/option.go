// This file derives flags, environment variables and validation from the declaration of an option.

// Package option declares the options of programs and of the built-in targets, each once, with its type, default and help. The flags of sfc
// and of programs, the variables SFC_*, the validation of sfc.yaml and the tables in the documents are derived from these declarations.
package option

import (
	"flag"
	"fmt"
	"slices"
	"strings"
)

// An Option is a setting of a program, in terms of text.
type Option struct {
	Name     string
	Help     string // a word in back quotes stands for the value, as in package flag
	Preset   string // the default as a user would write it; may be empty
	IsSwitch bool   // its flag needs no value
	FlagOnly bool   // it concerns one start of a program, so sfc.yaml cannot set it
	// Check returns "" for a valid value, and otherwise a text that says what is wanted.
	Check func(given string) (want string)
}

// Variable returns the name of the environment variable of an option: SFC_TOKEN_FILE for token-file.
func Variable(name string) string {
	return "SFC_" + strings.ToUpper(strings.ReplaceAll(name, "-", "_"))
}

// Of is an option whose values have the type T.
type Of[T any] struct {
	Option
	Default T
	parse   Type[T]
}

// declare returns an option. It panics if the default is not of the type.
func declare[T any](name string, t Type[T], preset, help string) Of[T] {
	o := Of[T]{Option: Option{Name: name, Help: help, Preset: preset, Check: t.Check}, parse: t}
	var want string
	if o.Default, want = t(preset); want != "" {
		panic(fmt.Sprintf("default of option %s: want %s, got %q", name, want, preset))
	}
	_, o.IsSwitch = any(o.Default).(bool)
	return o
}

func (o Of[T]) flagOnly() Of[T] {
	o.FlagOnly = true
	return o
}

// Flag defines the flag of the option, which stores its value in *p and refuses invalid ones.
func (o Of[T]) Flag(fs *flag.FlagSet, p *T) {
	*p = o.Default
	fs.Var(&value[T]{of: o, p: p, text: o.Preset}, o.Name, o.Help)
}

// Validate returns an error if the flag of the option would refuse x.
func (o Of[T]) Validate(x T) error {
	if want := o.Check(fmt.Sprint(x)); want != "" {
		return fmt.Errorf("--%s: want %s, got %v", o.Name, want, x)
	}
	return nil
}

// In returns the value of the option among the given ones, or its default if they have no valid one.
func (o Of[T]) In(options map[string]string) T {
	x, want := o.parse(options[o.Name])
	if options[o.Name] == "" || want != "" {
		return o.Default
	}
	return x
}

// A value implements [flag.Getter].
type value[T any] struct {
	of   Of[T]
	p    *T
	text string
}

func (v *value[T]) String() string   { return v.text }
func (v *value[T]) Get() any         { return *v.p }
func (v *value[T]) IsBoolFlag() bool { return v.of.IsSwitch }

func (v *value[T]) Set(text string) error {
	x, want := v.of.parse(text)
	if want != "" {
		return fmt.Errorf("want %s", want)
	}
	*v.p, v.text = x, text
	return nil
}

// A Set is a list of options with different names.
type Set []Option

// Find returns the option with the given name, or nil.
func (s Set) Find(name string) *Option {
	if i := slices.IndexFunc(s, func(o Option) bool { return o.Name == name }); i >= 0 {
		return &s[i]
	}
	return nil
}

// Checks returns the functions Check of the options that sfc.yaml can set, by their names.
func Checks[F ~func(string) string](s Set) map[string]F {
	checks := map[string]F{}
	for _, o := range s {
		if !o.FlagOnly {
			checks[o.Name] = o.Check
		}
	}
	return checks
}

// Without returns the environment env without the variables of all options.
func Without(env []string) []string {
	all := slices.Concat(Program, Local, Native, StateFun, Beam)
	return slices.DeleteFunc(slices.Clone(env), func(entry string) bool {
		return slices.ContainsFunc(all, func(o Option) bool { return strings.HasPrefix(strings.ToUpper(entry), Variable(o.Name)+"=") })
	})
}
