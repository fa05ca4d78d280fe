// This file tests the memory limits of task managers.

package engines

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestWorkersHaveTheLimitsOfTheStartScript(t *testing.T) {
	sample.With(t, sample.Engines)
	const direct = "taskmanager.memory.task.off-heap.size"
	require.Equal(t, FlinkDefaults()[direct], smallWorker[direct])
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "flink-conf.yaml"), []byte(FlinkConf(smallWorker)), 0o600))
	for _, engine := range []string{"statefun", "beam"} {
		libraries, err := Libraries(engine)
		require.NoError(t, err)
		out, err := Java("64m", libraries, "org.apache.flink.runtime.util.bash.BashJavaUtils", "GET_TM_RESOURCE_PARAMS", "--configDir", dir).CombinedOutput()
		require.NoError(t, err, "%s", out)
		for _, limit := range append([]string{"-Xmx" + workerHeap}, workerLimits...) {
			name := strings.TrimRight(limit, "0123456789m")
			size, err := strconv.Atoi(limit[len(name) : len(limit)-1])
			require.NoError(t, err)
			require.Contains(t, string(out), name+strconv.Itoa(size<<20))
		}
	}
}
