// This file tests signatures, files of secrets, request ids and bodies.

package webhook

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// The signatures of event at the time 1700000000 were made by each scheme's Python library: by Webhook.sign of standardwebhooks 1.4.2, with the
// id msg_1, and by WebhookSignature of stripe 17.2.0. GitHub's values are the example in its guide "Validating webhook deliveries".
const (
	event     = `{"id":"evt_1","object":"event","note":"café"}`
	oldSecret = "whsec_b2xkLXNlY3JldC1vbGQtc2VjcmV0LW9sZA=="
	newSecret = "whsec_bmV3LXNlY3JldC1uZXctc2VjcmV0LW5ldw=="

	oldStandard = "v1,IunDaDlUE/okH6SgI+vzgFyg0aW/A8W+npsdzoZfk6k="
	newStandard = "v1,JMtBJMj1jtrWvPQdBAEdBZHIvCTzVV+6/b9I+ZErTlE="
	oldStripe   = "v1=fb98c526ea82de95247ca0eacf8425cab8d47e1586573b40ea341035a0e26e77"
	newStripe   = "v1=a81e136e6b6fd484e85fb2029687c004f1757cd89fc0d66f8d2ad1daeb599c24"

	gitHubSecret    = "It's a Secret to Everybody"
	gitHubBody      = "Hello, World!"
	gitHubSignature = "sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17"
)

func keysIn(t *testing.T, h Hook, text string) ([][]byte, error) {
	file := filepath.Join(t.TempDir(), "pay")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	return h.ReadKeys(file)
}

func TestVerify(t *testing.T) {
	standard := func(id, stamp, signature string) http.Header {
		return http.Header{"Webhook-Id": {id}, "Webhook-Timestamp": {stamp}, "Webhook-Signature": {signature}}
	}
	stripe := func(values ...string) http.Header { return http.Header{"Stripe-Signature": values} }
	gitHub := func(id, signature string) http.Header {
		return http.Header{"X-Github-Delivery": {id}, "X-Hub-Signature-256": {signature}}
	}
	const at, forged, stale = "1700000000", "has no valid signature", "is not within 5m0s"
	const digest = "dffd6021bb2bd5b0af676290809ec3a53191dd81c7f70a4b28688a362182986f"
	for name, c := range map[string]struct {
		scheme, secrets, body string
		header                http.Header
		late                  int64 // seconds
		id, fails             string
	}{
		"standard":             {Standard, newSecret, event, standard("msg_1", at, newStandard), 0, "msg_1", ""},
		"standard, signatures": {Standard, newSecret, event, standard("msg_1", at, "v1a,x "+oldStandard+" "+newStandard), 300, "msg_1", ""},
		"standard, secrets":    {Standard, newSecret + "\n" + oldSecret, event, standard("msg_1", at, oldStandard), -300, "msg_1", ""},
		"standard, old secret": {Standard, newSecret, event, standard("msg_1", at, oldStandard), 0, "", forged},
		"standard, other id":   {Standard, newSecret, event, standard("msg_2", at, newStandard), 0, "", forged},
		"standard, other time": {Standard, newSecret, event, standard("msg_1", "1700000001", newStandard), 0, "", forged},
		"standard, other body": {Standard, newSecret, event + "\n", standard("msg_1", at, newStandard), 0, "", forged},
		"standard, moved time": {Standard, newSecret, event, standard("msg_1."+at, at, newStandard), 0, "", "an id alone"},
		"standard, stale":      {Standard, newSecret, event, standard("msg_1", at, newStandard), 301, "", stale},
		"standard, early":      {Standard, newSecret, event, standard("msg_1", at, newStandard), -301, "", stale},
		"standard, nothing":    {Standard, newSecret, event, nil, 0, "", "want the headers"},
		"stripe":               {Stripe, newSecret, event, stripe("t=" + at + "," + newStripe), 0, "evt_1", ""},
		"stripe, signatures":   {Stripe, oldSecret, event, stripe("t="+at+","+newStripe+",v0=00", oldStripe), 0, "evt_1", ""},
		"stripe, v0":           {Stripe, newSecret, event, stripe("t=" + at + ",v0" + newStripe[2:]), 0, "", forged},
		"stripe, a part":       {Stripe, newSecret, event, stripe("t=" + at + "," + newStripe[:20]), 0, "", forged},
		"stripe, two times":    {Stripe, newSecret, event, stripe("t=" + at + ",t=1700001000," + newStripe), 1000, "", stale},
		"stripe, nothing":      {Stripe, newSecret, event, nil, 0, "", forged},
		"github":               {GitHub, gitHubSecret, gitHubBody, gitHub("a", gitHubSignature), 0, digest, ""},
		"github, other id":     {GitHub, gitHubSecret, gitHubBody, gitHub("b", gitHubSignature), 1e6, digest, ""},
		"github, other body":   {GitHub, gitHubSecret, "Hello", gitHub("a", gitHubSignature), 0, "", forged},
		"github, empty":        {GitHub, gitHubSecret, gitHubBody, gitHub("a", "sha256="), 0, "", forged},
	} {
		h := Hook{Scheme: c.scheme}
		keys, err := keysIn(t, h, c.secrets)
		require.NoError(t, err, name)
		id, err := h.Verify(keys, c.header, []byte(c.body), time.Unix(1700000000+c.late, 0))
		require.Equal(t, c.id, id, name)
		if c.fails == "" {
			require.NoError(t, err, name)
		} else {
			require.ErrorContains(t, err, c.fails, name)
		}
	}
}

func TestReadKeys(t *testing.T) {
	wide := "\xff\xfe" + strings.Join(strings.Split(newSecret+"\r\n", ""), "\x00") + "\x00"
	for _, text := range []string{"\uFEFF" + newSecret + "\r\n", wide, "# since March\r\r " + newSecret + " \t\n\n", newSecret[6:], strings.TrimRight(newSecret, "=")} {
		keys, err := keysIn(t, Hook{Scheme: Standard}, text)
		require.NoError(t, err, "%q", text)
		require.Equal(t, [][]byte{[]byte("new-secret-new-secret-new")}, keys)
	}
	for _, c := range [][3]string{
		{Stripe, "", "holds no secret"}, {GitHub, "\uFEFF\r\n# hush\n", "holds no secret"}, {Standard, "whsec_", "too short"},
		{GitHub, gitHubSecret + "\nhush", "line 2: the secret is too short"}, {Standard, "whsec_hush-hush-hush-hush-hush", "base64"},
		{Stripe, "sk_hush_hush_hush_hush", "begins with whsec_"}, {Stripe, "whsec_hush_hush_hush # old", "alone"},
		{GitHub, `"hush hush hush hush"`, "in quotes"}, {GitHub, "hush hush hush\u200b hush", "invisible"}, {GitHub, "hush hush hush hush \xe9", "UTF-8"},
	} {
		_, err := keysIn(t, Hook{Scheme: c[0]}, c[1])
		require.ErrorContains(t, err, c[2])
		require.NotContains(t, err.Error(), "hush")
	}
}

func TestRequestID(t *testing.T) {
	h := Hook{Name: strings.Repeat("n", 64)}
	seen := map[string]bool{Hook{Name: "other"}.RequestID("a"): true}
	long := strings.Repeat("a", 128)
	for _, event := range []string{"a", "A", "a\n", "é", "\xff", "\xfe", "a b", long, long + "a", long + "b", h.RequestID("é")[len(h.Caller())+1:]} {
		id := h.RequestID(event)
		require.Regexp(t, `^[!-~]{1,255}$`, id)
		require.False(t, seen[id], id)
		seen[id] = true
	}
}

func TestArguments(t *testing.T) {
	type Base struct{ ID string }
	type line struct {
		Cents int64 `json:"amount"`
	}
	type body struct {
		*Base
		Lines  []*line
		ByName map[string]line `json:"by_name,omitempty"`
		Raw    json.RawMessage
		Note   string
		Hidden string `json:"-"`
	}
	h, header := Hook{Headers: []string{"x-kind", "X-Missing"}}, http.Header{"X-Kind": {"<a>", "b"}}
	got, err := h.Arguments(reflect.TypeFor[*body](), header, []byte(`{"id":"e", "other":{}, "note":null, "Hidden":"x", "-":"x", "raw":{"x":null},
		"lines":[{"AMOUNT":1,"amount":9007199254740993,"x":1},null], "by_name":{"a":{"x":1}}}`))
	require.NoError(t, err)
	require.Equal(t, `[{"ID":"e","Lines":[{"amount":9007199254740993},null],"Raw":{"x":null},"by_name":{"a":{}}},"<a>, b",""]`, string(got))
	_, err = h.Arguments(reflect.TypeFor[body](), header, []byte("a=1"))
	require.Error(t, err)
	got, err = Hook{}.Arguments(reflect.TypeFor[[]byte](), nil, []byte("\xff\xfe\x00"))
	require.NoError(t, err)
	require.Equal(t, `["//4A"]`, string(got))
	got, err = Hook{}.Arguments(reflect.TypeFor[body](), nil, []byte(`{"note":"cut \ud83d"}`))
	require.NoError(t, err)
	require.Equal(t, `[{"Note":"cut \ufffd"}]`, string(got))
}

func TestBodiesAreReadAsByEncodingJSON(t *testing.T) {
	type body struct {
		Texts map[string]string
		Flags []bool
		Lines []struct{ N int }
		Pairs [][2]float64
		Times []time.Time
		Maybe []*int
		Data  map[string]any
		Exact int `json:"exact,case:strict"`
		Loose int `json:"loose,case:ignore"`
		Euros int `json:"€"`
	}
	text := []byte(`{"EXACT":1, "LOOSE":2, "€":3, "texts":{"a":null}, "flags":[true, null], "lines":[null], "pairs":[null,[1,null]], "times":[null], "maybe":[null],
		"data":{"a":{"$type":"int","$value":1}, "b":[{"$value":"\"$type","$type":"Other"}], "c":null}}`)
	var want, got [1]body
	require.NoError(t, json.Unmarshal(text, &want[0]))
	args, err := Hook{}.Arguments(reflect.TypeFor[body](), nil, text)
	require.NoError(t, err)
	require.NoError(t, jsonvalue.For(&runner.Program{}).Decode(args, "body", &got))
	require.Equal(t, want, got)
	_, err = Hook{}.Arguments(reflect.TypeFor[*body](), nil, []byte(" null\n"))
	require.ErrorContains(t, err, "want an object")
}

func TestHostIsNoHeaderOfAFunction(t *testing.T) {
	_, err := Hook{Name: "pay", Function: "Paid", Scheme: Stripe, Headers: []string{"host"}}.Check()
	require.ErrorContains(t, err, `got "host"`)
}
