// This file measures what a request costs outside this process.

package bench

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// A meter observes the processes and the brokers of a side.
type meter struct {
	pid   int          // the process that, with its descendants, serves the side
	kafka *kafka.Usage // nil without real brokers
	done  chan struct{}
}

// watch observes the brokers of a client until the meter is closed.
func (m *meter) watch(c *kafka.Client) {
	m.kafka, m.done = &kafka.Usage{Client: c}, make(chan struct{})
	go func() {
		for {
			select {
			case <-m.done:
				return
			case <-time.After(time.Second):
				_, _ = m.kafka.Bytes() // read reports an error that lasts
			}
		}
	}()
}

// A metered is a side with a meter.
type metered interface{ read() (reading, error) }

// A reading is what has been used so far.
type reading struct {
	cpu            time.Duration
	loopback       int64 // bytes
	records, bytes int64 // in Kafka
}

// usedBy returns what this process and a side have used so far.
func usedBy(s side) (r reading, err error) {
	if m, ok := s.(metered); ok {
		r, err = m.read()
	}
	r.cpu += cpuTime()
	return r, err
}

// read leaves out the time of this process. On systems without /proc, it only observes the brokers.
func (m *meter) read() (r reading, err error) {
	if m.kafka != nil {
		r.records, r.bytes, err = m.kafka.Written()
	}
	proc := os.DirFS("/proc")
	r.cpu, r.loopback = treeTime(proc, m.pid, os.Getpid()), loopbackBytes(proc)
	return r, err
}

func (m *meter) close() error {
	if m.kafka == nil {
		return nil
	}
	m.done <- struct{}{}
	return m.kafka.Client.Close()
}

// treeTime returns the processor time of the process root and its descendants, without that of the process except, in steps of 10 ms.
func treeTime(proc fs.FS, root, except int) (total time.Duration) {
	number := func(text string) int {
		n, _ := strconv.Atoi(text) // the kernel writes valid numbers
		return n
	}
	children, ticks := map[int][]int{}, map[int]int{}
	files, _ := fs.Glob(proc, "[0-9]*/stat") // the pattern is valid
	for _, file := range files {
		text, _ := fs.ReadFile(proc, file)                                        // the process may have ended
		fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:])) // the name before it may contain spaces
		if len(fields) < 15 {
			continue
		}
		pid, parent := number(path.Dir(file)), number(fields[1])
		children[parent] = append(children[parent], pid)
		for _, field := range fields[11:15] { // user and system time, of the process and of its children that have ended
			ticks[pid] += number(field)
		}
	}
	delete(ticks, except)
	for todo := []int{root}; len(todo) > 0; todo = append(todo[1:], children[todo[0]]...) {
		total += time.Duration(ticks[todo[0]]) * 10 * time.Millisecond
	}
	return total
}

// loopbackBytes returns the bytes that all processes have sent over the loopback interface, or 0 if that is not known.
func loopbackBytes(proc fs.FS) (n int64) {
	text, _ := fs.ReadFile(proc, "net/dev")
	_, counters, _ := strings.Cut(string(text), " lo:")
	_, _ = fmt.Sscan(counters, &n)
	return n
}

// A cost is what one request of a load takes, as medians over the rounds. A value is 0 if it is not known.
type cost struct {
	Load     string  `json:"load"`
	CPU      float64 `json:"cpu"` // in microseconds
	Records  float64 `json:"kafka_records,omitempty"`
	Bytes    float64 `json:"kafka_bytes,omitempty"`
	Loopback float64 `json:"loopback_bytes,omitempty"`
}

func costOf(load string, rounds []sample) cost {
	return cost{
		Load:     load,
		CPU:      median(rounds, func(s sample) float64 { return microseconds(s.cpu) }),
		Records:  median(rounds, func(s sample) float64 { return s.records }),
		Bytes:    median(rounds, func(s sample) float64 { return s.bytes }),
		Loopback: median(rounds, func(s sample) float64 { return s.loopback }),
	}
}

func costTable(costs []cost) string {
	known := func(v float64, text string) string {
		if v == 0 {
			return ""
		}
		return text
	}
	rows := [][]string{{"for each request", "CPU", "Kafka records", "Kafka bytes", "loopback bytes"}}
	for _, c := range costs {
		rows = append(rows, []string{
			c.Load, duration(c.CPU), known(c.Records, fmt.Sprintf("%.2f", c.Records)), known(c.Bytes, count(c.Bytes)), known(c.Loopback, count(c.Loopback)),
		})
	}
	return table(rows)
}
