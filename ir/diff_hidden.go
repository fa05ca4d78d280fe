// This file describes the types that the frontend makes up for channels, locks, timers and contexts, in the terms of the user's source.

package ir

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/base/funcname"
)

// hiddenEntities says what the made-up entity types keep.
var hiddenEntities = map[string]string{
	"SfcSignal": "the storage of channels and locks", "SfcTimer": "the storage of timers",
	"SfcLane": "the storage of positions in topics",
}

// standsFor has the Go types that made-up types stand for, or are parts of. Type arguments are left out.
var standsFor = map[string]string{
	"Chan": "chan", "channel": "chan", "signal": "chan", "queue": "chan", "message": "chan", "slot": "chan", "Op": "chan",
	"Context": "context.Context", "scope": "context.Context", "done": "context.Context", "entry": "context.Context", "CancelFunc": "context.CancelFunc",
	"Timer": "time.Timer", "tick": "time.Timer", "ticks": "time.Timer", "clock": "time.Timer", "alarmID": "time.Timer", "delayed": "time.Timer",
	"Action": "time.Timer", "SfcTimer": "time.Timer", "Ticker": "time.Ticker",
	"Mutex": "sync.Mutex", "WaitGroup": "sync.WaitGroup", "Once": "sync.Once", "Atomic": "atomic.",
	"Group": "errgroup.Group", "Weighted": "semaphore.Weighted", "Logger": "slog.Logger", "runtimeError": "runtime.Error",
}

// Advice for changes of made-up types.
const (
	usePrevious = "compile with `sfc compile --previous`, which keeps it if the fields and outside functions that it uses are still declared"
	useNewField = "keep the field as it was, and add one with another name"
)

// hiddenName returns the name of the made-up type t, or of the one that t points to, without prefix and type arguments. For other types it returns "".
func hiddenName(p *Program, t *Type) string {
	if t.Kind == PtrKind {
		t = t.Elem
	}
	name, ok := strings.CutPrefix(t.Name, "sfc.")
	if def := p.Type(t.Name); def != nil && def.At != "" || !ok && hiddenEntities[name] == "" {
		return ""
	}
	name, _, _ = strings.Cut(name, "[")
	return name
}

// hidden returns the Go type for a made-up one, and "" for other types.
func (s *speller) hidden(t *Type) string {
	name, arguments := hiddenName(s.p, t), typeArguments(t)
	switch text := standsFor[name]; {
	case name == "":
		return ""
	case strings.HasPrefix(name, "timer_"):
		return "func()"
	case len(arguments) != 1:
		return cmp.Or(text, "chan")
	case text == "atomic.":
		of := s.spell(arguments[0])
		return text + strings.ToUpper(of[:min(1, len(of))]) + of[min(1, len(of)):]
	}
	return "chan " + s.spell(arguments[0])
}

func typeArguments(t *Type) (list []*Type) {
	Instance(t.Name, "", func(argument *Type) string {
		list = append(list, argument)
		return ""
	})
	return list
}

// entityPlace returns the beginning of Change.Where for an entity type.
func entityPlace(name string) string { return cmp.Or(hiddenEntities[name], "entity type "+name) }

// boxedPlace returns the beginning of Change.Where for a type whose values are stored in interfaces.
func boxedPlace(p *Program, t *Type) string {
	if hiddenName(p, t) == "" {
		return "type " + Spelled(p, t) + " behind an interface in state"
	}
	if t.Kind == PtrKind {
		t = t.Elem
	}
	if starter := p.Func(t.Name + ".start"); starter != nil && strings.HasPrefix(t.Name, "sfc.timer_") {
		for step := range starter.Steps() {
			if start, ok := step.(*Start); ok {
				name, _, isLiteral := strings.Cut(funcname.Declared(start.Func), "$")
				if isLiteral {
					name = "literal in " + name
				}
				return fmt.Sprintf("the function %s that a kept timer runs (%s:%d)", name, starter.File, starter.At)
			}
		}
	}
	return "type " + Spelled(p, t) + " in state"
}

// goneAdvice says what to do about a stored type t that the new program cannot read. lost is the result of [differ.lost].
func (d *differ) goneAdvice(t, lost *Type) string {
	if lost == nil {
		lost = t
	}
	name, _, _ := strings.Cut(lost.Name, "[")
	isGone := func(t *Type) bool { return t.Kind == RefKind && d.new.Entity(t.Name) == nil }
	switch hidden := hiddenName(d.old, lost); {
	case strings.HasPrefix(hidden, "timer_") && FindType(d.old, lost, true, isGone) != nil:
		return "needs an entity type that is gone: first let such timers fire, or end them with `sfc ps drop`"
	case strings.HasPrefix(hidden, "timer_"):
		return "is gone or has changed: " + usePrevious
	case hidden != "":
		advice := "is gone: keep the field that has it, and the code that makes and uses it"
		for lost.Elem != nil {
			lost = lost.Elem
		}
		if of := typeArguments(lost); len(of) == 1 && d.old.Type(of[0].Name) != nil && !strings.ContainsAny(of[0].Name, "@[") { // old code may have kept it
			advice += "; if its element has another name now, say //sfc:was " + of[0].Name + " above that type"
		}
		return advice
	case strings.Contains(name, "@"):
		return "is gone: keep it as it was, because local types and those without a name cannot be renamed"
	case slices.ContainsFunc(d.new.Types, func(def *TypeDef) bool { return strings.HasPrefix(def.Name, name+"[") }):
		return "is gone: keep the code that uses it with these type arguments"
	}
	return "is gone: if it has another name now, say //sfc:was " + name + " above the type"
}

// hasHandle reports whether values of type t contain a channel, timer or context, which no migration can name.
func hasHandle(p *Program, t *Type) bool {
	return FindType(p, t, true, func(t *Type) bool {
		return slices.Contains([]string{"Chan", "Timer", "Ticker", "Context", "CancelFunc"}, hiddenName(p, t))
	}) != nil
}
