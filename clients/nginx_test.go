// This file runs the generated clients behind nginx.

package clients

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/local/server"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
)

func TestBehindNginx(t *testing.T) {
	sample.Slow(t, "it builds a client, and waits for the timeouts of streams")
	sample.With(t, sample.Nginx)
	sample.With(t, sample.Node)
	sample.With(t, sample.Python)
	const (
		streaming = "proxy_http_version 1.1; proxy_request_buffering off;"
		unlimited = "client_max_body_size 0;"
		large     = 100_000
	)
	manual, err := os.ReadFile(filepath.Join("..", "docs", "guides", "clients.md"))
	require.NoError(t, err)
	_, documented, found := strings.Cut(string(manual), "```nginx\n")
	require.True(t, found)
	documented, _, _ = strings.Cut(documented, "```")

	commands := buildUsers(t)
	for _, c := range []struct {
		name, only, config   string
		calls, size, unknown int
		direct, lose         bool
	}{
		{name: "no proxy", only: "go", direct: true, calls: 256, size: large},
		{name: "documented", only: "go", config: documented, calls: 256, size: large},
		{name: "documented", only: "ts threads asyncio", config: documented, calls: 30, size: large},
		{name: "documented, small", only: "go ts", config: documented, calls: 2000},
		{name: "documented, small", only: "threads asyncio", config: documented, calls: 300},
		{name: "streaming", only: "go", config: streaming, calls: 256, size: large},
		{name: "streaming, cut", only: "go", config: streaming, calls: 3000, size: 1000},
		{name: "defaults", calls: 11, size: large},
		{name: "defaults, small", only: "ts", calls: 12_000},
		{name: "buffering", only: "ts", config: unlimited, calls: 100, size: large},
		{name: "low limit", only: "ts", config: "client_max_body_size 4k;", calls: 500},
		{name: "lost, then 429", config: "limit_req zone=calls; limit_req_status 429;", lose: true, calls: 1},
		{name: "lost as 404", config: "error_page 502 /missing;", lose: true, calls: 1, unknown: 1},
	} {
		for _, language := range []string{"go", "ts", "threads", "asyncio"} { // the last two are Python
			if c.only != "" && !slices.Contains(strings.Fields(c.only), language) {
				continue
			}
			t.Run(c.name+"/"+language, func(t *testing.T) {
				t.Parallel()
				bank := serveBank(t, c.lose)
				endpoint, command := bank.Endpoint(), commands[language]
				if !c.direct {
					endpoint = startNginx(t, endpoint, c.config)
				}
				ctx, cancel := context.WithTimeout(t.Context(), 90*time.Second)
				defer cancel()
				user := exec.CommandContext(ctx, command[0], slices.Concat(command[1:], []string{endpoint, strconv.Itoa(c.calls), strconv.Itoa(c.size)})...)
				var errs strings.Builder
				user.Stderr = &errs
				out, err := user.Output()
				require.NoError(t, err, "%.1000s", &errs)
				require.Equal(t, fmt.Sprintf("%d done, 0 refused, %d unknown\n", c.calls-c.unknown, c.unknown), string(out), "%.1000s", &errs)
				a, err := bank.Call(ctx, api.Request{Type: "Account", Key: "ann", Name: "Balance"})
				require.NoError(t, err)
				require.Equal(t, strconv.Itoa(c.calls), string(a.Value))
			})
		}
	}

	t.Run("one batch, as earlier clients send it", func(t *testing.T) {
		endpoint := startNginx(t, serveBank(t, false).Endpoint(), unlimited)
		var batch []byte
		for i := range 100 {
			batch = fmt.Appendf(batch, `{"id":"%d","method":"Account.Deposit","key":"ann","arguments":[1,"%s"]}`+"\n", i, strings.Repeat("x", large))
		}
		c := &api.Client{Endpoint: func() string { return endpoint }}
		_, answers, err := c.Raw(t.Context(), http.MethodPost, "/v1/requests", nil, batch)
		require.NoError(t, err)
		require.Equal(t, 100, strings.Count(string(answers), `"result"`))
	})
}

// buildUsers generates clients for the programs in testdata/proxy, and returns their commands by language.
func buildUsers(t *testing.T) map[string][]string {
	dir, p := t.TempDir(), gatewaytest.Described()
	deposit := p.Funcs[slices.IndexFunc(p.Funcs, func(f *ir.Func) bool { return f.Name == "Account.Deposit" })]
	deposit.Params = append(deposit.Params, &ir.Local{Name: "note", Type: ir.Basic(ir.String)})
	description, err := gateway.OpenAPI(p)
	require.NoError(t, err)
	require.NoError(t, os.CopyFS(dir, os.DirFS(filepath.Join("testdata", "proxy"))))
	files, err := Go(description, "bank")
	require.NoError(t, err)
	_, err = Write(filepath.Join(dir, "bank"), files)
	require.NoError(t, err)
	files, err = Options{}.Python(description, "bank")
	require.NoError(t, err)
	_, err = Write(filepath.Join(dir, "pybank"), files)
	require.NoError(t, err)
	files, err = TypeScript(description, "bank")
	require.NoError(t, err)
	files["go.mod"], files["package.json"] = []byte("module example.com/user\n\ngo 1.27\n"), []byte(`{"type":"module"}`)
	_, err = Write(dir, files)
	require.NoError(t, err)
	out, err := exec.Command("go", "build", "-C", dir, "-o", "user.exe").CombinedOutput()
	require.NoError(t, err, string(out))
	script := filepath.Join(dir, "main.py")
	return map[string][]string{
		"go": {filepath.Join(dir, "user.exe")}, "ts": {"node", filepath.Join(dir, "main.mjs")},
		"threads": {"python3", script, "threads"}, "asyncio": {"python3", script, "asyncio"},
	}
}

// A noted is a frame with one more argument, which it ignores.
type noted struct {
	runner.Frame
	note string
}

func (n *noted) Args() []any { return append(slices.Clone(n.Frame.Args()), &n.note) }

// serveBank starts a server with the account ann. If lose is set, it runs the first batch, and closes the connection instead of responding.
func serveBank(t *testing.T, lose bool) *api.Client {
	p := gatewaytest.Program()
	deposit := p.Func("Account.Deposit")
	plain := deposit.New
	deposit.Params, deposit.New = append(deposit.Params, "note"), func() runner.Frame { return &noted{Frame: plain()} }
	engine := server.New(p, runner.Limits{}, slog.New(slog.DiscardHandler), server.Waiting)
	handler := gateway.NewHandler(p, []byte("{}"), engine)
	var lost atomic.Bool
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if lose && r.URL.Path == "/v1/requests" && !lost.Swap(true) {
			handler.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		}
		handler.ServeHTTP(w, r)
	}))
	t.Cleanup(func() {
		s.Close()
		require.NoError(t, engine.Close())
	})
	c := &api.Client{Endpoint: func() string { return s.URL }}
	a, err := c.Call(t.Context(), api.Request{Name: "NewAccount", Args: []any{"ann", 0}})
	require.NoError(t, err)
	require.Empty(t, a.Code)
	return c
}

// nginxConfig makes nginx a single process that uses only its own folder. The zone counts all requests but streams.
const nginxConfig = `daemon off; master_process off; pid pid;
events {}
http {
	access_log off;
	client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp; uwsgi_temp_path temp; scgi_temp_path temp;
	limit_req_zone $http_content_length zone=calls:1m rate=1r/s;
	server {
		listen %s;
		location = /missing {}
		location / { proxy_pass %s; %s }
	}
}`

// startNginx starts a proxy for upstream with further directives, and returns its URL.
func startNginx(t *testing.T, upstream, directives string) string {
	dir, address := t.TempDir(), sample.Address(t)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "conf"), fmt.Appendf(nil, nginxConfig, address, upstream, directives), 0o600))
	nginx := exec.CommandContext(t.Context(), "nginx", "-p", dir, "-c", "conf", "-e", "stderr")
	nginx.Stderr = t.Output()
	require.NoError(t, nginx.Start())
	t.Cleanup(func() { _ = nginx.Wait() }) // the end of the context has killed it
	require.Eventually(t, func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	}, 30*time.Second, 10*time.Millisecond)
	return "http://" + address
}
