// This file applies the names that packages and types inherit from the previous version.

package source

import "strings"

// inherit applies those entries for [Program.Retain] that act like the directive //sfc:was:
// "qualifier PATH NAME" for a package, and "was NAME FORMER" for a type.
func (l *Program) inherit(entries []string) {
	l.qualifiers = map[string]string{}
	former := map[string]string{}
	for _, entry := range entries {
		switch words := strings.Fields(entry); {
		case len(words) != 3:
		case words[0] == "qualifier":
			l.qualifiers[words[1]] = words[2]
		case words[0] == "was":
			former[words[1]] = words[2]
		}
	}
	if len(former) > 0 {
		l.inheritTypes(former)
	}
}

// inheritTypes gives types their former names. former maps present names to former ones. A former
// name is skipped if the source still declares a type with that name.
func (l *Program) inheritTypes(former map[string]string) {
	prefixes := l.packageNames()
	declared := map[string]bool{}
	for o := range l.TypeWas {
		if !o.IsAlias() {
			declared[l.StoredType(o)] = true
			declared[prefixes[o.Pkg()]+"."+o.Name()] = true
		}
	}
	for o, directive := range l.TypeWas {
		name := o.Name()
		if o.Pkg() != l.Main.Types {
			name = prefixes[o.Pkg()] + "." + name
		}
		was := former[name]
		if was == "" || directive != "" || declared[was] {
			continue
		}
		if o.Pkg() != l.Main.Types && !strings.Contains(was, ".") {
			was = l.Main.Types.Name() + "." + was
		}
		l.TypeWas[o] = was
	}
}
