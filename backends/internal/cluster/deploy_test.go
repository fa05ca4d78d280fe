// This file tests what a server records before it runs.

package cluster

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/internal/deploy/choice"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/runner"
)

func TestOnlyGatewaysAnnounceTheirSettings(t *testing.T) {
	c := &Config{target: choice.StateFun, Choice: choice.Choice{Engine: option.Remote, Role: choice.Functions}}
	s := &Server{Config: c, Program: &runner.Program{Environment: map[string]bool{"LIMIT": true, "KEY": true, "ZONE": false}}}
	defer func() { require.NoError(t, s.Close()) }()
	var err error
	c.Brokers, err = s.StartBroker()
	require.NoError(t, err)
	require.NoError(t, s.connect(Target{}))
	control, err := s.OpenFeed(FeedOptions{Names: feed.NamesOf("shop"), Client: s.Client})
	require.NoError(t, err)

	require.NoError(t, s.announceEnvironment())
	require.Empty(t, control.Last().Environment)
	c.Role = choice.Gateway
	require.NoError(t, s.announceEnvironment())
	require.Equal(t, "KEY LIMIT", control.Last().Environment)
}
