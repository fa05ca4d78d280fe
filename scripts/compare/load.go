// This file sends transfers.

package main

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sort"
	"strconv"
	"strings"
	"sync"
	"time"
)

// A load is the workload of all systems.
type load struct {
	accounts []string
	duration time.Duration // of one round
	seed     uint64

	workflows bool // measure workflows in place of transfers

	loans, installments int // the size of the data, if queries are measured
}

// A result is the outcome of a round: its throughput and the median of its latencies.
type result struct {
	perSecond float64
	latency   time.Duration
}

// rounds measures systems in turns, and returns the median of the throughputs and that of the latencies of each.
func (l load) rounds(ctx context.Context, systems []system, keys string, clients, rounds int) ([]result, error) {
	choose, err := chooser(keys, len(l.accounts))
	if err != nil {
		return nil, err
	}
	all := make([][]result, len(systems))
	for round := range rounds {
		for i, s := range systems {
			r, err := l.round(ctx, s, choose, clients, uint64(round))
			if err != nil {
				return nil, fmt.Errorf("%s: %w", s.name(), err)
			}
			all[i] = append(all[i], r)
		}
	}
	medians := make([]result, len(systems))
	for i, results := range all {
		medians[i] = median(results)
	}
	return medians, nil
}

// median returns the median of the throughputs and that of the latencies.
func median(results []result) (m result) {
	slices.SortFunc(results, func(a, b result) int { return int(a.latency - b.latency) })
	m.latency = results[len(results)/2].latency
	slices.SortFunc(results, func(a, b result) int { return int(a.perSecond - b.perSecond) })
	m.perSecond = results[len(results)/2].perSecond
	return m
}

func resultOf(latencies []time.Duration, took time.Duration) result {
	slices.Sort(latencies)
	return result{float64(len(latencies)) / took.Seconds(), latencies[len(latencies)/2]}
}

// round lets clients send one transfer after another. The transfers follow from the seed, the round and the client.
func (l load) round(ctx context.Context, s system, choose func(*rand.Rand) int, clients int, round uint64) (result, error) {
	var all sync.WaitGroup
	var mu sync.Mutex
	var latencies []time.Duration
	var failure error
	begin := time.Now()
	for client := range clients {
		all.Go(func() {
			r := rand.New(rand.NewPCG(l.seed, round<<32|uint64(client)))
			transfer := s.client(client)
			var mine []time.Duration
			var err error
			for last := begin; err == nil && last.Sub(begin) < l.duration; {
				from, to := choose(r), choose(r)
				for to == from {
					to = (to + 1) % len(l.accounts)
				}
				err = transfer(ctx, l.accounts[from], l.accounts[to], 1+r.IntN(5))
				now := time.Now()
				mine = append(mine, now.Sub(last))
				last = now
			}
			mu.Lock()
			defer mu.Unlock()
			if latencies = append(latencies, mine...); err != nil {
				failure = err
			}
		})
	}
	all.Wait()
	return resultOf(latencies, time.Since(begin)), failure
}

// chooser returns a function that chooses one of n accounts: all equally often, or the k-th one in proportion to 1/k^s for zipfS.
func chooser(keys string, n int) (func(*rand.Rand) int, error) {
	if keys == "uniform" {
		return func(r *rand.Rand) int { return r.IntN(n) }, nil
	}
	s, err := strconv.ParseFloat(strings.TrimPrefix(keys, "zipf"), 64)
	if err != nil || !strings.HasPrefix(keys, "zipf") {
		return nil, fmt.Errorf("--keys: want uniform or one like zipf0.99, got %q", keys)
	}
	sums, sum := make([]float64, n), 0.0
	for i := range sums {
		sum += 1 / math.Pow(float64(i+1), s)
		sums[i] = sum
	}
	return func(r *rand.Rand) int { return min(sort.SearchFloat64s(sums, r.Float64()*sum), n-1) }, nil
}
