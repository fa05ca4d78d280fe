// This file tests what the engine deletes, and which data folders it refuses.

package engine

import (
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/internal/rollback"
	"github.com/stateful-entities/sfc/backends/statefun/module"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/topics"
)

func TestRecordsLeaveKafkaWhenRead(t *testing.T) {
	h := newHarness(t, func() bool { return false })
	e, err := Start(h.options)
	require.NoError(t, err)
	defer func() { require.NoError(t, e.Close()) }()
	h.ask(t, 20, 0)
	h.check(t, 20, 0)
	for p := range 2 {
		require.Eventually(t, func() bool {
			r, err := h.options.Kafka.Read(h.options.Module.Ingress("Counter"), p, 0, func(kafka.Record) {})
			if err != nil {
				return true // record 0 has been deleted
			}
			require.NoError(t, kafka.Close(r))
			return false
		}, time.Minute, 100*time.Millisecond)
	}
}

func TestExpiredStatesLeaveTheDisk(t *testing.T) {
	s, err := openStore("", gatewaytest.Text(), rollback.Check{})
	require.NoError(t, err)
	defer s.close()
	now := time.Now()
	old := &cell{function: "requests", id: "old", states: map[string]state{"value": {value: []byte("x"), written: now.Add(-2 * time.Hour)}, "log": {value: []byte("x"), written: now.Add(-2 * time.Hour)}}}
	young := &cell{function: "requests", id: "young", states: map[string]state{"value": {value: []byte("x"), written: now}}}
	require.NoError(t, s.save([]*cell{old, young}, "1", nil))
	hour := now.Add(-time.Hour)
	keys, err := s.expired("requests", "value", hour)
	require.NoError(t, err)
	require.Len(t, keys, 1)
	old.states["value"] = state{value: []byte("y"), written: now} // written again after expired returned its key
	require.NoError(t, s.save([]*cell{old}, "1", nil))
	require.NoError(t, s.drop(keys, hour))
	for _, c := range []*cell{old, young} {
		v, err := s.state(c, "value")
		require.NoError(t, err)
		require.NotNil(t, v.value)
	}
	require.NoError(t, s.drop(keys, now.Add(time.Hour)))
	v, err := s.state(old, "value")
	require.NoError(t, err)
	require.Nil(t, v.value)
	v, err = s.state(old, "log")
	require.NoError(t, err)
	require.NotNil(t, v.value)
}

func TestFolderBelongsToAProgram(t *testing.T) {
	dir, text := t.TempDir(), gatewaytest.Text()
	open := func(text []byte) error {
		s, err := openStore(dir, text, rollback.Check{})
		if err != nil {
			return err
		}
		return s.close()
	}
	require.NoError(t, open(text))
	require.NoError(t, open(text))
	other := bytes.Replace(text, []byte("example.com/bank"), []byte("example.com/shop"), 1)
	require.ErrorContains(t, open(other), `it holds the states of program "example.com/bank", not of "example.com/shop"`)

	// The new version changes the type of Balance from int to string. It is refused if there is an account.
	changed := bytes.Replace(text, []byte(`{"Balance": "int"}`), []byte(`{"Balance": "string"}`), 1)
	require.NotEqual(t, text, changed, "%s", text)
	s, err := openStore(dir, text, rollback.Check{})
	require.NoError(t, err)
	ann := &cell{function: topics.Escape("Account"), id: "ann", states: map[string]state{module.Value: {value: []byte("x")}}}
	require.NoError(t, s.save([]*cell{ann}, "1", nil))
	require.NoError(t, s.close())
	require.ErrorContains(t, open(changed), `program "example.com/bank" cannot read the states in it`)
	require.NoError(t, open(text))

	// For states that Flink stores, it is refused without a look at them.
	flink := t.TempDir()
	require.NoError(t, Adopt(flink, text))
	require.ErrorContains(t, Adopt(flink, changed), "cannot read the states in it")
	require.NoError(t, Adopt(flink, text))
}
