// Package crowd runs several deployments of a program in one process, and passes each request to all of them at once. They have their own
// entities, so each gives the results of a serial run, but they share what parallel requests share: package variables, the runner and the library.
package crowd

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"sync"

	"github.com/stateful-entities/sfc/backends/gateway"
)

const others = 5

// Of returns a target with further deployments, whose responses are dropped. It must keep its entities in memory, and listen on a free port.
func Of(target func() gateway.Target) gateway.Target {
	t := target()
	t.Wrap = func(api http.Handler) http.Handler {
		all := []http.Handler{api}
		for range others {
			all = append(all, start(target()))
		}
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, err := io.ReadAll(r.Body)
			if err != nil {
				panic(err)
			}
			var running sync.WaitGroup
			for i, h := range all {
				w, r := w, r.Clone(r.Context())
				r.Body = io.NopCloser(bytes.NewReader(body))
				if i > 0 {
					w = httptest.NewRecorder()
				}
				running.Go(func() { h.ServeHTTP(w, r) })
			}
			running.Wait()
		})
	}
	return t
}

// start runs t until the process ends, and returns its API. It takes that from a first request, because only then is the server set up.
func start(t gateway.Target) http.Handler {
	ready := make(chan http.Handler, 1)
	t.Wrap = func(api http.Handler) http.Handler {
		return http.HandlerFunc(func(http.ResponseWriter, *http.Request) { ready <- api })
	}
	said, stdout := io.Pipe()
	go func() { os.Exit(gateway.Run(context.Background(), t, os.Args[1:], stdout, io.Discard)) }()
	var url string
	if _, err := fmt.Fscanf(said, "listening on %s", &url); err != nil {
		panic(err)
	}
	_ = said.Close()
	resp, err := http.Get(url)
	if err != nil {
		panic(err)
	}
	_ = resp.Body.Close()
	return <-ready
}
