package gateway

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestProfilesNeedTheOptionAndTheScope(t *testing.T) {
	target := testTarget(func(Options) (Executor, error) { return closing{}, nil })
	tokens := tokenFile(t, "op a cluster\nuser b metrics processes")
	for flag, cases := range map[string]map[string]int{
		"--pprof=false": {"op heap": 404, "op ": 404},
		"--pprof": {
			"op heap": 200, "op ": 200, "op goroutine?debug=2": 200, "op profile?seconds=1": 200, "user heap": 403, "nobody heap": 401,
			"op cmdline": 404, "op profile?seconds=-1": 400, "op trace?seconds=301": 400, "op heap?seconds=1": 400,
		},
	} {
		s := start(t, target, "--listen=127.0.0.1:0", "--token-file", tokens, flag)
		for request, want := range cases {
			secret, name, _ := strings.Cut(request, " ")
			r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.url+profilePath+name, nil)
			require.NoError(t, err)
			r.Header.Set("Authorization", "Bearer "+secret)
			resp, err := s.client.Do(r)
			require.NoError(t, err)
			body, err := io.ReadAll(resp.Body)
			require.NoError(t, errors.Join(err, resp.Body.Close()))
			require.Equal(t, want, resp.StatusCode, "%s %s", flag, request)
			require.NotEmpty(t, body)
		}
		s.stop(t)
	}
}
