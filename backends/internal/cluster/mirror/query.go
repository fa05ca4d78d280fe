// This file sends queries to the shards, and checks whether the shards can answer.

package mirror

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/query"
	"github.com/stateful-entities/sfc/runner/execution"
)

// A selection is an [execution.Selection] that survives a round trip through JSON.
type selection struct {
	execution.Selection
	Args   string `json:"args,omitempty"`
	Strict bool   `json:"strict,omitempty"`
}

// selecting has the arguments of a query.
type selecting struct {
	Selections []selection `json:"selections"`
	Stores     int         `json:"stores,omitempty"` // as in [query.Work]
}

// found is a shard's result of a query. If the mirror has one shard, only Whole is set. Otherwise
// only Position and Parts are set.
type found struct {
	Whole    *execution.Snapshot `json:"whole,omitempty"`
	Position uint64              `json:"position,omitempty"`
	Parts    []query.Partial     `json:"parts,omitempty"`
}

// Each version of the program presents states in its own form, and after its own migrations. So all
// shards must answer a query with the same version (queryOp), and a query of a process needs the
// version that runs the process (selectOp).
var (
	queryOp  = define(handler{name: "query", versions: oneVersion, isHeavy: true}, search)
	selectOp = define(handler{name: "select", versions: ownVersion, isHeavy: true}, search)
)

func search(ctx context.Context, at site, given selecting) (f found, err error) {
	var selections []execution.Selection
	for _, x := range given.Selections {
		x.Selection.Args, x.Selection.Strict = api.Args(x.Args), x.Strict
		selections = append(selections, x.Selection)
	}
	if at.o.Shards == 1 {
		f.Whole, err = at.db.Query(ctx, selections...)
	} else {
		f.Position, f.Parts, err = storage.ForMirror(at.db).Select(ctx, selections, query.Work{Stores: given.Stores})
	}
	return f, err
}

// Query answers a query from all shards. The position of the result is the sum of the shards'
// positions.
func (m *Mirror) Query(ctx context.Context, selections ...execution.Selection) (*execution.Snapshot, error) {
	if m == nil {
		return nil, ErrNoGateway
	}
	return m.query(ctx, queryOp, selections)
}

// selectFor is like Query, for a process.
func (m *Mirror) selectFor(ctx context.Context, selections ...execution.Selection) (*execution.Snapshot, error) {
	return m.query(ctx, selectOp, selections)
}

// query first asks each shard only for its expected share of each page. If that is not enough to
// fill the pages, query asks each shard for whole pages.
func (m *Mirror) query(ctx context.Context, op operation[selecting, found], selections []execution.Selection) (*execution.Snapshot, error) {
	cut, err := m.queryOnce(ctx, op, selections, m.o.Control.Last().ShardCount())
	if errors.Is(err, query.ErrShort) {
		return m.queryOnce(ctx, op, selections, 0)
	}
	return cut, err
}

// queryOnce asks the shards. stores is as in [query.Work].
func (m *Mirror) queryOnce(ctx context.Context, op operation[selecting, found], selections []execution.Selection, stores int) (*execution.Snapshot, error) {
	given := selecting{Stores: stores}
	for _, x := range selections {
		given.Selections = append(given.Selections, selection{x, string(x.Args), x.Strict})
	}
	shards, err := op.read(ctx, m, given)
	if err != nil {
		return nil, err
	}
	cut := shards[0].Whole
	if cut == nil {
		if cut, err = m.merge(ctx, selections, shards); err != nil {
			return nil, err
		}
	}
	api.SetFormerFields(cut)
	return cut, nil
}

func (m *Mirror) merge(ctx context.Context, selections []execution.Selection, shards []found) (*execution.Snapshot, error) {
	cut := &execution.Snapshot{}
	for _, f := range shards {
		cut.Position += f.Position
	}
	var work query.Work
	for i, sel := range selections {
		var parts []query.Partial
		for _, f := range shards {
			parts = append(parts, f.Parts[i])
		}
		merged, err := query.Merge(ctx, m.o.Program, sel, parts, &work)
		if err != nil {
			return nil, err
		}
		cut.Select = append(cut.Select, merged)
	}
	return cut, nil
}

// Position returns the position of a recorded request, or 0 if this gateway cannot determine it
// within a few seconds. It always returns 0 if there are several shards, because they have no
// common positions.
func (m *Mirror) Position(ctx context.Context, id string) uint64 {
	s := m.whole()
	if s == nil {
		return 0
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	var record *execution.Record
	err := s.read(ctx, func(db *storage.Engine) (err error) {
		record, err = db.Recorded(ctx, id)
		return err
	})
	if err != nil {
		return 0
	}
	return record.Position
}

func nothing(context.Context, site, none) (none, error) { return none{}, nil }

var catchUpOp = define(handler{name: "catch up"}, nothing)

// CatchUp waits until a replica of each shard has all requests that were answered before the call.
func (m *Mirror) CatchUp(ctx context.Context) error {
	_, err := catchUpOp.read(ctx, m, none{})
	return err
}

var lagOp = define(handler{name: "lag", isCommand: true}, func(_ context.Context, at site, _ none) (int64, error) {
	x := at.status()
	if x.Problem != nil {
		return 0, declined{x.Problem}
	}
	return x.Lag, nil
})

// IsSharded reports whether the mirror has several shards.
func (m *Mirror) IsSharded() bool { return m != nil && m.o.Control.Last().ShardCount() > 1 }

// Describe passes a line for each shard to say. It returns an error if one of them cannot answer.
func (m *Mirror) Describe(ctx context.Context, say func(line string)) error {
	if err := m.admit(ctx); err != nil {
		return err
	}
	lags, err := lagOp.ask(ctx, m, audience{}, none{})
	for shard := range m.o.Control.Last().ShardCount() {
		if i := slices.IndexFunc(lags, func(r result[int64]) bool { return r.shard == shard }); i >= 0 {
			say(fmt.Sprintf("shard %d of the mirror answers, and lags by %d records", shard, lags[i].value))
		} else {
			say(fmt.Sprintf("shard %d of the mirror does not answer", shard))
		}
	}
	if err != nil {
		return err
	}
	// If a part is lost, the serial order is stuck although no shard lags. CatchUp detects that.
	return m.CatchUp(ctx)
}
