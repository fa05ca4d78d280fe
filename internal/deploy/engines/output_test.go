package engines

import (
	"log/slog"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRecordsOfWorkersKeepLevelAndAttributes(t *testing.T) {
	var log strings.Builder
	o := &output{file: filepath.Join(t.TempDir(), "log"), log: slog.New(slog.NewTextHandler(&log, nil))}
	const record = `level=ERROR+1 msg="a \"b\"\nc=d" job=j "a key"="" q='x'`
	_, err := o.Write([]byte("other\n12:00 WARN " + WorkerMark + record + "\n"))
	require.NoError(t, err)
	_, got, _ := strings.Cut(log.String(), " ")
	require.Equal(t, record+" worker=true\n", got)
}
