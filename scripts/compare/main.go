// This file contains the command line, the rounds and the table.

// Command compare measures transfers of money, workflows or queries on several systems. The script
// run builds and starts it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A system keeps accounts. Each transfer has an id, takes effect once, and is on disk when transfer returns.
type system interface {
	name() string
	// open creates accounts, all with the same balance.
	open(ctx context.Context, accounts []string, balance int) error
	// client returns what one client calls. It is not used concurrently.
	client(number int) func(ctx context.Context, from, to string, amount int) error
	// total returns the money in all accounts.
	total(ctx context.Context) (int, error)
	close() error
}

// starts start the systems. clients is the largest number of clients; dir is a new folder.
var starts = []func(ctx context.Context, dir string, clients int) (system, error){startNative, startPlain, startPostgres, startRedis}

const balance = 1000 // of each account at the beginning

// freePort returns a port of the loopback interface that nobody uses.
func freePort() (int, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return 0, err
	}
	return l.Addr().(*net.TCPAddr).Port, l.Close()
}

func main() {
	log.SetFlags(0)
	load := load{}
	clients := flag.String("clients", "64,1", "`numbers` of clients that send one request after another")
	keys := flag.String("keys", "uniform,zipf0.99", "`distributions` of the accounts")
	accounts := flag.Int("accounts", 10_000, "`number` of accounts")
	rounds := flag.Int("rounds", 5, "`number` of rounds of each system, taken in turns")
	data := flag.String("data", os.TempDir(), "`folder` on the disk to be measured")
	flag.BoolVar(&load.workflows, "workflows", false, "measure workflows on sfc, Restate and DBOS, with the greatest number of clients")
	flag.IntVar(&load.loans, "loans", 0, "measure queries over this `number` of loans, on sfc and PostgreSQL")
	flag.IntVar(&load.installments, "installments", 0, "`number` of further amounts in each loan")
	flag.DurationVar(&load.duration, "duration", 2*time.Second, "`time` of one round")
	flag.Uint64Var(&load.seed, "seed", 1, "`number` that the transfers follow from")
	servers := flag.Int("servers", 0, "compare native with this `number` of replicated servers, and with PostgreSQL and a synchronous standby")
	if flag.Parse(); *servers > 0 {
		starts = append(starts[:1], func(_ context.Context, dir string, _ int) (system, error) { return startReplicated(dir, *servers) }, startSynchronous)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	for i := range *accounts {
		load.accounts = append(load.accounts, "account-"+strconv.Itoa(i))
	}
	numbers, err := parseNumbers(*clients)
	if err == nil {
		err = compare(ctx, load, numbers, strings.Split(*keys, ","), *rounds, *data)
	}
	if err != nil {
		stop()
		log.Fatal("compare: ", err)
	}
}

func parseNumbers(list string) (numbers []int, err error) {
	for _, text := range strings.Split(list, ",") {
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 {
			return nil, fmt.Errorf("--clients: want numbers above 0, separated by commas, got %q", list)
		}
		numbers = append(numbers, n)
	}
	return numbers, nil
}

// compare measures all systems and prints a table.
func compare(ctx context.Context, l load, clients []int, keys []string, rounds int, data string) (err error) {
	if data, err = filepath.Abs(data); err != nil {
		return err
	}
	dir, err := os.MkdirTemp(data, "compare")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if err := os.Chmod(dir, 0o755); err != nil { // PostgreSQL can run as another user
		return err
	}
	if l.loans > 0 {
		return compareQueries(ctx, dir, l.loans, l.installments, time.Duration(rounds)*l.duration)
	}
	if l.workflows {
		return compareWorkflows(ctx, dir, slices.Max(clients), rounds, l.duration)
	}
	var systems []system
	defer func() {
		for _, s := range systems {
			err = errors.Join(err, s.close())
		}
	}()
	for i, start := range starts {
		s, err := start(ctx, fmt.Sprint(dir, "/", i), slices.Max(clients))
		if err != nil && i > 0 { // the others are still worth measuring
			log.Print("left out: ", err)
			continue
		}
		if err != nil {
			return err
		}
		systems = append(systems, s)
		if err := s.open(ctx, l.accounts, balance); err != nil {
			return fmt.Errorf("%s: %w", s.name(), err)
		}
	}
	head, line := "| transfers/s, and median latency |", "| --- |"
	cells := make([]string, len(systems))
	for _, n := range clients {
		for _, k := range keys {
			head, line = head+fmt.Sprintf(" %s, %d |", k, n), line+" --- |"
			results, err := l.rounds(ctx, systems, k, n, rounds)
			if err != nil {
				return err
			}
			for i, r := range results {
				cells[i] += fmt.Sprintf(" %.0f, %.2f ms |", r.perSecond, r.latency.Seconds()*1000)
			}
		}
	}
	fmt.Println(head + "\n" + line)
	for i, s := range systems {
		sum, err := s.total(ctx)
		if err != nil || sum != balance*len(l.accounts) {
			return errors.Join(err, fmt.Errorf("%s has %d in all accounts, and had %d", s.name(), sum, balance*len(l.accounts)))
		}
		fmt.Println("| " + s.name() + " |" + cells[i])
	}
	return nil
}
