// This file tests the responses to the lines of a stream.

package gateway

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
)

// A client would wait forever for a response without its id.
func TestDeniedLineKeepsItsID(t *testing.T) {
	ctx := context.WithValue(t.Context(), tokenKey{}, &Token{Name: "ann", Scope: []string{"Account.*"}})
	r := httptest.NewRequestWithContext(ctx, http.MethodPost, "/v1/requests", strings.NewReader(`{"id":"r-1","method":"NewCounter","arguments":[1]}`))
	w := httptest.NewRecorder()
	NewHandler(gatewaytest.Program(), nil, nil).ServeHTTP(w, r)
	var p Problem
	require.NoError(t, json.Unmarshal(w.Body.Bytes(), &p))
	require.Equal(t, []string{"r-1", "PermissionDenied"}, []string{p.ID, p.Code})
}
