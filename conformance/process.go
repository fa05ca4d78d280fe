// This file is the target for a backend: it runs the backend's programs as processes. build.go builds them.

package conformance

import (
	"cmp"
	"context"
	crand "crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/internal/base/scratch"
	"github.com/stateful-entities/sfc/internal/deploy/child"
	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/deploy/option"
)

// A Process is a target that builds applications and runs them as processes.
type Process struct {
	// Talk receives the progress of slow steps. It may be nil.
	Talk io.Writer
	// Stream makes sessions send requests as generated clients do, which repeat them on a shared connection until they have an answer.
	Stream bool

	name    string
	backend backends.Backend
	args    []string // of each application, before --listen and --data
	built   *built
}

// built contains the executables that targets of the same backend share. Each is built when it is first needed.
type built struct {
	guard    sync.Mutex
	folder   *scratch.Folder        // contains all files; nil until it is needed
	programs map[string]*executable // by the name of a language case, or appProgram
	seq      int

	replicated map[string]*executable // like programs, but linked with replication
	kafka      *engines.Spawned       // their brokers; nil until they are needed

	flink *sharedCluster // for language cases; nil until it is needed
}

// appProgram is the key of the suite's application in built.programs. No language case has this name.
const appProgram = "."

// NewProcess returns the target for a backend. Close removes its files.
func NewProcess(b backends.Backend) *Process {
	p := &Process{name: b.Name(), backend: b, built: &built{programs: map[string]*executable{}, replicated: map[string]*executable{}}}
	if slices.Contains(b.Options(), optionTimeout) {
		p.args = []string{"--" + optionTimeout, "5m"}
	}
	return p
}

// With returns a target with another name that runs the same executables with additional arguments.
func (p *Process) With(name string, args ...string) *Process {
	return &Process{Talk: p.Talk, Stream: p.Stream, name: name, backend: p.backend, args: slices.Concat(p.args, args), built: p.built}
}

// Name returns the name of the backend, or the name that was given to With.
func (p *Process) Name() string { return p.name }

// Features returns the features of the backend when its programs are started with the target's arguments.
func (p *Process) Features() backends.Features { return backends.FeaturesWith(p.backend, p.args) }

// Names of backend options that the suite sets for some tests: the maximum number of waiting requests, and how long
// responses are kept.
const (
	optionQueue   = "queue"
	optionHorizon = "horizon"
)

// optionTimeout is the option for the time limit of a request. The suite sets it to a high value, because it also
// runs on slow machines.
const optionTimeout = "timeout"

// Abilities returns the abilities of the target. Some of them depend on the options that the backend has.
func (p *Process) Abilities() []Ability {
	able := []Ability{CanStart, CanKill, CanPrograms, CanGuard}
	if slices.Contains(p.backend.Options(), optionQueue) {
		able = append(able, CanQueue)
	}
	if slices.Contains(p.backend.Options(), optionHorizon) {
		able = append(able, CanForget)
	}
	if option.Targets[p.backend.Name()].Find(option.Restore.Name) != nil {
		able = append(able, CanRestore)
	}
	return able
}

// Close removes all files, also those of targets that With returned. Services must have been stopped.
func (p *Process) Close() error {
	p.built.guard.Lock()
	defer p.built.guard.Unlock()
	if p.built.folder == nil {
		return nil
	}
	folder := p.built.folder
	p.built.folder = nil
	clear(p.built.programs)
	clear(p.built.replicated)
	err := p.built.closeCluster()
	if p.built.kafka != nil {
		err, p.built.kafka = errors.Join(err, p.built.kafka.Close()), nil
	}
	return errors.Join(err, folder.Remove())
}

// Start starts the suite's application with a new data folder. The returned service also implements [Killer].
func (p *Process) Start(ctx context.Context, s Settings) (Service, error) {
	exe, data, err := p.prepare(ctx, appProgram)
	if err != nil {
		return nil, err
	}
	args := slices.Clone(p.args)
	if s.Queue > 0 {
		args = append(args, "--"+optionQueue, fmt.Sprint(s.Queue))
	}
	if s.Horizon > 0 {
		args = append(args, "--"+optionHorizon, s.Horizon.String())
	}
	if s.Restore != "" {
		args = append(args, "--"+option.Restore.Name, s.Restore)
	}
	token := ""
	if s.Guarded {
		token = crand.Text()
		if err := os.WriteFile(data+".tokens", []byte("# of a test\n"+crand.Text()+"\n"+token+" tester "+s.Scope+"\n"), 0o600); err != nil {
			return nil, err
		}
		args = append(args, "--token-file", data+".tokens")
	}
	return p.serve(ctx, exe, args, data, token)
}

// StartProgram starts the language case with the given name, with a new data folder. If the case is not built yet, it is built together
// with the others that [Run] has selected, or with all others if ctx is not that of a test in a run.
func (p *Process) StartProgram(ctx context.Context, name string, s Settings) (Service, error) {
	exe, data, err := p.prepare(ctx, name)
	if err != nil {
		return nil, err
	}
	args := append([]string{name}, p.args...)
	if s.Virtual {
		args = append(args, "--virtual-clock")
	}
	// The virtual clock must be moved by a single leader, so the mirror gets a single shard.
	if s.Virtual && option.ValueIn(args, option.MirrorShards.Name) != "" {
		args = append(args, "--"+option.MirrorShards.Name+"=1")
	}
	hooks, secrets := p.webhooksOf(name), data+".secrets"
	for _, hook := range hooks {
		if err := writeFile(secrets, hook.Name, []byte(webhookSecret)); err != nil {
			return nil, err
		}
	}
	if hooks != nil {
		args = append(args, "--"+option.WebhookSecrets.Name, secrets)
	}
	cluster, err := p.reserveCluster(ctx, name)
	if err != nil {
		return nil, err
	}
	if cluster != nil {
		return p.serveOnCluster(ctx, cluster, name, exe, args, data)
	}
	return p.serve(ctx, exe, args, data, "")
}

// tempPrefix is the prefix of the suite's temporary folders.
const tempPrefix = "sfc-conformance-"

// prepare returns the paths of an executable and of a new data folder. name is a key of built.programs. If the executable does not exist
// yet, prepare builds it.
func (p *Process) prepare(ctx context.Context, name string) (exe, data string, err error) {
	b := p.built
	b.guard.Lock()
	defer b.guard.Unlock()
	if b.folder == nil {
		if b.folder, err = scratch.New("", tempPrefix); err != nil {
			return "", "", err
		}
	}
	b.seq++
	if p.programs()[name] == nil {
		if err := p.build(ctx, name, filepath.Join(b.folder.Path, fmt.Sprint("bundle", b.seq))); err != nil {
			return "", "", err
		}
	}
	x := p.programs()[name]
	if err := cmp.Or(x.refused[name], x.err); err != nil {
		return "", "", err
	}
	data = filepath.Join(b.folder.Path, "data")
	return x.path, filepath.Join(data, fmt.Sprint(b.seq)), os.MkdirAll(data, 0o700)
}

// process is an application that was started. It ends at Kill, Terminate or Stop.
type process struct {
	*child.Server
	data   string // its folder
	token  string // for sessions; empty if none is required
	stream bool   // see Process.Stream
}

// serve starts an executable with a data folder and waits until it listens.
func (p *Process) serve(ctx context.Context, exe string, args []string, data, token string) (Service, error) {
	if p.replication() != nil {
		return p.serveReplicated(ctx, exe, args, data, token)
	}
	args = slices.Concat(args, []string{"--listen", "127.0.0.1:0", "--data", data})
	service := &process{child.NewServer(exe, args...), data, token, p.Stream}
	if err := service.Restart(ctx); err != nil {
		return nil, err
	}
	return service, nil
}

// Session returns a new client.
func (p *process) Session() Session { return newSession(p.URL, p.token, p.stream) }

// Stop ends the process and removes its data, which may be large.
func (p *process) Stop() error { return errors.Join(p.Server.Stop(), os.RemoveAll(p.data)) }
