// This file tests what a server records before it runs.

package cluster

import (
	"log/slog"
	"strings"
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

// A gateway must warn too, because users start one to check a version before they deploy it.
func TestAServerWarnsOfABuildThatDoesNotFollow(t *testing.T) {
	c := &Config{target: choice.StateFun, Choice: choice.Choice{Engine: option.Remote}}
	s := &Server{Config: c, Program: &runner.Program{}}
	defer func() { require.NoError(t, s.Close()) }()
	var err error
	c.Brokers, err = s.StartBroker()
	require.NoError(t, err)
	require.NoError(t, s.connect(Target{}))
	control, err := s.OpenFeed(FeedOptions{Names: feed.NamesOf("shop"), Client: s.Client})
	require.NoError(t, err)
	s.feed.Feed = true
	require.NoError(t, s.feed.create())
	require.NoError(t, control.SetProgram(t.Context(), feed.Program{Number: 1, Hash: "a", Version: 3}, []byte("{}")))

	for _, c.Role = range []string{choice.Gateway, choice.Functions} {
		versions, warnings := []int{1, 3, 4}, []bool{true, false, false}
		if c.Role == choice.Functions { // A function server records each version that it starts with.
			versions, warnings = []int{3, 1, 1, 2, 1}, []bool{false, true, false, false, true}
		}
		for i, version := range versions {
			var log strings.Builder
			o := MirrorOptions{Program: &runner.Program{Hash: "a", Version: version}, IR: []byte("{}")}
			o.Log = slog.New(slog.NewTextHandler(&log, nil))
			require.NoError(t, s.announce(t.Context(), o, false))
			require.Equal(t, warnings[i], strings.Contains(log.String(), "--previous"), "%s, start %d", c.Role, i)
		}
	}
}
