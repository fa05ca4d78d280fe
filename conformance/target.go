// This file defines targets and what a test can do with them.

package conformance

import (
	"context"
	crand "crypto/rand"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/stateful-entities/sfc/backends"
)

// An Ability is something that the suite can do with a target besides sending requests.
type Ability string

// The abilities.
const (
	CanStart    Ability = "start an application of its own for a test"  // Start may be called repeatedly
	CanKill     Ability = "kill and start an application again"         // services implement [Killer]
	CanPrograms Ability = "run other programs than the suite's own app" // the target implements [Programs]
	CanQueue    Ability = "let few requests wait"                       // Start supports Settings.Queue
	CanForget   Ability = "keep answers for a short time only"          // Start supports Settings.Horizon
	CanGuard    Ability = "let in only who shows a token"               // Start supports Settings.Guarded
	CanRestore  Ability = "start from a backup"                         // Start supports Settings.Restore, and services make final backups
)

// Settings are options for the start of an application. A test that sets one needs the corresponding ability.
type Settings struct {
	Queue   int           // maximum number of waiting requests; further ones are refused as Overloaded; 0 for the default
	Horizon time.Duration // how long responses are kept; older ids are refused as Expired; 0 for the default
	Guarded bool          // requests without a token are refused as Unauthenticated; sessions send one
	Virtual bool          // the clock stands still until Session.Advance moves it
	Scope   string        // if Guarded: what the token allows, as in a token file; empty for everything
	Restore string        // file of a backup to start from; empty for none
}

// A Target is a system under test.
type Target interface {
	Name() string
	Features() backends.Features
	Abilities() []Ability
	// Start returns the running application of the suite. A target with the ability CanStart starts a new one, without
	// entities. For other targets, the application may contain entities of earlier runs. Start is called once for all
	// tests that share a service, and again for tests that need their own.
	Start(ctx context.Context, s Settings) (Service, error)
}

// Programs is a target that can also run the language cases.
type Programs interface {
	Target
	// StartProgram starts a language case, given by its name in Cases. Of the settings, it needs only Virtual.
	StartProgram(ctx context.Context, name string, s Settings) (Service, error)
}

// A Service is a running application. The methods may be called concurrently.
type Service interface {
	// Session returns a new client. Clients are independent of each other.
	Session() Session
	// Stop stops the service if the target has started it.
	Stop() error
}

// A Killer is a service whose process can be killed and restarted with the data that it left.
type Killer interface {
	Service
	Kill() error                       // returns when the process has ended
	Terminate() error                  // asks the process to end and waits for that; its data remains
	Restart(ctx context.Context) error // to be called after Kill or Terminate; sessions remain valid
}

// A Bench provides the tests of one run with services, names and random numbers.
type Bench struct {
	target  Target
	options Options

	guard  sync.Mutex
	shared Service
	failed error
	names  int
}

// Shared returns the service that most tests share. The first call starts it. If it does not start, Shared ends the test.
// Tests use [Bench.Name] to give their entities distinct keys.
func (b *Bench) Shared(t T) Service {
	t.Helper()
	b.guard.Lock()
	defer b.guard.Unlock()
	if b.shared == nil && b.failed == nil {
		b.shared, b.failed = b.target.Start(t.Context(), Settings{})
	}
	if b.failed != nil {
		t.Errorf("the application does not start: %v", b.failed)
		b.failed = errSaid
		t.FailNow()
	}
	return b.shared
}

// errSaid takes the place of the error if the application does not start. The first test reports the cause, and all later
// tests report errSaid.
var errSaid = errors.New("an earlier test tells why")

// Session returns a new client of the shared service.
func (b *Bench) Session(t T) Session {
	t.Helper()
	return b.Shared(t).Session()
}

// Own starts a service for one test, which must stop it. The field Able of the test must contain CanStart, or the
// abilities that the given settings need.
func (b *Bench) Own(t T, settings Settings) Service {
	t.Helper()
	s, err := b.target.Start(t.Context(), settings)
	if err != nil {
		fatal(t, "the application does not start: %v", err)
	}
	return s
}

// Name returns a new name for a key or request id. The name also differs from those of earlier runs, because an endpoint may
// still have their entities.
func (b *Bench) Name(what string) string {
	b.guard.Lock()
	defer b.guard.Unlock()
	b.names++
	return fmt.Sprintf("%s-%s-%d", what, runName, b.names)
}

// Rand returns a random source for a test. It depends only on the seed of the run and the name of the test.
func (b *Bench) Rand(t T, test string) *rand.Rand {
	t.Logf("seed %d", b.options.Seed)
	var seed [32]byte
	copy(seed[:], fmt.Sprint(b.options.Seed, " ", test))
	return rand.New(rand.NewChaCha8(seed))
}

// Times returns n multiplied by the effort of the run, but at least 1.
func (b *Bench) Times(n int) int { return max(1, int(float64(n)*b.options.Effort)) }

// Target returns the target of the run.
func (b *Bench) Target() Target { return b.target }

func (b *Bench) close(t T) {
	if b.shared == nil {
		return
	}
	if err := b.shared.Stop(); err != nil {
		t.Errorf("the application does not stop: %v", err)
	}
}

// runName is a random part of all names that [Bench.Name] returns. It is different in each run.
var runName = crand.Text()[:8]
