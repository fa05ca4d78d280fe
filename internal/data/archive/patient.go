// This file repeats the reads of a command, so that a bad network does not end a long restore.

package archive

import (
	"context"
	"errors"
	"io/fs"
	"sync/atomic"
	"time"
)

const (
	patience   = 5 * time.Minute // for which a failed read is repeated
	firstPause = 100 * time.Millisecond
	maxPause   = 10 * time.Second
)

// A patientStore repeats failed reads, but only after the store has answered once. Until then, an
// error usually means a wrong address or wrong credentials, which the user should see at once.
type patientStore struct {
	Store
	report      func(error)
	hasAnswered atomic.Bool
}

// Patient returns a store that repeats the failed reads and listings of s for some minutes. It
// passes the first error of each to report. It returns a folder as it is.
func Patient(s Store, report func(error)) Store {
	if _, isFolder := s.(*folder); isFolder {
		return s
	}
	return &patientStore{Store: s, report: report}
}

// repeat calls attempt until it succeeds, finds no object, or has failed for too long.
func (s *patientStore) repeat(ctx context.Context, attempt func() error) error {
	end := time.Now().Add(patience)
	for pause := firstPause; ; pause = min(2*pause, maxPause) {
		err := attempt()
		if err == nil || errors.Is(err, fs.ErrNotExist) {
			s.hasAnswered.Store(true)
			return err
		}
		if ctx.Err() != nil || !s.hasAnswered.Load() || time.Now().After(end) {
			return err
		}
		if pause == firstPause {
			s.report(err)
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return err
		}
	}
}

// List passes each object to f once, even if it has to begin again.
func (s *patientStore) List(ctx context.Context, f func(name string, size int64)) error {
	seen := map[string]bool{}
	return s.repeat(ctx, func() error {
		return s.Store.List(ctx, func(name string, size int64) {
			s.hasAnswered.Store(true)
			if !seen[name] {
				seen[name] = true
				f(name, size)
			}
		})
	})
}

// get returns the data of an object. Each attempt has a time limit of its own, so that a connection
// which hangs is replaced.
func get(ctx context.Context, s Store, o Object) (data []byte, _ error) {
	attempt := func() (err error) {
		limited, cancel := context.WithTimeout(ctx, timeout(o.Size))
		defer cancel()
		data, err = s.Get(limited, o.Name())
		return err
	}
	var err error
	if patient, isPatient := s.(*patientStore); isPatient {
		err = patient.repeat(ctx, attempt)
	} else {
		err = attempt()
	}
	return data, err
}
