// This file tests the limit on the length of a row.

package bulk

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// An endless is a file that repeats a text for ever after its head.
type endless struct {
	t          *testing.T
	head, rest string
}

func (e endless) ReadAt(p []byte, offset int64) (int, error) {
	require.Less(e.t, offset, int64(2<<20), "the file is read far beyond the limit")
	for i := range p {
		if at := int(offset) + i; at < len(e.head) {
			p[i] = e.head[at]
		} else {
			p[i] = e.rest[at%len(e.rest)]
		}
	}
	return len(p), nil
}

func TestLongRowsAreRefusedAtOnce(t *testing.T) {
	m := newServer(t).method(t, "User.Add")
	const rows = "key,amount\na,1\n"
	for head, rest := range map[string]string{rows + `"b`: "c,3\n", rows + `"`: "\n", rows + "b": "b", rows + "b,": ",", rows + `b"`: "b", rows + `"b"b`: "b", "{}\n\n{": " "} {
		var errs []error
		for _, err := range (&File{Name: "f", Data: endless{t, head, rest}, MaxRow: 1}).Requests(m) {
			errs = append(errs, err)
		}
		require.Len(t, errs, 1, head)
		require.ErrorContains(t, errs[0], "f: line 3: the row is longer than 1 MiB", head)
	}
	for head, row := range map[string]string{"key,amount\n": "a,1", "": `{"key":"a","amount":1}`} {
		row += strings.Repeat(" ", 1<<20-len(row))
		require.Equal(t, "a[1]\na[1]", read(t, m, File{MaxRow: 1}, head+row+"\n"+row))
		require.Contains(t, read(t, m, File{MaxRow: 1}, head+row+" \n"), "longer than 1 MiB")
	}
}
