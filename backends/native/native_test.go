// This file tests the target's options.

package native

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends"
)

func TestOptions(t *testing.T) {
	for _, name := range []string{"brokers", "cache", "history", "horizon", "page-size", "queue", "servers", "snapshot-after"} {
		require.Contains(t, Backend{}.Options(), name)
		for _, value := range []string{"", "0", "-1", "-1h", "much", "99999999999999999999"} {
			_, err := Backend{}.Lower(nil, backends.Options{Target: map[string]string{name: value}})
			require.ErrorContains(t, err, "option "+name+" of target native: want ", value)
		}
	}
}
