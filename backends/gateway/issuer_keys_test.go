// This file tests what happens when an issuer fails or withdraws a key.

package gateway

import (
	"crypto/rand"
	"crypto/rsa"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"
	"github.com/stretchr/testify/require"
	"golang.org/x/time/rate"
)

func TestKeysOfAnIssuerFailAndExpire(t *testing.T) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(t, err)
	provider := &oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: key.Public(), KeyID: "k", Algorithm: oidc.RS256}}}
	var state atomic.Value
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch s := state.Load(); {
		case r.URL.Path != "/keys" || s == "up":
			provider.ServeHTTP(w, r)
		case s == "down":
			w.WriteHeader(http.StatusBadGateway)
		default:
			fmt.Fprint(w, s)
		}
	}))
	defer server.Close()
	provider.SetIssuer(server.URL)
	h, tokens := guarded(t, server.URL+" shop\n")
	token := oidctest.SignIDToken(key, "k", oidc.RS256, fmt.Sprintf(`{"iss": %q, "sub": "ann", "aud": "shop", "exp": %d}`, server.URL, time.Now().Add(time.Hour).Unix()))
	keys := &tokens[0].issuer.keys

	state.Store("down")
	for range 3 { // also while the issuer is not asked again
		require.Equal(t, http.StatusServiceUnavailable, show(h, token).Code)
	}
	for _, step := range []struct {
		issuer string
		later  bool // than maxKeyAge
		want   int
	}{
		{"up", true, 200}, {"down", false, 200}, {"down", true, 503}, {"<html>", true, 503}, {"up", true, 200},
		{`{"keys":[]}`, false, 200}, {`{"keys":[]}`, true, 401},
	} {
		state.Store(step.issuer)
		keys.limit.SetLimit(rate.Inf)
		if step.later {
			keys.expires.Store(&time.Time{})
		}
		w := show(h, token)
		require.Equal(t, step.want, w.Code, "%v: %s", step, w.Body)
		if w.Code == 200 {
			require.False(t, keys.expires.Load().After(time.Now().Add(maxKeyAge)))
		}
	}
}

func TestKeyAge(t *testing.T) {
	for header, want := range map[string]time.Duration{
		"": maxKeyAge, "public, Max-Age=60": time.Minute, "max-age=0": discoveryPause, "max-age=86400": maxKeyAge, "max-age=x": maxKeyAge,
	} {
		require.Equal(t, want, keyAge(http.Header{"Cache-Control": {header}}), header)
	}
}
