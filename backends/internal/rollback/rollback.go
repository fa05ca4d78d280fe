// Package rollback lets a program replace a later version of itself, if the stored states have nothing that it would lose.
//
// The program lacks fields or migrations that the later version has, so [ir.CheckStates] refuses it. [Check.Allow] then reads all states, and notes in
// the records of the replaced versions what no state has. These notes stay true, because no replaced version writes states any more.
package rollback

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
)

// Any is the value of [Check.Accept] that accepts every loss. It is for mirrors, which follow what their engine has decided.
const Any = "*"

// A Check holds what is needed to compare stored states with a program. The zero Check allows nothing that [ir.CheckStates] refuses.
type Check struct {
	Program *runner.Program // the generated code of the newest version
	Accept  string          // the fields whose values may be lost, as in "Customer.Tier,Address.Zip"
}

// States calls visit for each stored state, with the name of its entity type. pages is nil on targets that store states whole.
type States func(visit func(entity string, root []byte, pages runner.Pages)) error

// A LossError is a refusal because stored states have values that the program would lose, or have had migrations that it lacks.
type LossError struct{ text string }

// Error names the fields and the numbers of entities.
func (e *LossError) Error() string { return e.text }

// Allow returns nil if the last of the versions can replace the others. check is a call of [ir.CheckStates] for them, and entities names the
// entity types that have states. If states is nil, every field is assumed to have values.
//
// The result has the new IR, as JSON, of the versions in which Allow has made notes, by index. The caller must store it.
func (c Check) Allow(versions []*ir.Program, entities []string, states States, check func() error) (noted map[int][]byte, err error) {
	refusal := check()
	if refusal == nil || c.Program == nil {
		return nil, refusal
	}
	s := newSurvey(versions, entities)
	if len(s.fields)+len(s.newer) == 0 {
		return nil, refusal
	}
	if states != nil {
		if err := states(func(entity string, root []byte, pages runner.Pages) { s.count(c.Program, entity, root, pages) }); err != nil {
			return nil, err
		}
	}
	changed := c.note(s, states != nil)
	if err := check(); err != nil {
		return nil, s.explain(err, states != nil, check)
	}
	noted = map[int][]byte{}
	for i := range changed {
		if noted[i], err = ir.Encode(versions[i], ir.JSON); err != nil {
			return nil, err
		}
	}
	return noted, nil
}

// note sets the fields Abandoned and Unstored where the survey s or the operator allows it, and lists the other fields in s.unaccepted. It returns the
// indexes of the versions that it has changed. counted says whether the states have been read.
func (c Check) note(s *survey, counted bool) (changed map[int]bool) {
	changed = map[int]bool{}
	accepted := strings.Split(strings.ReplaceAll(c.Accept, " ", ""), ",")
	for _, name := range slices.Sorted(maps.Keys(s.fields)) {
		f, note := s.fields[name], ir.AbandonedLost
		if counted && f.entities == 0 {
			note = ir.AbandonedEmpty
		} else if c.Accept != Any && !slices.Contains(accepted, name) && !slices.Contains(accepted, shown(name)) && !slices.Contains(accepted, s.inSource(name)) {
			s.unaccepted = append(s.unaccepted, name)
			continue
		}
		for i, fd := range f.defs {
			fd.Abandoned, changed[i] = note, true
		}
	}
	for _, m := range s.newer {
		for i, e := range m.defs {
			if counted && m.entities == 0 {
				e.Unstored, changed[i] = true, true
			}
		}
	}
	return changed
}

// inSource returns a name such as Customer.Tier with the name that the type has in the source of the newest version.
func (s *survey) inSource(field string) string {
	dot := strings.LastIndexByte(field, '.')
	return ir.SourceName(s.versions[len(s.versions)-1], field[:dot]) + field[dot:]
}

// shown returns a name such as Customer.Tier without type arguments, and without what the compiler has made up. A field of a struct type without a
// name is struct.Tier, and all parts of channels, locks and timers are "internal".
func shown(field string) string {
	if strings.HasPrefix(field, "sfc.") || strings.HasPrefix(field, "SfcSignal.") || strings.HasPrefix(field, "SfcTimer.") {
		return "internal"
	}
	if i := strings.IndexAny(field, "@["); i >= 0 {
		return field[:i] + field[strings.LastIndexByte(field, '.'):]
	}
	return field
}

// explain returns the error for a refusal that remains after [Check.note]. It proposes to accept a loss only if that is enough.
func (s *survey) explain(refusal error, counted bool, check func() error) error {
	var losses []string
	for _, name := range slices.Sorted(maps.Keys(s.newer)) {
		if n := s.newer[name].entities; n > 0 {
			losses = append(losses, fmt.Sprintf("of type %s, %s had a migration that this version lacks", name, have(n)))
		}
	}
	if len(losses) > 0 {
		return &LossError{strings.Join(losses, "; ") + ": nothing was changed: start a version that has it, and undo it with another migration, or restore a backup"}
	}
	if len(s.unaccepted) == 0 {
		return refusal
	}
	for _, name := range s.unaccepted {
		for _, fd := range s.fields[name].defs {
			defer func(before string) { fd.Abandoned = before }(fd.Abandoned)
			fd.Abandoned = ir.AbandonedLost
		}
		if counted {
			losses = append(losses, fmt.Sprintf("%s a value in %s", have(s.fields[name].entities), shown(name)))
		} else {
			losses = append(losses, fmt.Sprintf("entities may have values in %s, which only Flink can see", shown(name)))
		}
	}
	if check() != nil {
		return &LossError{refusal.Error()}
	}
	names := map[string]bool{}
	for name := range s.fields {
		names[shown(name)] = true
	}
	return &LossError{fmt.Sprintf("%s (--%s=%s accepts the loss): %v",
		strings.Join(losses, "; "), option.AcceptLoss.Name, strings.Join(slices.Sorted(maps.Keys(names)), ","), refusal)}
}

func have(entities int) string {
	if entities == 1 {
		return "1 entity has"
	}
	return fmt.Sprintf("%d entities have", entities)
}

// A survey counts the entities that have something which the newest version lacks.
type survey struct {
	versions []*ir.Program
	fields   map[string]*tally[ir.FieldDef] // removed fields, by a name such as Customer.Tier
	newer    map[string]*tally[ir.Entity]   // entity types that had more migrations, by name

	unaccepted []string // names of the fields that have values, and whose loss is not accepted
}

// A tally is the number of entities that need a declaration, and that declaration by the index of the version.
type tally[T any] struct {
	entities int
	defs     map[int]*T
}

func enter[T any](all map[string]*tally[T], name string, version int, def *T) {
	if all[name] == nil {
		all[name] = &tally[T]{defs: map[int]*T{}}
	}
	all[name].defs[version] = def
}

func newSurvey(versions []*ir.Program, entities []string) *survey {
	s := &survey{versions: versions, fields: map[string]*tally[ir.FieldDef]{}, newer: map[string]*tally[ir.Entity]{}}
	now := versions[len(versions)-1]
	for i, old := range versions[:len(versions)-1] {
		var comparable []string
		for _, name := range entities {
			if from, to := old.Entity(name), now.Entity(name); from != nil && to != nil && !from.Unstored && len(from.MigrationNames()) > len(to.MigrationNames()) {
				enter(s.newer, name, i, from)
			} else {
				comparable = append(comparable, name)
			}
		}
		for _, f := range ir.Removed(old, now, comparable) {
			fields := old.Type(f.Type).Struct
			enter(s.fields, f.Type+"."+f.Field, i, fields[slices.IndexFunc(fields, func(fd *ir.FieldDef) bool { return fd.Name == f.Field })])
		}
	}
	return s
}

// count adds a state to the tallies. The decoder does not tell to which type an unknown field belongs, so the field counts for all of its name. A state
// that cannot be decoded counts for all fields.
func (s *survey) count(p *runner.Program, entity string, root []byte, pages runner.Pages) {
	i := slices.IndexFunc(p.Types, func(ty *runner.EntityType) bool { return ty.Name == entity })
	if i < 0 {
		return
	}
	has := map[*tally[ir.FieldDef]]bool{}
	err := p.UnknownFields(p.Types[i], root, pages, func(name string, value []byte) {
		for _, f := range s.fields {
			has[f] = has[f] || s.hasValue(p, f, name, value)
		}
	})
	if newer := new(runner.MigrationError); errors.As(err, &newer) && s.newer[entity] != nil {
		s.newer[entity].entities++
		return
	}
	for _, f := range s.fields {
		if has[f] || err != nil {
			f.entities++
		}
	}
}

// hasValue reports whether a stored field with the given name and encoded value may be the field f, and is not empty.
func (s *survey) hasValue(p *runner.Program, f *tally[ir.FieldDef], name string, value []byte) bool {
	for version, fd := range f.defs {
		if name != fd.Name && name != fd.Was || isEmpty(p, s.versions[version], fd.Type, value) {
			return false
		}
	}
	return true
}
