// This file describes a deployment to the compiler of its next version.

package upgrade

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner/execution"
)

// A Census is the versions of a program that a deployment has run, and the processes that each has stored.
type Census struct {
	Versions []*Version `json:"versions"` // oldest first; at least one
	// Complete says that all processes are counted, so that old code which none of them needs can be dropped.
	Complete bool `json:"complete"`
	Drop     bool `json:"-"` // keep only the old code that states refer to
	// Empty names the entity types that have no entities. Servers of earlier releases leave it empty.
	Empty []string `json:"empty,omitempty"`
}

// A Version is one version of a program in a [Census].
type Version struct {
	IR      json.RawMessage `json:"ir"`
	Program *ir.Program     `json:"-"`
	Groups  []*Group        `json:"processes,omitempty"`
	Held    []string        `json:"held,omitempty"` // the closures among Program.Roots that its processes may hold

	byOutline map[string]*Group
	hasRun    bool // the past of a process that a later version has stored
}

// Matters reports whether a counted process depends on v.
func (v *Version) Matters() bool { return len(v.Groups) > 0 || v.hasRun }

// A Group is the processes that are at the same place.
type Group struct {
	stack.Outline
	Failed bool `json:"failed,omitempty"`
	Count  int  `json:"count"`
}

// Of returns the census of a program whose processes are unknown.
func Of(p *ir.Program) *Census { return &Census{Versions: []*Version{{Program: p}}} }

// Latest returns the version that runs.
func (c *Census) Latest() *ir.Program { return c.Versions[len(c.Versions)-1].Program }

// Diff is like [ir.Diff], but accepts the removal of an entity type that has no entities, and of
// the functions of that type's timers. c may be nil.
//
// The server checks the removal again when it starts, for two reasons: an entity may have been
// created in the meantime, and only the stored states show whether such a timer is left.
func (c *Census) Diff(old, now *ir.Program) []ir.Change {
	isRemoved := func(t *ir.Type) bool {
		return c != nil && now.Entity(t.Name) == nil && slices.Contains(c.Empty, t.Name)
	}
	changes := ir.Diff(old, now)
	for i, change := range changes {
		name, isEntity := strings.CutPrefix(change.Where, "entity type ")
		isTimer := strings.HasPrefix(change.Stored, timerPrefix)
		switch {
		case isEntity && isRemoved(ir.RefType(name)):
			changes[i] = ir.Change{Where: change.Where, What: "is gone, and has no entities", Compatible: true}
		case isTimer && ir.FindType(old, ir.NamedType(change.Stored), true, isRemoved) != nil:
			const what = "is gone with its entity type: the server only starts if no such timer is left"
			changes[i] = ir.Change{Where: change.Where, What: what, Compatible: true}
		}
	}
	return changes
}

func (c *Census) chain(more ...*ir.Program) *Chain {
	var programs []*ir.Program
	for _, v := range c.Versions {
		programs = append(programs, v.Program)
	}
	return NewChain(append(programs, more...)...)
}

// Add counts a process. chain has the versions of c, and writer is as for [Chain.Adopt].
func (c *Census) Add(chain *Chain, p *execution.Process, writer int) {
	if p.Abandoned != nil && p.Abandoned.Function != "" {
		p = p.Abandoned
	}
	m, err := chain.read(p, writer)
	if err != nil {
		c.Complete = false
		return
	}
	v, o, failed := c.Versions[chain.known(writer)], m.Outline, p.Failure != nil
	o.Goroutines = distinct(o.Goroutines)
	if ran := chain.ranBy(o.Past, chain.known(writer)); ran >= 0 {
		c.Versions[ran].hasRun = true
	}
	if v.byOutline == nil {
		v.byOutline = map[string]*Group{}
	}
	cached(v.byOutline, fmt.Sprint(o, failed), func() *Group {
		v.Groups = append(v.Groups, &Group{Outline: o, Failed: failed})
		return v.Groups[len(v.Groups)-1]
	}).Count++
	for _, r := range v.Program.Roots {
		if r.Closure && !slices.Contains(v.Held, r.Func) && bytes.Contains(p.Stack, []byte("closure "+r.Func+" ")) {
			v.Held = append(v.Held, r.Func)
		}
	}
}

// Sum combines the censuses of the shards of a mirror into the census of the whole deployment. It
// returns nil if shards is empty. It may modify the censuses in shards.
//
// Each shard lists only the versions that matter to it, oldest first. So Sum aligns the lists from
// their ends. A version that the sum does not have yet is inserted before the version that follows
// it in its shard.
func Sum(shards []*Census) *Census {
	if len(shards) == 0 {
		return nil
	}
	sum := slices.MaxFunc(shards, func(a, b *Census) int { return cmp.Compare(a.Latest().Version, b.Latest().Version) })
	for _, c := range shards {
		if c == sum {
			continue
		}
		sum.Complete = sum.Complete && c.Complete
		sum.Empty = slices.DeleteFunc(sum.Empty, func(name string) bool { return !slices.Contains(c.Empty, name) })
		end := len(sum.Versions)
		for _, v := range slices.Backward(c.Versions) {
			end = sum.addBefore(end, v)
		}
	}
	return sum
}

// addBefore adds the counts of v to the same version in c, and returns the index of that version.
// If c lacks the version, addBefore inserts v before the index end.
func (c *Census) addBefore(end int, v *Version) int {
	hash, same := ir.Hash(v.Program), -1
	for i, known := range c.Versions {
		if (i < end || same < 0) && ir.Hash(known.Program) == hash {
			same = i
		}
	}
	if same < 0 {
		end = min(end, len(c.Versions)-1)
		c.Versions = slices.Insert(c.Versions, end, v)
		return end
	}
	into := c.Versions[same]
	into.hasRun = into.hasRun || v.hasRun
	into.Held = slices.Compact(slices.Sorted(slices.Values(slices.Concat(into.Held, v.Held))))
	for _, g := range v.Groups {
		isSame := func(h *Group) bool { return fmt.Sprint(h.Outline, h.Failed) == fmt.Sprint(g.Outline, g.Failed) }
		if i := slices.IndexFunc(into.Groups, isSame); i >= 0 {
			into.Groups[i].Count += g.Count
		} else {
			into.Groups = append(into.Groups, g)
		}
	}
	return same
}

// distinct returns one of each kind of goroutine, sorted. The number and order of equal goroutines do not matter.
func distinct(all []stack.Goroutine) (list []stack.Goroutine) {
	kinds := map[string]stack.Goroutine{}
	for _, g := range all {
		text, _ := json.Marshal(g) // it has only strings and numbers
		kinds[string(text)] = g
	}
	for _, key := range slices.Sorted(maps.Keys(kinds)) {
		list = append(list, kinds[key])
	}
	return list
}

// placeOf returns a hash of where a process is.
func placeOf(o stack.Outline) string {
	text, _ := json.Marshal(stack.Outline{Func: o.Func, Goroutines: distinct(o.Goroutines)})
	return fmt.Sprintf("%.8x", sha256.Sum256(text))
}

// DecodeCensus reads and verifies the JSON of a census. name is for messages.
func DecodeCensus(text []byte, name string) (*Census, error) {
	c := &Census{}
	if err := json.Unmarshal(text, c); err != nil || len(c.Versions) == 0 || slices.Contains(c.Versions, nil) {
		return nil, fmt.Errorf("%q has no versions of a program", name)
	}
	for _, v := range c.Versions {
		var err error
		if v.Program, err = ir.Decode(v.IR, name); err == nil {
			err = ir.Verify(v.Program)
		}
		if err != nil {
			return nil, err
		}
		for _, g := range v.Groups {
			if g == nil || slices.ContainsFunc(g.Goroutines, func(g stack.Goroutine) bool { return len(g.Frames) == 0 }) {
				return nil, fmt.Errorf("%q has a process without frames", name)
			}
		}
	}
	return c, nil
}

// needed returns, for each version, the functions that must be kept from it. A process that has a place in the latest version needs only that one.
func (c *Census) needed(chain *Chain) []map[string]bool {
	all := make([]map[string]bool, len(c.Versions))
	for i, v := range slices.Backward(c.Versions) {
		all[i] = map[string]bool{}
		for _, name := range v.Held {
			all[i][name] = true
		}
		for _, g := range v.Groups {
			if to, err := chain.place(i, stack.Same(g.Outline), acceptAny); err != nil || i == chain.last() {
				all[i][g.Func] = true
			} else {
				all[chain.last()][to.Func] = true
			}
			for _, r := range c.Latest().Roots { // an earlier version has other names for them
				all[chain.last()][r.Func] = all[chain.last()][r.Func] || r.Closure && i < chain.last()
			}
		}
	}
	return all
}
