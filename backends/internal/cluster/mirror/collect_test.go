// This file tests when the leader deletes the records of signals.

package mirror_test

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway"
	gatewaykafka "github.com/stateful-entities/sfc/backends/gateway/kafka"
	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/txn"
)

const (
	held    = "signal0that0is0held0"
	dropped = "signal0that0is0dropped"
)

var emptyState = []byte{0xa0}

// withSignals gives the engine the signals held and dropped, and returns the option for gateways that know their type.
func (d *deployment) withSignals() func(*mirror.Options) {
	p := withProcesses()
	ty := *p.Types[0]
	ty.Name, ty.ID, ty.Internal, ty.Indexes = "SfcSignal", 2, true, nil
	p.Types = append(p.Types, &ty)
	d.topics = gatewaykafka.Topics{Machine: gatewaykafka.NewMachine(p, gateway.Options{})}.WithFeed(d.control, names.Feed)
	for _, key := range []string{held, dropped} {
		d.cells[runner.Address{Type: ty.ID, Key: key}] = txn.Cell{Value: emptyState}
		d.emit(txn.Part{Type: ty.Name, Key: key, Access: txn.Written, Value: emptyState})
	}
	return func(o *mirror.Options) { o.Program = p }
}

// emit writes a transaction into the feed.
func (d *deployment) emit(parts ...txn.Part) {
	for i := range parts {
		parts[i].Epoch, parts[i].Of = d.control.Epoch(), len(parts)
	}
	records, err := feed.Records(names.Feed, parts)
	require.NoError(d.t, err)
	d.divert(records)
}

func (d *deployment) hasSignals(want ...string) {
	d.t.Helper()
	d.mu.Lock()
	defer d.mu.Unlock()
	var got []string
	for at, c := range d.cells {
		if at.Type == 2 && (c.Value != nil || c.Log != nil) {
			got = append(got, at.Key)
		}
	}
	require.ElementsMatch(d.t, want, got)
}

// A process has read a handle that no state has any more, and stores it while a collection is running.
func TestCollectionWaitsForProcessesThatHaveRead(t *testing.T) {
	key := txn.ProcessKey("reader", 0)
	inFrame, err := json.Marshal(execution.Process{Untimed: true, Stack: []byte(held)})
	require.NoError(t, err)
	for _, read := range []txn.Part{{Key: key, Access: txn.Read}, {Key: key, Access: txn.Reported, Time: time.Unix(1, 0)}} {
		for _, frames := range [][]byte{inFrame, nil} {
			deploy(t, func(_ *testing.T, d *deployment) {
				signals := d.withSignals()
				d.emit(read)
				d.join(signals)
				pass(20 * time.Second)
				d.hasSignals(held, dropped)
				if frames == nil {
					d.open(held, 0)
				}
				d.emit(txn.Part{Key: key, Access: txn.Written, Value: frames})
				pass(time.Second)
				d.hasSignals(held)
			})
		}
	}
}

func TestReadersAreRememberedOverRestarts(t *testing.T) {
	deploy(t, func(t *testing.T, d *deployment) {
		key, dir := txn.ProcessKey("reader", 0), t.TempDir()
		d.emit(txn.Part{Key: key, Access: txn.Read})
		signals, folder := d.withSignals(), func(o *mirror.Options) { o.Dir = dir }
		first := d.join(signals, folder)
		pass(20 * time.Second)
		first.leave()
		first.stop()
		d.join(signals, folder)
		pass(time.Minute)
		d.hasSignals(held, dropped)
		d.emit(txn.Part{Key: key, Access: txn.Written})
		pass(time.Minute)
		d.hasSignals()
	})
}

func TestGapEndsCollection(t *testing.T) {
	deploy(t, func(_ *testing.T, d *deployment) {
		key := txn.ProcessKey("reader", 0)
		d.emit(txn.Part{Key: key, Access: txn.Read})
		d.join(d.withSignals())
		pass(20 * time.Second)
		d.emit(txn.Part{Type: "Account", Key: "ann", Access: txn.Written, Before: 7, Value: emptyState}) // after a lost write
		d.emit(txn.Part{Key: key, Access: txn.Written})
		pass(time.Minute)
		d.hasSignals(held, dropped)
	})
}

func TestEngineOnlyCollectsUnchangedSignals(t *testing.T) {
	deploy(t, func(t *testing.T, d *deployment) {
		d.withSignals()
		collect := func(ty, key string, epoch, checksum int64, within time.Duration) string {
			a, fail := d.ask(t.Context(), txn.Request{
				ID: "c", Kind: txn.Collect, Method: ty, Key: key, Arguments: fmt.Appendf(nil, "[%d,%d]", epoch, checksum), Deadline: time.Now().Add(within),
			})
			if fail != nil {
				return fail.Code
			}
			return string(a.Result)
		}
		epoch, sum := d.control.Epoch(), txn.Checksum(emptyState)
		require.Equal(t, "InvalidArgument", collect("Account", "ann", epoch, sum, time.Hour))
		require.Equal(t, "InvalidArgument", collect("", "open-ann", epoch, sum, time.Hour))
		require.Equal(t, "0", collect("SfcSignal", held, epoch+1, sum, time.Hour))
		require.Equal(t, "0", collect("SfcSignal", held, epoch, sum+1, time.Hour))
		require.Equal(t, "0", collect("SfcSignal", held, epoch, sum, -time.Hour))
		require.Equal(t, "1", collect("SfcSignal", dropped, epoch, sum, time.Hour))
		d.hasSignals(held)
	})
}

func TestRepeatedCallDoesNotStopCollection(t *testing.T) {
	deploy(t, func(_ *testing.T, d *deployment) {
		d.emit(txn.Part{Key: "again", Access: txn.Read, ID: "again"}, txn.Part{Key: txn.ProcessKey("ended", 0), Access: txn.Read})
		d.join(d.withSignals())
		pass(time.Minute)
		d.hasSignals()
	})
}

func TestNoCollectionAfterSavepointIsRestored(t *testing.T) {
	for _, stored := range []bool{false, true} {
		deploy(t, func(t *testing.T, d *deployment) {
			signals := d.withSignals()
			if stored {
				_, err := d.controlLog.Append([]byte("rewound"), fmt.Appendf(nil, `{"rewound":%d,"version":1}`, d.control.Epoch()))
				require.NoError(t, err)
				_, err = d.control.Read(t.Context())
				require.NoError(t, err)
			} else {
				require.NoError(t, d.control.SetRewound(t.Context()))
			}
			d.join(signals)
			pass(time.Minute)
			d.hasSignals(held, dropped)
			require.NoError(t, d.control.SetEpoch(t.Context(), feed.NewEpoch()))
			require.Nil(t, d.control.Last().CollectionRefusal())
		})
	}
}
