// This file gets the access tokens for signing in with OAUTHBEARER (RFC 7628).

package kafka

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/stateful-entities/sfc/internal/base/textfile"
)

// A tokenSource returns a valid access token. It implements sarama.AccessTokenProvider.
type tokenSource func() (string, error)

// Token returns the token for a new connection, or for one whose token expires.
func (f tokenSource) Token() (*sarama.AccessToken, error) {
	token, err := f()
	if err != nil {
		return nil, fmt.Errorf("getting an access token for Kafka: %w", err)
	}
	return &sarama.AccessToken{Token: token}, nil
}

// extended adds SASL extensions to the tokens of a source.
type extended struct {
	source     tokenSource
	extensions map[string]string
}

// Token implements sarama.AccessTokenProvider.
func (e extended) Token() (*sarama.AccessToken, error) {
	token, err := e.source.Token()
	if err == nil {
		token.Extensions = e.extensions
	}
	return token, err
}

// tokens returns the source of the tokens at s.TokenURL.
func (s Security) tokens() (tokenSource, error) {
	u, err := url.Parse(s.TokenURL)
	switch {
	case err == nil && u.User != nil:
		return nil, fmt.Errorf("--kafka-token-url %q contains credentials: use --kafka-user and --kafka-password-file", u.Redacted())
	case err == nil && u.Scheme == "file" && u.Host == "" && u.Path != "":
		return func() (string, error) {
			token, err := textfile.Read(u.Path)
			return strings.TrimSpace(string(token)), err
		}, nil
	case err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "":
		return nil, fmt.Errorf("OAUTHBEARER needs --kafka-token-url: want a URL like https://login.example.com/token or file:///run/token, got %q", s.TokenURL)
	}
	if _, err := s.password(); err != nil {
		return nil, err
	}
	cached := oauth2.ReuseTokenSource(nil, clientGrant{s})
	return func() (string, error) {
		t, err := cached.Token()
		if err != nil {
			return "", fmt.Errorf("%q: %w", s.TokenURL, err)
		}
		return t.AccessToken, nil
	}, nil
}

// A clientGrant asks for tokens with the present secret of the client.
type clientGrant struct{ Security }

// Token implements [oauth2.TokenSource].
func (g clientGrant) Token() (*oauth2.Token, error) {
	secret, err := g.password()
	if err != nil {
		return nil, err
	}
	grant := clientcredentials.Config{ClientID: g.User, ClientSecret: secret, TokenURL: g.TokenURL, Scopes: strings.Fields(g.Scope)}
	return grant.Token(context.WithValue(context.Background(), oauth2.HTTPClient, &http.Client{Timeout: 10 * time.Second}))
}
