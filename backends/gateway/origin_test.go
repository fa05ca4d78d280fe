// This file tests which web pages may use the API.

package gateway

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestWebPages sends requests as browsers do, whose headers tell where a request comes from (Fetch Metadata).
func TestWebPages(t *testing.T) {
	ok := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { w.WriteHeader(http.StatusNoContent) })
	const shop, evil, own = "https://shop.example", "https://evil.example", "http://127.0.0.1:8484"
	for _, tc := range []struct {
		allowed, method, path, site, origin string
		status                              int
	}{
		{"", "GET", "/v1/Box?where=n>5", "", "", 204},           // no browser
		{"", "GET", "/v1/Box?where=n>5", "none", "", 204},       // the address was typed
		{"", "GET", "/v1/Box?where=n>5", "cross-site", "", 401}, // an image
		{"", "GET", "/v1/Box?where=n>5", "same-site", "", 401},
		{"", "GET", "/v1/Box?where=n>5", "cross-site", evil, 401}, // fetch
		{"", "GET", "/v1/Box", "", evil, 401},                     // fetch in an old browser
		{"", "GET", "/openapi.json", "cross-site", "", 401},
		{"", "GET", "/healthz", "cross-site", "", 204},
		{"", "POST", "/v1/X", "", evil, 401},
		{"", "POST", "/v1/X", "same-origin", own, 204},
		{shop, "GET", "/v1/Box", "cross-site", shop, 204},
		{shop, "GET", "/v1/Box", "cross-site", "", 401},
		{shop, "POST", "/v1/X", "cross-site", shop, 204},
		{shop, "POST", "/v1/X", "cross-site", evil, 401},
		{"https://other.example," + shop, "POST", "/v1/X", "cross-site", shop, 204},
	} {
		g, err := newGuard(flags{origins: tc.allowed}, nil)
		require.NoError(t, err)
		r := httptest.NewRequest(tc.method, own+tc.path, nil)
		for name, value := range map[string]string{"Sec-Fetch-Site": tc.site, "Origin": tc.origin} {
			if value != "" {
				r.Header.Set(name, value)
			}
		}
		w := httptest.NewRecorder()
		g.protect(ok).ServeHTTP(w, r)
		require.Equal(t, tc.status, w.Code, "%+v", tc)
		if tc.origin == shop {
			require.Equal(t, shop, w.Header().Get("Access-Control-Allow-Origin"))
		} else {
			require.Empty(t, w.Header().Get("Access-Control-Allow-Origin"))
		}
	}
}

// TestPreflight checks the question that a browser asks before it sends a request with a token to another origin. The
// question itself has no token.
func TestPreflight(t *testing.T) {
	g, err := newGuard(flags{origins: "https://shop.example"}, []Token{{Secret: "s3cret"}})
	require.NoError(t, err)
	for origin, allowed := range map[string]string{"https://shop.example": "POST", "https://evil.example": ""} {
		r := httptest.NewRequest("OPTIONS", "/v1/Account/ann/Send", nil)
		r.Header.Set("Sec-Fetch-Site", "cross-site")
		r.Header.Set("Origin", origin)
		r.Header.Set("Access-Control-Request-Method", "POST")
		r.Header.Set("Access-Control-Request-Headers", "authorization,content-type,idempotency-key")
		w := httptest.NewRecorder()
		g.protect(nil).ServeHTTP(w, r) // the request itself is not served
		require.Equal(t, 204, w.Code)
		require.Equal(t, allowed, w.Header().Get("Access-Control-Allow-Methods"))
	}
}

func TestInvalidOrigins(t *testing.T) {
	for _, list := range []string{"shop.example", "https://shop.example/", "*", "https://shop.example,"} {
		_, err := newGuard(flags{origins: list}, nil)
		require.ErrorContains(t, err, "--allow-origin: want origins such as https://shop.example")
	}
}

func TestSpellingsOfOrigins(t *testing.T) {
	g, err := newGuard(flags{origins: "HTTPS://A.example, https://b.example:443 ,http://c.example:80,http://d.example:443"}, nil)
	require.NoError(t, err)
	for origin, allowed := range map[string]bool{
		"https://a.example": true, "https://b.example": true, "http://c.example": true, "http://d.example:443": true, "http://d.example": false,
	} {
		r, w := httptest.NewRequest("POST", "/v1/Open", nil), httptest.NewRecorder()
		r.Header.Set("Sec-Fetch-Site", "cross-site")
		r.Header.Set("Origin", origin)
		g.protect(http.NotFoundHandler()).ServeHTTP(w, r)
		require.Equal(t, allowed, w.Code == http.StatusNotFound, origin)
		require.Equal(t, allowed, w.Header().Get("Access-Control-Allow-Origin") == origin, origin)
	}
}
