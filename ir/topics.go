// This file declares the Kafka topics that a program consumes.

package ir

import "slices"

// A Topic is a Kafka topic whose records a function receives.
type Topic struct {
	Name     string `ir:"name,key"`
	Function string `ir:"function"`
	// Latest says that a new consumer begins after the newest record, and not at the oldest.
	Latest bool `ir:"latest,opt"`
	// Consumer is the function that a server requests to consume records. It calls Function for each
	// record of a batch, and stores the new position in the topic. If the field is empty, the sfc
	// command generates the function.
	Consumer string `ir:"consumer,opt"`
}

// Serves reports whether clients may request f, which may be nil. The functions of topics are
// marked as exported because they are the root functions of requests. But only a server may make
// those requests, so Serves returns false for them.
func (p *Program) Serves(f *Func) bool {
	belongsTo := func(t *Topic) bool { return t.Function == f.Name || t.Consumer == f.Name }
	return f != nil && f.Exported && !slices.ContainsFunc(p.Topics, belongsTo)
}

// newlyServed returns the description of a change in which clients of a later version can request
// function, although clients of p cannot.
func (p *Program) newlyServed(function string) string {
	if slices.ContainsFunc(p.Topics, func(t *Topic) bool { return t.Function == function }) {
		return "has no topic any more, so clients can call it: if they must not, delete it or mark it //sfc:internal"
	}
	return "is new"
}

// topics checks that the functions of the topics exist.
func (v *verifier) topics() {
	unique(v, "topic", v.p.Topics, func(t *Topic) string { return t.Name })
	isFunction := func(name string) bool {
		f := v.p.Func(name)
		return f != nil && f.Exported && f.Entity == ""
	}
	for _, t := range v.p.Topics {
		if !isFunction(t.Function) {
			v.fail("topic %q: %q must be an exported function or constructor", t.Name, t.Function)
		}
		if t.Consumer != "" && !isFunction(t.Consumer) {
			v.fail("topic %q: the consumer %q must be an exported function: leave out the key", t.Name, t.Consumer)
		}
	}
}
