// This file implements the command cluster.

package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/internal/base/near"
	"github.com/stateful-entities/sfc/internal/http/api"
)

var operations = []string{"status", "upgrade", "rescale", "savepoint", "restore", "mirror"}

func clusterCommand() *cli.Command {
	return &cli.Command{
		Name: "cluster", Usage: "show the state of a cluster; upgrade, rescale or restore its Flink job, or rebuild its mirror",
		ArgsUsage: "status | upgrade | rescale N | savepoint [FOLDER] | restore LOCATION | mirror [FOLDER]",
		Description: "On a replicated native server, status shows its role and the leader. Otherwise\n" +
			"the endpoint is a statefun or beam server with --flink or --engine=spawn. upgrade makes the job run that server's version.\n" +
			"rescale restarts the job with the parallelism N. savepoint prints a LOCATION for restore; both are for statefun only.\n" +
			"A command that restarts the job ends when the new job answers requests.\n" +
			"mirror builds the mirror for queries and backups, on any engine, if there is none or it has a gap. On statefun,\n" +
			"it reads the keys from a new savepoint in FOLDER if that is given.",
		Flags: append(endpointFlags(),
			&cli.IntFlag{Name: "parallelism", Usage: "for restore: `number` of tasks of the new job", DefaultText: "unchanged"},
			&cli.BoolFlag{Name: "empty", Usage: "for restore, instead of a LOCATION: start without entities, and replay the requests in Kafka"},
		),
		Action: func(c *cli.Context) error {
			o, err := operationOf(c)
			if err != nil {
				return err
			}
			cl, err := client(c)
			if err != nil {
				return err
			}
			begin := time.Now()
			result, err := cl.Operate(c.Context, o, func(step string) {
				if o.Name == "status" { // its one step describes the job
					fmt.Fprintln(c.App.Writer, step)
					return
				}
				fmt.Fprintf(c.App.ErrWriter, "sfc: %3.0fs %s\n", time.Since(begin).Seconds(), step)
			})
			if err != nil && strings.HasPrefix(err.Error(), "Post ") { // other errors may quote those of the server's own connections
				return unreachable(cl, err)
			}
			if err == nil {
				_, err = fmt.Fprintln(c.App.Writer, result)
			}
			return err
		},
	}
}

// operationOf returns the operation that the command line asks for.
func operationOf(c *cli.Context) (api.Operation, error) {
	o, rest := api.Operation{Name: c.Args().First(), Parallelism: c.Int("parallelism"), Empty: c.Bool("empty")}, c.Args().Tail()
	switch {
	case o.Name == "":
		return o, usage("cluster wants an operation: %s", strings.Join(operations, ", "))
	case !slices.Contains(operations, o.Name):
		return o, usage("cluster has no operation %q%s (want %s)", o.Name, near.Hint(o.Name, operations), strings.Join(operations, ", "))
	case o.Name != "restore" && (c.IsSet("parallelism") || o.Empty):
		return o, usage("--parallelism and --empty go with cluster restore")
	case c.IsSet("parallelism") && o.Parallelism < 1:
		return o, usage("--parallelism: want at least 1, got %d", o.Parallelism)
	case len(rest) > 1 || len(rest) > 0 && (o.Name == "status" || o.Name == "upgrade"):
		return o, usage("cluster %s: unexpected argument %q", o.Name, rest[len(rest)-1])
	}
	argument := strings.Join(rest, "")
	if o.Name == "rescale" {
		if o.Parallelism, _ = strconv.Atoi(argument); o.Parallelism < 1 {
			return o, usage("cluster rescale wants the number of tasks, 1 or more, got %q", argument)
		}
		return o, nil
	}
	if o.Location = argument; o.Name == "restore" && (argument == "") != o.Empty {
		return o, usage("cluster restore wants either the location of a savepoint or checkpoint, or --empty")
	}
	return o, nil
}
