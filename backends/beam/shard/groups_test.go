// This file tests shards that keep groups of entities together.

package shard

import (
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/beam/internal/group"
	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/internal/rollback"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/kafka/broker"
)

var bySlash = group.Rule{Separator: "/"}

// TestGroupsShareAShard has a gateway that does not know the groups, so the shards forward most requests.
func TestGroupsShareAShard(t *testing.T) {
	const shards, accounts = 4, 8
	h := newHarness(t, shards, func(o *Options) { o.Groups = bySlash })
	for i := range accounts {
		key := fmt.Sprint("acme/", i)
		require.Nil(t, h.ask("acme/open"+key, "NewAccount", "", fmt.Sprintf(`[%q, 10]`, key)).Err)
		for range 2 {
			require.Nil(t, h.ask("acme/deposit"+key, "Account.Deposit", key, "[1]").Err)
		}
		require.Equal(t, "11", string(h.ask("read"+key, "Account.Balance", key, "").Result))
	}
	h.close()
	for number := range shards {
		s, err := Open(h.options, number)
		require.NoError(t, err)
		for i := range accounts {
			require.Equal(t, number == kafka.PartitionOf("acme", shards), cellsOf(t, s)[fmt.Sprint("Account/acme/", i)].Value != nil)
		}
		require.NoError(t, s.Close())
	}
}

func TestExistingShardsKeepTheirGroups(t *testing.T) {
	for _, first := range []group.Rule{{}, bySlash} {
		b, err := broker.Start(nil)
		require.NoError(t, err)
		t.Cleanup(b.Close)
		c, err := kafka.Connect(b.Addresses(), kafka.Security{})
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, c.Close()) })
		names := NamesOf("groups")
		require.NoError(t, names.Create(c, 2))
		for _, wanted := range []group.Rule{first, {}, {All: true}} {
			g, err := SubmitGrouped(c, names, 2, wanted, gatewaytest.Text(), rollback.Check{})
			require.NoError(t, err)
			stored, err := Groups(c, names)
			require.NoError(t, err)
			require.Equal(t, []group.Rule{first, first}, []group.Rule{g.Groups, stored})
		}
	}
}

func TestStoredSubmissionWithGroups(t *testing.T) {
	value, err := os.ReadFile("testdata/generation-groups-v1")
	require.NoError(t, err)
	s, err := decodeSubmission(value)
	require.NoError(t, err)
	require.Equal(t, &submission{Shards: 2, Types: []string{"Account"}, By: "a", Groups: bySlash}, s)
	again, err := s.encode()
	require.NoError(t, err)
	require.Equal(t, value, again)
}
