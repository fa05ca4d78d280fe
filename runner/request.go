// This file gives generated code the constants of its request: time, random numbers, and the writer for debug output.

package runner

import (
	crand "crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"fmt"
	"io"
	"log"
	rand1 "math/rand"
	"math/rand/v2"
	"time"
)

// Request returns the request that the thread runs.
func (t *Thread) Request() *Request { return &t.request }

// Caller replaces sfc.Caller. It returns who has sent the request.
func (t *Thread) Caller() string {
	t.needRequest("ask for the caller")
	return t.request.Caller
}

// Now replaces time.Now. It returns the time of the request, in UTC and without a monotonic clock reading.
func (t *Thread) Now() time.Time {
	t.needRequest("ask for the time")
	t.clock = true
	return t.request.Time
}

// Rand returns the random generator of the request. Generated code uses it for the top-level functions of math/rand/v2,
// such as IntN. It is a ChaCha8 generator, seeded with the SHA-256 hash of the request id.
func (t *Thread) Rand() *rand.Rand {
	r := &t.random
	if r.rand == nil {
		t.needRequest("ask for a random number")
		r.source = rand.NewChaCha8(sha256.Sum256([]byte(t.request.ID)))
		r.rand = rand.New(r.source)
	}
	return r.rand
}

// Rand1 returns a generator for package math/rand that continues the sequence of [Thread.Rand].
func (t *Thread) Rand1() *rand1.Rand {
	t.Rand()
	return rand1.New(source1{t.random.source})
}

// Entropy returns r, unless r is crypto/rand.Reader and the store has a replacement for it. Generated code passes each reader through it.
func (t *Thread) Entropy(r io.Reader) io.Reader {
	if t.repeater == nil || r != crand.Reader {
		return r
	}
	return t.repeater.Entropy()
}

// RandomText replaces crypto/rand.Text.
func (t *Thread) RandomText() string {
	var b [20]byte
	_, _ = t.Entropy(crand.Reader).Read(b[:]) // it never fails
	return base32.StdEncoding.EncodeToString(b[:])[:26]
}

// RandN replaces rand.N of math/rand/v2. It uses the random generator of the request.
func RandN[T Integer](t *Thread, n T) T {
	if n <= 0 {
		panic("invalid argument to N")
	}
	return T(t.Rand().Uint64N(uint64(n)))
}

// source1 makes ChaCha8 a random source for package math/rand. The package requires the methods Int63 and Seed.
type source1 struct{ *rand.ChaCha8 }

func (s source1) Int63() int64 { return int64(s.Uint64() >> 1) }

// Seed does nothing. It is never called; math/rand's Source interface requires it.
func (s source1) Seed(int64) {}

// Since replaces time.Since. It uses the time of the request.
func (t *Thread) Since(x time.Time) time.Duration { return t.Now().Sub(x) }

// Until replaces time.Until. It uses the time of the request.
func (t *Thread) Until(x time.Time) time.Duration { return x.Sub(t.Now()) }

// randomness is the request's random generator. It is made on first use.
type randomness struct {
	source *rand.ChaCha8
	rand   *rand.Rand
}

// save returns the state of the generator, or nil if it was never used.
func (r *randomness) save() []byte {
	if r.source == nil {
		return nil
	}
	b, err := r.source.MarshalBinary()
	if err != nil {
		panic(err) // MarshalBinary of ChaCha8 never fails
	}
	return b
}

// load restores a state that save returned.
func (r *randomness) load(b []byte) error {
	*r = randomness{}
	if b == nil {
		return nil
	}
	source := &rand.ChaCha8{}
	if err := source.UnmarshalBinary(b); err != nil {
		return fmt.Errorf("state of the random generator: %w", err)
	}
	r.source, r.rand = source, rand.New(source)
	return nil
}

// Debug returns the writer for debug output. It writes to the target's log, with the entity, method and request id.
// Output may appear twice if the target runs a request again.
func (t *Thread) Debug() io.Writer { return &t.debug }

// LogPanic replaces log.Panic. It writes to the target's log.
func LogPanic(t *Thread, v ...any) { t.logPanic(fmt.Sprint(v...)) }

// LogPanicln replaces log.Panicln. It writes to the target's log.
func LogPanicln(t *Thread, v ...any) { t.logPanic(fmt.Sprintln(v...)) }

// LogPanicf replaces log.Panicf. It writes to the target's log.
func LogPanicf(t *Thread, format string, v ...any) { t.logPanic(fmt.Sprintf(format, v...)) }

func (t *Thread) logPanic(text string) {
	t.Guard()
	log.New(t.Debug(), "", 0).Print(text)
	panic(text)
}
