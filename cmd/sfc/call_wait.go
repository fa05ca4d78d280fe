// This file tells the user of the command call how to go on after a wait has ended.

package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/internal/project/calls"
)

// unanswered returns the error for a request of the command call that got no response.
func unanswered(c *cli.Context, client *calls.Client, err error) error {
	why := unreachable(client, err)
	if errors.Is(c.Err(), context.DeadlineExceeded) {
		why = fmt.Errorf("no response within %s", c.Duration("timeout"))
	} else if c.Err() != nil {
		why = errors.New("interrupted")
	}
	wait, ok := errors.AsType[*calls.WaitError](err)
	if !ok {
		return why
	}
	command := "sfc call"
	if client.Endpoint() != defaultEndpoint {
		command += " --endpoint " + shellWord(client.Endpoint())
	}
	return fmt.Errorf("%w; the process is not canceled: get its result with `%s attach %s`", why, command, shellWord(wait.ID))
}
