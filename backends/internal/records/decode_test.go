// This file compares the decoders of records with package json.

package records

import (
	"encoding/json"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner/txn"
)

func TestRecordsAreReadAsJSON(t *testing.T) {
	valid := []string{
		`{"id":"r","client":true,"method":"A.B","key":"k","arguments":[{"a":1,"time":"x"}],"time":"2026-04-01T10:00:00.5Z","deadline":"2026-04-01T11:00:00Z","caller":"c","reply":"g/1"}` + "\n",
		`{"id":"r","method":"F","arguments":null,"time":"2026-04-01T10:00:00+01:00","reply":""}`,
		`{"reply":"g/1","id":"r","changed":["A/a","A/b"],"result":{"a":[1]}}`,
		`{"reply":"g/1","id":"r","result":null}`,
	}
	pieces := []string{"", " ", `"`, `\`, `\n`, "\n", "é", "\xff", ",", "}", "]", "null", `,"id":"s"`, `,"trace":true`, `,"time":"`}
	rng := rand.New(rand.NewPCG(sample.Seed(t), 0))
	for range 50_000 {
		text := valid[rng.IntN(len(valid))]
		for range rng.IntN(3) {
			at := rng.IntN(len(text))
			text = text[:at] + pieces[rng.IntN(len(pieces))] + text[min(at+rng.IntN(2)*rng.IntN(16), len(text)):]
		}
		var wantRequest txn.Request
		request, err := DecodeRequest([]byte(text))
		require.Equal(t, json.Unmarshal([]byte(text), &wantRequest), err, text)
		require.Equal(t, wantRequest, *request, text)
		var want Answer
		got, err := DecodeAnswer([]byte(text))
		require.Equal(t, json.Unmarshal([]byte(text), &want), err, text)
		require.Equal(t, want, got, text)
	}
}
