// This file checks the topics in sfc.yaml, and adds them to programs.

package module

import (
	"cmp"
	"maps"
	"slices"

	"github.com/stateful-entities/sfc/internal/compile/lanes"
	"github.com/stateful-entities/sfc/ir"
)

// Topic has the settings of a Kafka topic that a program consumes.
type Topic struct {
	Function string `yaml:"function"`
	Start    string `yaml:"start"` // earliest or latest; empty means earliest
}

// CheckTopics returns an error if a topic is not valid, or its package is not in the module. path
// is the module's path, and dir its folder.
func (c *Config) CheckTopics(path, dir string) error {
	for _, pkg := range slices.Sorted(maps.Keys(c.Topics)) {
		if !hasPackage(path, dir, pkg) {
			return problem(c.Place("topics", pkg), "the module has no package %q: want the import path of a program, as `go list` prints it", pkg)
		}
		for _, name := range slices.Sorted(maps.Keys(c.Topics[pkg])) {
			if err := c.checkTopic(pkg, name); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *Config) checkTopic(pkg, name string) error {
	t, at := c.Topics[pkg][name], c.Place("topics", pkg, name)
	if err := lanes.CheckName(name); err != nil {
		return problem(at, "%v", err)
	}
	if t.Function == "" {
		return problem(at, "topic %q has no function: add one, as in `function: OnReading`", name)
	}
	if !slices.Contains([]string{"", "earliest", "latest"}, t.Start) {
		return problem(c.Place("topics", pkg, name, "start"), "start: want earliest or latest, got %q", t.Start)
	}
	if c.hasWebhook(pkg, t.Function) {
		return problem(at, "%q also receives a webhook: give the topic a function of its own, which can call it", t.Function)
	}
	for _, program := range slices.Sorted(maps.Keys(c.Public)) {
		isSame := func(other Topic) bool { return other.Function == t.Function }
		isServed := slices.Contains(c.Public[program], pkg) && !slices.ContainsFunc(slices.Collect(maps.Values(c.Topics[program])), isSame)
		if isServed {
			return problem(at, "the program %q would let clients call %q: declare the topic under that program", program, t.Function)
		}
	}
	return nil
}

// AddTopics adds the topics that c declares for p to p, with the code that consumes them. They
// replace any topics of p that have the same names. AddTopics returns an error if the function of a
// topic cannot receive records.
func (c *Config) AddTopics(p *ir.Program) error {
	pkg := cmp.Or(p.Path, p.ID)
	for _, name := range slices.Sorted(maps.Keys(c.Topics[pkg])) {
		t := c.Topics[pkg][name]
		if err := lanes.CheckFunction(p, t.Function); err != nil {
			return problem(c.Place("topics", pkg, name, "function"), "%v", err)
		}
		p.Topics = slices.DeleteFunc(p.Topics, func(known *ir.Topic) bool { return known.Name == name })
		p.Topics = append(p.Topics, &ir.Topic{Name: name, Function: t.Function, Latest: t.Start == "latest"})
	}
	if err := lanes.Add(p); err != nil {
		return problem(c.Place("topics", pkg), "%v", err)
	}
	return nil
}
