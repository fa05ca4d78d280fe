// This file tests that token files, certificates and bodies may have the forms in which editors save them.

package gateway

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/internal/base/textfile/saved"
)

func TestFormsOfTokenFiles(t *testing.T) {
	want := []Token{{Secret: "s3cret", Name: "admin", Scope: []string{}}, {Secret: "l1ttle", Name: "zoë", Scope: []string{"states"}}}
	for _, text := range []string{
		"# tokens\ns3cret admin\nl1ttle zoë states\n",
		"s3cret admin\n\uFEFF# from another file\nl1ttle\u00a0zoë\tstates \n",
	} {
		for name, data := range saved.Forms(text) {
			tokens, err := ReadTokens(tokenFile(t, string(data)))
			require.NoError(t, err, name)
			require.Equal(t, want, tokens, name)
		}
	}
}

func TestCommentsNeverBecomeTokens(t *testing.T) {
	for text, want := range map[string]string{
		"s3cret\n\u200b# tokens": "line 2: the token has the invisible character U+200B",
		" \uFEFF# tokens":        "U+FEFF",
		"// tokens\ns3cret":      "a comment begins with #",
		"; tokens\ns3cret":       "a comment begins with #",
		`{\rtf1\ansi s3cret}`:    "Rich Text Format",
		"s3cret\n#\x00 \x00":     "line 2 has a NUL byte",
	} {
		_, err := ReadTokens(tokenFile(t, text))
		require.ErrorContains(t, err, want)
	}
}

func TestFormsOfCertificates(t *testing.T) {
	cert, key, _ := certificate(t)
	want, err := readCertificate(cert, key)
	require.NoError(t, err)
	forms := func(file string) map[string][]byte {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		return saved.Forms(string(text))
	}
	keys := forms(key)
	for name, data := range forms(cert) {
		got, err := readCertificate(tokenFile(t, string(data)), tokenFile(t, string(keys[name])))
		require.NoError(t, err, name)
		require.Equal(t, want.Certificates[0].Certificate, got.Certificates[0].Certificate, name)
	}
}

// An echo is an executor that answers each request with its arguments.
type echo struct{ started }

func (*echo) Call(_ context.Context, r Request) Response {
	return Response{ID: r.ID, Result: []byte(strings.Join(strings.Fields(string(r.Body)), ""))}
}

// Advance notes nothing, since the requests of a stream call it concurrently.
func (*echo) Advance(context.Context, time.Duration) error { return nil }

func (*echo) Query(_ context.Context, s ...Selection) (*Snapshot, error) {
	return nil, Errorf("NotFound", "%s/%s", s[0].Type, s[0].Key)
}

func TestFormsOfBodies(t *testing.T) {
	h := NewHandler(gatewaytest.Program(), nil, &echo{})
	h.clock = &Clock{}
	line := func(id string) string { return fmt.Sprintf(`{"id":%q,"method":"NewCounter","arguments":[3]}`+"\n", id) }
	for _, tc := range []struct{ path, body, want string }{
		{"/v1/NewCounter", "[\n3\n]\n", `"result":[3]}`},
		{"/v1/requests", line("a") + "\n" + line("b") + "\uFEFF" + line("c"), `{"id":"a","result":[3]}{"id":"b","result":[3]}{"id":"c","result":[3]}`},
		{"/query", "{\n" + `"select":[{"type":"Counter","key":"7"}]}` + "\n", "Counter/7"},
		{"/clock", `{"advance":"1h"}` + "\n", `{"result":null}`},
		{"/outside", `{"function":"bank.Charge"}` + "\n", `{"result":null}`},
	} {
		for name, data := range saved.Forms(tc.body) {
			lines := strings.Split(request(h, http.MethodPost, tc.path, string(data)).Body.String(), "\n")
			slices.Sort(lines)
			require.Contains(t, strings.Join(lines, ""), tc.want, "%s in %s", tc.path, name)
		}
	}
	for _, path := range []string{"/v1/NewCounter", "/v1/requests"} {
		require.Contains(t, request(h, http.MethodPost, path, "\xff\xfe[\x003").Body.String(), "it begins as UTF-16")
	}
}

func TestKeysInWindows1252AreRefused(t *testing.T) {
	h := NewHandler(gatewaytest.Program(), nil, &echo{})
	for path, body := range map[string]string{
		"/v1/requests": `{"id":"a","method":"Account.Balance","key":"KEY"}`, "/query": `{"select":[{"type":"Account","key":"KEY"}]}`,
		"/v1/NewCounter": `["KEY"]`,
	} {
		answer := func(key string) string {
			return request(h, http.MethodPost, path, strings.Replace(body, "KEY", key, 1)).Body.String()
		}
		require.Contains(t, answer("zo\xe9"), "not valid UTF-8")
		require.Contains(t, answer(`zo\ud800`), "not valid UTF-8")
		require.NotContains(t, answer(`zo\ud83d\ude00`), "not valid UTF-8")
		require.NotContains(t, answer("zo\uFFFD"), "not valid UTF-8")
	}
}
