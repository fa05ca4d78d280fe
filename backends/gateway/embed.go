// This file serves a program in the HTTP server of a user.

package gateway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/stateful-entities/sfc/internal/base/logging"
	"github.com/stateful-entities/sfc/internal/deploy/option"
)

// EmbedOptions are passed to [Embed].
type EmbedOptions struct {
	// Prefix is the path below which the handler is mounted, such as "/shop". The handler strips it. It may be empty.
	Prefix string
	// Args has flags of a server, such as "--data=orders", except --listen, --tls-cert and --tls-key. As for a server, the variables
	// SFC_* and sfc.yaml set the others.
	Args []string
	// Log is the log of the program. If it is nil, the log goes to standard error, as that of a server.
	Log *slog.Logger
}

// Embedded is a running program, and the [http.Handler] of its API, webhooks and console.
type Embedded struct {
	service *service
	close   func() error
	aborted context.Context // ends when Close gives up waiting for requests
	running sync.RWMutex    // read-locked by each request; locked for good by Close
}

// validPrefix matches the paths that need no escaping, and that nothing redirects.
var validPrefix = regexp.MustCompile(`^(/\.*[\w~-][\w.~-]*)*$`)

// Embed starts a program without a server of its own. The caller must close the result.
//
// Without --token-file or --insecure, the handler only serves webhooks, and requests to a loopback address. Middleware that wraps the
// [http.ResponseWriter] should have the method Unwrap; see [http.ResponseController]. If the storage of the program fails, the process exits.
//
// On the target beam, Flink starts the executable again as a worker. Embed then runs that worker and exits, so call it before parsing flags.
func Embed(t Target, o EmbedOptions) (*Embedded, error) {
	if t.Other != nil && t.Other(os.Args[1:]) != nil {
		Main(t)
	}
	prefix := strings.TrimSuffix(o.Prefix, "/")
	if !validPrefix.MatchString(prefix) {
		return nil, fmt.Errorf("prefix: want a path such as /shop, of letters, digits and -._~, got %q", o.Prefix)
	}
	f, err := parse(t, o.Args, io.Discard)
	if err != nil {
		return nil, fmt.Errorf("flags of %s: %w", t.Program.Name, err)
	}
	if f.listen != option.Listen.Default || f.tlsCert != "" || f.tlsKey != "" {
		return nil, errors.New("an embedded program takes no --listen, --tls-cert or --tls-key, nor their variables: configure your own server")
	}
	s, err := newService(t, f, prefix)
	if err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancel(context.Background())
	if err := s.open(ctx, Options{Log: cmp.Or(o.Log, logging.New(os.Stderr, f.logFormat))}); err != nil {
		stop()
		return nil, err
	}
	aborted, abort := context.WithCancel(context.Background())
	e := &Embedded{service: s, aborted: aborted}
	e.close = sync.OnceValue(func() error {
		stop()
		return s.run(func(stopping context.Context) error {
			<-stopping.Done()
			defer time.AfterFunc(stopTimeout, abort).Stop()
			e.running.Lock()
			return nil
		})
	})
	return e, nil
}

// Executor returns the executor of the program, for requests without HTTP. On the target native without replication, it is an *engine.Engine.
// The caller must not close it.
func (e *Embedded) Executor() Executor { return e.service.handler.exec }

// Close ends the streams, waits for running requests and outside calls as a server does, and stops the program. Later requests get Unavailable.
// Call it before [http.Server.Shutdown], which would wait for the streams.
func (e *Embedded) Close() error { return e.close() }

// ServeHTTP serves a request whose path begins with the prefix.
func (e *Embedded) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch path, prefix := r.URL.EscapedPath(), e.service.prefix; {
	case path == prefix: // the links of the console are relative
		to := url.URL{Path: prefix + "/", RawQuery: r.URL.RawQuery}
		http.Redirect(w, r, to.String(), http.StatusTemporaryRedirect)
	case strings.HasPrefix(path, prefix+"/"):
		http.StripPrefix(prefix, http.HandlerFunc(e.serve)).ServeHTTP(w, r)
	default:
		writeProblem(w, Errorf("NotFound", "no resource %q: the program is below %s/, and strips that prefix itself", r.URL.Path, prefix), "")
	}
}

// serve serves a request without its prefix.
func (e *Embedded) serve(w http.ResponseWriter, r *http.Request) {
	if isStream(r) && r.ProtoMajor == 1 {
		w.Header().Set("Connection", "close") // see stream_end.go
	}
	isOpen := e.running.TryRLock()
	if !isOpen {
		writeProblem(w, Errorf("Unavailable", "the program is stopping"), "")
		return
	}
	defer e.running.RUnlock()
	b, r := borrow(w, r)
	defer b.giveBack()
	defer context.AfterFunc(e.aborted, func() { _ = b.Close() })()
	if r.ContentLength != 0 {
		err := b.SetReadDeadline(time.Now().Add(readTimeout))
		if err != nil && isStream(r) && isEndless(r) { // nothing could end it; clients then send single requests, as behind a proxy
			http.Error(w, "this server cannot stream requests: give the ResponseWriter of its middleware the method Unwrap", http.StatusLengthRequired)
			return
		}
	}
	e.service.api.ServeHTTP(b, r)
}
