// This file prepares a job: it lists the requests and gives each its identity.

// Package bulk sends many requests so that each takes effect once, even if the sender is killed and started again.
//
// The id of a request is a hash of the job's name and of the request itself, so a later run sends the same ids, and the server answers
// from its records. Some targets forget ids after a time. A journal on disk therefore says when each request was first sent and how it
// ended. A request whose id may be forgotten is not sent again: its outcome comes from the journal, or is reported as in doubt.
//
// Memory does not grow with the number of requests, because their list and the journal are on disk.
package bulk

import (
	"bufio"
	"context"
	"crypto/sha256"
	"encoding/gob"
	"encoding/hex"
	"encoding/json"
	"errors"
	"iter"
	"os"
	"path/filepath"
)

// A Request is one call of a job's method.
type Request struct {
	Place     string            // for messages, such as users.csv:7 or User/alice
	Key       string            // of the entity; empty for a function
	Arguments []json.RawMessage // in the order of the parameters
	Problem   string            // why the request cannot be sent; empty if it can
}

// An item is a request in the list of a job.
type item struct {
	Request
	Identity identity
}

// An identity is the same for a request in all runs of a job, and differs from that of all other requests.
type identity [18]byte

// identify returns the identity of a list of strings, numbers and JSON texts.
func identify(parts ...any) (identity, error) {
	text, err := json.Marshal(parts)
	sum := sha256.Sum256(text)
	return identity(sum[:]), err
}

// A Job is a list of requests for one method of one server, with the journal of earlier runs.
type Job struct {
	// Total is the number of requests in the list.
	Total int
	// Missing is the number of requests that earlier runs may have carried out, and that are not in the list. It is 0 if the last
	// run had the same list.
	Missing int
	// Omitted is the number of requests that were left out of the list, because those of earlier runs count towards the limit.
	Omitted int

	name    string
	method  *Method
	journal *journal
	list    *os.File
	digest  string // of the list
}

// Open opens the job with the given name, whose journal is in a folder below dir, and reads all requests. It sends nothing.
// Unless limit is 0, at most so many requests take effect in all runs together. The caller must close the job.
func Open(ctx context.Context, dir, name string, m *Method, limit int, requests iter.Seq2[Request, error]) (*Job, error) {
	id, err := identify(m.client.Endpoint(), name, m.Name)
	if err != nil {
		return nil, err
	}
	dir = filepath.Join(dir, hex.EncodeToString(id[:]))
	j := &Job{name: name, method: m}
	if j.journal, err = openJournal(dir); err != nil {
		return nil, err
	}
	if j.list, err = os.OpenFile(filepath.Join(dir, "requests"), os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600); err != nil {
		return nil, errors.Join(err, j.journal.close())
	}
	if err := j.read(ctx, limit, requests); err != nil {
		return nil, errors.Join(err, j.Close())
	}
	return j, nil
}

// Close closes the journal and removes the list.
func (j *Job) Close() error {
	return errors.Join(j.list.Close(), os.Remove(j.list.Name()), j.journal.close())
}

// read writes the list, and compares it with the journal.
func (j *Job) read(ctx context.Context, limit int, requests iter.Seq2[Request, error]) (err error) {
	if j.Missing, err = j.journal.countEffective(); err != nil {
		return err
	}
	room := limit - j.Missing
	to, digest := bufio.NewWriter(j.list), sha256.New()
	list := gob.NewEncoder(to)
	for r, err := range requests {
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		x := item{Request: r}
		if r.Problem == "" {
			if x.Identity, err = j.identify(r); err != nil {
				return err
			}
			e, err := j.journal.get(x.Identity)
			if err != nil {
				return err
			}
			if e.mayHaveEffect() {
				j.Missing--
			} else if room--; limit > 0 && room < 0 {
				j.Omitted++
				continue
			}
			digest.Write(x.Identity[:])
		}
		if err := list.Encode(x); err != nil {
			return err
		}
		j.Total++
	}
	if j.digest = hex.EncodeToString(digest.Sum(nil)); j.digest == j.journal.List {
		j.Missing = 0
	}
	return to.Flush()
}

// identify returns the identity of the next request. It does not depend on the place, so rows can be added, corrected and sorted between
// two runs. Equal requests are numbered.
func (j *Job) identify(r Request) (identity, error) {
	content, err := identify(j.name, j.method.Name, r.Key, append([]json.RawMessage{}, r.Arguments...))
	if err != nil {
		return content, err
	}
	n, err := j.journal.occurrence(content)
	if err != nil {
		return content, err
	}
	return identify(content[:], n)
}
