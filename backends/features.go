// This file defines the features of targets and finds those that a program needs.

package backends

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// A Feature is something that a target promises.
type Feature string

// The features that a target can promise. A program may need some of the first five. [Check] returns an error if the
// target lacks a feature that the program needs.
const (
	Transactions Feature = "transactions" // a request that uses several entities is one transaction
	Recursion    Feature = "recursion"    // calls between entities may be recursive and re-entrant
	Lifecycle    Feature = "lifecycle"    // entity code may create and delete entities and test whether they exist
	Processes    Feature = "processes"    // requests may start processes, by go statements and time.AfterFunc
	Results      Feature = "results"      // clients get the results of processes, by //sfc:process

	Recorded Feature = "recorded" // a request id takes effect once, and its response is recorded
	Durable  Feature = "durable"  // acknowledged requests survive crashes
	Queries  Feature = "queries"  // GET /v1/{Type} lists entities
	Webhooks Feature = "webhooks" // the program serves Options.Webhooks, and refuses unsigned calls of ir.Program.Webhooks
	// Topics says that the program hides the functions of ir.Program.Topics from clients, and passes
	// the records of the topics to those functions.
	Topics Feature = "topics"
)

// Features is a set of features.
type Features []Feature

// AllFeatures returns all features.
func AllFeatures() Features {
	return Features{Transactions, Recursion, Lifecycle, Processes, Recorded, Durable, Queries, Results, Webhooks, Topics}
}

// Has reports whether f is in the set.
func (fs Features) Has(f Feature) bool { return slices.Contains(fs, f) }

// FeaturesWith returns the features that a program of backend b has if it is started with the given command-line
// options. The program may have fewer features than the backend: for example, it is not durable if it keeps its state
// in memory. Names and values are separate elements of options, as in "--partitions", "4".
func FeaturesWith(b Backend, options []string) Features {
	if c, ok := b.(interface {
		FeaturesWith(options []string) Features
	}); ok {
		return c.FeaturesWith(options)
	}
	return b.Features()
}

// A Need is a feature that a program needs, with the construct that needs it.
type Need struct {
	Feature Feature
	What    string // such as "User.BuyItem calls Item.Price"
	At      string // file:line, or empty if not known
}

// Needs returns the features that a program needs. For each feature, it also names the first construct that needs it.
func Needs(p *ir.Program) []Need {
	var needs []Need
	add := func(f Feature, fn *ir.Func, line int, format string, args ...any) {
		if slices.ContainsFunc(needs, func(n Need) bool { return n.Feature == f }) {
			return
		}
		at := ""
		if fn.File != "" {
			at = fmt.Sprintf("%s:%d", fn.File, line)
		}
		needs = append(needs, Need{f, fmt.Sprintf(format, args...), at})
	}
	facts := ir.Analyze(p)
	for _, fn := range p.Funcs {
		if x := facts.Func(fn.Name); x.Suspends && x.Recursive {
			add(Recursion, fn, fn.At, "%s can reach itself through other entities", fn.Name)
		}
		for step := range fn.Steps() {
			switch t := step.(type) {
			case *ir.Invoke:
				add(Transactions, fn, t.At, "%s calls %s", fn.Name, t.Method)
			case *ir.Create:
				if fn.Creates == "" {
					add(Lifecycle, fn, t.At, "%s creates an entity", fn.Name)
				}
			case *ir.Destroy:
				add(Lifecycle, fn, t.At, "%s deletes an entity", fn.Name)
			case *ir.Exists:
				add(Lifecycle, fn, t.At, "%s asks whether an entity exists", fn.Name)
			case *ir.Start:
				add(Processes, fn, t.At, "%s starts a process", fn.Name)
				if fn.Process {
					add(Results, fn, t.At, "%s has //sfc:process", fn.Name)
				}
			}
		}
	}
	return needs
}

// A NeedError reports that a target lacks a feature that a program needs.
type NeedError struct {
	Need
	Target string
	Others []string // targets that can run the program
}

func (e *NeedError) Error() string {
	text := fmt.Sprintf("target %s has no %s, which the program needs: %s", e.Target, e.Feature, e.What)
	if len(e.Others) == 0 {
		return text
	}
	return text + "; these targets have: " + strings.Join(e.Others, ", ")
}

// Check returns a *NeedError if the target b cannot run a program. The error also lists the targets that can run it.
func Check(p *ir.Program, b Backend, all []Backend) error {
	needs := Needs(p)
	i := slices.IndexFunc(needs, func(n Need) bool { return !b.Features().Has(n.Feature) })
	if i < 0 {
		return nil
	}
	e := &NeedError{Need: needs[i], Target: b.Name()}
	for _, other := range all {
		if !slices.ContainsFunc(needs, func(n Need) bool { return !other.Features().Has(n.Feature) }) {
			e.Others = append(e.Others, other.Name())
		}
	}
	if slices.Contains(e.Others, e.Target) { // b is another form of it, such as a transform
		e.Target += " in this form"
	}
	return e
}
