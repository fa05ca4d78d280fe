// This file tests restores over a bad network, and the messages for mistakes.

package archive

import (
	"context"
	"fmt"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// A badStore cuts listings after their first object, and lets reads hang, until a time.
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

func TestVerifyTellsExpiredObjectsFromLostOnes(t *testing.T) {
	for lost, want := range map[Time]int{20: 0, 16: 1} { // the second base is at 15
		s, err := Open(t.TempDir())
		require.NoError(t, err)
		l := plant(t, s, Lineage{}, 1, "", 0, 10, 20, 15, 16, 17)
		c, err := Load(t.Context(), s)
		require.NoError(t, err)
		for _, o := range c.byID[l.ID()].objects {
			if o.To == 10 || o.To == 20 || o.To == lost {
				require.NoError(t, s.Delete(t.Context(), o.Name()))
			}
		}
		faults, err := c.Verify(t.Context(), func(int64) {})
		require.NoError(t, err)
		require.Len(t, faults, want)
	}
}
