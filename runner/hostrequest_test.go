// This file tests the stored form of an HTTP request.

package runner

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

// storedRequest is a sample of version 1, which every later release must read.
const storedRequest = "\x85\x01\x6ahttp://h/x\x63GET\x61h\x68HTTP/1.1"

func TestRequestIsStoredWithoutHeader(t *testing.T) {
	p, r := &Program{}, &http.Request{}
	require.NoError(t, p.Decode([]byte(storedRequest), func(d *Dec) { d.Host(r) }))
	require.Equal(t, []string{"GET", "/x", "h", "HTTP/1.1"}, []string{r.Method, r.URL.Path, r.Host, r.Proto})

	r.Header = http.Header{"Authorization": {"example"}}
	encoded, err := p.Encode(true, func(e *Enc) { e.Host(r) })
	require.NoError(t, err)
	require.Equal(t, storedRequest, string(encoded))
}
