// This file bounds the length of a row while it is read.

package bulk

import (
	"cmp"
	"fmt"
	"io"
)

// DefaultMaxRow is the default of [File.MaxRow].
const DefaultMaxRow = 8

// A rowReader reads the text of a file, and ends it as soon as a row is too long.
type rowReader struct {
	text        io.Reader
	mib         int64 // the limit
	start, read int64 // offsets of the current row, which the caller sets, and of the next byte
	exceeded    bool
}

func (f *File) rowReader() *rowReader {
	return &rowReader{text: f.text(), mib: int64(cmp.Or(f.MaxRow, DefaultMaxRow))}
}

// Read implements [io.Reader].
func (r *rowReader) Read(p []byte) (int, error) {
	left := r.start + r.mib<<20 + int64(len("\n")) - r.read
	if r.exceeded = left <= 0; r.exceeded {
		return 0, io.EOF // with any other error, package csv does not tell where the row began
	}
	n, err := r.text.Read(p[:min(int64(len(p)), left)])
	r.read += int64(n)
	return n, err
}

// tooLong returns the error for the row that begins in a line.
func (r *rowReader) tooLong(line int, advice string) error {
	return fmt.Errorf("line %d: the row is longer than %d MiB: %s, or raise --max-row", line, r.mib, advice)
}
