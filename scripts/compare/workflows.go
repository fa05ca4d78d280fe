// This file measures workflows: a write, an outside call, and another write.

package main

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
)

// An orchestrator runs workflows. Each has an id, and takes effect once.
type orchestrator interface {
	name() string
	// orders runs workflows for a new customer, one after another. When one has finished, it yields the stored number of finished ones.
	orders(ctx context.Context, customer string) iter.Seq2[int, error]
	close() error
}

type withoutHistory struct{ *native }

func (n withoutHistory) name() string { return n.native.name() + ", without the history" }

func startWithoutHistory(_ context.Context, dir string, _ int) (orchestrator, error) {
	n, err := runNative(dir, "--process-history=false")
	return withoutHistory{n}, err
}

// compareWorkflows measures the orchestrators in turns, and prints a table. dir is an empty folder.
func compareWorkflows(ctx context.Context, dir string, clients, rounds int, duration time.Duration) (err error) {
	own, err := startNative(ctx, dir+"/native", clients)
	if err != nil {
		return err
	}
	systems := []orchestrator{own.(*native)}
	defer func() {
		for _, s := range systems {
			err = errors.Join(err, s.close())
		}
	}()
	others := []func(context.Context, string, int) (orchestrator, error){
		startWithoutHistory, startPlainWorkflows, restateWith(2), restateWith(24), startDBOS,
	}
	for i, start := range others {
		if s, err := start(ctx, fmt.Sprint(dir, "/", i), clients); err != nil {
			log.Print("left out: ", err)
		} else {
			systems = append(systems, s)
		}
	}
	all := make([][]result, len(systems))
	for round := range 1 + rounds { // the first is a warm-up
		for i, s := range systems {
			r, err := workflowRound(ctx, s, round, clients, duration)
			if err != nil {
				return fmt.Errorf("%s: %w", s.name(), err)
			}
			all[i] = append(all[i], r)
		}
	}
	fmt.Printf("| %d clients | workflows/s | median latency |\n| --- | --- | --- |\n", clients)
	for i, s := range systems {
		r := median(all[i][1:])
		fmt.Printf("| %s | %.0f | %.2f ms |\n", s.name(), r.perSecond, r.latency.Seconds()*1000)
	}
	return nil
}

func workflowRound(ctx context.Context, s orchestrator, round, clients int, duration time.Duration) (result, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer time.AfterFunc(duration+2*time.Minute, cancel).Stop()
	var all errgroup.Group
	latencies, begin := make([][]time.Duration, clients), time.Now()
	for i := range clients {
		all.Go(func() error {
			last := begin
			for paid, err := range s.orders(ctx, fmt.Sprint("customer-", round, "-", i)) {
				now := time.Now()
				latencies[i], last = append(latencies[i], now.Sub(last)), now
				if err == nil && paid != len(latencies[i]) {
					err = fmt.Errorf("%d workflows have paid for %d orders", len(latencies[i]), paid)
				}
				if err != nil || now.Sub(begin) >= duration {
					return err
				}
			}
			return nil
		})
	}
	err := all.Wait()
	took := time.Since(begin)
	return resultOf(slices.Concat(latencies...), took), err
}

// repeated yields the results of f without end.
func repeated(f func() (int, error)) iter.Seq2[int, error] {
	return func(yield func(int, error) bool) {
		for more := true; more; {
			more = yield(f())
		}
	}
}
