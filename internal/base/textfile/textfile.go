// This file reads whole files.

// Package textfile reads text as editors and shells on Windows, macOS and Linux save it: in UTF-8, UTF-16 or UTF-32, with or
// without a byte order mark, and with LF, CRLF or CR at the ends of lines. The result is UTF-8 with LF, without a mark.
//
// Bytes that are not valid UTF-8, such as those of Windows-1252, are passed on. Their encoding cannot be known, and they do no harm in a
// comment, so the caller decides.
package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
)

// Mark is the byte order mark in UTF-8.
const Mark = "\uFEFF"

// Read returns the text of a file, as [Decode] does. Errors name the file.
func Read(name string) ([]byte, error) {
	data, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	text, err := Decode(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return text, nil
}

// Decode returns the text in data. It also removes the marks at the beginnings of later lines, which remain when files are
// concatenated, and the Ctrl-Z that the command copy of Windows appends. It returns an error if data is not plain text.
func Decode(data []byte) ([]byte, error) {
	text, err := io.ReadAll(NewReader(bytes.NewReader(data)))
	if err != nil {
		return nil, err
	}
	if bytes.HasPrefix(text, []byte(`{\rtf`)) {
		return nil, errors.New("the text is in Rich Text Format: save it as plain text")
	}
	if before, _, found := bytes.Cut(text, []byte{0}); found {
		return nil, fmt.Errorf("line %d has a NUL byte, so this is not text, or it mixes UTF-8 and UTF-16: save it as UTF-8", 1+bytes.Count(before, []byte("\n")))
	}
	plain := text[:0]
	for line := range bytes.Lines(bytes.TrimSuffix(text, []byte("\x1a"))) {
		plain = append(plain, bytes.TrimLeft(line, Mark)...)
	}
	return plain, nil
}

// UTF8 returns data in UTF-8, without a byte order mark. It is for formats such as JSON, in which the ends of lines do not matter. It
// neither copies nor scans data that is in UTF-8 already.
func UTF8(data []byte) (text []byte, err error) {
	if e := encodingOf(data); e.width > 1 {
		if data, err = io.ReadAll(&wideReader{from: newBuffer(bytes.NewReader(data)), encoding: e}); err != nil {
			return nil, err
		}
	}
	return bytes.TrimLeft(data, Mark), nil
}
