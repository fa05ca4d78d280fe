// This file measures the processor time of a shard.

//go:build unix

package mirror_test

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func processorTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// BenchmarkShard reports the processor time that one of several shards takes for each transaction
// in the feed. The transactions are those of BenchmarkMirror, and the feed is in memory.
func BenchmarkShard(b *testing.B) {
	const n = 200_000
	d := withAccounts(b, 10_000, n)
	d.cells = nil // Go's garbage collector would spend time scanning them.
	for _, shards := range []int{1, 2, 4, 8, 16} {
		b.Run(fmt.Sprint(shards), func(b *testing.B) {
			d.t = b
			before := processorTime(b)
			for b.Loop() {
				follow(b, d, 0, shards)
			}
			b.ReportMetric(float64((processorTime(b)-before).Microseconds())/float64(n*b.N), "µs/transaction")
		})
	}
}
