// This file answers queries on a store in memory.

package query

import (
	"context"
	"slices"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// Memory answers a query from the entities in m. position is the position of the last request whose effects are in m.
// The caller must not change m meanwhile. Errors are of type *sfc.Error, unless ctx has ended.
func Memory(ctx context.Context, p *runner.Program, m *runner.Memory, position uint64, selections []execution.Selection) (*execution.Snapshot, error) {
	cut := &execution.Snapshot{Position: position}
	var work Work
	for _, sel := range selections {
		picker, err := pickOf(ctx, p, m, sel, &work)
		if err != nil {
			return nil, err
		}
		found, err := picker.Result(ctx)
		if err != nil {
			return nil, err
		}
		cut.Select = append(cut.Select, found)
	}
	api.SetFormerFields(cut)
	return cut, nil
}

// pickOf returns a picker that contains the entities of one selection.
func pickOf(ctx context.Context, p *runner.Program, m *runner.Memory, sel execution.Selection, work *Work) (*Picker, error) {
	i := slices.IndexFunc(p.Types, func(ty *runner.EntityType) bool { return ty.Name == sel.Type })
	if i < 0 {
		return nil, execution.Errorf("NotFound", "no entity type %q", sel.Type)
	}
	ty := p.Types[i]
	picker, fail := NewPicker(jsonvalue.For(p), ty, sel, work)
	if fail != nil {
		return nil, fail
	}
	for _, key := range keysOf(m, ty, sel) {
		if picker.Full() {
			break
		}
		state, there := m.State(ty, key)
		if !there {
			continue
		}
		if err := picker.Take(ctx, key, state); err != nil {
			return nil, err
		}
	}
	return picker, nil
}

// keysOf returns the keys that a selection covers, in order.
func keysOf(m *runner.Memory, ty *runner.EntityType, sel execution.Selection) []string {
	if sel.Key != "" {
		return []string{sel.Key}
	}
	keys := m.Keys(ty)
	slices.SortFunc(keys, func(a, b string) int { return execution.CompareKeys(ty, a, b) })
	if sel.Order != "" { // the picker applies After
		return keys
	}
	return slices.DeleteFunc(keys, func(k string) bool { return sel.After != "" && execution.CompareKeys(ty, k, sel.After) <= 0 })
}
