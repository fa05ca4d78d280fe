// This file tests which id a request gets.

package gateway

import (
	"context"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
)

// A recording is an executor with records. The values are codes of errors, or "".
type recording struct {
	echo
	records map[string]string
}

func (x *recording) Recorded(_ context.Context, id string) (*Record, error) {
	code, ok := x.records[id]
	if !ok {
		code = "NotFound"
	}
	if code != "" {
		return nil, Errorf(code, "request %s", id)
	}
	return &Record{Response: Response{ID: id}}, nil
}

func TestQuotedIDs(t *testing.T) {
	h := NewHandler(gatewaytest.Program(), nil, &recording{records: map[string]string{
		`"old"`: "", "old": "", `"gone"`: "Expired", `"unknown"`: "Unavailable", "new": "",
	}})
	long := strings.Repeat("k", 255)
	for header, want := range map[string]string{
		`k`: `"id":"k"`, `"k"`: `"id":"k"`, `"a\"b\\c"`: `"id":"a\"b\\c"`, `"` + long + `"`: `"id":"` + long + `"`,
		`"k`: `"id":"\"k"`, `"a"b"`: `"id":"\"a\"b\""`, `"\x6b"`: `"id":"\"\\x6b\""`, `""`: `"id":"\"\""`,
		`"old"`: `"id":"\"old\""`, `"gone"`: `"id":"\"gone\""`,
		`"unknown"`: `"code":"Unavailable"`, `"a b"`: `"code":"InvalidArgument"`,
	} {
		r, w := httptest.NewRequest("POST", "/v1/NewCounter", strings.NewReader("[3]")), httptest.NewRecorder()
		r.Header.Set(HeaderID, header)
		h.ServeHTTP(w, r)
		require.Contains(t, w.Body.String(), want, header)
	}
	require.Contains(t, request(h, "GET", "/v1/requests/%22new%22", "").Body.String(), `{"id":"new","result"`)
	require.Contains(t, request(h, "GET", "/v1/requests/%22old%22", "").Body.String(), `{"id":"\"old\"","result"`)
}
