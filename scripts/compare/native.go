// This file measures sfc's target native, with the generated client.

package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"sync"

	"github.com/stateful-entities/sfc/scripts/compare/client"
)

type native struct {
	cmd *exec.Cmd
	url string
	api *client.Client

	mu      sync.Mutex
	streams []*client.Client
}

func startNative(_ context.Context, dir string, _ int) (system, error) { return runNative(dir) }

func runNative(dir string, flags ...string) (*native, error) {
	return runProgram("accounts", dir, flags...)
}

// runProgram starts a server for the program in the folder source, with its data in dir.
func runProgram(source, dir string, flags ...string) (*native, error) {
	n := &native{cmd: exec.Command("sfc", append(append([]string{"run", "--listen", "127.0.0.1:0", "--data", dir}, flags...), ".")...)}
	n.cmd.Dir, n.cmd.Stderr = source, os.Stderr
	out, err := n.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := n.cmd.Start(); err != nil {
		return nil, err
	}
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		return nil, errors.Join(fmt.Errorf("sfc run: %w", err), n.close())
	}
	n.url = strings.TrimPrefix(strings.TrimSpace(line), "listening on ")
	n.api = client.New(n.url)
	return n, nil
}

func (n *native) name() string { return "sfc native, generated Go client" }

func (n *native) open(ctx context.Context, accounts []string, balance int) error {
	return inParallel(accounts, func(name string) error {
		_, err := n.api.NewAccount(ctx, name, balance)
		return err
	})
}

// inParallel calls f for each account, from 64 goroutines.
func inParallel(accounts []string, f func(name string) error) (err error) {
	var all sync.WaitGroup
	var mu sync.Mutex
	for worker := range 64 {
		all.Go(func() {
			for i := worker; i < len(accounts); i += 64 {
				if fail := f(accounts[i]); fail != nil {
					mu.Lock()
					defer mu.Unlock()
					err = fail
					return
				}
			}
		})
	}
	all.Wait()
	return err
}

func (n *native) client(number int) func(ctx context.Context, from, to string, amount int) error {
	const perStream = 256 // requests that the server runs at a time
	n.mu.Lock()
	defer n.mu.Unlock()
	for len(n.streams) <= number/perStream {
		n.streams = append(n.streams, client.New(n.url))
	}
	api := n.streams[number/perStream]
	return func(ctx context.Context, from, to string, amount int) error {
		err := api.Account(from).Send(ctx, api.Account(to), amount)
		if errors.Is(err, client.ErrFunds) {
			return nil
		}
		return err
	}
}

func (n *native) orders(ctx context.Context, customer string) iter.Seq2[int, error] {
	c, err := n.api.NewCustomer(ctx, customer)
	return repeated(func() (int, error) {
		if err != nil {
			return 0, err
		}
		return c.Order(ctx)
	})
}

func (n *native) total(context.Context) (sum int, err error) {
	for after := ""; ; {
		resp, err := http.Get(n.url + "/v1/Account?limit=1000&after=" + after)
		if err != nil {
			return 0, err
		}
		var page struct {
			Entities []struct{ State client.AccountState }
			Next     string
		}
		err = json.NewDecoder(resp.Body).Decode(&page)
		resp.Body.Close()
		if err != nil {
			return 0, err
		}
		for _, e := range page.Entities {
			sum += e.State.Balance
		}
		if after = page.Next; after == "" {
			return sum, nil
		}
	}
}

func (n *native) close() error {
	if err := n.cmd.Process.Signal(os.Interrupt); err != nil {
		return err
	}
	return n.cmd.Wait()
}
