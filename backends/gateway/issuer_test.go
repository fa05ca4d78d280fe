// This file tests which JSON Web Tokens are accepted, with an issuer on loopback.

package gateway

import (
	"crypto/rand"
	"crypto/rsa"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"
	"github.com/stretchr/testify/require"
)

func TestUsersOfAnIssuer(t *testing.T) {
	own, err := rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(t, err)
	foreign, err := rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(t, err)
	provider := &oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: own.Public(), KeyID: "k", Algorithm: oidc.RS256}}}
	server := httptest.NewServer(provider)
	defer server.Close()
	provider.SetIssuer(server.URL)

	h, _ := guarded(t, fmt.Sprintf("s3cret admin\n%s shop User.* states\n", server.URL))
	claims := func(issuer, subject, audience string, expires time.Duration) string {
		return fmt.Sprintf(`{"iss": %q, "sub": %q, "aud": %q, "exp": %d}`, issuer, subject, audience, time.Now().Add(expires).Unix())
	}
	good := claims(server.URL, "ann", "shop", time.Hour)
	signed := func(claims string) string { return oidctest.SignIDToken(own, "k", oidc.RS256, claims) }
	unsigned := base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"none"}`)) + "." + base64.RawURLEncoding.EncodeToString([]byte(good)) + "."
	for _, tc := range []struct {
		what, token string
		status      int
		says        string
	}{
		{"valid", signed(good), 200, "ann [User.* states]"},
		{"a token of the file", "s3cret", 200, "admin []"},
		{"the issuer's URL", server.URL, 401, "want the header"},
		{"nothing", "", 401, "want the header"},
		{"another key", oidctest.SignIDToken(foreign, "k", oidc.RS256, good), 401, "signature"},
		{"no signature", unsigned, 401, server.URL},
		{"expired", signed(claims(server.URL, "ann", "shop", -time.Hour)), 401, "expired"},
		{"another audience", signed(claims(server.URL, "ann", "bank", time.Hour)), 401, "audience"},
		{"another issuer", signed(claims("https://login.example", "ann", "shop", time.Hour)), 401, "different provider"},
		{"no subject", signed(claims(server.URL, "", "shop", time.Hour)), 401, "no subject"},
		{"the name of a webhook", signed(claims(server.URL, "sfc-webhook:pay", "shop", time.Hour)), 401, "reserved for webhooks"},
		{"the name of a token", signed(claims(server.URL, "admin", "shop", time.Hour)), 401, "so no user can have it"},
	} {
		w := show(h, tc.token)
		require.Equal(t, tc.status, w.Code, "%s: %s", tc.what, w.Body)
		require.Contains(t, w.Body.String(), tc.says, tc.what)
	}
}

// TestIssuerThatComesLater checks that a program starts while its issuer does not respond, and finds it later.
func TestIssuerThatComesLater(t *testing.T) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(t, err)
	provider := &oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: key.Public(), KeyID: "k", Algorithm: oidc.RS256}}}
	up := false
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !up {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		provider.ServeHTTP(w, r)
	}))
	defer server.Close()
	provider.SetIssuer(server.URL)
	h, tokens := guarded(t, server.URL+" shop\n")
	token := oidctest.SignIDToken(key, "k", oidc.RS256, fmt.Sprintf(`{"iss": %q, "sub": "ann", "aud": "shop", "exp": %d}`, server.URL, time.Now().Add(time.Hour).Unix()))
	require.Equal(t, http.StatusServiceUnavailable, show(h, token).Code)
	up = true
	require.Equal(t, http.StatusServiceUnavailable, show(h, token).Code, "asks the issuer again at once")
	tokens[0].issuer.again = time.Time{} // as if the pause were over
	require.Equal(t, http.StatusOK, show(h, token).Code)
}

func TestIssuersInTokenFiles(t *testing.T) {
	for text, want := range map[string]string{
		"http://login.example shop":                             "want https",
		"https://login.example":                                 "want the audience",
		"https://a.example shop\n# and\nhttps://b.example shop": "line 3: a second issuer",
	} {
		_, err := ReadTokens(tokenFile(t, text))
		require.ErrorContains(t, err, want)
	}
	tokens, err := ReadTokens(tokenFile(t, "//8xT+ web\nhttps: shop-api"))
	require.NoError(t, err)
	require.Equal(t, []string{"//8xT+", "https:"}, []string{tokens[0].Secret, tokens[1].Secret})
}

func tokenFile(t *testing.T, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "tokens")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	return file
}

// guarded returns a handler that responds to clients of a token file with their name and the start of their scope.
func guarded(t *testing.T, text string) (http.Handler, []Token) {
	t.Helper()
	tokens, err := ReadTokens(tokenFile(t, text))
	require.NoError(t, err)
	g, err := newGuard(flags{}, tokens)
	require.NoError(t, err)
	return g.protect(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, callerOf(r), " ", r.Context().Value(tokenKey{}).(*Token).Scope)
	})), tokens
}

func show(h http.Handler, token string) *httptest.ResponseRecorder {
	r := httptest.NewRequest("GET", "/v1/X", nil)
	r.Header.Set("Authorization", "Bearer "+token)
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

// TestInventedKeys checks that clients cannot make the program ask an issuer for its keys all the time, and that users with valid tokens
// are served meanwhile.
func TestInventedKeys(t *testing.T) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(t, err)
	provider := &oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: key.Public(), KeyID: "k", Algorithm: oidc.RS256}}}
	var asked atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked.Add(1)
		provider.ServeHTTP(w, r)
	}))
	defer server.Close()
	provider.SetIssuer(server.URL)
	h, _ := guarded(t, server.URL+" shop\n")
	claims := fmt.Sprintf(`{"iss": %q, "sub": "ann", "aud": "shop", "exp": %d}`, server.URL, time.Now().Add(time.Hour).Unix())
	start := time.Now()
	for i := range 100 {
		require.Equal(t, http.StatusOK, show(h, oidctest.SignIDToken(key, "k", oidc.RS256, claims)).Code)
		require.Equal(t, http.StatusUnauthorized, show(h, oidctest.SignIDToken(key, fmt.Sprint(i), oidc.RS256, claims)).Code)
	}
	require.LessOrEqual(t, asked.Load(), 3+int64(time.Since(start)/discoveryPause))
}
