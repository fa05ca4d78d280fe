// This file tests restores over a bad network, and the messages for mistakes.

package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// A badStore simulates a bad network until a given time: it cuts listings off after their first
// object, and lets reads hang.
type badStore struct {
	Store
	until time.Time
}

func (s badStore) Get(ctx context.Context, name string) ([]byte, error) {
	if time.Now().Before(s.until.Add(time.Minute)) {
		<-ctx.Done()
	}
	return s.Store.Get(ctx, name)
}

func (s badStore) List(ctx context.Context, f func(string, int64)) error {
	if !time.Now().Before(s.until) {
		return s.Store.List(ctx, f)
	}
	isFirst := true
	_ = s.Store.List(ctx, func(name string, size int64) {
		if isFirst {
			f(name, size)
		}
		isFirst = false
	})
	return io.ErrUnexpectedEOF
}

func TestRestoreOutlastsABadNetwork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, err := Open(t.TempDir())
		require.NoError(t, err)
		patient := func(outage time.Duration) Store {
			return Patient(badStore{s, time.Now().Add(outage)}, func(error) {})
		}
		began := time.Now()
		_, err = Load(t.Context(), patient(time.Minute))
		require.ErrorIs(t, err, io.ErrUnexpectedEOF)
		require.Zero(t, time.Since(began), "the store has never answered")

		plant(t, s, Lineage{}, 1, "", 0, 10, 20, 30)
		require.EqualValues(t, 30, reached(t, patient(time.Minute), Latest))
		_, err = Load(t.Context(), patient(time.Hour))
		require.ErrorIs(t, err, io.ErrUnexpectedEOF)
	})
}

// A listing is one attempt of a scriptedStore.
type listing func(ctx context.Context, f func(string, int64)) error

// A scriptedStore has a function for each attempt to list it.
type scriptedStore struct {
	Store
	attempts []listing
}

func (s *scriptedStore) List(ctx context.Context, f func(string, int64)) error {
	next := s.attempts[0]
	s.attempts = s.attempts[1:]
	return next(ctx, f)
}

func TestPatientListing(t *testing.T) {
	// lists returns a listing that reports each name after a pause of maxSilence/2, and then continues
	// with the listing end.
	lists := func(end listing, names ...string) listing {
		return func(ctx context.Context, f func(string, int64)) error {
			for _, name := range names {
				time.Sleep(maxSilence / 2)
				f(name, 1)
			}
			return end(ctx, f)
		}
	}
	fails := func(err error) listing {
		return func(context.Context, func(string, int64)) error { return err }
	}
	ends := func(ctx context.Context, _ func(string, int64)) error { return ctx.Err() }
	hangs := func(ctx context.Context, _ func(string, int64)) error {
		<-ctx.Done()
		return ctx.Err()
	}
	refused := errors.New("wrong credentials")
	good, busy := lists(ends, "a", "b", "c"), fails(ErrUnavailable)
	for name, x := range map[string]struct {
		attempts []listing
		want     error
	}{
		"slow":                     {[]listing{good}, nil},
		"hangs":                    {[]listing{lists(hangs, "a"), hangs, good}, nil},
		"hangs after a long time":  {[]listing{lists(hangs, make([]string, 20)...), good}, nil},
		"a name expires":           {[]listing{lists(fails(io.EOF), "expired"), good}, nil},
		"busy":                     {[]listing{busy, busy, good}, nil},
		"busy, and then silent":    {[]listing{busy, hangs, good}, nil},
		"busy, and then refused":   {[]listing{busy, fails(refused)}, refused},
		"refused":                  {[]listing{fails(refused)}, refused},
		"the store never responds": {[]listing{hangs}, os.ErrDeadlineExceeded},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, reports := &scriptedStore{attempts: x.attempts}, 0
				var names []string
				patient := Patient(s, func(error) { reports++ })
				err := patient.List(t.Context(), func(name string, _ int64) { names = append(names, name) })
				require.ErrorIs(t, err, x.want)
				require.Empty(t, s.attempts)
				require.Equal(t, min(1, len(x.attempts)-1), reports)
				if x.want == nil {
					require.Equal(t, []string{"a", "b", "c"}, names)
				}
			})
		})
	}
}

func TestRestoreBeyondTheEndWarns(t *testing.T) {
	const hour = Time(time.Hour)
	s, err := Open(t.TempDir())
	require.NoError(t, err)
	plant(t, s, Lineage{}, 1, "", 0, hour, 3*hour)
	c, err := Load(t.Context(), s)
	require.NoError(t, err)
	for at, want := range map[Time]string{2 * hour: `^\[\]$`, 3 * hour: `^\[\]$`, Latest: `^\[\]$`, 5 * hour: "ends 2h0m0s before"} {
		plan, err := c.Plan(at, 0)
		require.NoError(t, err)
		p, err := plan.Replay(t.Context(), func([]byte) error { return nil }, func(int64) {})
		require.NoError(t, err)
		require.Regexp(t, want, fmt.Sprint(plan.Doubts(p)), at)
	}
}

func TestMistypedS3IsNoFolder(t *testing.T) {
	for _, location := range []string{"s3:/bucket/x", "s3:bucket/x", "S3://bucket"} {
		_, err := Open(location)
		require.ErrorContains(t, err, "want s3://BUCKET/PREFIX", location)
	}
	_, err := Open("./s3:bucket")
	require.NoError(t, err)
}
