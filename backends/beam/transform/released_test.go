// This file goes on with the state that a release has written for the example's wallets.

package transform

import (
	"encoding/json"
	"errors"
	"os"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/examples/pipeline/walletsbeam/wallets"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

// TestStateOfARelease reads samples that this test has written in a checkout of the release. Do not write them anew.
func TestStateOfARelease(t *testing.T) {
	onRunners(t, func(t *testing.T, f *stream, c *cells) {
		f.Job.Program, f.Job.Groups.Separator = Register(wallets.Program(), runner.Limits{Steps: 1e6}, nil).name, "/"
		require.NoError(t, f.Setup())
		var last Change
		send := func(id, method, key string, arguments ...any) (response Response) {
			r := NewRequest(method, key, arguments...)
			r.ID, r.Time = id, time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
			f.StartBundle(nil, nil)
			require.NoError(t, f.ProcessElement(t.Context(), 0, c, c, "chess", r, func(r Response) { response = r }, func(c Change) { last = c }))
			return response
		}
		pay := func(id string, amount int) Response { return send(id, "Wallet.Pay", "chess/ann", "chess/ben", amount) }
		file := "testdata/wallets-a210fe60-" + path.Base(t.Name()) + ".json"
		text, err := os.ReadFile(file)
		if errors.Is(err, os.ErrNotExist) && sample.Update() {
			send("", "NewWallet", "", "chess/ann", 100)
			send("", "NewWallet", "", "chess/ben", 5)
			pay("paid", 30)
			send("", "Wallet.Annotate", "chess/ben", strings.Repeat("a", maxRecent)) // moves the values out of the head
			pay("refused", 80)
			text, _ = json.Marshal(c)
			err, logs = os.WriteFile(file, text, 0o644), cache{}
		}
		require.NoError(t, errors.Join(err, json.Unmarshal(text, c)))

		require.Equal(t, "90", string(send("", "Wallet.Deposit", "chess/ann", 20).Result))
		require.JSONEq(t, `{"Owner":"chess/ann","Balance":90,"Paid":"2026-01-01T00:00:00Z","Note":""}`, string(last.State))
		require.EqualValues(t, 5, last.Sequence)
		paid, refused := pay("paid", 30), pay("refused", 80)
		require.True(t, paid.Repeated && refused.Repeated)
		require.Nil(t, paid.Error)
		require.Equal(t, "insufficient funds", refused.Error.Message)
		require.Equal(t, "36", string(send("", "Wallet.Deposit", "chess/ben", 1).Result))
	})
}
