// This file runs the pods of a bundle's StatefulSet as processes, and replaces them under load. It stands in for Kubernetes.

package clustertest

import (
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"gopkg.in/yaml.v3"

	"github.com/stateful-entities/sfc/internal/deploy/child"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// A manifest is a part of a YAML document.
type manifest map[string]any

// field returns the value at a path such as spec.replicas, or the zero value.
func field[T any](in any, path string) T {
	for name := range strings.SplitSeq(path, ".") {
		m, _ := in.(manifest)
		in = m[name]
	}
	value, _ := in.(T)
	return value
}

// named returns the item of the list at a path that has the given name, or nil.
func named(in any, path, name string) any {
	for _, item := range field[[]any](in, path) {
		if field[string](item, "name") == name || field[string](item, "metadata.name") == name {
			return item
		}
	}
	return nil
}

const podNamespace, podToken = "test", "0123456789abcdef"

// A statefulSet runs the pods of a project.
type statefulSet struct {
	*project
	set, spec, container any
	secrets              map[string]map[string]string
	pods                 []*pod
	turn                 atomic.Int64 // of the load balancer
}

type pod struct {
	name, ip string
	cmd      *exec.Cmd
	wait     func() error
	serving  atomic.Bool // whether the service sends it requests
}

func newStatefulSet(p *project, kafka string) *statefulSet {
	objects := map[string]any{}
	s := &statefulSet{project: p}
	for text := range strings.SplitSeq(p.read(p.bundle, "kubernetes/servers.yaml"), "\n---\n") {
		var m manifest
		require.NoError(p.t, yaml.Unmarshal([]byte(text), &m))
		if objects[field[string](m, "metadata.name")] = m; m["kind"] == "StatefulSet" {
			s.set, s.spec = m, field[any](m, "spec.template.spec")
		}
	}
	name, peers, hosts := field[string](s.set, "metadata.name"), field[string](s.set, "spec.serviceName"), ""
	// The pods start together, and their names always resolve.
	require.Equal(p.t, "Parallel", field[string](s.set, "spec.podManagementPolicy"))
	require.Subset(p.t, field[manifest](objects[peers], "spec"), manifest{"clusterIP": "None", "publishNotReadyAddresses": true})
	s.container = named(s.spec, "containers", "server")
	s.secrets = map[string]map[string]string{name: {"tokens": podToken + " admin\n"}, name + "-env": {"SFC_KAFKA": kafka}}
	for i := range field[int](s.set, "spec.replicas") {
		s.pods = append(s.pods, &pod{name: fmt.Sprint(name, "-", i), ip: fmt.Sprint("127.0.1.", i+1)})
		hosts += fmt.Sprintf("%s %s.%s.%s.svc\n", s.pods[i].ip, s.pods[i].name, peers, podNamespace)
	}
	require.NoError(p.t, os.WriteFile(filepath.Join(p.dir, "hosts"), []byte(hosts), 0o644))
	return s
}

// environment returns the variables of a pod.
func (s *statefulSet) environment(p *pod) []string {
	all := []string{"SFC_LISTEN=" + p.ip + ":8484"} // here, all pods share the ports of one network
	for _, from := range field[[]any](s.container, "envFrom") {
		for name, value := range s.secrets[field[string](from, "secretRef.name")] {
			all = append(all, name+"="+value)
		}
	}
	var earlier []string
	fields := map[string]string{"metadata.name": p.name, "metadata.namespace": podNamespace}
	for _, v := range field[[]any](s.container, "env") {
		name := field[string](v, "name")
		value := strings.NewReplacer(earlier...).Replace(field[string](v, "value")) + fields[field[string](v, "valueFrom.fieldRef.fieldPath")]
		all, earlier = append(all, name+"="+value), append(earlier, "$("+name+")", value)
	}
	return all
}

// volumes prepares the volumes of a pod, which belong to root and to its fsGroup, and returns their mounts.
func (s *statefulSet) volumes(p *pod) (mounts []string) {
	for _, m := range field[[]any](s.container, "volumeMounts") {
		name, mode := field[string](m, "name"), ":rw"
		dir, volume := filepath.Join(s.bundle, p.name, name), named(s.spec, "volumes", name)
		if named(s.set, "spec.volumeClaimTemplates", name) != nil {
			require.NoError(s.t, os.MkdirAll(filepath.Join(dir, "lost+found"), 0o700))
		} else {
			require.NotNil(s.t, volume, name)
			require.NoError(s.t, os.RemoveAll(dir))
			require.NoError(s.t, os.MkdirAll(dir, 0o700))
		}
		if secret := field[string](volume, "secret.secretName"); secret != "" {
			require.True(s.t, s.secrets[secret] != nil || field[bool](volume, "secret.optional"), secret)
			for key, text := range s.secrets[secret] {
				require.NoError(s.t, os.WriteFile(filepath.Join(dir, key), []byte(text), fs.FileMode(field[int](volume, "secret.defaultMode"))))
			}
			mode = ":ro"
		}
		run(s.t, "chgrp", "-R", strconv.Itoa(field[int](s.spec, "securityContext.fsGroup")), dir)
		run(s.t, "chmod", "2770", dir)
		mounts = append(mounts, p.name+"/"+name+":"+field[string](m, "mountPath")+mode)
	}
	return mounts
}

// launch starts pods, and adds each to the service when it is ready.
func (s *statefulSet) launch(pods ...*pod) {
	for _, p := range pods {
		user := fmt.Sprint(field[int](s.spec, "securityContext.runAsUser"), ":", field[int](s.spec, "securityContext.runAsGroup"))
		container := service{User: user, Environment: s.environment(p), Volumes: s.volumes(p)}
		container.Build.Target = "server"
		cmd := s.create(p.name, container)()
		cmd.Stderr = s.t.Output()
		child.Tie(cmd)
		require.NoError(s.t, cmd.Start())
		wait := sync.OnceValue(cmd.Wait)
		p.cmd, p.wait = cmd, wait
		s.t.Cleanup(func() { _, _ = cmd.Process.Kill(), wait() }) // it may have ended
	}
	for _, p := range pods {
		s.eventually(func(t *assert.CollectT) {
			alive := s.probe(p, "livenessProbe")
			require.NotZero(t, alive)
			assert.Equal(s.t, http.StatusOK, alive, "the liveness of a starting server")
			require.Equal(t, http.StatusOK, s.probe(p, "readinessProbe"))
		})
		p.serving.Store(true)
	}
}

func (s *statefulSet) url(p *pod, port string) string {
	return fmt.Sprint("http://", p.ip, ":", field[int](named(s.container, "ports", port), "containerPort"))
}

// probe returns the status of a probe, or 0 if it cannot connect.
func (s *statefulSet) probe(p *pod, name string) int {
	action := field[any](s.container, name+".httpGet")
	status, _, _ := get(s.t.Context(), s.url(p, field[string](action, "port"))+field[string](action, "path"))
	return status
}

// endpoint returns the URL of the next pod in the service.
func (s *statefulSet) endpoint() string {
	for {
		if p := s.pods[int(s.turn.Add(1))%len(s.pods)]; p.serving.Load() {
			return s.url(p, "api")
		}
	}
}

// terminate removes a pod from the service, and stops it after its preStop hook.
func (s *statefulSet) terminate(p *pod) {
	p.serving.Store(false)
	time.Sleep(time.Duration(field[int](s.container, "lifecycle.preStop.sleep.seconds")) * time.Second)
	pid := p.cmd.Process.Pid
	for range 2 { // unshare has started a shell, and that the server
		_, err := fmt.Sscan(run(s.t, "pgrep", "--parent", strconv.Itoa(pid)), &pid)
		require.NoError(s.t, err)
	}
	require.NoError(s.t, syscall.Kill(pid, syscall.SIGTERM))
	require.NoError(s.t, p.wait())
}

func TestKubernetes(t *testing.T) {
	sample.With(t, sample.Engines)
	if !inOwnNetwork(t) {
		return
	}
	b := newBuilder(t)
	old, indexed := b.pay("native", withLists("")...), b.pay("native", withLists("//sfc:index")...)
	s := newStatefulSet(&project{t: t, bundle: filepath.Join(b.dir, "pay-native"), exe: old, dir: t.TempDir()}, spawnBrokers(t, 1).Kafka)
	s.launch(s.pods...)
	s.await(s.endpoint()+"/v1/List/0", "Unauthenticated")
	n := &node{t: t, client: &api.Client{Endpoint: s.endpoint, Token: podToken}}
	load := startLists(t, []*node{n, n, n}, allKinds)

	s.exe = indexed
	for _, p := range slices.Backward(s.pods) { // without initialDelaySeconds, so that the probe alone must suffice
		s.terminate(p)
		s.launch(p)
	}
	load.advances(time.Second, n)
	t.Logf("the longest pause of the rollout was %.2fs", load.longestPause().Seconds())

	lost := s.pods[0]
	s.terminate(lost)
	require.NoError(t, os.RemoveAll(filepath.Join(s.bundle, lost.name)))
	s.launch(lost)
	s.terminate(s.pods[1])
	s.terminate(s.pods[2])
	load.advances(time.Second, n)
	assert.Empty(t, load.anomalies(n))
	assert.Zero(t, load.failed.Load(), "failed calls of generated clients")
	require.FileExists(t, n.backup())
}
