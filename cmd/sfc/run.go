// This file implements the command run.

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/data/archive"
	"github.com/stateful-entities/sfc/internal/data/backup"
	"github.com/stateful-entities/sfc/internal/deploy/child"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/internal/workflow/upgrade"
	"github.com/stateful-entities/sfc/ir"
)

func runCommand() *cli.Command {
	return &cli.Command{
		Name: "run", Usage: "build and serve a package, a Python file or an IR file", ArgsUsage: "[package | file.py | file.yaml]",
		Flags: slices.Concat([]cli.Flag{
			&cli.StringFlag{Name: "target", Usage: "`name` of the target", Value: defaultTarget, EnvVars: []string{"SFC_TARGET"}},
			&cli.BoolFlag{Name: "fresh", Usage: "delete the program's data in .sfc first; with --watch, at each restart"},
			&cli.BoolFlag{Name: "watch", Usage: "rebuild and restart when a source file changes"},
			debugFlag(),
			&cli.BoolFlag{Name: option.Hold.Name, Usage: option.Hold.Help},
			&cli.StringFlag{Name: option.Restore.Name, Usage: option.Restore.Help},
			&cli.StringFlag{Name: option.AcceptLoss.Name, Usage: option.AcceptLoss.Help},
			&cli.StringFlag{Name: option.Advertise.Name, Usage: "with --replicate: " + option.Advertise.Help},
			&cli.BoolFlag{Name: option.Chaos.Name, Usage: option.Chaos.Help, Hidden: true},
		}, each(option.Program, programFlag), optionFlags()),
		Action: func(c *cli.Context) error {
			arg, err := onePackage(c)
			if err != nil {
				return err
			}
			if _, _, err := net.SplitHostPort(c.String("listen")); err != nil {
				return usage("--listen: want host:port, got %q", c.String("listen"))
			}
			if c.Bool("fresh") && c.String("data") != "" {
				return usage("--fresh forgets what lies in .sfc; a folder given with --data is yours to empty")
			}
			r := &session{c: c, arg: arg, listen: c.String("listen"), talk: c.App.ErrWriter}
			if c.Bool("watch") {
				return r.watch(c.Context)
			}
			p, err := r.prepare(c.Context)
			if err != nil {
				return err
			}
			return p.serve(c.Context, c.App.Writer, r.talk)
		},
	}
}

// A session is one execution of the command `sfc run`.
type session struct {
	c       *cli.Context
	arg     string
	listen  string // where the program serves
	talk    io.Writer
	running atomic.Pointer[ir.Program]      // for --watch: the version that is running, or nil
	listed  func(files map[string][]string) // for --watch: as in [frontend.Options]
}

// A prepared is a program that is ready to start.
type prepared struct {
	program *ir.Program
	exe     string
	args    []string
	drain   time.Duration // its option drain-timeout
	clear   func() error  // called before the start, when no earlier program runs; may be nil
	started func(pid int) // may be nil
	fleet   *fleet        // nil for a single process
}

// prepare compiles the program and builds its executable. With --watch, an earlier version may be running. The new
// version must then be able to read the states of that version. If it cannot, prepare returns an error, and the earlier
// version keeps running.
//
// If no version is running, prepare does not compare states, because the stored ones may come from another version than
// the one that was built last. The target then checks them when it starts.
func (r *session) prepare(ctx context.Context) (*prepared, error) {
	to, err := target(r.c.String("target"))
	if err != nil {
		return nil, err
	}
	options, err := givenOptions(r.c, to)
	if err != nil {
		return nil, err
	}
	shared, err := programArguments(r.c)
	if err != nil {
		return nil, err
	}
	features := backends.FeaturesWith(to, slices.Concat(options, variableOptions(to)))
	durable := features.Has(backends.Durable)
	holds := option.Targets[to.Name()].Find(option.Hold.Name) != nil || durable && features.Has(backends.Processes)
	if r.c.Bool("hold") && !holds {
		return nil, usage("--hold: the target %s has no processes that outlive it", to.Name())
	}
	if r.c.IsSet(option.Restore.Name) {
		name := r.c.String(option.Restore.Name)
		if option.Targets[to.Name()].Find(option.Restore.Name) == nil {
			return nil, usage("--restore: the target %s cannot load backups", to.Name())
		}
		if _, err := backup.Sum(name); err != nil { // before the build
			return nil, fmt.Errorf("--restore %q: %w", name, err)
		}
		options = append(options, "--restore="+name)
	}
	if r.c.IsSet(option.AcceptLoss.Name) {
		if option.Targets[to.Name()].Find(option.AcceptLoss.Name) == nil {
			return nil, usage("--accept-loss: the target %s does not compare the program with stored states", to.Name())
		}
		options = append(options, "--accept-loss="+r.c.String(option.AcceptLoss.Name))
	}
	if name := option.Advertise.Name; r.c.IsSet(name) {
		if option.Targets[to.Name()].Find(name) == nil {
			return nil, usage("--advertise: the target %s has no replicated servers", to.Name())
		}
		options = append(options, "--advertise="+r.c.String(name))
	}
	s, err := r.load(to, durable)
	if err != nil {
		return nil, err
	}
	if len(s.warnings) > 0 {
		writeFindings(s.warnings, diag.Plain, r.c.App.Writer, r.talk)
	}
	s.quick, s.debug = r.c.Bool("watch"), r.c.Bool("debug")
	p := &prepared{program: s.program, args: append(shared, "--listen", r.listen)}
	if s.debug {
		p.started = func(pid int) {
			fmt.Fprintf(r.talk, "sfc: to debug the program, attach your editor to it, or run: dlv attach %d\n", pid)
		}
	}
	data := r.dataFolder(s, to)
	if r.c.String("data") == "" && durable && isIRFile(r.arg) && r.running.Load() == nil {
		// The default data folder of an IR file is named after the program, but that of a package is
		// named after the package's path, so the two differ.
		fmt.Fprintf(r.talk, "sfc: the data of %s is in %s; --data names another folder, such as that of its package\n", r.arg, relative(data))
	}
	all, err := s.effectiveOptions(r.c, to)
	if err != nil {
		return nil, err
	}
	p.drain = option.DrainTimeout.In(all)
	s.archives, s.s3 = true, archive.IsS3(option.Archive.In(all))
	if to.Name() == nativeTarget {
		if p.fleet, err = r.newFleet(all, data); err != nil {
			return nil, err
		}
		s.replication = option.Replicates(all)
	}
	if p.exe, err = s.build(ctx, to, r.talk); err != nil {
		return nil, err
	}
	worker, err := r.buildWorker(ctx, s, to)
	if err != nil {
		return nil, err
	}
	if r.c.String("data") != "" || durable {
		p.args = append(p.args, "--data", data)
	}
	p.args = slices.Concat(p.args, options, worker)
	if r.c.Bool("fresh") {
		p.clear = func() error { return forget(to, data) }
	}
	if r.c.Bool("fresh") && to.Name() == nativeTarget { // The user has chosen to begin without data.
		for _, x := range option.ArchiveStart {
			p.args = append(p.args, "--"+x.Name+"=false")
		}
	}
	for _, name := range []string{option.Hold.Name, option.Chaos.Name} { // false overrides the variable
		if r.c.Bool(name) || r.c.IsSet(name) && option.Targets[to.Name()].Find(name) != nil {
			p.args = append(p.args, fmt.Sprintf("--%s=%t", name, r.c.Bool(name)))
		}
	}
	return p, nil
}

func (r *session) dataFolder(s *source, to backends.Backend) string {
	return cmp.Or(r.c.String("data"), filepath.Join(s.work(), s.name(), "data", to.Name()))
}

// load compiles the program against its previous version: the one that runs, or else the one in the data, or else the one that was built last.
// It does not open the default data folder if neither the last build nor the new one has processes.
func (r *session) load(to backends.Backend, durable bool) (*source, error) {
	lasts, skipped := (durable || to.Features().Has(backends.Durable)) && !r.c.Bool("fresh"), false
	restore := cmp.Or(r.c.String(option.Restore.Name), os.Getenv(option.Variable(option.Restore.Name)))
	previous := func(s *source) (old earlier, err error) {
		s.listed = r.listed
		running := r.running.Load()
		if running != nil { // the bundle's folder may have a later version, whose build has failed
			old = earlier{program: running, states: durable && lasts}
		} else if old, err = earlierIn(s.bundleDir(to), false); err != nil {
			return old, err
		}
		if lasts && old.program != nil && ir.Verify(old.program) == nil {
			old.census = upgrade.Of(old.program)
		}
		switch {
		case lasts && running != nil:
		case !skipped && restore == "" && r.c.String("data") == "" && old.census != nil && !startsProcesses(old.program):
			skipped = true
		default:
			if c := r.storedCensus(r.dataFolder(s, to), lasts, restore); c != nil {
				old = earlier{program: c.Latest(), census: c}
			}
		}
		return old, nil
	}
	s, err := load(r.c.Context, r.arg, previous)
	if err == nil && skipped && startsProcesses(s.program) {
		return load(r.c.Context, r.arg, previous)
	}
	return s, err
}

// storedCensus returns the census of the data on which the program will start: the folder data if that lasts, or else the backup in the file restore.
// It returns nil if it can read neither. The program then reports why.
func (r *session) storedCensus(data string, lasts bool, restore string) *upgrade.Census {
	if lasts {
		if c, err := censusOfFolder(data); err == nil && (restore == "" || hasProcesses(c) || exists(filepath.Join(data, storage.RestoredFile))) {
			return c
		}
	}
	if restore != "" {
		if c, err := censusOfBackup(restore, r.talk); err == nil {
			return c
		}
	}
	return nil
}

// forget removes a data folder. For the target native it fails if a program uses the folder.
func forget(to backends.Backend, data string) error {
	if to.Name() == nativeTarget {
		if err := storage.Remove(data); err != nil {
			return err
		}
		return os.RemoveAll(filepath.Join(data, serversFolder))
	}
	savepoints := filepath.Join(data, "flink", "checkpoints", "savepoints")
	if found, _ := os.ReadDir(savepoints); len(found) > 0 { // most data folders have no such folder
		return fmt.Errorf("--fresh would delete the savepoints in %q: move or delete them first", relative(savepoints))
	}
	return os.RemoveAll(data)
}

// stopTime is how long a program may take to stop before it is killed, besides the time for its outside calls.
const stopTime = 20 * time.Second

// serve runs the program until it exits. If ctx ends, serve asks it to stop. On Linux, the program is killed when this process ends.
func (p *prepared) serve(ctx context.Context, stdout, stderr io.Writer) error {
	if p.clear != nil {
		if err := p.clear(); err != nil {
			return err
		}
	}
	if p.fleet != nil {
		return p.fleet.serve(ctx, p, stdout, stderr)
	}
	cmd := exec.CommandContext(ctx, p.exe, p.args...)
	cmd.Stdout, cmd.Stderr = stdout, stderr
	var killed bool
	cmd.Cancel = func() (err error) {
		killed, err = child.Terminate(cmd.Process)
		return err
	}
	cmd.WaitDelay = stopTime + p.drain
	runtime.LockOSThread() // the program would end with the thread
	defer runtime.UnlockOSThread()
	child.Tie(cmd)
	err := cmd.Start()
	if err == nil {
		if p.started != nil {
			p.started(cmd.Process.Pid)
		}
		err = cmd.Wait()
	}
	var exit *exec.ExitError
	exited := errors.As(err, &exit)
	switch {
	case err == nil, killed, ctx.Err() != nil && !exited:
		return nil
	case exited && exit.ExitCode() > 0:
		return errReported // it has printed the reason
	}
	return fmt.Errorf("the program ended: %w", err)
}

// pollEvery is the interval at which watch looks for changed files.
const pollEvery = 100 * time.Millisecond

// watch runs the program and restarts it whenever a source file changes. If the new version does not compile, or cannot
// read the states of the running version, the running version continues.
func (r *session) watch(ctx context.Context) error {
	dir, err := r.root()
	if err != nil {
		return err
	}
	stop, err := r.reserve() // until the first program starts
	if err != nil {
		return err
	}
	var seen string                                        // the state of the files when the program was compiled last
	files := map[string][]string{dir: {module.ConfigName}} // as for [module.Changed]
	if isIRFile(r.arg) {
		at := filepath.Dir(r.arg)
		files[at] = append(files[at], filepath.Base(r.arg))
	}
	if isPythonFile(r.arg) { // its modules may be up to two packages deep
		at := filepath.Dir(r.arg)
		files[at] = append(files[at], "*.py", "*/*.py", "*/*/*.py")
	}
	r.listed = func(found map[string][]string) {
		found[dir] = append(found[dir], module.ConfigName)
		files, seen = found, module.Changed(found)
	}
	for {
		seen = module.Changed(files)
		all := module.Changed(module.Sources(dir))
		p, err := r.prepare(ctx)
		if ctx.Err() != nil {
			return stop()
		}
		if err != nil {
			report(err, diag.Plain, r.c.App.Writer, r.talk)
			fmt.Fprintln(r.talk, "sfc: waiting for a change")
		} else {
			if err := stop(); err != nil {
				report(err, diag.Plain, r.c.App.Writer, r.talk)
			}
			stop = r.start(ctx, p)
		}
		// A program that does not load may lack a package that nobody knows yet.
		for seen == module.Changed(files) && (err == nil || all == module.Changed(module.Sources(dir))) {
			select {
			case <-ctx.Done():
				return stop()
			case <-time.After(pollEvery):
			}
		}
	}
}

// reserve sets r.listen to a free port if none is given, so that all versions of the program serve on the same one. It takes the port until release
// is called.
func (r *session) reserve() (release func() error, err error) {
	host, port, err := net.SplitHostPort(r.listen)
	if err != nil || port != "0" {
		return func() error { return nil }, err
	}
	l, err := net.Listen("tcp", r.listen)
	if err != nil {
		return nil, err
	}
	r.listen = net.JoinHostPort(host, strconv.Itoa(l.Addr().(*net.TCPAddr).Port))
	return l.Close, nil
}

// root returns the folder of the module that the program belongs to. For an IR file outside a module, this is the folder of the file.
func (r *session) root() (string, error) {
	dir := "."
	if isFile(r.arg) {
		dir = filepath.Dir(r.arg)
	} else if isFolder(r.arg) {
		dir = r.arg
	}
	m, err := module.Find(dir)
	if isFile(r.arg) && errors.Is(err, fs.ErrNotExist) {
		return dir, nil
	}
	if errors.Is(err, fs.ErrNotExist) {
		return "", diag.List{diag.New("SF0001", diag.Position{}, "the folder %q is in no module", dir).WithHelp("make one with `sfc init` or `go mod init`")}
	}
	if err != nil {
		return "", err
	}
	return m.Dir, nil
}

// start runs a program in the background. The returned function stops it and waits for its end.
func (r *session) start(ctx context.Context, p *prepared) (stop func() error) {
	inner, cancel := context.WithCancel(ctx)
	ended := make(chan error, 1)
	r.running.Store(p.program)
	go func() {
		err := p.serve(inner, r.c.App.Writer, r.talk)
		r.running.Store(nil)
		if err != nil && inner.Err() == nil {
			report(err, diag.Plain, r.c.App.Writer, r.talk)
			fmt.Fprintln(r.talk, "sfc: the program has ended; waiting for a change")
			err = errReported
		}
		ended <- err
	}()
	return func() error {
		cancel()
		return <-ended
	}
}
