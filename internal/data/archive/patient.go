// This file retries a command's reads of an archive, so that a bad network does not end a long
// restore.

package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"sync/atomic"
	"time"
)

const (
	patience   = 5 * time.Minute // how long a read is retried after its first failure
	maxSilence = time.Minute     // how long a listing may go without finding another object
	firstPause = 100 * time.Millisecond
	maxPause   = 10 * time.Second
)

// ErrUnavailable is wrapped by the errors of a [Store] that has answered, but is overloaded, has
// failed, or has not completed its answer.
var ErrUnavailable = errors.New("the store is unavailable")

var errSilent = fmt.Errorf("no progress for %v: %w", maxSilence, os.ErrDeadlineExceeded)

// A retryable is an error after which [repeat] makes another attempt.
type retryable struct {
	error
	report func(error)
}

func (r retryable) Unwrap() error { return r.error }

// repeat calls attempt until its result is not [retryable], or it has failed for too long.
func repeat(ctx context.Context, attempt func() error) error {
	var end time.Time
	for pause := firstPause; ; pause = min(2*pause, maxPause) {
		err := attempt()
		failure, isRetryable := errors.AsType[retryable](err)
		if !isRetryable || ctx.Err() != nil {
			return err
		}
		if end.IsZero() {
			end = time.Now().Add(patience)
			failure.report(err)
		}
		if time.Now().After(end) {
			return err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return err
		}
	}
}

// get returns the data of an object. Each attempt has its own time limit, so that a hung connection
// is replaced.
func get(ctx context.Context, s Store, o Object) (data []byte, err error) {
	err = repeat(ctx, func() (err error) {
		limited, cancel := context.WithTimeout(ctx, timeout(o.Size))
		defer cancel()
		data, err = s.Get(limited, o.Name())
		return err
	})
	return data, err
}

// A patientStore marks the errors of reads as [retryable]. The exception is an error that may be
// due to a wrong address, bucket or access key, because the user should see such an error at once.
type patientStore struct {
	Store
	report      func(error)
	hasAnswered atomic.Bool // the store has returned ErrUnavailable, so the address is right
	hasServed   atomic.Bool // a read has succeeded, so bucket and credentials are right too
}

// Patient wraps s, so that this package retries failed reads and listings for some minutes. The
// first error of each read or listing is passed to report. If s is a folder, Patient returns s
// itself.
func Patient(s Store, report func(error)) Store {
	if _, isFolder := s.(*folder); isFolder {
		return s
	}
	return &patientStore{Store: s, report: report}
}

// classify returns err, the result of an attempt. It wraps err in a [retryable] if another attempt
// may succeed.
func (s *patientStore) classify(err error) error {
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		s.hasServed.Store(true)
		return err
	}
	isUnavailable := errors.Is(err, ErrUnavailable)
	if isUnavailable {
		s.hasAnswered.Store(true)
	}
	isCutOff := s.hasAnswered.Load() && errors.As(err, new(net.Error))
	if isUnavailable || isCutOff || s.hasServed.Load() {
		return retryable{err, s.report}
	}
	return err
}

// Get makes only one attempt. Its caller, [get], does the retries, because only get knows how long
// an attempt may take.
func (s *patientStore) Get(ctx context.Context, name string) ([]byte, error) {
	data, err := s.Store.Get(ctx, name)
	return data, s.classify(err)
}

func (s *patientStore) Names(ctx context.Context, prefix, after string) (names []string, err error) {
	err = repeat(ctx, func() (err error) {
		names, err = s.Store.Names(ctx, prefix, after)
		return s.classify(err)
	})
	return names, err
}

// List retries a failed listing, and passes only the objects of the successful attempt to f. An
// object that only an earlier attempt has seen may have expired since.
func (s *patientStore) List(ctx context.Context, f func(name string, size int64)) error {
	return repeat(ctx, func() error { return s.classify(s.listOnce(ctx, f)) })
}

// listOnce lists the store, and calls f only if the listing is complete.
func (s *patientStore) listOnce(ctx context.Context, f func(name string, size int64)) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watchdog := time.AfterFunc(maxSilence, func() { cancel(errSilent) })
	defer watchdog.Stop()
	type entry struct {
		name string
		size int64
	}
	var entries []entry
	err := s.Store.List(ctx, func(name string, size int64) {
		watchdog.Reset(maxSilence)
		s.hasServed.Store(true)
		entries = append(entries, entry{name, size})
	})
	if errors.Is(err, context.Canceled) {
		return cmp.Or(context.Cause(ctx), err)
	}
	if err != nil {
		return err
	}
	for _, e := range entries {
		f(e.name, e.size)
	}
	return nil
}
