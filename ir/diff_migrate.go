// This file compares the states of an entity type with what the migrations of a later version expect, and outlines missing migrations.

package ir

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/base/near"
)

// pending returns the migrations of the new type t that states of the old type f have not had. It returns nil unless both are the same entity type.
func (d *differ) pending(f, t *Type, m mode) []Migration {
	from, to := d.old.Entity(f.Name), d.new.Entity(t.Name)
	if m != inState || from == nil || to == nil || f.Name != t.Name {
		return nil
	}
	all := Migrations(d.new, to)
	return all[min(len(from.MigrationNames()), len(all)):]
}

// migrated returns the fields as which the new program reads a state of an entity type that has the fields before. The first pending migration
// that names a field decides: the field has the type with which the migration reads it, or is missing if the migration only sets it. The
// remaining fields are those of after, the fields of the new entity type.
func (d *differ) migrated(entity string, pending []Migration, before, after []*FieldDef) []*FieldDef {
	var read []*FieldDef
	named := map[string]bool{}
	for _, m := range pending {
		d.fine("migration "+m.Func.Name, "is new")
		for _, fd := range m.Reads {
			if !named[fd.Name] {
				read = append(read, &FieldDef{Name: fd.Name, Type: fd.Type, Was: FormerName(d.new, d.new.Entity(entity), fd.Name)})
				d.misspelled(m, read[len(read)-1], before, after)
			}
		}
		for _, fd := range slices.Concat(m.Reads, m.Sets) {
			named[fd.Name] = true
		}
	}
	return append(read, slices.DeleteFunc(slices.Clone(after), func(fd *FieldDef) bool { return named[fd.Name] })...)
}

// misspelled reports a field fd that the migration m reads if neither version has it, and the old one has a field with a similar name.
func (d *differ) misspelled(m Migration, fd *FieldDef, before, after []*FieldDef) {
	if fieldOf(before, fd.Name) != nil || fieldOf(before, fd.Was) != nil || fieldOf(after, fd.Name) != nil {
		return
	}
	var others []string
	for _, old := range before {
		if fieldOf(m.Reads, old.Name) == nil {
			others = append(others, old.Name)
		}
	}
	if meant := near.Name(fd.Name, others); meant != "" {
		d.breaks("migration "+m.Func.Name, "reads %s, which the version before does not have: correct the name, or read %s too", fd.Name, meant)
	}
}

// kept returns the field of the new entity type in which the stored value of the field to arrives unchanged, or nil if there is none.
func (d *differ) kept(entity string, pending []Migration, to *FieldDef) *FieldDef {
	if to == nil || len(pending) == 0 {
		return to
	}
	if slices.ContainsFunc(pending, func(m Migration) bool { return fieldOf(m.Sets, to.Name) != nil }) {
		return nil
	}
	return fieldOf(d.new.Type(entity).Struct, to.Name)
}

// overwritten reports a change if a pending migration sets the old field fd of the entity type def, which none has read, and returns whether it has.
func (d *differ) overwritten(fd *FieldDef, def *TypeDef, pending []Migration) bool {
	for _, m := range pending {
		for _, set := range m.Sets {
			if fd.Abandoned == "" && (set.Name == fd.Name || FormerName(d.new, d.new.Entity(def.Name), set.Name) == fd.Name) {
				d.note(true, "is set by migration %s, which does not read it, so its values would be lost: add it to the parameter", m.Func.Name)
				return true
			}
		}
	}
	return false
}

// renamedEntity returns advice for the old entity type e, which the new program lacks, if that has a new one.
func (d *differ) renamedEntity(e *Entity) string {
	isNew := func(to *Entity) bool { return d.old.Entity(to.Name) == nil && hiddenEntities[to.Name] == "" }
	if hiddenEntities[e.Name] != "" || d.new.Language != "" || !slices.ContainsFunc(d.new.Entities, isNew) {
		return ""
	}
	return fmt.Sprintf(": if it has another name now, say //sfc:was %s above the type", e.Name)
}

// outline sets Change.Migration in the incompatible changes of fields from the index first on, which belong to an entity type. It proposes a migration
// that reads the changed fields, and sets these and the new ones.
func (d *differ) outline(from, to *Entity, first int) {
	if d.new.Language != "" { // the outline is Go source, so it is useless in other languages
		return
	}
	prefix := "entity type " + from.Name + ", field "
	changed := map[string]bool{}
	var indexes []int
	for i := first; i < len(d.changes); i++ {
		if rest, ok := strings.CutPrefix(d.changes[i].Where, prefix); ok && !d.changes[i].Compatible {
			name, _, _ := strings.Cut(rest, ",")
			changed[name], indexes = true, append(indexes, i)
		}
	}
	if len(indexes) == 0 || len(from.MigrationNames()) != len(to.MigrationNames()) { // the new migrations are what must change
		return
	}
	if slices.ContainsFunc(d.old.Entities, func(e *Entity) bool { return d.new.Entity(e.Name) == nil && d.renamedEntity(e) != "" }) {
		return // references to that type have changed, and need no migration once it has //sfc:was
	}
	before, def := d.old.Type(from.Name).Struct, d.new.Type(to.Name)
	var reads, sets []string
	for _, fd := range before {
		if now := fieldOf(def.Struct, fd.Name); now != nil && !d.reads(fd.Type, now.Type) { // a changed type is reported only at its first field
			changed[fd.Name] = true
		}
		if now := fieldOf(def.Struct, fd.Name); hasHandle(d.old, fd.Type) || now != nil && hasHandle(d.new, now.Type) {
			delete(changed, fd.Name)
		}
		if changed[fd.Name] {
			reads = append(reads, fd.Name+" "+d.formerType(fd.Type, nil))
		}
	}
	for _, fd := range def.Struct {
		if changed[fd.Name] || fieldOf(before, fd.Name) == nil && fieldOf(before, fd.Was) == nil && !hasHandle(d.new, fd.Type) {
			sets = append(sets, fd.Name+" "+Spell(fd.Type, func(t *Type) string { return d.inSource(d.new, t) }))
		}
	}
	name, number := SourceName(d.new, def.Name), len(to.MigrationNames())+1
	for _, i := range indexes {
		if len(sets) > 0 && len(reads) > 0 {
			d.changes[i].Migration = fmt.Sprintf("//sfc:migrate %s %d\nfunc migrate%[1]s%[2]d(old struct{ %s }) (now struct{ %s }) {\n\t// set now from old\n\treturn now\n}",
				name, number, strings.Join(reads, "; "), strings.Join(sets, "; "))
		}
	}
}

// SourceName returns the name that a declared type has in the source. It differs from name if the type has //sfc:was.
func SourceName(p *Program, name string) string {
	if def := p.Type(name); def != nil && def.Local != "" && !strings.ContainsAny(name, "@[") {
		return def.Local[strings.LastIndexByte(def.Local, '.')+1:]
	}
	return Spelled(p, NamedType(name))
}

// inSource is like [Spelled] for a type of p, but calls a declared type as the source of the new program does.
func (d *differ) inSource(p *Program, t *Type) string {
	switch {
	case t.Kind == RefKind:
		return "*" + SourceName(d.new, t.Name)
	case t.Kind == NamedKind && d.new.Type(t.Name) != nil:
		return SourceName(d.new, t.Name)
	}
	return Spelled(p, t)
}

// formerType returns an old type in Go syntax that is valid in the new program: a declared type that has changed is replaced by its structure.
// around has the declared types that are being replaced.
func (d *differ) formerType(t *Type, around []string) string {
	return Spell(t, func(t *Type) string {
		def := d.old.Type(t.Name)
		if t.Kind != NamedKind || def == nil || def.IsInterface() || hiddenName(d.old, t) != "" || slices.Contains(around, t.Name) || d.unchanged(t) {
			return d.inSource(d.old, t)
		}
		if def.Is != nil {
			return d.formerType(def.Is, append(around, t.Name))
		}
		var fields []string
		for _, fd := range def.Struct {
			fields = append(fields, fd.Name+" "+d.formerType(fd.Type, append(around, t.Name)))
		}
		return "struct{ " + strings.Join(fields, "; ") + " }"
	})
}

// unchanged reports whether the new program has the declared type t, and can read everything that
// the old program stores in t. Dropping a field is normally compatible, except in the key of a map.
// So t is compared as a map key, which makes a dropped field count as a change.
func (d *differ) unchanged(t *Type) bool {
	set := MapType(t, Basic(Bool))
	return d.new.Type(t.Name) != nil && d.reads(set, set)
}

// reads reports whether the new type to reads all that the old type from stores.
func (d *differ) reads(from, to *Type) bool {
	probe := &differ{old: d.old, new: d.new, seen: map[string]bool{}}
	probe.types(from, to, inState)
	return !slices.ContainsFunc(probe.changes, func(c Change) bool { return !c.Compatible })
}

// Outlines returns the different values of Change.Migration in a list of changes.
func Outlines(changes []Change) (list []string) {
	for _, c := range changes {
		if c.Migration != "" && !slices.Contains(list, c.Migration) {
			list = append(list, c.Migration)
		}
	}
	return list
}
