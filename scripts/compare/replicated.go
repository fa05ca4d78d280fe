// This file starts the systems that survive the loss of a machine.

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"time"

	"github.com/stateful-entities/sfc/scripts/compare/client"
)

// replicated is native on several servers, with three brokers.
type replicated struct {
	*native
	servers int
}

// startReplicated starts the servers. The clients connect to the leader, as those of PostgreSQL connect to the primary.
func startReplicated(dir string, servers int) (system, error) {
	n, err := runNative(dir, "--servers", strconv.Itoa(servers), "--brokers", "3")
	if err != nil {
		return nil, err
	}
	status, err := exec.Command("sfc", "cluster", "status", "--endpoint", n.url).CombinedOutput()
	leader := regexp.MustCompile(`leader +(http://[0-9.]+:[0-9]+)`).FindSubmatch(status)
	if leader == nil {
		return nil, errors.Join(fmt.Errorf("sfc cluster status names no leader: %s", status), err, n.close())
	}
	n.url = string(leader[1])
	n.api = client.New(n.url)
	return replicated{n, servers}, nil
}

func (r replicated) name() string {
	return fmt.Sprintf("sfc native, three brokers, standbys: %d", r.servers-1)
}

// open also sends transfers until Java has compiled the brokers' code.
func (r replicated) open(ctx context.Context, accounts []string, balance int) error {
	if err := r.native.open(ctx, accounts, balance); err != nil {
		return err
	}
	_, err := load{accounts: accounts, duration: time.Minute}.rounds(ctx, []system{r}, "uniform", 4, 1)
	return err
}

// synchronous is PostgreSQL with a standby that syncs each commit before the primary acknowledges it.
type synchronous struct {
	*postgres
	standby *postgres
}

// maxConnections is beyond the best number of clients of PostgreSQL. Further clients wait in the pool.
const maxConnections = 256

func startSynchronous(ctx context.Context, dir string, clients int) (system, error) {
	primary, err := startPostgres(ctx, dir, min(clients, maxConnections))
	if err != nil {
		return nil, err
	}
	s := synchronous{postgres: primary.(*postgres)}
	command := func(name string, args ...string) *exec.Cmd {
		cmd := exec.Command(name, args...)
		cmd.SysProcAttr, cmd.Dir, cmd.Stderr = s.cmd.SysProcAttr, dir, os.Stderr
		return cmd
	}
	port := strconv.Itoa(int(s.pool.Config().ConnConfig.Port))
	err = command(filepath.Join(filepath.Dir(s.cmd.Path), "pg_basebackup"), "-h", "127.0.0.1", "-p", port, "-U", "postgres", "-D", dir+"/standby", "-R", "-c", "fast").Run()
	s.standby = &postgres{cmd: command(s.cmd.Path, append(s.cmd.Args[1:], "-D", dir+"/standby", "-k", dir+"/standby", "-h", "")...)}
	if err == nil {
		err = s.standby.cmd.Start()
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("the standby of PostgreSQL: %w", err), primary.close())
	}
	return s, nil
}

func (s synchronous) name() string { return "PostgreSQL, one synchronous standby" }

func (s synchronous) open(ctx context.Context, accounts []string, balance int) error {
	wait, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	_, err := s.pool.Exec(wait, "alter system set synchronous_standby_names = '*'")
	for ready := false; !ready && err == nil; time.Sleep(100 * time.Millisecond) {
		err = s.pool.QueryRow(wait, "select pg_reload_conf() and exists (select from pg_stat_replication where sync_state = 'sync')").Scan(&ready)
	}
	if err != nil {
		return fmt.Errorf("the standby is not synchronous: %w", err)
	}
	return s.postgres.open(ctx, accounts, balance)
}

func (s synchronous) close() error { return errors.Join(s.postgres.close(), s.standby.close()) }
