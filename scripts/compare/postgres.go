// This file measures PostgreSQL, with one call of a function for each transfer.

package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// schema has a function that locks both accounts, always in the same order. For transfers, this is serializable, and faster than the isolation
// level serializable, whose transactions have to be repeated when they are in each other's way.
const schema = `
create table accounts (name text primary key, balance bigint not null);
create table requests (id uuid primary key, done boolean not null);
create function transfer(request uuid, payer text, payee text, amount bigint) returns boolean language plpgsql as $$
declare
  enough boolean;
begin
  insert into requests values (request, true) on conflict do nothing;
  if not found then
    return (select done from requests where id = request);
  end if;
  perform 1 from accounts where name in (payer, payee) order by name for update;
  update accounts set balance = balance - amount where name = payer and balance >= amount;
  enough := found;
  if enough then
    update accounts set balance = balance + amount where name = payee;
  else
    update requests set done = false where id = request;
  end if;
  return enough;
end $$`

type postgres struct {
	cmd  *exec.Cmd
	pool *pgxpool.Pool
}

func startPostgres(ctx context.Context, dir string, clients int) (system, error) {
	initdb, server := program("initdb"), program("postgres")
	if initdb == "" || server == "" {
		return nil, errors.New("PostgreSQL is not installed")
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	owner, err := ownerFor(dir)
	if err != nil {
		return nil, err
	}
	create := exec.Command(initdb, "-D", dir+"/data", "-U", "postgres", "-A", "trust", "--no-sync")
	create.SysProcAttr, create.Dir = owner, dir
	if out, err := create.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("initdb: %w\n%s", err, out)
	}
	port, err := freePort()
	if err != nil {
		return nil, err
	}
	p := &postgres{cmd: exec.Command(server, "-D", dir+"/data", "-k", dir, "-h", "127.0.0.1", "-p", strconv.Itoa(port), "-c", "max_connections="+strconv.Itoa(clients+10),
		"-c", "shared_buffers=256MB", "-c", "max_wal_size=4GB", "-c", "logging_collector=off", "-c", "log_min_messages=panic")}
	p.cmd.SysProcAttr, p.cmd.Dir = owner, dir
	if err := p.cmd.Start(); err != nil {
		return nil, err
	}
	if p.pool, err = pgxpool.New(ctx, fmt.Sprintf("host=127.0.0.1 port=%d user=postgres dbname=postgres sslmode=disable pool_max_conns=%d", port, clients)); err != nil {
		return nil, errors.Join(err, p.close())
	}
	for begin := time.Now(); p.pool.Ping(ctx) != nil; time.Sleep(50 * time.Millisecond) {
		if time.Since(begin) > time.Minute {
			return nil, errors.Join(errors.New("PostgreSQL does not start"), p.close())
		}
	}
	return p, nil
}

// program returns the path of one of PostgreSQL's programs, or "".
func program(name string) string {
	if exe, err := exec.LookPath(name); err == nil {
		if exe, err = filepath.EvalSymlinks(exe); err == nil { // it looks for its files beside itself
			return exe
		}
	}
	all, _ := filepath.Glob("/usr/lib/postgresql/*/bin/" + name)
	if len(all) == 0 {
		return ""
	}
	return all[len(all)-1]
}

// ownerFor returns attributes for processes of PostgreSQL, which refuses to run as root. It then runs as the user postgres, who gets the folder.
func ownerFor(dir string) (*syscall.SysProcAttr, error) {
	if os.Geteuid() != 0 {
		return nil, nil
	}
	u, err := user.Lookup("postgres")
	if err != nil {
		return nil, fmt.Errorf("PostgreSQL does not run as root: %w", err)
	}
	uid, err := strconv.Atoi(u.Uid)
	if err != nil {
		return nil, err
	}
	gid, err := strconv.Atoi(u.Gid)
	if err != nil {
		return nil, err
	}
	return &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}}, os.Chown(dir, uid, gid)
}

func (p *postgres) name() string { return "PostgreSQL, one function" }

func (p *postgres) open(ctx context.Context, accounts []string, balance int) error {
	for _, setting := range []string{"fsync", "synchronous_commit", "full_page_writes"} {
		var value string
		if err := p.pool.QueryRow(ctx, "select current_setting($1)", setting).Scan(&value); err != nil || value != "on" {
			return errors.Join(err, fmt.Errorf("setting %s is %q: acknowledged transfers can be lost", setting, value))
		}
	}
	if _, err := p.pool.Exec(ctx, schema); err != nil {
		return err
	}
	rows := make([][]any, len(accounts))
	for i, name := range accounts {
		rows[i] = []any{name, balance}
	}
	_, err := p.pool.CopyFrom(ctx, pgx.Identifier{"accounts"}, []string{"name", "balance"}, pgx.CopyFromRows(rows))
	return err
}

func (p *postgres) client(int) func(ctx context.Context, from, to string, amount int) error {
	return func(ctx context.Context, from, to string, amount int) error {
		var enough bool
		return p.pool.QueryRow(ctx, "select transfer($1, $2, $3, $4)", uuid.New(), from, to, amount).Scan(&enough)
	}
}

func (p *postgres) total(ctx context.Context) (sum int, err error) {
	err = p.pool.QueryRow(ctx, "select sum(balance)::bigint from accounts").Scan(&sum)
	return sum, err
}

func (p *postgres) close() error {
	if p.pool != nil {
		p.pool.Close()
	}
	if err := p.cmd.Process.Signal(os.Interrupt); err != nil {
		return err
	}
	if err := p.cmd.Wait(); err != nil {
		log.Printf("PostgreSQL ended with %v", err)
	}
	return nil
}
