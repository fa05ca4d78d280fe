// This file implements the command engines.

package main

import (
	"fmt"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/internal/base/near"
	"github.com/stateful-entities/sfc/internal/deploy/engines"
)

func enginesCommand() *cli.Command {
	return &cli.Command{
		Name: "engines", Usage: "download Apache Kafka and Flink for local runs", ArgsUsage: "fetch",
		Description: "Downloads the Java libraries of Kafka, Flink StateFun and Beam's Flink runner. They go to sfc/engines in your\n" +
			"user cache folder, or to the folder in SFC_ENGINES. The download needs Maven, and the engines need Java 25.",
		Action: func(c *cli.Context) error {
			switch name := c.Args().First(); {
			case c.NArg() == 0:
				return usage("engines wants a subcommand: run `sfc engines fetch`")
			case name != "fetch":
				return usage("engines has no subcommand %q%s (want fetch)", name, near.Hint(name, []string{"fetch"}))
			case c.NArg() > 1:
				return usage("engines fetch takes no argument, got %q", c.Args().Get(1))
			}
			return fetchEngines(c)
		},
	}
}

// fetchEngines downloads the libraries of all engines, and prints where they are.
func fetchEngines(c *cli.Context) error {
	for _, engine := range engines.Names {
		fetched, err := engines.Fetch(c.Context, engine, c.App.ErrWriter)
		if err != nil {
			return err
		}
		dir, err := engines.Libraries(engine)
		if err != nil {
			return err
		}
		state := "already up to date in"
		if fetched {
			state = "downloaded to"
		}
		if _, err := fmt.Fprintf(c.App.Writer, "%s: %s %s\n", engine, state, dir); err != nil {
			return err
		}
	}
	return nil
}
