// This file tests --previous with a server of an earlier release.

package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPreviousServerLacksTheRoute(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, `{"code":"NotFound","detail":"no resource"}`, http.StatusNotFound)
	}))
	defer server.Close()
	err := newApp(nil, io.Discard, io.Discard).RunContext(t.Context(), []string{"sfc", "compile", "--emit=ir", "--previous", server.URL})
	require.ErrorContains(t, err, "give its program.ir.json or a backup")
}
