// This file is the main function of generated programs: flags, server and shutdown.

package gateway

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/stateful-entities/sfc/backends/internal/ballast"
	"github.com/stateful-entities/sfc/internal/base/logging"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/runner"
)

// A Target describes a generated program, and how to open the executor that runs its requests.
type Target struct {
	Name     string
	Program  *runner.Program
	IR       []byte                 // the program's IR as JSON
	Limits   runner.Limits          // of each request; zero fields mean the defaults
	Flags    func(fs *flag.FlagSet) // defines the target's own flags; may be nil
	Defaults map[string]string      // values of those flags if neither the command line nor their variables SFC_* set them
	Outside  []Outside              // packages whose functions processes call outside of the program
	Webhooks []Webhook              // paths at which other services deliver signed events
	Open     func(Options) (Executor, error)
	// Traces returns an exporter of traces, as tracing.New does. If it is nil, the program refuses to start when [TracesWanted] returns true.
	Traces func(program, target string) (Exporter, error)
	// Wrap returns a handler that may change the requests to the API, which the handler api serves, and the responses. The
	// conformance suite uses it to create faulty targets. Wrap may be nil.
	Wrap func(api http.Handler) http.Handler
	// Other returns a function to run instead of the server if args ask for that, and nil otherwise. It is for
	// targets whose engine starts the same program as a worker. Other may be nil.
	Other func(args []string) func(context.Context) error
	// Commands has what the program does instead of serving if its first argument names one. Each gets the remaining arguments.
	Commands map[string]func(ctx context.Context, t Target, args []string) error

	log *slog.Logger // the default logger, if the initialization of the program has set one
}

// Options are passed to Target.Open.
type Options struct {
	Data    string // folder for persistent data; may be empty
	Limits  runner.Limits
	Log     *slog.Logger
	Metrics prometheus.Registerer // for the executor's metrics; nil for none
	Clock   *Clock                // replaces the clock of the machine in tests; nil otherwise
	Outside []Outside             // see Target.Outside
	URL     string                // at which the server listens; may be empty

	flush func() error // writes the log; may be nil
}

// Exit ends the process after an executor has failed and logged the reason.
func (o Options) Exit() {
	if o.flush != nil {
		o.flush()
	}
	os.Exit(1)
}

// flags are the flags that every generated program has.
type flags struct {
	listen, data, tokenFile string
	tlsCert, tlsKey         string
	origins                 string
	webhookSecrets          string
	memory                  int64 // in MiB
	insecure                bool
	page                    bool
	virtual                 bool
	logFormat               string
	profiles                bool
	drain                   time.Duration
}

func parse(t Target, args []string, stderr io.Writer) (flags, error) {
	var f flags
	fs := flag.NewFlagSet(t.Program.Name, flag.ContinueOnError)
	fs.SetOutput(stderr)
	option.Listen.Flag(fs, &f.listen)
	option.Data.Flag(fs, &f.data)
	option.TokenFile.Flag(fs, &f.tokenFile)
	option.TLSCert.Flag(fs, &f.tlsCert)
	option.TLSKey.Flag(fs, &f.tlsKey)
	option.WebhookSecrets.Flag(fs, &f.webhookSecrets)
	option.AllowOrigin.Flag(fs, &f.origins)
	option.RequestMemory.Flag(fs, &f.memory)
	option.Insecure.Flag(fs, &f.insecure)
	option.Page.Flag(fs, &f.page)
	option.LogFormat.Flag(fs, &f.logFormat)
	option.Pprof.Flag(fs, &f.profiles)
	option.VirtualClock.Flag(fs, &f.virtual)
	if t.Flags != nil {
		t.Flags(fs)
	}
	f.drain = option.DrainTimeout.Default
	if fs.Lookup(option.DrainTimeout.Name) == nil { // an external target may have a flag of that name
		option.DrainTimeout.Flag(fs, &f.drain)
	}
	fs.VisitAll(func(x *flag.Flag) { x.Usage += " [$" + option.Variable(x.Name) + "]" })
	if usage := fs.Usage; len(t.Commands) > 0 {
		fs.Usage = func() {
			usage()
			fmt.Fprintf(stderr, "Commands other than serving, each with its own --help: %s\n", strings.Join(slices.Sorted(maps.Keys(t.Commands)), ", "))
		}
	}
	if err := fs.Parse(args); err != nil {
		return f, err
	}
	if err := setOthers(fs, t); err != nil {
		fmt.Fprintln(stderr, err)
		return f, err
	}
	if fs.NArg() > 0 {
		err := fmt.Errorf("unexpected argument %q", fs.Arg(0))
		fmt.Fprintln(stderr, err)
		return f, err
	}
	return f, nil
}

// setOthers sets the flags that the command line has not set: from their environment variables unless these are empty, or else from
// t.Defaults. An empty name of a file that protects the program counts as not set: it is what a shell makes of an unset variable.
func setOthers(fs *flag.FlagSet, t Target) error {
	set := map[string]bool{}
	protecting := []string{option.TokenFile.Name, option.TLSCert.Name, option.TLSKey.Name}
	fs.Visit(func(x *flag.Flag) { set[x.Name] = !slices.Contains(protecting, x.Name) || x.Value.String() != "" })
	var errs []error
	fs.VisitAll(func(x *flag.Flag) {
		if value := os.Getenv(option.Variable(x.Name)); value != "" && !set[x.Name] {
			set[x.Name] = true
			if err := fs.Set(x.Name, value); err != nil {
				errs = append(errs, fmt.Errorf("%s: %w, got %q", option.Variable(x.Name), err, value))
			}
		}
	})
	for _, name := range slices.Sorted(maps.Keys(t.Defaults)) {
		if set[name] {
			continue
		}
		if err := fs.Set(name, t.Defaults[name]); err != nil {
			errs = append(errs, fmt.Errorf("option %s of target %s: %w", name, t.Name, err))
		}
	}
	return errors.Join(errs...)
}

// Main runs a program with the arguments of the process and then exits. The exit code is 0 after SIGINT or SIGTERM, 2
// if the arguments are wrong, and 1 for other errors. If [slog.SetDefault] has been called, the server logs there.
func Main(t Target) {
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // otherwise the process dies when the reader of its log does
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	if logging.Default() != nil {
		t.log = slog.Default()
	}
	code := Run(ctx, t, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

// Run serves until ctx ends and returns the exit code. When it is ready, it writes "listening on http://…" to stdout.
func Run(ctx context.Context, t Target, args []string, stdout, stderr io.Writer) int {
	if time.Local != time.UTC { // before anything reads the time
		time.Local = time.UTC
	}
	if t.Other != nil {
		if run := t.Other(args); run != nil {
			return exitCode(t, run(ctx), stderr)
		}
	}
	if len(args) > 0 && t.Commands[args[0]] != nil {
		return exitCode(t, t.Commands[args[0]](ctx, t, args[1:]), stderr)
	}
	f, err := parse(t, args, stderr)
	if errors.Is(err, flag.ErrHelp) {
		return 0
	}
	if err != nil {
		return 2
	}
	if f.logFormat != "json" {
		return exitCode(t, serve(ctx, t, f, stdout, stderr), stderr)
	}
	log := cmp.Or(t.log, logging.New(stderr, f.logFormat))
	if logging.Default() == nil { // outside functions log there
		slog.SetDefault(log)
	}
	if err := serve(ctx, t, f, stdout, stderr); err != nil {
		log.Error(err.Error())
		return 1
	}
	return 0
}

func exitCode(t Target, err error, stderr io.Writer) int {
	if err != nil {
		fmt.Fprintf(stderr, "%s: %v\n", t.Program.Name, err)
		return 1
	}
	return 0
}

func serve(ctx context.Context, t Target, f flags, stdout, stderr io.Writer) error {
	defer runtime.KeepAlive(ballast.New())
	s, err := newService(t, f, "")
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", f.listen)
	if err != nil {
		return err
	}
	logged := newLogWriter(stderr)
	defer logged.Close()
	logged.format = f.logFormat
	log := cmp.Or(t.log, logging.New(logged, f.logFormat))
	scheme := "http"
	if s.certificate != nil {
		scheme = "https"
	}
	address := fmt.Sprintf("%s://%s", scheme, listener.Addr())
	serving, stop := context.WithCancel(context.Background())
	defer stop()
	front, served := &gate{make(chan struct{}), serving, s}, make(chan error, 1)
	go func() { served <- serveHTTP(serving, s.memory, front, listener, s.certificate, log) }()
	s.target.Open = func(o Options) (Executor, error) { return openTarget(ctx, t, o) }
	if err := s.open(ctx, Options{Log: log, URL: address, flush: logged.Close}); err != nil || s.handler == nil {
		stop()
		return errors.Join(err, <-served)
	}
	close(front.opened)
	text := "listening on " + address + "\n"
	if f.page {
		text += "open " + address + "/ in a browser\n"
	}
	logged.Flush()               // what the start has logged precedes the address
	io.WriteString(stdout, text) // at once: many readers take the first line only
	return s.run(func(stopping context.Context) error {
		defer context.AfterFunc(stopping, stop)()
		return <-served
	})
}

// openGCPercent is the percentage by which the heap may grow between two garbage collections while a target opens
// (GOGC).
const openGCPercent = 10

// openTarget calls t.Open and returns the executor. If ctx ends first, openTarget returns nil without waiting for
// t.Open, because the process is about to exit. On Linux, child processes then end too (package child).
func openTarget(ctx context.Context, t Target, o Options) (Executor, error) {
	type result struct {
		exec Executor
		err  error
	}
	// Recovery may allocate several times as much as it keeps, so that a program could run, but not start again with the same
	// memory.
	usual := debug.SetGCPercent(openGCPercent)
	defer debug.SetGCPercent(usual)
	// A GOGC above 100 means that the operator has memory to spare. Scale the setting up in that case,
	// because garbage collection takes up to half of the startup time.
	if usual > 100 {
		debug.SetGCPercent(usual * openGCPercent / 100)
	}
	opened := make(chan result, 1) // buffered: openTarget may have returned
	go func() {
		exec, err := t.Open(o)
		opened <- result{exec, err}
	}()
	select {
	case r := <-opened:
		return r.exec, r.err
	case <-ctx.Done():
		return nil, nil
	}
}

// Limits of connections. Requests normally take milliseconds.
const (
	readTimeout  = 30 * time.Second
	idleTimeout  = 2 * time.Minute
	stopTimeout  = 15 * time.Second
	maxHeaderLen = 16 << 10
)

// serveHTTP serves until ctx ends, and then waits up to stopTimeout for running requests. After that it disconnects the clients
// of the others. When it returns, no call of the executor is running.
func serveHTTP(ctx context.Context, m *memory, protected http.Handler, l net.Listener, certificate *tls.Config, log *slog.Logger) error {
	var running sync.RWMutex // read-locked by each request
	server := &http.Server{
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			running.RLock()
			defer running.RUnlock()
			if isStream(r) {
				defer duplex(ctx, w, r)()
			}
			protected.ServeHTTP(w, r)
		}),
		ReadHeaderTimeout: readTimeout, ReadTimeout: readTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: maxHeaderLen,
		TLSConfig: certificate, ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelWarn),
	}
	// A client of HTTP/2 can keep a response waiting for ever without keeping the connection from being written to, so that no
	// time-out of package http ends it.
	server.Protocols = new(http.Protocols)
	server.Protocols.SetHTTP1(true)
	bounded := newConnections(l, m)
	bounded.attach(server)
	failed := make(chan error, 1)
	go func() {
		if certificate != nil {
			failed <- server.ServeTLS(bounded, "", "")
		} else {
			failed <- server.Serve(bounded)
		}
	}()
	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
	}
	end, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	err := server.Shutdown(end)
	if errors.Is(err, context.DeadlineExceeded) {
		log.Warn("some requests take too long: their clients are disconnected", "seconds", stopTimeout.Seconds())
		err = server.Close() // which ends the contexts of the requests
	}
	running.Lock()
	return err
}
