// This file measures Redis, with one call of a script for each transfer.

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"time"

	"github.com/google/uuid"
	"github.com/redis/go-redis/v9"
)

// transfer takes the keys of the request, the payer and the payee, and the amount. It keeps the id of a request for a day.
var transfer = redis.NewScript(`
local before = redis.call('GET', KEYS[1])
if before then return tonumber(before) end
local enough = tonumber(redis.call('GET', KEYS[2])) >= tonumber(ARGV[1])
if enough then
  redis.call('DECRBY', KEYS[2], ARGV[1])
  redis.call('INCRBY', KEYS[3], ARGV[1])
end
redis.call('SET', KEYS[1], enough and 1 or 0, 'EX', 86400)
return enough and 1 or 0`)

type redisServer struct {
	cmd      *exec.Cmd
	pool     *redis.Client
	accounts []string
}

func startRedis(ctx context.Context, dir string, clients int) (system, error) {
	server, err := exec.LookPath("redis-server")
	if err != nil {
		return nil, fmt.Errorf("Redis: %w", err)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	port, err := freePort()
	if err != nil {
		return nil, err
	}
	r := &redisServer{cmd: exec.Command(server, "--bind", "127.0.0.1", "--port", strconv.Itoa(port), "--dir", dir, "--save", "",
		"--appendonly", "yes", "--appendfsync", "always")}
	if err := r.cmd.Start(); err != nil {
		return nil, err
	}
	r.pool = redis.NewClient(&redis.Options{Addr: "127.0.0.1:" + strconv.Itoa(port), PoolSize: clients, MaxRetries: -1})
	for begin := time.Now(); r.pool.Ping(ctx).Err() != nil; time.Sleep(50 * time.Millisecond) {
		if time.Since(begin) > time.Minute {
			return nil, errors.Join(errors.New("Redis does not start"), r.close())
		}
	}
	return r, nil
}

func (r *redisServer) name() string { return "Redis, one Lua script" }

func (r *redisServer) open(ctx context.Context, accounts []string, balance int) error {
	for setting, want := range map[string]string{"appendonly": "yes", "appendfsync": "always"} {
		if got, err := r.pool.ConfigGet(ctx, setting).Result(); err != nil || got[setting] != want {
			return errors.Join(err, fmt.Errorf("setting %s is %q: acknowledged transfers can be lost", setting, got[setting]))
		}
	}
	r.accounts = accounts
	return inParallel(accounts, func(name string) error { return r.pool.Set(ctx, name, balance, 0).Err() })
}

func (r *redisServer) client(int) func(ctx context.Context, from, to string, amount int) error {
	return func(ctx context.Context, from, to string, amount int) error {
		return transfer.Run(ctx, r.pool, []string{uuid.NewString(), from, to}, amount).Err()
	}
}

func (r *redisServer) total(ctx context.Context) (sum int, err error) {
	for _, name := range r.accounts {
		n, err := r.pool.Get(ctx, name).Int()
		if err != nil {
			return 0, err
		}
		sum += n
	}
	return sum, nil
}

func (r *redisServer) close() error {
	err := r.pool.Close()
	if stop := r.cmd.Process.Signal(os.Interrupt); stop != nil {
		return errors.Join(err, stop)
	}
	return errors.Join(err, r.cmd.Wait())
}
