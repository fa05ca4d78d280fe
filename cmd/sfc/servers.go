// This file runs several servers of a program and their brokers, for `sfc run --servers`.

package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/deploy/option"
)

// serversFolder is the folder within a data folder for the brokers and the further servers. The first server uses the data folder itself, so
// that its data seeds a new log.
const serversFolder = "servers"

// A fleet is the replicated servers of one program on this machine.
type fleet struct {
	listen, data string
	page         bool
	options      map[string]string // of the target, from all sources
	urls         []atomic.Value    // of each server: a string, which is empty while the server is down
	unfit        atomic.Bool       // a server has found that the program cannot serve the data
}

// newFleet returns the servers that the options of native ask for, or nil if the program runs as one process.
func (r *session) newFleet(options map[string]string, data string) (*fleet, error) {
	servers, _ := option.ServersIn(options)
	host, _, _ := net.SplitHostPort(r.listen)
	_, noServers := os.Stat(filepath.Join(data, serversFolder))
	_, noMark := os.Stat(filepath.Join(data, "replicated")) // the program would refuse the folder, too, but does not know --servers
	switch fresh := r.c.Bool("fresh"); {
	case fresh && options["kafka"] != "":
		return nil, usage("--fresh cannot delete the log in your brokers: start anew with another --deployment and another --data")
	case servers == 0 && noServers == nil && noMark == nil && !fresh:
		return nil, fmt.Errorf("the data in %q is replicated: add --servers; to go back to one server, save it with sfc backup, and use --restore with --fresh or another --data", relative(data))
	case servers == 0:
		return nil, nil
	case host != "localhost" && !net.ParseIP(host).IsLoopback():
		return nil, usage("--servers serves only this machine: give --listen a loopback address, or start each server with --replicate")
	}
	return &fleet{listen: r.listen, data: data, page: r.c.Bool(option.Page.Name), options: options, urls: make([]atomic.Value, servers)}, nil
}

// serve runs the brokers and servers until ctx ends.
func (f *fleet) serve(ctx context.Context, p *prepared, stdout, stderr io.Writer) (err error) {
	l, err := net.Listen("tcp", f.listen)
	if err != nil {
		return err
	}
	defer func() { _ = l.Close() }()
	args := append(option.ForServer(p.args), "--replicate", "--advertise=")
	if f.options["kafka"] == "" {
		_, brokers := option.ServersIn(f.options)
		kafka, failed := engines.SpawnBrokers(ctx, brokers, filepath.Join(f.data, serversFolder), stderr, slog.New(slog.NewTextHandler(stderr, nil)))
		if failed != nil {
			return failed
		}
		defer func() { err = errors.Join(err, kafka.Close()) }()
		args = append(args, engines.PlainKafka(kafka.Kafka, f.options)...)
	}
	var url string
	for i := range f.urls {
		own, stop := context.WithCancel(context.WithoutCancel(ctx)) // the servers stop in turn, and before the brokers
		ended := make(chan error, 1)
		go func() {
			ended <- f.keep(own, i, p.exe, args, stdout, stderr)
			close(ended)
		}()
		defer func() {
			stop()
			err = errors.Join(err, <-ended)
		}()
		for url = ""; url == "" || !engineAnswers(ctx, url); url, _ = f.urls[i].Load().(string) { // or the next might begin an empty log
			if f.unfit.Load() {
				return fmt.Errorf("the program cannot serve the data in %q: server-%d has logged the reason above", relative(f.data), i+1)
			}
			select {
			case err := <-ended:
				return err
			case <-ctx.Done():
				return nil
			case <-time.After(pollEvery):
			}
		}
	}
	go f.relay(l)
	scheme, _, _ := strings.Cut(url, ":")
	fmt.Fprintln(stderr, "sfc: `sfc cluster status` names the leader; a server that you kill starts again")
	fmt.Fprintf(stdout, "listening on %s://%s\n", scheme, l.Addr())
	if f.page {
		fmt.Fprintf(stdout, "open %s://%s/ in a browser\n", scheme, l.Addr())
	}
	<-ctx.Done()
	return nil
}

// restartAfter is how long a server stays down, so that a standby takes over first.
const restartAfter = 5 * time.Second

// keep runs the server with the index i until ctx ends, and starts it again if it ends after it has listened.
func (f *fleet) keep(ctx context.Context, i int, exe string, args []string, stdout, stderr io.Writer) error {
	name, address := fmt.Sprint("server-", i+1), "127.0.0.1:0"
	if i > 0 {
		args = append(slices.Clone(args), "--data", filepath.Join(f.data, serversFolder, name))
	}
	for first := i == 0; ; first = false {
		p := &prepared{exe: exe, args: append(slices.Clone(args), "--listen", address), drain: option.DrainTimeout.In(f.options)}
		if !first {
			p.args = append(p.args, "--restore=", "--hold=false")
		}
		pid := make(chan int, 1)
		p.started = func(id int) { pid <- id }
		url := ""
		err := p.serve(ctx, &lineWriter{each: func(line string) {
			if at, ok := strings.CutPrefix(line, "listening on "); ok && url == "" {
				url = at
				_, address, _ = strings.Cut(url, "://")
				fmt.Fprintf(stderr, "sfc: %s serves at %s with pid %d\n", name, url, <-pid)
				f.urls[i].Store(url)
			} else if !strings.HasPrefix(line, "open "+url+"/") {
				fmt.Fprintln(stdout, line)
			}
		}}, &lineWriter{each: func(line string) {
			if rest, isJSON := strings.CutPrefix(line, `{"time":`); isJSON {
				fmt.Fprintf(stderr, "{\"server\":%q,\"time\":%s\n", name, rest)
			} else {
				fmt.Fprintf(stderr, "%s: %s\n", name, line)
			}
			if strings.Contains(line, option.UnfitMessage) {
				f.unfit.Store(true)
			}
		}})
		if neverListened := f.urls[i].Swap("") == nil; neverListened || ctx.Err() != nil {
			return err
		}
		fmt.Fprintf(stderr, "sfc: %s has ended, and starts again in %v\n", name, restartAfter)
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(restartAfter):
		}
	}
}

// engineAnswers reports whether a child process has a leader and reaches Kafka. The request has no secret, so any certificate will do.
func engineAnswers(ctx context.Context, url string) bool {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/readyz?engine", nil)
	if err != nil {
		return false
	}
	response, err := (&http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}).RoundTrip(r)
	return err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusOK
}

// relay joins each connection to the first server that accepts it, until l is closed.
func (f *fleet) relay(l net.Listener) {
	for {
		client, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil { // too many open files
			time.Sleep(pollEvery)
			continue
		}
		go func() {
			defer func() { _ = client.Close() }()
			for i := range f.urls {
				url, _ := f.urls[i].Load().(string)
				_, address, _ := strings.Cut(url, "://")
				if server, err := net.Dial("tcp", address); err == nil {
					go func() {
						_, _ = io.Copy(server, client)
						_ = server.(*net.TCPConn).CloseWrite()
					}()
					_, _ = io.Copy(client, server)
					_ = server.Close()
					return
				}
			}
		}()
	}
}

// A lineWriter calls a function for each complete line.
type lineWriter struct {
	each func(line string)
	rest []byte
}

func (w *lineWriter) Write(text []byte) (int, error) {
	for w.rest = append(w.rest, text...); ; {
		line, rest, complete := bytes.Cut(w.rest, []byte("\n"))
		if !complete {
			return len(text), nil
		}
		w.each(string(line))
		w.rest = rest
	}
}
