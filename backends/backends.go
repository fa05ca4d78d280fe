// This file defines the interface between the compiler and its backends.

// Package backends defines the targets of sfc. A [Backend] generates a [Bundle] from a verified program: a Go module
// that builds to one program, which serves the HTTP API of package backends/gateway. Generating a bundle only
// produces files; it runs nothing. The generated code links with the target's runtime package.
//
// A target has [Features]. [Check] refuses a program that needs a feature which the target lacks, before anything is
// written.
package backends

import (
	"cmp"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
)

// A Backend is one target.
type Backend interface {
	// Name returns the name of the target, as in --target.
	Name() string
	// Doc returns a one-line description of the target.
	Doc() string
	// Features returns what the target promises. The conformance suite tests it.
	Features() Features
	// Options returns the names of the target's own options in sfc.yaml.
	Options() []string
	// Lower returns the files of the bundle. It is deterministic: the same program and options yield the same bundle.
	// p must be verified and complete (ir.Complete).
	Lower(p *ir.Program, o Options) (*Bundle, error)
}

// Options are the arguments of Backend.Lower besides the program.
type Options struct {
	Tool   string            // name of the generator, for the header of generated files
	GoMod  []byte            // the bundle's go.mod; its module path is Module
	GoSum  []byte            // the bundle's go.sum
	Module string            // the bundle's module path
	Limits runner.Limits     // of each request; zero fields mean the defaults
	Target map[string]string // the target's own options from sfc.yaml
	// Outside has the options from sfc.yaml of the packages in ir.Program.Outside, by import path. Only Timeout, Parallel, Retries and RetriesOf are set.
	Outside map[string]gateway.Outside
	// Webhooks has the webhooks that sfc.yaml declares for the program.
	Webhooks []gateway.Webhook
	// Traces says whether the program can send traces. Without that, it builds faster.
	Traces bool
	// S3 says whether the program can archive to an S3-compatible store. Without that, it builds faster.
	S3 bool
	// Library is the import path of a package to generate instead of a program, or empty. The package is at the root
	// of the bundle and belongs to the module that imports it, so GoMod, GoSum and Module are not used.
	Library string

	// Sources, if not empty, is the folder of the user's module, and prepares the code for debuggers.
	Sources string
}

// MessageLimits returns the limits for a target that sends a message for each call to another entity. Steps, Depth,
// Invocations and Entities get defaults if l does not set them. These are lower than runner.DefaultLimits, so that one
// request does not keep such a target busy for long.
func MessageLimits(l runner.Limits) runner.Limits {
	l.Steps = cmp.Or(l.Steps, 20_000_000)
	l.Depth = cmp.Or(l.Depth, 1000)
	l.Invocations = cmp.Or(l.Invocations, 10_000)
	l.Entities = cmp.Or(l.Entities, 1000)
	return l
}

// Find returns the backend with the given name, or nil.
func Find(all []Backend, name string) Backend {
	for _, b := range all {
		if b.Name() == name {
			return b
		}
	}
	return nil
}
