// This file defines the names and the contents of objects.

// Package archive is the format of continuous backups. It reads an archive, and decides what may be deleted from it.
//
// Each engine, from its start to its stop, is a timeline. Its commits have consecutive positions, which continue those of the timeline
// that has written its data folder before. So the timelines form trees, and a timeline and a position identify one state:
//
//	a  1 ── 40 ── 70                a bad deployment from position 41 on
//	        └─ b  41 ── 90          restored to position 40
//	                    └─ c  91 ─  restarted
//
// The history of c is 1 to 40 of a, 41 to 90 of b, and its own commits. An engine only writes objects below the name of its timeline,
// each with one content for ever, so that two writers need no lock. These objects may have any commits of its history: if b is killed
// before it has uploaded 88 to 90, then c does.
package archive

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/golang/snappy"
)

// format begins each object. A block of Snappy follows, and then the CRC-32C of the object's name and that block.
const format = "sfc-archive/v1\n"

// A Kind is the kind of an object.
type Kind uint8

// The kinds of objects. The name of one that is written last sorts before those that it needs, so a listing that has it also has these.
const (
	Base    Kind = iota // the last part of a copy of the database after the commit First; a write batch
	Commits             // the records of the commits from First to Last
	Erasure             // the keyed hashes of the entities that the commit First has erased
	Gap                 // empty; the writer has not archived the commits from First to Last
	Part                // an earlier part of a base
	Start               // a [Header] as JSON

	// Objects of the remaining kinds store a [Finding]. Their content is the finding's text, and their
	// field Timeline holds the finding's ID. Releases up to 971087c0 ignore these objects.
	Raised   // a running server has raised the finding
	Refused  // a server has refused to start because of the finding
	Accepted // an operator has accepted the finding
)

var kindNames = []string{"base", "commits", "erasure", "gap", "part", "timeline", "raised", "refused", "accepted"}

// findingsFolder is the subfolder for the objects that store findings.
const findingsFolder = "findings"

func (k Kind) isFinding() bool { return k >= Raised }

// A Time is the time of a commit, in nanoseconds since 1970.
type Time int64

// Now returns the present time.
func Now() Time { return Time(time.Now().UnixNano()) }

// Add returns the time t+d.
func (t Time) Add(d time.Duration) Time { return t + Time(d) }

// Sub returns the duration t-u.
func (t Time) Sub(u Time) time.Duration { return time.Duration(t - u) }

func (t Time) String() string { return time.Unix(0, int64(t)).UTC().Format(time.RFC3339Nano) }

// An Object describes an object. Its name has all fields but Size, so a listing suffices to plan a restore.
type Object struct {
	Timeline    ID
	First, Last uint64 // positions
	From, To    Time   // the times of these two commits; for a gap, see [Object.isExplainedGap]
	Size        int64
	Offset      uint64 // see [Point]; of the commit Last
	Number      int32  // of the earlier parts of a base, or of the erasures that the same timeline has for these commits
	Kind        Kind

	// The following fields are set only in the catalog of a writer.
	isDamaged bool   // a finding says that the object is damaged
	merged    uint16 // number of further objects that this one stands for; see packed.go
}

// Unexplained returns the gap o, marked as one whose writer does not know the reason.
func (o Object) Unexplained() Object {
	o.From = max(1, o.To)
	return o
}

// isExplainedGap reports whether o is a gap whose writer knew the reason, such as a full spool.
func (o Object) isExplainedGap() bool { return o.Kind == Gap && o.From == 0 }

// Name returns the path of the object in its store.
func (o Object) Name() string {
	if o.Kind.isFinding() {
		return findingsFolder + "/" + kindNames[o.Kind] + "-" + o.Timeline.String()
	}
	name := o.Timeline.String() + "/" + kindNames[o.Kind]
	if o.Kind == Start {
		return name
	}
	return fmt.Sprintf("%s-%012d-%012d-%d-%d-%d-%d", name, o.First, o.Last, o.From, o.To, o.Offset, o.Number)
}

// parseName is the inverse of [Object.Name]. It returns false for the names of other files.
func parseName(name string) (Object, bool) {
	folder, file, _ := strings.Cut(name, "/")
	fields := strings.Split(file, "-")
	kind := slices.Index(kindNames, fields[0])
	if folder == findingsFolder && len(fields) == 2 {
		folder, fields = fields[1], fields[:1]
	}
	id, err := ParseID(folder)
	var n [6]uint64
	if err != nil || kind < 0 || len(fields) > 1+len(n) {
		return Object{}, false
	}
	for i, field := range fields[1:] {
		n[i], _ = strconv.ParseUint(field, 10, 63) // the comparison below finds errors
	}
	o := Object{Timeline: id, Kind: Kind(kind), First: n[0], Last: n[1], From: Time(n[2]), To: Time(n[3]), Offset: n[4], Number: int32(n[5])}
	return o, o.Name() == name && o.First <= o.Last
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func checksum(name string, block []byte) uint32 {
	return crc32.Update(crc32.Checksum([]byte(name), castagnoli), castagnoli, block)
}

// Write stores an object.
func Write(ctx context.Context, s Store, o Object, content []byte) error {
	size := snappy.MaxEncodedLen(len(content))
	if size < 0 {
		return fmt.Errorf("object %q would have %d bytes, which is too large", o.Name(), len(content))
	}
	data := make([]byte, len(format)+size+crc32.Size)
	block := snappy.Encode(data[copy(data, format):], content)
	data = binary.BigEndian.AppendUint32(data[:len(format)+len(block)], checksum(o.Name(), block))
	ctx, cancel := context.WithTimeout(ctx, timeout(int64(len(data))))
	defer cancel()
	if err := s.Put(ctx, o.Name(), data); err != nil {
		return fmt.Errorf("writing object %q: %w", o.Name(), err)
	}
	return nil
}

// timeout returns the time after which a transfer of size bytes is given up.
func timeout(size int64) time.Duration {
	const slowest = 32 << 10 // bytes a second
	return time.Duration(30+size/slowest) * time.Second
}

// A Fault is the error for an object that is missing or damaged. Other errors say nothing about the archive.
type Fault struct{ Name, State string }

func (f *Fault) Error() string { return fmt.Sprintf("object %q is %s", f.Name, f.State) }

// Is reports whether the object is missing, and target is [fs.ErrNotExist].
func (f *Fault) Is(target error) bool { return target == fs.ErrNotExist && f.State == "missing" }

func missing(o Object) error { return &Fault{o.Name(), "missing"} }
func damaged(o Object) error { return &Fault{o.Name(), "damaged"} }
func isFault(err error) bool { return errors.As(err, new(*Fault)) }

// read returns the content of an object.
func read(ctx context.Context, s Store, o Object) ([]byte, error) {
	data, err := get(ctx, s, o)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, missing(o)
	}
	if err != nil {
		return nil, fmt.Errorf("reading object %q: %w", o.Name(), err)
	}
	data, known := bytes.CutPrefix(data, []byte(format))
	if !known {
		return nil, &Fault{o.Name(), "damaged, or of a later release of sfc"}
	}
	end := len(data) - crc32.Size
	if end < 0 || binary.BigEndian.Uint32(data[end:]) != checksum(o.Name(), data[:end]) {
		return nil, damaged(o)
	}
	content, err := snappy.Decode(nil, data[:end])
	if err != nil {
		return nil, damaged(o)
	}
	return content, nil
}

// parallel is the number of objects that are deleted concurrently, and also the number of large
// objects that are read concurrently.
const parallel = 8

// ReadAhead is the number of small objects that are read concurrently. A server writes one object
// for each second in which it has had a request, so a restore spends most of its time waiting for
// the store.
const ReadAhead = 64

// isSmall reports whether an object may be read ahead beyond the first [parallel] ones.
func isSmall(o Object) bool { return o.Size <= 64<<10 }

// readEach calls f with the result of reading each object, in order, until f returns an error.
func readEach(ctx context.Context, s Store, objects []Object, f func(o Object, content []byte, err error) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type result struct {
		content []byte
		err     error
	}
	var ahead []chan result
	for i, o := range objects {
		for len(ahead) < min(ReadAhead, len(objects)-i) {
			next, done := objects[i+len(ahead)], make(chan result, 1)
			if len(ahead) >= parallel && !isSmall(next) {
				break
			}
			ahead = append(ahead, done)
			go func() {
				content, err := read(ctx, s, next)
				done <- result{content, err}
			}()
		}
		r := <-ahead[0]
		ahead = ahead[1:]
		if err := f(o, r.content, r.err); err != nil {
			return err
		}
	}
	return nil
}
