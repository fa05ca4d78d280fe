// This file declares the Kafka topics that a program consumes.

package ir

import "slices"

// A Topic is a Kafka topic whose records a function receives.
type Topic struct {
	Name     string `ir:"name,key"`
	Function string `ir:"function"`
	// Latest says that a new consumer begins after the newest record, and not at the oldest.
	Latest bool `ir:"latest,opt"`
	// Consumer is the function that servers request. It calls Function for a batch of records, and
	// stores their position. The command sfc adds it if the field is empty.
	Consumer string `ir:"consumer,opt"`
}

// Serves reports whether clients may request f, which may be nil. The functions of topics are
// exported, because requests begin with them, but only a server can make such a request.
func (p *Program) Serves(f *Func) bool {
	belongsTo := func(t *Topic) bool { return t.Function == f.Name || t.Consumer == f.Name }
	return f != nil && f.Exported && !slices.ContainsFunc(p.Topics, belongsTo)
}

// newlyServed describes the change when clients of a later version can request a function, and
// clients of p cannot.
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
