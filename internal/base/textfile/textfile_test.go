// This file tests the decoding of texts.

package textfile

import (
	"bufio"
	"bytes"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/base/textfile/saved"
)

func TestEveryFormGivesTheSameText(t *testing.T) {
	want := "# Zoë 😀 \uFFFD\n\n" + strings.Repeat("日本 😀 x\n", 200) + "end"
	for name, data := range saved.Forms(want + "\n") {
		text, err := Decode(data)
		require.NoError(t, err, name)
		require.Equal(t, want, strings.TrimSuffix(string(text), "\n"), name)

		slowly, err := io.ReadAll(iotest.OneByteReader(NewReader(iotest.OneByteReader(bytes.NewReader(data)))))
		require.NoError(t, err, name)
		require.Equal(t, string(text), strings.TrimPrefix(string(slowly), Mark), name)

		converted, err := UTF8(data)
		require.NoError(t, err, name)
		require.Equal(t, strings.Fields(want), strings.Fields(string(converted)), name)
	}
}

func TestDecode(t *testing.T) {
	for data, want := range map[string]string{
		"": "", "a": "a", Mark: "", "\xff\xfe": "",
		Mark + Mark + "a\n" + Mark + "b" + Mark: "a\nb" + Mark,
		"a\r\nb\rc\n\r\n\x1a":                   "a\nb\nc\n\n",
		"\xe9t\xe9\n\xef\xbb":                   "\xe9t\xe9\n\xef\xbb",
	} {
		text, err := Decode([]byte(data))
		require.NoError(t, err)
		require.Equal(t, want, string(text))
	}
}

func TestDecodeNamesTheCause(t *testing.T) {
	for data, want := range map[string]string{
		`{\rtf1\ansi secret}`:              "Rich Text Format",
		"one\ntwo\nt\x00":                  "line 3 has a NUL byte",
		"\xff\xfea\x00b":                   "UTF-16, but has the invalid character 62",
		"\xff\xfea\x00\x3d\xd8b\x00":       "UTF-16, but has the invalid character 3d d8 62 00",
		"\xff\xfe\x00\x00\x00\x00\x11\x00": "UTF-32, but has the invalid character 00 00 11 00",
	} {
		_, err := Decode([]byte(data))
		require.ErrorContains(t, err, want)
	}
}

func TestReaderDoesNotWaitBehindALine(t *testing.T) {
	for name, data := range saved.Forms("one\n") {
		if !strings.Contains(name, "no last") {
			line, err := bufio.NewReader(NewReader(io.MultiReader(bytes.NewReader(data), silent{t}))).ReadString('\n')
			require.NoError(t, err, name)
			require.Equal(t, "one\n", strings.TrimPrefix(line, Mark), name)
		}
	}
}

// A silent reader stands for a connection on which nothing more arrives.
type silent struct{ t *testing.T }

func (s silent) Read([]byte) (int, error) {
	s.t.Error("the reader waits for more")
	return 0, io.EOF
}
