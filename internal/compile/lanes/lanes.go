// This file checks the topics of a program, and adds the code that consumes them.

// Package lanes adds the code that consumes Kafka topics to the IR of a program, so that every
// target runs that code like the program's own code.
//
// A lane is an entity that stores how far a part of a topic has been consumed. This position is a
// string that only the server interprets. A consumer is a function with these parameters:
//
//	lane, from, to string, values []T, records []sfc.Record
//
// If the position of the lane equals from, the consumer sets the position to the value of to, and
// calls the function of the topic for each value. Otherwise it does nothing. It returns the
// position that the lane has afterwards. A lane that does not exist has the empty position.
//
// If there is a single value and its call fails, the consumer fails with the same error or panic.
// If there are several values and a call fails, the consumer returns an error from which [FailedAt]
// extracts the index of the value.
package lanes

import (
	_ "embed"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/template"

	"github.com/stateful-entities/sfc/ir"
)

const (
	// Entity is the entity type of lanes. Its state has the fields Name and Position.
	Entity = "SfcLane"
	// Caller is the prefix of the name that sfc.Caller returns to the function of a topic. The name of
	// a client never has this prefix.
	Caller = "sfc-topic:"

	recordType = "SfcTopic.Record" // the name of sfc.Record in the IR
	failedAt   = "a batch has failed at its record "
)

// FailedAt returns the index of the value that failed, if message is the error of a consumer that
// was called with several values.
func FailedAt(message string) (index int, ok bool) {
	number, found := strings.CutPrefix(message, failedAt)
	index, err := strconv.Atoi(number)
	return index, found && err == nil
}

// nameForm matches the topic names that sfc accepts. It allows the same characters as Kafka, but
// fewer than Kafka's 249 of them, because the name is a part of the name of the dead-letter topic.
var nameForm = regexp.MustCompile(`^[\w.-]{1,180}$`)

// CheckName returns an error unless a topic can have the given name.
func CheckName(topic string) error {
	if !nameForm.MatchString(topic) || topic == "." || topic == ".." {
		return fmt.Errorf("%q cannot be the name of a topic: want up to 180 letters, digits and ._-", topic)
	}
	return nil
}

// CheckFunction returns an error unless p has a function of that name that can receive records.
func CheckFunction(p *ir.Program, name string) error {
	f := p.Func(name)
	switch {
	case f == nil || !f.Exported:
		return fmt.Errorf("the program has no function %q that can be requested: want an exported one without //sfc:internal, as `sfc vet -v` lists them", name)
	case f.Entity != "":
		return fmt.Errorf("%q is a method, and a record names no entity: write a function that finds the entity and calls the method", name)
	case len(f.Params) < 1 || len(f.Params) > 2 || f.Variadic:
		return fmt.Errorf("%q must take the value of a record, and optionally an sfc.Record, as in `func %s(r Reading, record sfc.Record) error`", name, name)
	case isRecord(f.Params[0].Type):
		return fmt.Errorf("parameter %q of %q receives the value of a record: put a []byte or a struct before the sfc.Record", f.Params[0].Name, name)
	case f.Params[0].Type.Kind == ir.RefKind:
		return fmt.Errorf("parameter %q of %q receives the value of a record, so it cannot be an entity: declare a struct for the value", f.Params[0].Name, name)
	case len(f.Params) == 2 && !isRecord(f.Params[1].Type):
		return fmt.Errorf("parameter %q of %q describes the record: make it an sfc.Record, or remove it", f.Params[1].Name, name)
	}
	return nil
}

func isRecord(t *ir.Type) bool { return t.Equal(ir.NamedType(recordType)) }

// Add adds the consumers that the topics of p lack. The caller must then call [ir.Complete].
func Add(p *ir.Program) error {
	for _, t := range p.Topics {
		if t.Consumer != "" {
			continue
		}
		if err := CheckName(t.Name); err != nil {
			return err
		}
		if err := CheckFunction(p, t.Function); err != nil {
			return fmt.Errorf("topic %q: %w", t.Name, err)
		}
		t.Consumer = "sfc.consume[" + t.Function + "]"
		if err := addConsumer(p, t.Consumer, p.Func(t.Function)); err != nil {
			return fmt.Errorf("topic %q: %w", t.Name, err)
		}
	}
	return nil
}

//go:embed consumer.yaml
var consumerText string

var consumerTemplate = template.Must(template.New("consumer.yaml").Parse(consumerText))

// addConsumer adds a consumer that calls f, and the declarations that it needs.
func addConsumer(p *ir.Program, name string, f *ir.Func) error {
	hasLanes := p.Func(Entity+".swap") != nil
	if p.Type(Entity) != nil && !hasLanes {
		return fmt.Errorf("the name %s is reserved for the positions in topics: rename that type", Entity)
	}
	if f.Process {
		detach(p, f)
	}

	results := slices.Repeat([]string{"_"}, len(f.Results))
	if returnsError(f) {
		results[len(results)-1] = "err"
	}
	var text strings.Builder
	err := consumerTemplate.Execute(&text, map[string]any{
		"Name": name, "Function": f.Name, "Values": ir.ListType(f.Params[0].Type).String(),
		"TakesRecord": len(f.Params) == 2, "Results": strings.Join(results, ", "), "FailedAt": failedAt,
	})
	if err != nil {
		return err
	}
	added, err := ir.Decode([]byte(text.String()), consumerTemplate.Name())
	if err != nil {
		return err
	}
	ir.Normalize(added)
	if !hasLanes {
		// Put lanes last in the lock order, because the ranks of the other entity types must not change.
		for _, e := range p.Entities {
			added.Entities[0].Rank = max(added.Entities[0].Rank, e.Rank+1)
		}
		p.Types, p.Entities = append(p.Types, added.Types...), append(p.Entities, added.Entities...)
	}
	for _, x := range added.Externs {
		if p.Extern(x.Name) == nil {
			p.Externs = append(p.Externs, x)
		}
	}
	for _, g := range added.Funcs {
		if p.Func(g.Name) == nil {
			p.Funcs = append(p.Funcs, g)
		}
	}
	return nil
}
