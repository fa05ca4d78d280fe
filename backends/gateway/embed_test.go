// This file tests a program in the server of a user.

package gateway

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func embedded(t *testing.T, exec Executor, prefix string, args ...string) *Embedded {
	t.Helper()
	e, err := Embed(testTarget(func(Options) (Executor, error) { return exec, nil }), EmbedOptions{Prefix: prefix, Args: args})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, e.Close()) })
	return e
}

func served(ctx context.Context, h http.Handler, url string, header http.Header) *httptest.ResponseRecorder {
	w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if header != nil {
		r.Header = header
	}
	h.ServeHTTP(w, r)
	return w
}

func TestEmbeddedPaths(t *testing.T) {
	e := embedded(t, closing{}, "/shop/")
	for path, want := range map[string]string{
		"/shop?a=b": `href="/shop/?a=b"`, "/shop/": `src="page.js"`, "/shop/page.js": "Preact", "/shop/openapi.json": `"url": "/shop"`,
		"/shop/v1/a%2Fb": `no entity type \"a/b\"`, "/shop/x": "/shop/openapi.json", "/shopping": "is below /shop/", "/healthz": "is below /shop/",
	} {
		require.Contains(t, served(t.Context(), e, "http://localhost"+path, nil).Body.String(), want)
	}
	require.NoError(t, e.Close())
	require.Equal(t, 503, served(t.Context(), e, "http://localhost/shop/readyz", nil).Code)
	require.Equal(t, 200, served(t.Context(), embedded(t, closing{}, ""), "http://localhost/", nil).Code)
}

func TestEmbedRefusesOptions(t *testing.T) {
	for _, prefix := range []string{"shop", "//shop", "/a/../b", "/a b", "/a\r\n", `/\a`} {
		_, err := Embed(testTarget(nil), EmbedOptions{Prefix: prefix})
		require.ErrorContains(t, err, "prefix: want a path")
	}
	for arg, want := range map[string]string{"--listen=localhost:1": "your own server", "--tls-key=a": "your own server", "--nope": "-nope", "data": `"data"`} {
		_, err := Embed(testTarget(nil), EmbedOptions{Args: []string{arg}})
		require.ErrorContains(t, err, want)
	}
}

func TestEmbeddedIsProtected(t *testing.T) {
	const url = "http://localhost/shop/graph"
	local, remote := t.Context(), context.WithValue(t.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1)})
	e := embedded(t, closing{}, "/shop")
	require.Equal(t, 200, served(local, e, url, nil).Code)
	require.Equal(t, 401, served(remote, e, url, nil).Code)
	require.Equal(t, 401, served(local, e, "http://shop.example/shop/graph", nil).Code)
	e = embedded(t, closing{}, "/shop", "--insecure")
	require.Equal(t, 200, served(remote, e, url, nil).Code)
	require.Equal(t, 401, served(remote, e, url, http.Header{"Sec-Fetch-Site": {"cross-site"}}).Code)
	e = embedded(t, closing{}, "/shop", "--token-file", tokenFile(t, "s3cret admin\nr3ader reader states"))
	for token, want := range map[string]int{"s3cret": 200, "r3ader": 403, "other": 401} {
		require.Equal(t, want, served(remote, e, url, http.Header{"Authorization": {"Bearer " + token}}).Code)
	}
}

func TestEmbeddedStreamLastsUntilClose(t *testing.T) {
	for _, c := range []struct{ http2, standby bool }{{}, {http2: true}, {standby: true}} {
		e := embedded(t, closing{}, "/shop")
		if c.standby {
			leader := httptest.NewServer(e)
			t.Cleanup(leader.Close)
			e = embedded(t, follower{leader: leader.URL + "/shop"}, "/shop")
		}
		s := httptest.NewUnstartedServer(e)
		s.EnableHTTP2 = c.http2
		s.StartTLS()
		t.Cleanup(s.Close)
		body, requests := io.Pipe()
		t.Cleanup(func() { _ = requests.Close() })
		resp, err := s.Client().Post(s.URL+"/shop/v1/requests", "application/x-ndjson", body)
		require.NoError(t, err)
		require.Equal(t, !c.http2, resp.Close)
		lines := bufio.NewScanner(resp.Body)
		for answers := 0; answers < 2; {
			_, err = io.WriteString(requests, `{"id":"1","method":"Nothing"}`+"\n")
			require.NoError(t, err)
			require.True(t, lines.Scan())
			answers += strings.Count(lines.Text(), `"NotFound"`)
		}
		require.NoError(t, e.Close())
		require.NoError(t, e.aborted.Err())
		require.NoError(t, resp.Body.Close())
	}
}

func TestEmbeddedRefusesStreamsThatCannotEnd(t *testing.T) {
	e := embedded(t, closing{}, "")
	for want, body := range map[int]io.Reader{200: strings.NewReader("\n"), 411: io.MultiReader()} {
		w := httptest.NewRecorder() // it has no deadlines
		e.ServeHTTP(w, httptest.NewRequest(http.MethodPost, "http://localhost/v1/requests", body))
		require.Equal(t, want, w.Code)
	}
}
