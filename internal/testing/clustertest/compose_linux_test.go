// This file tests the cluster that a bundle's compose.yaml describes.

package clustertest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

const composeServer, composeFlink = "http://127.0.0.1:8484", "http://127.0.0.1:8081"

func TestCompose(t *testing.T) {
	sample.With(t, sample.Engines)
	settings, err := exec.Command("java", "-XshowSettings:properties", "-version").CombinedOutput()
	require.NoError(t, err)
	java := string(regexp.MustCompile(`java\.home = (.*)`).FindSubmatch(settings)[1])
	if !inOwnNetwork(t) {
		return
	}
	for _, target := range []string{"statefun", "beam"} {
		t.Run(target, func(t *testing.T) {
			p := newProject(t, target, java)
			bare := *p.Services["server"]
			bare.Volumes = nil
			out, err := p.create("server", bare)().CombinedOutput()
			require.Error(t, err)
			require.Contains(t, string(out), "give it to the user 9999", "the image's folder belongs to another user")

			n := p.serve()
			p.order(n, "o1")
			require.FileExists(t, n.backup())
			if target == "beam" {
				p.awaitFiles("cells/*/*")
			}
		})
	}
	t.Run("native", func(t *testing.T) {
		p := newProject(t, "native", java, "--servers=2")
		for i, name := range []string{"server-1", "server-2"} { // here, all services share the ports of one network
			s, port := p.Services[name], strconv.Itoa(8484+i)
			s.Environment = append(s.Environment, "SFC_LISTEN=0.0.0.0:"+port)
			s.Command[0] = strings.Replace(s.Command[0], "8484", port, 1) // --advertise
		}
		n := p.serve()
		p.order(n, "o1")
		p.await("http://127.0.0.1:8485/v1/Order/o1", "mail of o1")
		p.kill("server-1")
		p.await("http://127.0.0.1:8485/v1/Order/o1", "mail of o1")
	})
	for _, target := range []string{"statefun", "beam"} {
		t.Run(target+"-shards", func(t *testing.T) {
			p := newProject(t, target, java, "--mirror-shards=3")
			for shard := range 3 {
				s := p.Services["mirror-"+strconv.Itoa(shard)]
				s.Environment = append(s.Environment, "SFC_LISTEN=0.0.0.0:"+strconv.Itoa(8485+shard))
			}
			n := p.serve()
			p.order(n, "o1")
			p.await("http://127.0.0.1:8487/v1/Order", "mail of o1")
			require.FileExists(t, n.backup())
			require.Len(t, p.awaitFiles("*/mirror-?/shard-?-of-3"), 3)
			require.Empty(t, p.matches("*/shard-?-of-3"), "the main server stores no shard")
		})
	}
	t.Run("recovery", func(t *testing.T) { recoverProject(newProject(t, "statefun", java)) })
}

// recoverProject lets Kafka forget the job's producer, damages checkpoints as a power failure does, and lets Flink forget a job.
func recoverProject(p *project) {
	t, broker, servers := p.t, p.Services["kafka-1"], []string{"server", "jobmanager", "taskmanager-1"}
	usual := broker.Environment
	broker.Environment = append(usual, "KAFKA_TRANSACTIONAL_ID_EXPIRATION_MS=8000", "KAFKA_TRANSACTION_REMOVE_EXPIRED_TRANSACTION_CLEANUP_INTERVAL_MS=500")
	n := p.serve()
	p.order(n, "o1")
	p.awaitFiles("checkpoints/synced-*/*/synced")
	for try := 0; !regexp.MustCompile("no longer knows the producer").MatchString(p.read(p.dir, "server.log")); try++ {
		require.Less(t, try, 5, "the producer has not expired") // one with an open transaction does not
		p.kill("taskmanager-1")
		time.Sleep(10 * time.Second)
		p.await(composeServer+"/readyz?engine", "Unavailable")
		p.start("taskmanager-1")
		p.await(composeServer+"/readyz?engine", "^ready")
	}
	p.order(n, "o2")

	p.kill("kafka-1")
	broker.Environment = usual
	p.start("kafka-1")
	operate := func(o api.Operation) error {
		_, err := n.client.Operate(t.Context(), o, func(step string) { t.Log(step) })
		return err
	}
	for _, damage := range []struct{ files, reason string }{{"chk-*/_metadata", "is damaged"}, {"shared/*", "cannot read"}} {
		p.awaitFiles("checkpoints/*/" + damage.files)
		p.kill(servers...)
		for _, name := range p.awaitFiles("checkpoints/*/" + damage.files) {
			info, err := os.Stat(name)
			require.NoError(t, err)
			require.NoError(t, os.Truncate(name, 0))
			require.NoError(t, os.Chtimes(name, time.Time{}, info.ModTime()))
		}
		// From now on, no state is within _metadata, and Flink lists ended jobs briefly.
		conf := p.read(p.bundle, "flink-conf.yaml") + "state.storage.fs.memory-threshold: 0\njobstore.expiration-time: 5\n"
		require.NoError(t, os.WriteFile(filepath.Join(p.bundle, "flink-conf.yaml"), []byte(conf), 0o644))
		p.start(servers...)
		savepoint := p.await(composeServer+"/readyz?engine", damage.reason+".*`sfc cluster restore (.*?)`")[1]
		for i := 0; i < 2 && damage.reason == "is damaged"; i++ { // both attempts derive the same job id
			require.ErrorContains(t, operate(api.Operation{Name: "restore", Location: "/tmp"}), "_metadata")
			p.await(composeFlink+"/jobs/overview", `"jobs":\[\]`)
		}
		require.NoError(t, operate(api.Operation{Name: "restore", Location: savepoint}))
		require.NoError(t, operate(api.Operation{Name: "mirror"}))
		p.awaitPaid(n, "o1")
		p.awaitPaid(n, "o2")
	}
	p.order(n, "o3")
}

// serve starts the project, and returns a client of its server.
func (p *project) serve() *node {
	p.up()
	p.await(composeServer+"/readyz?engine", "^ready")
	n := &node{t: p.t, client: &api.Client{Endpoint: func() string { return composeServer }}}
	n.call("NewTill", "till")
	return n
}

// order places an order, and waits until its process and its timer have run, and a query shows it.
func (p *project) order(n *node, id string) {
	n.call("Place", id, "till", newBank(p.t).url, 200)
	p.awaitPaid(n, id)
	found, err := n.client.Query(p.t.Context(), api.Selection{Type: "Order", Key: id})
	n.ok(found.Answer, err)
	require.Contains(p.t, string(found.Body), "mail of "+id)
}

func (p *project) awaitPaid(n *node, id string) {
	p.eventually(func(t *assert.CollectT) { require.Equal(t, paid(id), n.order(id)) })
}

// await waits until the response to a GET request matches a pattern, and returns the submatches.
func (p *project) await(url, pattern string) (match []string) {
	p.eventually(func(t *assert.CollectT) {
		_, body, err := get(p.t.Context(), url)
		match = regexp.MustCompile(pattern).FindStringSubmatch(body)
		require.NotNil(t, match, "want %s: %s %v", pattern, body, err)
	})
	return match
}

// awaitFiles waits until files in the volumes match a pattern, and returns them.
func (p *project) awaitFiles(pattern string) (names []string) {
	p.eventually(func(t *assert.CollectT) {
		names = p.matches(pattern)
		require.NotEmpty(t, names, pattern)
	})
	return names
}

func (p *project) matches(pattern string) []string {
	names, _ := filepath.Glob(filepath.Join(p.dir, pattern)) // The patterns are valid.
	return names
}

func (p *project) eventually(f func(*assert.CollectT)) {
	require.EventuallyWithT(p.t, f, 4*time.Minute, 250*time.Millisecond)
}
