// This file deploys the suite's application on a cluster, with each server in a process of its own.

package clustertest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/backends/beam"
	beamflink "github.com/stateful-entities/sfc/backends/beam/flink"
	"github.com/stateful-entities/sfc/backends/statefun"
	"github.com/stateful-entities/sfc/backends/statefun/module"
	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/conformance/conformancetest"
	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
)

// A server is a process of the application.
type server interface {
	conformance.Killer
	URL() string
}

// A deployment is the application on a cluster with two workers, each with one slot.
type deployment struct {
	t       *testing.T
	target  string
	dir     string
	cluster *engines.Spawned
	version *conformance.Process

	gateway   server   // for the clients
	manager   server   // of the Flink job
	functions []server // on statefun
	addresses []string // of the function servers
	balancer  string   // URL that leads to them
}

// versioned is a backend whose programs have the given version number.
type versioned struct {
	backends.Backend
	number int
}

func (b versioned) Lower(p *ir.Program, o backends.Options) (*backends.Bundle, error) {
	defer func(before int) { p.Version = before }(p.Version)
	p.Version = b.number
	return b.Backend.Lower(p, o)
}

func (d *deployment) build(version int) {
	d.version = conformancetest.NewProcess(d.t, versioned{map[string]backends.Backend{"statefun": statefun.Backend{}, "beam": beam.Backend{}}[d.target], version})
}

// newCluster returns a deployment without servers. settings are pairs of a name and a value for Flink.
func newCluster(t *testing.T, target string, brokers int, settings ...string) *deployment {
	sample.With(t, sample.Engines)
	d := &deployment{t: t, target: target, dir: t.TempDir()}
	c := engines.Cluster{Engine: target, Brokers: brokers, Workers: 2, Slots: 1, Settings: beamflink.Configuration()}
	if target == "statefun" {
		c.Settings = module.Configuration(100*time.Millisecond, "file:"+filepath.Join(d.dir, "checkpoints"))
	}
	for i := 0; i < len(settings); i += 2 {
		c.Settings[settings[i]] = settings[i+1]
	}
	var err error
	d.cluster, err = engines.Spawn(c, d.dir, slog.New(slog.NewTextHandler(t.Output(), nil)))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, d.cluster.Close()) })
	t.Cleanup(func() {
		for _, name := range []string{"jobmanager", "taskmanager-1", "taskmanager-2"} {
			if text := d.log(name); t.Failed() {
				t.Logf("the log of %s ends with:\n%s", name, text[max(0, len(text)-20_000):])
			}
		}
	})
	return d
}

func deploy(t *testing.T, target string, brokers int) *deployment {
	d := newCluster(t, target, brokers)
	d.build(1)
	if target == "statefun" {
		var err error
		d.addresses, err = engines.FreePorts(2)
		require.NoError(t, err)
		d.balancer = balance(t, d.addresses)
		d.functions = []server{d.startFunctions(0), d.startFunctions(1)}
	}
	d.manager = d.startManager("", "--parallelism=2")
	d.gateway = d.start("--role=gateway", "--timeout=15s")
	return d
}

func (d *deployment) start(args ...string) server {
	s, err := d.version.With(d.target, append(args, "--engine=remote", "--kafka="+d.cluster.Kafka)...).Start(d.t.Context(), conformance.Settings{})
	require.NoError(d.t, err)
	d.t.Cleanup(func() { require.NoError(d.t, s.Stop()) })
	return s.(server)
}

func (d *deployment) startFunctions(i int) server {
	return d.start("--role=functions", "--functions="+d.addresses[i])
}

// startManager starts a server that manages the job. On statefun, path is appended to the URL of the function servers.
func (d *deployment) startManager(path string, args ...string) server {
	args = append(args, "--flink="+d.cluster.Flink)
	if d.target == "beam" {
		return d.start(append(args, "--job-server="+d.cluster.JobServer)...)
	}
	return d.start(append(args, "--role=gateway", "--functions-url="+d.balancer+"/"+path)...)
}

// balance returns the URL of a load balancer that uses the addresses in turn, whether or not a server listens there.
func balance(t *testing.T, addresses []string) string {
	var requests atomic.Uint64
	s := httptest.NewServer(&httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(&url.URL{Scheme: "http", Host: addresses[requests.Add(1)%uint64(len(addresses))]})
		},
		ErrorLog: slog.NewLogLogger(slog.DiscardHandler, 0),
	})
	t.Cleanup(s.Close)
	return s.URL
}

// operate carries out an operation, and returns its steps and its result.
func (d *deployment) operate(o api.Operation) (steps, result string, err error) {
	c := api.Client{Endpoint: d.manager.URL}
	result, err = c.Operate(d.t.Context(), o, func(step string) {
		d.t.Logf("%s: %s", o.Name, step)
		steps += step + "\n"
	})
	return steps, result, err
}

func (d *deployment) rescale(n int) error {
	_, result, err := d.operate(api.Operation{Name: "rescale", Parallelism: n})
	if err == nil && !strings.HasSuffix(result, fmt.Sprint("parallelism ", n)) {
		err = fmt.Errorf("after rescaling to %d: %s", n, result)
	}
	return err
}

// get returns the status and the body of a response.
func get(ctx context.Context, url string) (int, string, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return 0, "", err
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return 0, "", err
	}
	body, err := io.ReadAll(response.Body)
	return response.StatusCode, string(body), errors.Join(err, response.Body.Close())
}

// await waits until the response of a server to a GET request contains a text.
func (d *deployment) await(url, path, text string) error {
	ctx, cancel := context.WithTimeout(d.t.Context(), 4*time.Minute)
	defer cancel()
	for last := ""; ; time.Sleep(250 * time.Millisecond) {
		_, body, err := get(ctx, url+path)
		if strings.Contains(body, text) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("%s does not say %q, but %q: %w", path, text, last, err)
		}
		if body != last && strings.HasPrefix(path, "/readyz") {
			d.t.Log(strings.TrimSpace(body))
		}
		last = body
	}
}

// ready waits until the engine answers, and checks that Flink then has exactly one job.
func (d *deployment) ready() error {
	if err := errors.Join(d.await(d.manager.URL(), "/readyz?engine", "ready\n"), d.await(d.gateway.URL(), "/readyz?engine", "ready\n")); err != nil {
		return err
	}
	_, body, err := get(d.t.Context(), d.cluster.Flink+"/overview")
	var overview struct {
		Running int `json:"jobs-running"`
	}
	if err == nil && (json.Unmarshal([]byte(body), &overview) != nil || overview.Running != 1) {
		err = fmt.Errorf("want one running job: %s", body)
	}
	return err
}

// kill kills a node, and keeps it down until the function that it returns is called.
func (d *deployment) kill(name string) (release func()) {
	release = d.cluster.Node(name).Hold()
	d.t.Cleanup(release)
	if err := d.cluster.Node(name).Kill(); err != nil {
		d.t.Error(err)
	}
	return release
}

// log returns the output of a node.
func (d *deployment) log(name string) string {
	text, err := os.ReadFile(filepath.Join(d.dir, "logs", name+".log"))
	require.NoError(d.t, err)
	return string(text)
}

// call sends a request until it has a response, and returns its result.
func (d *deployment) call(r conformance.Request) string {
	for range 16 {
		a, err := d.gateway.Session().Call(d.t.Context(), r)
		require.NoError(d.t, err)
		if a.Code != "Unavailable" {
			require.Empty(d.t, a.Code, a.Detail)
			return string(a.Value)
		}
	}
	require.FailNow(d.t, "no response", "%+v", r)
	return ""
}
