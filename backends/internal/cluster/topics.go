// This file lets the gateways of a cluster consume the program's topics.

package cluster

import (
	"context"

	"github.com/stateful-entities/sfc/backends/internal/consumer"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/internal/lane"
	"github.com/stateful-entities/sfc/internal/deploy/choice"
	"github.com/stateful-entities/sfc/internal/deploy/topics"
)

var _ lane.Source = (*Server)(nil)

// Consumer implements [lane.Source]. The consumer reads from the brokers that the engine uses.
func (s *Server) Consumer(gateway lane.Server) (lane.Consumer, error) {
	held := gateway.Held
	gateway.Held = func() string {
		if s.Config.Role == choice.Functions {
			return "this server only serves functions: ask one with --role=gateway"
		}
		if s.control != nil {
			// Refresh the state, or an idle gateway would not learn that another gateway has resumed the
			// processes. If the control topic cannot be read, the last known state applies. That is safe,
			// because the executor itself refuses the requests that must not run.
			ctx, cancel := context.WithTimeout(context.Background(), feed.Lease)
			defer cancel()
			_, _ = s.control.Get(ctx)
			if s.control.Last().Loading() {
				return "a backup is being restored"
			}
		}
		return held()
	}
	prefix := topics.PrefixOf(s.feed.Names.Feed)
	return consumer.New(consumer.Options{Server: gateway, Brokers: s.Config.Brokers, Connect: s.Config.Connect, Prefix: prefix}), nil
}
