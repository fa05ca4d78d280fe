// This file tests the order of keys, generated ids, and responses with recorded requests.

package gateway

import (
	"cmp"
	"context"
	"encoding/json"
	"math/big"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner"
)

func TestCompareKeys(t *testing.T) {
	keys := []string{"0", "1", "-1", "9", "10", "-9", "-10", "123", "-123", "9223372036854775807", "18446744073709551615", "-9223372036854775808"}
	for _, a := range keys {
		for _, b := range keys {
			x, _ := new(big.Int).SetString(a, 10)
			y, _ := new(big.Int).SetString(b, 10)
			require.Equal(t, x.Cmp(y), CompareKeys(&runner.EntityType{IntKey: true}, a, b), "%s %s", a, b)
			require.Equal(t, cmp.Compare(a, b), CompareKeys(&runner.EntityType{}, a, b), "%s %s", a, b)
		}
	}
}

func TestMadeIDs(t *testing.T) {
	at := time.Date(2026, 1, 2, 3, 4, 5, 999, time.UTC)
	id, other := api.NewID(at), api.NewID(at)
	require.NotEqual(t, id, other)
	require.Nil(t, CheckID(id))
	made, ok := api.MadeAt(id)
	require.True(t, ok)
	require.Equal(t, at.Truncate(time.Second), made)
	require.Less(t, id, api.NewID(at.Add(time.Second)), "they sort by time")
	for _, client := range []string{"", "auto-", "auto-x", "r-1", id[:len(id)-1], id + "x", "auto-!" + id[6:]} {
		_, ok := api.MadeAt(client)
		require.False(t, ok, client)
	}
}

// remembering is an executor with a single record.
type remembering struct {
	Executor
	record Record
}

func (r remembering) Recorded(context.Context, string) (*Record, error) { return &r.record, nil }

// A target that does not know the order of requests, or what they changed, must not report an empty list of changes.
func TestRecordsSayOnlyWhatIsKnown(t *testing.T) {
	for position, want := range map[uint64]string{
		0: `{"time": "0001-01-01T00:00:00Z", "method": "Open"}`,
		7: `{"time": "0001-01-01T00:00:00Z", "method": "Open", "position": 7, "changed": []}`,
	} {
		h := NewHandler(gatewaytest.Program(), nil, remembering{record: Record{Position: position, Method: "Open"}})
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/v1/requests/r", nil))
		var answer struct{ Record json.RawMessage }
		require.NoError(t, json.Unmarshal(w.Body.Bytes(), &answer), "%s", w.Body)
		require.JSONEq(t, want, string(answer.Record))
	}
}

// TestManyEmptySelections checks that the body of a query cannot take much more memory than its length.
func TestManyEmptySelections(t *testing.T) {
	text := []byte("[{}" + strings.Repeat(",{}", 300_000) + "]")
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	require.ErrorContains(t, json.Unmarshal(text, new(selectionList)), "more than 100 selections")
	runtime.ReadMemStats(&after)
	require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(4*len(text)))
}

// TestErrorsHideInternalNames checks that no part of an error names what clients may not know, unless the program has written it.
func TestErrorsHideInternalNames(t *testing.T) {
	h := &Handler{program: gatewaytest.Program(), hidden: map[string]bool{"Vault": true, "Cell.Refill": true}}
	e := h.shown(&sfc.Error{Code: "Panic", Method: "Cell.Refill", Message: "interface conversion: interface {} is *app.Vault, not int"})
	require.Equal(t, &sfc.Error{Code: "Panic", Message: "interface conversion: interface {} is *internal, not int"}, e)
	e = h.shown(&sfc.Error{Code: "Application", Method: "Cell.Get", Message: "the Vault is closed"})
	require.Equal(t, &sfc.Error{Code: "Application", Method: "Cell.Get", Message: "the Vault is closed"}, e)
}
