// This file delivers events to the webhooks in testdata/called.

package clustertest

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"net/http"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const webhookSecrets = "--webhook-secrets=testdata/secrets"

// deliver plays Stripe, which repeats a delivery while the server is unavailable. It returns the status and the body of the response.
func (n *node) deliver(hook, secret string, age time.Duration, body string) (response string) {
	require.EventuallyWithT(n.t, func(t *assert.CollectT) {
		mac, at := hmac.New(sha256.New, []byte(secret)), time.Now().Add(-age).Unix()
		mac.Write(fmt.Appendf(nil, "%d.%s", at, body))
		header := http.Header{"Stripe-Signature": {fmt.Sprintf("t=%d,v1=%x", at, mac.Sum(nil))}}
		resp, text, err := n.client.Raw(n.t.Context(), http.MethodPost, "/webhooks/"+hook, header, []byte(body))
		require.NoError(t, err)
		require.True(t, resp.StatusCode != http.StatusServiceUnavailable || bytes.Contains(text, []byte("code NotFound")), "%s", text)
		response = fmt.Sprintf("%d %s", resp.StatusCode, text)
	}, 3*time.Minute, 50*time.Millisecond)
	return response
}

// testWebhooks sends forged, stale, valid and repeated deliveries. It calls fault before the repeated ones.
func testWebhooks(n *node, fault func()) {
	const secret = "whsec_only-for-this-test"
	accept := func(hook, id, members string) {
		got := n.deliver(hook, secret, 0, fmt.Sprintf(`{"id":%q,%s}`, id, members))
		require.Contains(n.t, got, fmt.Sprintf(`200 {"id":"sfc-webhook:%s:%s"}`, hook, id))
	}
	valid := func() {
		accept("now", "e1", `"inbox":"a","note":{"$type":"int","$value":1},"other":0`)
		accept("later", "e1", `"inbox":"a","note":"later"`)
	}
	n.call("NewInbox", "a")
	require.Regexp(n.t, "^401 .*no valid signature", n.deliver("now", "a guess", 0, `{"id":"e1","inbox":"a"}`))
	require.Regexp(n.t, "^401 .*is not within", n.deliver("now", secret, time.Hour, `{"id":"e1","inbox":"a"}`))
	valid()
	require.Regexp(n.t, "^503 .*code NotFound", n.deliver("now", secret, 0, `{"id":"e2","inbox":"b"}`))
	n.call("NewInbox", "b")
	fault()
	accept("now", "e2", `"inbox":"b","note":"early"`)
	var b struct{ Notes []string }
	n.state("Inbox", "b", &b)
	require.Equal(n.t, []string{"early"}, b.Notes)
	valid()
	accept("now", "e1", `"inbox":"a","note":"changed"`)
	accept("later", "e1", `"inbox":"a","note":"changed"`)
	n.call("Inbox/a/Open")
	require.EventuallyWithT(n.t, func(t *assert.CollectT) {
		a, err := n.client.State(n.t.Context(), "Inbox", "a")
		require.NoError(t, err)
		require.Contains(t, string(a.Value), `"Notes":[{"$type":"int","$value":1},"later"]`)
	}, 3*time.Minute, 50*time.Millisecond)
}
