// This file tests that docs/reference agrees with the compiler.

package library

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// TestReference checks that the generated parts of the reference are up to date.
func TestReference(t *testing.T) {
	sample.Generated(t, "../../docs/reference/diagnostics.md", "codes", codesTable(t))
	for part, table := range map[string]func(*testing.T) string{
		"concurrency": concurrencyTable, "library": libraryTable, "types": typesTable, "refusals": refusalsTable, "packages": packagesTable,
	} {
		sample.Generated(t, "../../docs/reference/stdlib.md", part, table(t))
	}
}

func codesTable(*testing.T) string {
	var b strings.Builder
	b.WriteString("| code | problem |\n|---|---|\n")
	for _, c := range diag.Codes() {
		fmt.Fprintf(&b, "| %s | %s |\n", c.Code, c.Title)
	}
	return b.String()
}

// inOrder returns the keys of m that belong to the package pkg, sorted and without the package: Fields for strings.Fields.
func inOrder[V any](m map[string]V, pkg string) []string {
	var list []string
	for name := range m {
		if p, rest := splitExtern(name); p == pkg {
			list = append(list, rest)
		}
	}
	slices.Sort(list)
	return list
}

// exceptStandIns follows a refused type or package of which some parts have stand-ins, and so are accepted.
const exceptStandIns = " (except as [listed above](#concurrency))"

func concurrencyTable(*testing.T) string {
	packages := map[string][]string{}
	for _, full := range slices.Sorted(maps.Keys(standIns)) {
		pkg, name := splitExtern(full)
		if methods := strings.Fields(standIns[full])[1:]; len(methods) > 0 {
			name += " (" + strings.Join(methods, ", ") + ")"
		}
		packages[pkg] = append(packages[pkg], name)
	}
	var b strings.Builder
	b.WriteString("| package | functions, and types with their methods |\n|---|---|\n")
	for _, pkg := range slices.Sorted(maps.Keys(packages)) {
		fmt.Fprintf(&b, "| %s | %s |\n", pkg, strings.Join(packages[pkg], ", "))
	}
	return b.String()
}

func libraryTable(*testing.T) string {
	var b strings.Builder
	b.WriteString("| package | functions, methods and variables |\n|---|---|\n")
	for _, pkg := range table().order {
		var plain, back, iter, debug []string
		for _, n := range inOrder(table().rows, pkg) {
			switch r := table().rows[pkg+"."+n]; {
			case !r.Allowed, n != "" && n[0] >= 'a': // methods of unexported types: found by those who call them
			case r.Debug:
				debug = append(debug, n)
			case r.Iter:
				iter = append(iter, n)
			case r.Calls:
				back = append(back, n)
			default:
				plain = append(plain, n)
			}
		}
		if table().allVars[pkg] {
			plain = append(plain, "all variables")
		}
		var cells []string
		for _, group := range []struct {
			label string
			names []string
		}{{"", plain}, {"calls back: ", back}, {"iterator: ", iter}, {"debug output: ", debug}} {
			if len(group.names) > 0 {
				cells = append(cells, group.label+strings.Join(group.names, ", "))
			}
		}
		if len(cells) > 0 {
			fmt.Fprintf(&b, "| %s | %s |\n", pkg, strings.Join(cells, "; "))
		}
	}
	return b.String()
}

func typesTable(*testing.T) string {
	shown := map[Save]string{
		SaveNone: "local", SaveBoxed: "kept behind an interface", SaveValue: "in state, as its underlying type", SaveText: "in state, by its text form",
		SaveBinary: "in state, by its binary form", SaveSaver: "alive across a call", SaveIface: "interface: as what it holds",
		SaveBuiltin: "in state, as a type of its own", SaveRefused: "",
	}
	var b strings.Builder
	b.WriteString("| type | may be |\n|---|---|\n")
	for _, pkg := range table().order {
		for _, n := range inOrder(table().types, pkg) {
			what := shown[table().types[pkg+"."+n]]
			if what != "" && StandIn(pkg+"."+n) == "" {
				fmt.Fprintf(&b, "| %s.%s | %s |\n", pkg, n, what)
			}
		}
	}
	return b.String()
}

func refusalsTable(*testing.T) string {
	var b strings.Builder
	b.WriteString("| refused | code | because | instead |\n|---|---|---|---|\n")
	for _, pkg := range table().order {
		reasons := map[Row][]string{}
		var order []Row
		for _, set := range []map[string]Row{table().rows, table().globs} {
			for _, n := range inOrder(set, pkg) {
				r := set[pkg+"."+n]
				if r.Allowed {
					continue
				}
				key := Row{Code: r.Code, Why: r.Why, Instead: r.Instead}
				if reasons[key] == nil {
					order = append(order, key)
				}
				if StandIn(pkg+"."+n) != "" {
					n += exceptStandIns
				}
				reasons[key] = append(reasons[key], n)
			}
		}
		for _, r := range order {
			fmt.Fprintf(&b, "| %s: %s | %s | %s | %s |\n", pkg, strings.Join(reasons[r], ", "), r.Code, r.Why, r.Instead)
		}
	}
	return b.String()
}

func packagesTable(*testing.T) string {
	var b strings.Builder
	b.WriteString("| packages | code | because | instead |\n|---|---|---|---|\n")
	for _, p := range table().refused {
		names := strings.Fields(p.Names)
		for i, pkg := range names {
			if len(inOrder(standIns, pkg)) > 0 {
				names[i] += exceptStandIns
			}
		}
		fmt.Fprintf(&b, "| %s | %s | %s | %s |\n", strings.Join(names, ", "), p.Code, p.Why, p.Instead)
	}
	other := Lookup("made/up.Name")
	fmt.Fprintf(&b, "| all others | %s | %s | %s |\n", other.Code, other.Why, other.Instead)
	return b.String()
}
