// This file authenticates requests and restricts who can reach the program.

package gateway

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strings"

	"github.com/stateful-entities/sfc/backends/gateway/page"
	"github.com/stateful-entities/sfc/internal/base/textfile"
)

// readCertificate returns the TLS configuration for HTTPS. If both file names are empty, it returns nil, and the
// program serves HTTP.
func readCertificate(cert, key string) (*tls.Config, error) {
	switch {
	case cert == "" && key == "":
		return nil, nil
	case cert == "" || key == "":
		return nil, errors.New("--tls-cert and --tls-key belong together")
	}
	var pair tls.Certificate
	certPEM, certErr := textfile.Read(cert)
	keyPEM, keyErr := textfile.Read(key)
	err := cmp.Or(certErr, keyErr)
	if err == nil {
		pair, err = tls.X509KeyPair(certPEM, keyPEM)
	}
	if err != nil {
		return nil, fmt.Errorf("certificate %q with key %q, both in PEM: %w", cert, key, err)
	}
	return &tls.Config{Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12}, nil
}

// checkListen returns an error if other machines can reach the program although neither tokens nor HTTPS protect it.
// With the flag --insecure it returns no error.
func checkListen(f flags, tokens []Token) error {
	host, _, err := net.SplitHostPort(f.listen)
	if err != nil {
		return fmt.Errorf("--listen: want host:port, got %q", f.listen)
	}
	if isLoopback(host) || f.insecure || len(tokens) > 0 || f.tlsCert != "" {
		return nil
	}
	return errors.New("--listen " + f.listen + " can be reached from other machines: add --token-file FILE, --tls-cert and --tls-key, or --insecure to serve anybody")
}

func isLoopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}

// A guard decides which requests are served.
type guard struct {
	tokens []Token // if empty, none is required
	// local makes the guard refuse requests whose Host is a name other than localhost. This protects a local program
	// against DNS rebinding: a web page can let its own domain name resolve to 127.0.0.1, and then counts as
	// same-origin.
	local   bool
	origins *origins
}

func newGuard(f flags, tokens []Token) (guard, error) {
	host, _, err := net.SplitHostPort(f.listen)
	local := err == nil && isLoopback(host) && len(tokens) == 0 && !f.insecure
	allowed, err := newOrigins(f.origins)
	return guard{tokens, local, allowed}, err
}

// isNamed reports whether the host of a request is a name other than localhost, and not an IP address.
func isNamed(r *http.Request) bool {
	host := r.Host
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	return host != "" && host != "localhost" && net.ParseIP(strings.Trim(host, "[]")) == nil
}

// isRemote reports whether a request has arrived at an address that other machines can reach. It stands in for [checkListen] in a user's server.
func isRemote(r *http.Request) bool {
	at, ok := r.Context().Value(http.LocalAddrContextKey).(interface{ AddrPort() netip.AddrPort })
	return ok && !at.AddrPort().Addr().IsLoopback()
}

// protect returns a handler that refuses requests of web pages of other origins, unless --allow-origin names them, and
// requests that fail the guard's checks.
func (g guard) protect(h http.Handler) http.Handler {
	return g.origins.handler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if isWebhook(r) { // the handler verifies its signature
			h.ServeHTTP(w, r)
			return
		}
		if g.local && isRemote(r) {
			writeProblem(w, Errorf("Unauthenticated", "the program only serves its own machine: give it --token-file FILE, or --insecure to serve anybody"), "")
			return
		}
		if g.local && isNamed(r) {
			writeProblem(w, Errorf("Unauthenticated", "%q is not this machine: with --token-file FILE, or --insecure, a program has any name", r.Host), "")
			return
		}
		if !isPublic(r) && !g.origins.allow(r) {
			writeProblem(w, Errorf("Unauthenticated", "requests of web pages of other origins are refused: --allow-origin names those that are allowed"), "")
			return
		}
		if len(g.tokens) > 0 && (!isPublic(r) || r.URL.Query().Has("engine")) {
			switch t, fail := tokenOf(r, g.tokens); {
			case fail == nil:
				r = r.WithContext(context.WithValue(r.Context(), tokenKey{}, t))
			case isPublic(r):
				r = r.WithContext(context.WithValue(r.Context(), anonymousKey{}, true))
			default:
				writeProblem(w, fail, "")
				return
			}
		}
		h.ServeHTTP(w, r)
	}))
}

// isPublic reports whether a request needs no token, because its path reveals nothing about the application.
func isPublic(r *http.Request) bool {
	return r.URL.Path == "/healthz" || r.URL.Path == "/readyz" || page.Files[r.URL.Path] != nil
}
