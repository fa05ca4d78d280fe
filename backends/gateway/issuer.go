// This file verifies the JSON Web Tokens of users who log in at an OpenID Connect provider.

package gateway

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/time/rate"

	"github.com/stateful-entities/sfc"
)

const (
	discoveryTimeout = 5 * time.Second // for a response of an issuer
	discoveryPause   = 5 * time.Second // after a failure, until the next attempt
)

// fetchFailed is how the error of a verifier begins if it has not got the keys. Package oidc wraps no error that would tell.
const fetchFailed = "failed to verify signature: fetching keys"

// An issuer signs JSON Web Tokens (RFC 7519) for its users. It publishes its keys as OpenID Connect Discovery 1.0 describes.
type issuer struct {
	url, audience string

	mu       sync.Mutex
	provider *oidc.Provider        // nil until the issuer has said where its keys are
	failure  *sfc.Error            // of the last attempt to learn it
	again    time.Time             // when the next attempt may be made
	verifier *oidc.IDTokenVerifier // keeps the keys that it has fetched; nil until there is a provider
	keys     keyTransport
}

// subject returns the subject of a token. It returns an error unless the issuer has signed the token for the audience, and the
// token is valid now.
func (x *issuer) subject(ctx context.Context, token string) (string, *sfc.Error) {
	verifier, fail := x.discover()
	if fail != nil {
		return "", fail
	}
	verified, err := verifier.Verify(ctx, token)
	if err != nil && strings.HasPrefix(err.Error(), fetchFailed) {
		return "", Errorf("Unavailable", "tokens cannot be verified: %.300v", err)
	}
	if err != nil {
		return "", Errorf("Unauthenticated", "token of %s: %v", x.url, err)
	}
	if verified.Subject == "" {
		return "", Errorf("Unauthenticated", "token of %s: it has no subject", x.url)
	}
	return verified.Subject, nil
}

// discover returns what verifies the issuer's tokens. A program can start while the issuer does not respond, so discover asks it when
// the first token arrives, and after a failure again.
func (x *issuer) discover() (*oidc.IDTokenVerifier, *sfc.Error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.provider == nil {
		if time.Now().Before(x.again) {
			return nil, x.failure
		}
		provider, err := oidc.NewProvider(oidc.ClientContext(context.Background(), &http.Client{Timeout: discoveryTimeout}), x.url)
		if err != nil {
			x.failure, x.again = Errorf("Unavailable", "tokens cannot be verified: %v", err), time.Now().Add(discoveryPause)
			return nil, x.failure
		}
		x.provider, x.keys.limit = provider, rate.NewLimiter(rate.Every(discoveryPause), 1)
	}
	if x.verifier == nil || x.keys.expire() { // a verifier never forgets a key, but a new one knows none
		client := &http.Client{Timeout: discoveryTimeout, Transport: &x.keys}
		x.verifier = x.provider.VerifierContext(oidc.ClientContext(context.Background(), client), &oidc.Config{ClientID: x.audience})
	}
	return x.verifier, nil
}

// newIssuer returns the issuer with the given URL and audience. It returns nil if the text is no
// such URL.
func newIssuer(text, audience string) (*issuer, error) {
	u, err := url.Parse(text)
	switch {
	case err != nil || u.Host == "" || u.Scheme != "https" && u.Scheme != "http":
		return nil, nil
	case u.Scheme == "http" && !isLoopback(u.Hostname()):
		return nil, fmt.Errorf("issuer %s: want https, so that nobody can replace its keys", text)
	case audience == "":
		return nil, fmt.Errorf("issuer %s: want the audience of its tokens after it", text)
	}
	return &issuer{url: text, audience: audience}, nil
}
