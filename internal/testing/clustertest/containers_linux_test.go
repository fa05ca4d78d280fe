// This file runs the services of a bundle's compose.yaml without Docker. Each is a process with its own user, host name and root folder.
// This machine's Java, the libraries of the engines and testdata/images stand in for the published images.

package clustertest

import (
	"cmp"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"gopkg.in/yaml.v3"

	"github.com/stateful-entities/sfc/internal/deploy/engines"
)

// A service is an entry of compose.yaml.
type service struct {
	Image, User, Restart                      string
	Build                                     struct{ Target string }
	Entrypoint, Command, Environment, Volumes []string
}

// An image is what a service starts from.
type image struct {
	user                    string
	entrypoint, environment []string
	files                   map[string]string // paths on this machine, by those in the image
	owners                  map[string]string // of empty folders
}

// A project is a bundle whose services can be started. It needs [inOwnNetwork].
type project struct {
	Services map[string]*service
	Volumes  map[string]any

	t                         *testing.T
	target, bundle, exe, java string
	dir                       string            // has the volumes and the logs
	kills                     map[string]func() // by service
}

// newProject compiles testdata/pay. java is the home folder of Java, and flags are for sfc compile.
func newProject(t *testing.T, target, java string, flags ...string) *project {
	b := newBuilder(t)
	b.flags = flags
	p := &project{t: t, target: target, bundle: filepath.Join(b.dir, "pay-"+target), exe: b.pay(target), java: java, dir: t.TempDir(), kills: map[string]func(){}}
	require.NoError(t, yaml.Unmarshal([]byte(p.read(p.bundle, "compose.yaml")), p))
	hosts := "127.0.0.1 localhost\n"
	for i, name := range slices.Sorted(maps.Keys(p.Services)) {
		hosts += fmt.Sprintf("127.0.1.%d %s\n", i+1, name)
	}
	require.NoError(t, os.WriteFile(filepath.Join(p.dir, "hosts"), []byte(hosts), 0o644))
	t.Cleanup(func() {
		for name := range p.kills {
			if text := p.read(p.dir, name+".log"); t.Failed() {
				t.Logf("the log of %s ends with:\n%s", name, text[max(0, len(text)-6000):])
			}
		}
	})
	return p
}

func (p *project) read(dir, name string) string {
	text, err := os.ReadFile(filepath.Join(dir, name))
	require.NoError(p.t, err)
	return string(text)
}

// pull returns the stand-in for a published image.
func (p *project) pull(name string) image {
	const script = "testdata/images/start.sh"
	i, engine := image{user: "0:0", files: map[string]string{}, owners: map[string]string{}}, p.target
	switch {
	case strings.Contains(name, "distroless"):
		return i
	case strings.Contains(name, "kafka"):
		engine, i.user, i.entrypoint, i.files["/kafka"] = "kafka", "1000:1000", []string{"/kafka"}, script
		i.owners["/var/lib/kafka/data"] = i.user
	case strings.Contains(name, "job_server"):
		i.entrypoint, i.files["/jobserver"] = []string{"/jobserver"}, script
	default:
		i.files["/opt/flink/bin/jobmanager.sh"], i.files["/opt/flink/bin/taskmanager.sh"] = script, script
	}
	libraries, err := engines.Libraries(engine)
	require.NoError(p.t, err)
	i.files["/jars"], i.files[p.java], i.environment = libraries, p.java, []string{"JAVA_HOME=" + p.java}
	return i
}

// build returns the image that a stage of the Dockerfile describes.
func (p *project) build(stage string) (i image) {
	inStage := false
	for line := range strings.Lines(p.read(p.bundle, "Dockerfile")) {
		switch words := strings.Fields(line); {
		case len(words) == 0 || words[0] == "#" || words[0] == "EXPOSE":
		case words[0] == "FROM":
			if inStage = words[3] == stage; inStage {
				i = p.pull(words[1])
			}
		case !inStage:
		case words[0] == "USER":
			i.user = words[1]
		case words[0] == "ENV":
			i.environment = append(i.environment, words[1:]...)
		case words[0] == "ENTRYPOINT":
			require.NoError(p.t, yaml.Unmarshal([]byte(line[len(words[0]):]), &i.entrypoint))
		case words[0] == "COPY" && words[2] == "/out/app":
			i.files[words[3]] = p.exe
		case words[0] == "COPY" && words[3] == "/out/data":
			i.owners[words[4]] = strings.TrimPrefix(words[2], "--chown=")
		default:
			require.FailNow(p.t, "unknown instruction", line)
		}
	}
	return i
}

// create makes a new container for a service, and returns a function that makes its command.
func (p *project) create(name string, s service) func() *exec.Cmd {
	i, root := image{}, p.t.TempDir()
	if s.Image == "" {
		i = p.build(s.Build.Target)
	} else {
		i = p.pull(s.Image)
	}
	args := []string{"--mount", "--uts", "--pid", "--kill-child", "testdata/images/enter.sh", root, name, cmp.Or(s.User, i.user)}
	for _, path := range []string{"/usr", "/bin", "/lib", "/lib64", "/etc", "/dev/null", "/dev/random", "/dev/urandom"} {
		if _, err := os.Stat(path); err == nil {
			i.files[path] = path
		}
	}
	// Flink's images know their user. The Dockerfile builds without cgo, and then $USER replaces an entry; this executable may need one.
	isUser := func(variable string) bool { return strings.HasPrefix(variable, "USER=") }
	if i.files["/jars"] != "" || slices.ContainsFunc(slices.Concat(i.environment, s.Environment), isUser) {
		i.files["/etc/passwd"] = filepath.Join(p.t.TempDir(), "passwd")
		require.NoError(p.t, os.WriteFile(i.files["/etc/passwd"], []byte("user:x:"+cmp.Or(s.User, i.user)+"::/:\n"), 0o644))
	}
	i.files["/etc/hosts"] = filepath.Join(p.dir, "hosts")
	for _, path := range slices.Sorted(maps.Keys(i.files)) {
		args = append(args, i.files[path], path, "ro")
	}
	for path, owner := range i.owners {
		require.NoError(p.t, os.MkdirAll(root+path, 0o755))
		run(p.t, "chown", owner, root+path)
	}
	for _, volume := range s.Volumes {
		parts := strings.Split(volume+":rw", ":")
		source, path, mode := filepath.Join(p.bundle, parts[0]), parts[1], parts[2]
		if _, named := p.Volumes[parts[0]]; named {
			source = filepath.Join(p.dir, parts[0])
			require.NoError(p.t, os.MkdirAll(source, 0o755))
			if files, _ := os.ReadDir(source); len(files) == 0 && mode != "nocopy" && i.owners[path] != "" {
				run(p.t, "chown", i.owners[path], source)
			}
		}
		args = append(args, source, path, strings.Replace(mode, "nocopy", "rw", 1))
	}
	if s.Entrypoint != nil {
		i.entrypoint = s.Entrypoint
	}
	return func() *exec.Cmd {
		cmd := exec.Command("unshare", slices.Concat(args, []string{"--"}, i.entrypoint, s.Command)...)
		cmd.Env = slices.Concat([]string{"PATH=/usr/sbin:/usr/bin:/bin", "HOME=/"}, i.environment, s.Environment)
		return cmd
	}
}

// up runs the services that exit, and then starts the others.
func (p *project) up() {
	var servers []string
	for _, name := range slices.Sorted(maps.Keys(p.Services)) {
		if s := p.Services[name]; s.Restart != "" {
			servers = append(servers, name)
		} else {
			out, err := p.create(name, *s)().CombinedOutput()
			require.NoError(p.t, err, "%s", out)
		}
	}
	p.start(servers...)
}

// start starts services, and starts them again whenever they end.
func (p *project) start(names ...string) {
	for _, name := range names {
		log, err := os.Create(filepath.Join(p.dir, name+".log"))
		require.NoError(p.t, err)
		command := p.create(name, *p.Services[name])
		process, err := engines.Start(name, func() *exec.Cmd {
			cmd := command()
			cmd.Stderr = log
			return cmd
		}, slog.New(slog.NewTextHandler(p.t.Output(), nil)), func() error { return nil })
		require.NoError(p.t, err)
		p.kills[name] = sync.OnceFunc(func() {
			_ = process.Kill() // it may have ended
			require.NoError(p.t, cmp.Or(process.Close(), log.Close()))
		})
		p.t.Cleanup(p.kills[name])
	}
}

// kill kills services for good.
func (p *project) kill(names ...string) {
	for _, name := range names {
		p.kills[name]()
	}
}
