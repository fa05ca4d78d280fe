// This file tests that nobody waits for the reader of a log.

package gateway

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLogsDoNotBlock(t *testing.T) {
	reader, writer := io.Pipe()
	l := newLogWriter(writer)
	line := strings.Repeat("x", 1000) + "\n"
	const lines = 5000 // nobody reads them yet
	first := make([]byte, 1)
	for i := range lines {
		n, err := fmt.Fprintf(l, "%d %s", i, line)
		require.NoError(t, err)
		require.Greater(t, n, len(line))
		if i == 0 { // From now on the writer is blocked in the first line, so all lost lines are at the end.
			_, err = reader.Read(first)
			require.NoError(t, err)
		}
	}
	read := make(chan string)
	go func() {
		text, err := io.ReadAll(reader)
		require.NoError(t, err)
		read <- string(first) + string(text)
	}()
	require.NoError(t, l.Close())
	<-l.ended
	require.NoError(t, writer.Close())
	kept := strings.SplitAfter(<-read, "\n")
	last := kept[len(kept)-2]
	kept = kept[:len(kept)-2]
	for i, text := range kept {
		require.Equal(t, fmt.Sprint(i, " ", line), text)
	}
	require.Greater(t, len(kept), maxPending/2/len(line))
	require.Contains(t, last, fmt.Sprintf("lines of this log were lost, because nobody read it\" lines=%d", lines-len(kept)))
}

func TestFlushWritesTheLog(t *testing.T) {
	var got, want strings.Builder
	l := newLogWriter(&got)
	for i := range 100 {
		fmt.Fprintln(io.MultiWriter(l, &want), i)
		l.Flush()
		require.Equal(t, want.String(), got.String())
	}
	require.NoError(t, l.Close())
}

// TestStalledLog checks that a program stops although nobody reads its log.
func TestStalledLog(t *testing.T) {
	_, writer := io.Pipe()
	l := newLogWriter(writer)
	fmt.Fprintln(l, "hello")
	require.NoError(t, l.Close())
}
