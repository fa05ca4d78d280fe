// This file defines the format of a state file, from which a bounded run continues an earlier one.
//
// The first line is stateFileFormat. One gzip stream follows, whose checksum and length reveal a
// damaged or truncated file. The stream contains a [header] and then the parts, in any order. The
// header and each part are preceded by their length.

package transform

import (
	"bufio"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"iter"
	"strings"
	"time"
)

// The version in stateFileFormat must change whenever the encoding of a [header], a [part], an
// [item] or a [record] changes.
const (
	stateFileKind   = "sfc-states/"
	stateFileFormat = stateFileKind + "v1"
)

// A header identifies the program and the grouping to which the states in a file belong.
type header struct {
	Program  string // the program's ID
	Grouping string // the flag that selects the rule for groups
}

// A part is one element of a state file. It holds either some of the data of one group, or
// Versions.
type part struct {
	Group    string
	Sequence int64 // sequence number of the group's latest change
	Items    []item

	// Versions has the IR of the versions of the program that may have written the states, oldest
	// first. It is set in only one part of a file.
	Versions [][]byte
}

// An item is an entity, or the [record] of a request id.
type item struct {
	Type  string // empty for a request id
	Key   string // the entity's key, or the request id
	Value []byte // the value as a [table] stores it

	// These fields are those of the entity's last [Change].
	Sequence int64
	Time     time.Time
	ID       string
}

// writeStateFile writes a state file with the encoded parts that next yields.
func writeStateFile(w io.Writer, h header, next func(*[]byte) bool) error {
	buffer := bufio.NewWriter(w) // Flush returns the first error of any write
	fmt.Fprintln(buffer, stateFileFormat)
	packed, _ := gzip.NewWriterLevel(buffer, gzip.BestSpeed) // the level is valid
	encoded := encode(h)
	for more := true; more; more = next(&encoded) {
		framed := binary.BigEndian.AppendUint64(nil, uint64(len(encoded)))
		if _, err := packed.Write(append(framed, encoded...)); err != nil {
			return err
		}
	}
	if err := packed.Close(); err != nil {
		return err
	}
	return buffer.Flush()
}

// readStateFile returns the header and the parts of a state file. The parts can only be trusted if
// the loop over them ends without an error.
func readStateFile(r io.Reader) (h header, parts iter.Seq2[part, error], err error) {
	buffer := bufio.NewReader(r)
	if err := readFormat(buffer); err != nil {
		return h, nil, err
	}
	packed, err := gzip.NewReader(buffer)
	if err != nil {
		return h, nil, damaged(err)
	}
	packed.Multistream(false)
	if err := readValue(packed, &h); err != nil {
		return h, nil, damaged(err)
	}
	parts = func(yield func(part, error) bool) {
		for {
			var p part
			err := readValue(packed, &p)
			if err == io.EOF {
				break
			}
			if err != nil {
				yield(p, damaged(err))
				return
			}
			if !yield(p, nil) {
				return
			}
		}
		_, err := buffer.ReadByte()
		if err == nil {
			err = errors.New("data follows its end: name the file of one run, since files cannot be joined")
		}
		if err != io.EOF {
			yield(part{}, err)
		}
	}
	return h, parts, nil
}

// readFormat reads the first line of a state file, and checks that it is stateFileFormat.
func readFormat(r *bufio.Reader) error {
	line, err := r.ReadSlice('\n')
	if err != nil && err != io.EOF && err != bufio.ErrBufferFull {
		return err
	}
	switch format := strings.TrimSpace(string(line)); {
	case len(line) == 0:
		return errors.New("it is empty: name the state file of a run that has succeeded")
	case format == stateFileFormat:
		return nil
	case strings.HasPrefix(stateFileFormat, format):
		return damaged(io.ErrUnexpectedEOF)
	case strings.HasPrefix(format, stateFileKind):
		return fmt.Errorf("it has the format %.40q, and this release reads %q: run the release that wrote it",
			format, stateFileFormat)
	}
	return fmt.Errorf("it begins with %.20q, and is no state file: "+
		"name the states.bin of the command batch, or the file of the option StatesTo", line)
}

// readValue reads a length, and then decodes that many bytes into *p, which must be the zero value.
// It returns io.EOF only if r ends before the length.
func readValue(r io.Reader, p any) error {
	var length int64
	if err := binary.Read(r, binary.BigEndian, &length); err != nil {
		return err
	}
	// The buffer grows only as data arrives, so a damaged length cannot cause a huge allocation.
	encoded, err := io.ReadAll(io.LimitReader(r, length))
	if err != nil {
		return err
	}
	return decode(encoded, p)
}

func damaged(cause error) error {
	return fmt.Errorf("it is truncated or damaged (%w): copy it again, or repeat the run that wrote it", cause)
}
