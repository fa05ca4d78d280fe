// This file measures Restate, with one handler of a virtual object for each workflow. The handler runs in the clients' process.

package main

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strconv"
	"time"

	restate "github.com/restatedev/sdk-go"
	"github.com/restatedev/sdk-go/server"
)

type restateServer struct {
	cmd     *exec.Cmd
	service *httptest.Server
	ingress string // address
	client  *plainClient

	partitions int
}

func restateOrder(ctx restate.ObjectContext, _ restate.Void) (int, error) {
	c, err := restate.Get[struct{ Placed, Paid int }](ctx, "orders")
	if err != nil {
		return 0, err
	}
	c.Placed++
	restate.Set(ctx, "orders", c)
	n, err := restate.Run(ctx, func(restate.RunContext) (int, error) { return 1, nil })
	if err != nil {
		return 0, err
	}
	c.Paid += n
	restate.Set(ctx, "orders", c)
	return c.Paid, nil
}

// restateWith returns a function that starts Restate with the given number of partitions. Restate's
// default of 24 partitions is meant for larger machines: on two cores, two partitions are faster.
func restateWith(partitions int) func(context.Context, string, int) (orchestrator, error) {
	return func(ctx context.Context, dir string, clients int) (orchestrator, error) {
		return startRestate(ctx, dir, clients, partitions)
	}
}

func startRestate(ctx context.Context, dir string, clients, partitions int) (orchestrator, error) {
	var node, admin string
	r := &restateServer{client: newPlainClient(clients), partitions: partitions}
	for _, address := range []*string{&node, &admin, &r.ingress} {
		port, err := freePort()
		if err != nil {
			return nil, err
		}
		*address = "127.0.0.1:" + strconv.Itoa(port)
	}
	object := restate.NewObject("Customer").Handler("Order", restate.NewObjectHandler(restateOrder))
	handler, err := server.NewRestate().WithLogger(slog.DiscardHandler, true).Bind(object).Handler()
	if err != nil {
		return nil, err
	}
	r.cmd = exec.Command("restate-server", "--base-dir", dir, "--listen-mode=tcp", "--bind-ip=127.0.0.1", "--advertised-host=127.0.0.1",
		"--bind-address", node, "--advertised-address", "http://"+node, "--default-num-partitions", strconv.Itoa(partitions))
	r.cmd.Env = append(os.Environ(), "RESTATE_DISABLE_TELEMETRY=true", "DO_NOT_TRACK=1", "RESTATE_LOG_FILTER=error",
		"RESTATE_ADMIN__BIND_ADDRESS="+admin, "RESTATE_INGRESS__BIND_ADDRESS="+r.ingress)
	if err := r.cmd.Start(); err != nil {
		return nil, err
	}
	r.service = httptest.NewUnstartedServer(handler)
	r.service.Config.Protocols = new(http.Protocols)
	r.service.Config.Protocols.SetUnencryptedHTTP2(true)
	r.service.Start()
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
		if _, err = r.post(ctx, admin+"/deployments", fmt.Sprintf(`{"uri":%q}`, r.service.URL)); err != nil {
			continue
		}
		if _, err = r.post(ctx, r.ingress+"/Customer/first/Order", ""); err == nil {
			return r, nil
		}
	}
	return nil, errors.Join(fmt.Errorf("restate-server does not start: %w", err), r.close())
}

func (r *restateServer) post(ctx context.Context, to, body string) (string, error) {
	return r.client.post(ctx, "http://"+to, body)
}

func (r *restateServer) name() string {
	return fmt.Sprintf("Restate with %d partitions, plain HTTP", r.partitions)
}

func (r *restateServer) orders(ctx context.Context, customer string) iter.Seq2[int, error] {
	return repeated(func() (int, error) {
		text, err := r.post(ctx, r.ingress+"/Customer/"+customer+"/Order", "")
		if err != nil {
			return 0, err
		}
		return strconv.Atoi(text)
	})
}

func (r *restateServer) close() error {
	defer r.service.Close()
	err := r.cmd.Process.Kill()
	_ = r.cmd.Wait() // it reports the kill
	return err
}
