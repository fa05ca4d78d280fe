// This file checks the write-ahead logs before the database is opened. It detects missing and truncated logs, and
// damage that Pebble would take for a torn end.

package database

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"math/bits"
	"os"
	"strconv"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// A log is a sequence of records. A record consists of chunks in blocks of 32 KiB. A crash during a write leaves an
// invalid chunk at the end of the log (a torn write), which is harmless: the record was never acknowledged. A flipped
// bit in an older record looks the same, but the records from there on were acknowledged and must not be dropped.
//
// [DB.Commit] syncs each record before it writes the next one. So if a valid record begins after an invalid chunk, the
// invalid chunk had been on disk and was damaged later:
//
//	record 1 | invalid | record 3    damage: refuse the folder
//	record 1 | record 2 | invalid    torn write: drop the end
//
// No record follows the last one, so [DB.writeSyncMarker] writes an empty one when there is no more work.
//
// Pebble has a weaker check: it compares the synced length that chunks contain, but not for all blocks, and otherwise
// silently drops the rest of the log. (github.com/cockroachdb/pebble/v2 2.1.7: record.Reader, LogWriter.flushLoop;
// record.go describes the format.)
const (
	logBlock  = 32 << 10
	logHeader = 19 // of the longest header: checksum (4 bytes), length (2), kind (1), log number (4), synced length (8)
)

// Kinds of chunks. Each constant except kindEnd is the first of four consecutive kinds: a chunk with a whole record, and
// chunks with the first, a middle and the last part of a record.
const (
	kindPlain    = 1 // header: checksum, length, kind
	kindNumbered = 5 // and the log's number
	kindSynced   = 9 // and the length up to which the log was synced
	kindEnd      = 13
)

// checkLogs returns an error if a log in the folder is damaged, truncated or missing.
func checkLogs(fs vfs.FS, dir string) error {
	names, err := fs.List(dir)
	if err != nil {
		return err
	}
	synced, err := guardedLogs(fs, dir)
	if err != nil {
		return err
	}
	for _, name := range names {
		digits, isLog := strings.CutSuffix(name, logSuffix)
		number, err := strconv.ParseUint(digits, 10, 64)
		if !isLog || err != nil {
			continue
		}
		path := fs.PathJoin(dir, name)
		if err := checkLog(fs, path, uint32(number), synced[name]); err != nil {
			return fmt.Errorf("file %q is damaged (%w): restore the data folder from a backup", path, err)
		}
		delete(synced, name)
	}
	for name := range synced {
		return damagedList(fs.PathJoin(dir, name), os.ErrNotExist)
	}
	return nil
}

// checkLog returns an error if a log is damaged, or if fewer than synced bytes of it are valid. Up to logHeader bytes at
// the end may be invalid, because Pebble ends a log with a chunk header that has the number of another log.
func checkLog(fs vfs.FS, path string, number uint32, synced int64) error {
	f, err := fs.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // it is only read
	invalid := int64(-1)             // offset of the first invalid chunk
	size := int64(0)
	block := make([]byte, logBlock)
	for at := int64(0); ; at += logBlock {
		n, err := io.ReadFull(f, block)
		if err == io.EOF {
			if invalid < 0 {
				invalid = size
			}
			if invalid < synced-logHeader {
				return fmt.Errorf("it cannot be read from byte %d on, and was on disk up to byte %d at least", invalid, synced)
			}
			return nil
		}
		if err != nil && err != io.ErrUnexpectedEOF {
			return err
		}
		size = at + int64(n)
		b, from := block[:n], 0
		if invalid < 0 {
			if from = validTo(b, number); from < n {
				invalid = at + int64(from)
			}
		}
		if invalid < 0 {
			continue
		}
		if next := lastBegin(b[from:], number); next >= 0 {
			return fmt.Errorf("it cannot be read from byte %d on, and was on disk up to byte %d at least", invalid, at+int64(from+next))
		}
	}
}

// validTo returns the offset of the first invalid chunk of a block, or the block's length if there is none.
func validTo(b []byte, number uint32) int {
	at := 0
	for {
		if rest := b[at:]; len(rest) < logHeader && len(bytes.Trim(rest, "\x00")) == 0 { // zeros fill a rest that is too short for a chunk
			return len(b)
		}
		n := chunk(b[at:], number)
		if n == 0 {
			return at
		}
		at += n
	}
}

// chunk returns the length of the chunk at the beginning of b, or 0 if there is no valid one.
func chunk(b []byte, number uint32) int {
	if len(b) < 7 {
		return 0
	}
	header := 7
	switch kind := b[6]; {
	case kind >= kindSynced && kind < kindEnd:
		header = logHeader
	case kind >= kindNumbered && kind < kindSynced:
		header = 11
	case kind < kindPlain || kind >= kindEnd:
		return 0
	}
	n := header + int(binary.LittleEndian.Uint16(b[4:]))
	if n > len(b) || header > 7 && binary.LittleEndian.Uint32(b[7:]) != number {
		return 0
	}
	if binary.LittleEndian.Uint32(b) != masked(crc32.Checksum(b[6:n], castagnoli)) {
		return 0
	}
	return n
}

// masked returns a checksum in the form that logs contain.
func masked(sum uint32) uint32 { return bits.RotateLeft32(sum, 17) + 0xa282ead8 }

// lastBegin returns the offset of the last valid chunk in b that begins a record, or -1 if there is none. It tries
// each offset, because the length of an invalid chunk cannot be trusted.
func lastBegin(b []byte, number uint32) int {
	for at := len(b) - logHeader; at >= 0; at-- {
		whole, first := b[at+6] == kindSynced, b[at+6] == kindSynced+1
		if (whole || first) && chunk(b[at:], number) > 0 {
			return at
		}
	}
	return -1
}
