// This file stores what a job has sent, and how it has ended.

package bulk

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
)

// journalFormat is the version of the keys and values in a journal, and of the ids that belong to them.
const journalFormat = 1

// The first bytes of the keys in a journal.
const (
	keyHead       = 'h' // alone; the value is a head in JSON
	keyOccurrence = 'n' // and the hash of a request; the value is how many equal ones the present list has had
	keyEntry      = 'r' // and an identity; the value is an entry in JSON
)

// A head is what a journal says about the job as a whole.
type head struct {
	Format    int    `json:"format"`
	Retention int64  `json:"retention,omitempty"` // the shortest time for which the server has promised to know ids, in seconds; 0 for no limit
	List      string `json:"list,omitempty"`      // digest of the list of the last run
}

// A state is what is known about the last attempt of a request.
type state string

const (
	unsent state = ""
	sent   state = "sent" // it may have run
	done   state = "done"
	failed state = "failed" // it has had no effect
)

// An entry is what a journal says about a request.
type entry struct {
	State   state `json:"state"`
	Attempt int   `json:"attempt,omitempty"` // each has an id of its own; all earlier ones have failed
	Sent    int64 `json:"sent"`              // when this attempt was first sent, in Unix seconds
}

func (e entry) mayHaveEffect() bool { return e.State == sent || e.State == done }

// A journal is a database with an entry for each request that a job has sent. Only one process can open it.
type journal struct {
	head
	db *pebble.DB
}

func openJournal(dir string) (*journal, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("journal: %w: name another folder with --journal", err)
	}
	o := &pebble.Options{Logger: quiet{pebble.DefaultLogger}, CacheSize: 8 << 20, MemTableSize: 2 << 20}
	for i := range o.Levels {
		o.Levels[i].FilterPolicy = bloom.FilterPolicy(10)
	}
	db, err := pebble.Open(dir, o)
	if errors.Is(err, syscall.EAGAIN) {
		return nil, fmt.Errorf("journal %q: another process runs this job: wait until it ends", dir)
	} else if err != nil {
		return nil, fmt.Errorf("journal %q: %w", dir, err)
	}
	j := &journal{head{Format: journalFormat}, db}
	if err = j.load([]byte{keyHead}, &j.head); err == nil && j.Format != journalFormat {
		err = fmt.Errorf("it has format %d, and this sfc reads format %d: use the release that began the job", j.Format, journalFormat)
	}
	if err == nil {
		err = db.DeleteRange([]byte{keyOccurrence}, []byte{keyOccurrence + 1}, pebble.NoSync)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("journal %q: %w", dir, err), db.Close())
	}
	return j, nil
}

func (j *journal) close() error { return j.db.Close() }

// load decodes the value of a key into v. It leaves v as it is if there is none.
func (j *journal) load(key []byte, v any) error {
	text, closer, err := j.db.Get(key)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil
	} else if err != nil {
		return err
	}
	return errors.Join(json.Unmarshal(text, v), closer.Close())
}

func (j *journal) store(key []byte, v any, o *pebble.WriteOptions) error {
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return j.db.Set(key, text, o)
}

// begin stores the head for a run with the given list. retention is that of the server now.
func (j *journal) begin(list string, retention int64) error {
	if j.List = list; retention != 0 && (j.Retention == 0 || retention < j.Retention) {
		j.Retention = retention
	}
	return j.store([]byte{keyHead}, j.head, pebble.Sync)
}

// get returns the entry of a request, which is zero if it was never sent.
func (j *journal) get(id identity) (e entry, err error) {
	err = j.load(append([]byte{keyEntry}, id[:]...), &e)
	return e, err
}

// put stores an entry. If its state is sent, put waits until it is on disk. Other entries may be lost, which only leaves the outcome open.
func (j *journal) put(id identity, e entry) error {
	key := append([]byte{keyEntry}, id[:]...)
	if e.State == unsent {
		return j.db.Delete(key, pebble.NoSync)
	}
	return j.store(key, e, &pebble.WriteOptions{Sync: e.State == sent})
}

// occurrence returns how often it has been called with this hash since the journal was opened.
func (j *journal) occurrence(content identity) (n uint64, err error) {
	key := append([]byte{keyOccurrence}, content[:]...)
	if err := j.load(key, &n); err != nil {
		return 0, err
	}
	return n, j.store(key, n+1, pebble.NoSync)
}

// countEffective returns the number of requests that may have had an effect.
func (j *journal) countEffective() (n int, err error) {
	it, err := j.db.NewIter(&pebble.IterOptions{LowerBound: []byte{keyEntry}, UpperBound: []byte{keyEntry + 1}})
	if err != nil {
		return 0, err
	}
	for ok := it.First(); ok && err == nil; ok = it.Next() {
		var e entry
		if err = json.Unmarshal(it.Value(), &e); e.mayHaveEffect() {
			n++
		}
	}
	return n, errors.Join(err, it.Close())
}

// quiet is a logger that omits the database's messages about its normal operation.
type quiet struct{ pebble.Logger }

func (quiet) Infof(string, ...any) {}
