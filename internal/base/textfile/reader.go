// This file decodes text while it arrives.

package textfile

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"unicode/utf16"
	"unicode/utf8"
)

// ErrDamaged is wrapped by the error for a text that is not valid in the encoding with which it begins.
var ErrDamaged = errors.New("the text is damaged")

// NewReader returns a reader of the text in r, in UTF-8 and with LF at the ends of lines. A byte order mark becomes [Mark], which
// the caller removes from the beginning of each line. The reader passes a line on without waiting for more, so r may be a connection.
func NewReader(r io.Reader) io.Reader { return &reader{raw: newBuffer(r)} }

// newBuffer returns a buffer for r. It is small because long reads bypass it.
func newBuffer(r io.Reader) *bufio.Reader { return bufio.NewReaderSize(r, 512) }

type reader struct {
	raw     *bufio.Reader
	text    io.Reader // raw in UTF-8; nil until the encoding is known
	afterCR bool      // whether the last byte was a CR, so that an LF belongs to it
}

func (r *reader) Read(p []byte) (n int, err error) {
	if r.text == nil {
		start, err := r.raw.Peek(2)
		if err == nil && encodingOf(start).width > 1 {
			start, err = r.raw.Peek(4)
		}
		if err != nil && err != io.EOF {
			return 0, err
		}
		r.text = r.raw
		if e := encodingOf(start); e.width > 1 {
			r.text = &wideReader{from: r.raw, encoding: e}
		}
	}
	n, err = r.text.Read(p)
	if !r.afterCR && bytes.IndexByte(p[:n], '\r') < 0 {
		return n, err
	}
	out := p[:0]
	for _, b := range p[:n] {
		if b == '\r' {
			out = append(out, '\n')
		} else if b != '\n' || !r.afterCR {
			out = append(out, b)
		}
		r.afterCR = b == '\r'
	}
	return len(out), err
}

// An encoding is UTF-8, UTF-16 or UTF-32.
type encoding struct {
	width int // of a code unit, in bytes
	order binary.ByteOrder
}

// encodingOf returns the encoding of a text that begins with start. Without a byte order mark it relies on the zero bytes of a first
// character in ASCII, as RFC 4627 does for JSON.
func encodingOf(start []byte) encoding {
	for _, width := range []int{4, 2} {
		for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
			if e := (encoding{width, order}); len(start) >= width {
				if c := e.unit(start); c == '\uFEFF' || 0 <= c && c < utf8.RuneSelf {
					return e
				}
			}
		}
	}
	return encoding{width: 1}
}

// unit returns the first code unit in b.
func (e encoding) unit(b []byte) rune {
	if e.width == 2 {
		return rune(e.order.Uint16(b))
	}
	return rune(e.order.Uint32(b))
}

// A wideReader converts UTF-16 or UTF-32 to UTF-8. Unlike the decoders of golang.org/x/text, it returns an error for a damaged
// character instead of replacing it.
type wideReader struct {
	encoding
	from *bufio.Reader
	text bytes.Buffer // converted, and not yet read
	err  error        // what follows text
}

func (r *wideReader) Read(p []byte) (int, error) {
	for r.err == nil && (r.text.Len() == 0 || r.from.Buffered() >= utf8.UTFMax) { // it only waits if it has nothing to return
		var c rune
		if c, r.err = r.character(); r.err == nil {
			r.text.WriteRune(c)
		}
	}
	if r.text.Len() == 0 {
		return 0, r.err
	}
	return r.text.Read(p)
}

// character consumes one character.
func (r *wideReader) character() (rune, error) {
	size := r.width
	b, err := r.from.Peek(size)
	if err == nil && size == 2 && utf16.IsSurrogate(r.unit(b)) {
		size = 4
		b, err = r.from.Peek(size)
	}
	if err != nil && (err != io.EOF || len(b) == 0) {
		return 0, err
	}
	if err == nil {
		c := r.unit(b)
		if size > r.width {
			if pair := utf16.DecodeRune(c, r.unit(b[2:])); pair != utf8.RuneError {
				c = pair
			}
		}
		if utf8.ValidRune(c) {
			_, err = r.from.Discard(size)
			return c, err
		}
	}
	return 0, fmt.Errorf("%w: it begins as UTF-%d, but has the invalid character % x: save it as UTF-8", ErrDamaged, 8*r.width, b)
}
