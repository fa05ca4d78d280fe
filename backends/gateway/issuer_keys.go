// This file decides when the keys of an OpenID Connect provider are fetched.

package gateway

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"
)

const (
	maxKeyAge    = 5 * time.Minute // for which a key that the issuer has withdrawn may still be trusted
	maxKeysBytes = 1 << 20         // of the response with the keys
)

// A keyTransport fetches the keys of an issuer, and knows when they expire. A verifier asks for the keys whenever a token names one that it
// does not know, and clients can invent such names. So beyond a limit the transport repeats the last outcome instead of asking the issuer.
type keyTransport struct {
	limit   *rate.Limiter
	expires atomic.Pointer[time.Time] // of the first response since the last expiry; nil if there was none

	mu     sync.Mutex
	header http.Header // of the last response
	body   []byte
	stale  time.Time // when body expires
	err    error     // instead of a response
}

// RoundTrip returns the response of the issuer, or the last one.
func (t *keyTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.limit.Allow() {
		t.err = t.fetch(r)
	}
	if t.err != nil {
		return nil, t.err
	}
	t.expires.CompareAndSwap(nil, new(t.stale))
	return &http.Response{StatusCode: http.StatusOK, Header: t.header.Clone(), Body: io.NopCloser(bytes.NewReader(t.body))}, nil
}

// fetch asks the issuer. It follows redirections itself, so that they do not count towards the limit.
func (t *keyTransport) fetch(r *http.Request) error {
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }() // the body is only read
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("status %s", resp.Status)
	}
	t.header, t.stale = resp.Header, time.Now().Add(keyAge(resp.Header))
	t.body, err = io.ReadAll(io.LimitReader(resp.Body, maxKeysBytes))
	return err
}

// expire reports whether the keys are too old. If so, the next response begins a new period.
func (t *keyTransport) expire() bool {
	at := t.expires.Load()
	return at != nil && time.Now().After(*at) && t.expires.CompareAndSwap(at, nil)
}

// keyAge returns how long the keys in a response with the given header are used: for its max-age (RFC 9111, section 5.2.2.1), but at least
// for discoveryPause and at most for maxKeyAge.
func keyAge(h http.Header) time.Duration {
	for directive := range strings.SplitSeq(strings.ToLower(strings.Join(h.Values("Cache-Control"), ",")), ",") {
		if seconds, ok := strings.CutPrefix(strings.TrimSpace(directive), "max-age="); ok {
			if age, err := time.ParseDuration(seconds + "s"); err == nil {
				return min(max(age, discoveryPause), maxKeyAge)
			}
		}
	}
	return maxKeyAge
}
