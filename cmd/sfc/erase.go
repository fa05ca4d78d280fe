// This file implements the command erase.

package main

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/internal/http/api"
)

func eraseCommand() *cli.Command {
	return &cli.Command{
		Name: "erase", Usage: "erase the timers and recorded requests of a deleted entity", ArgsUsage: "TYPE/KEY",
		Description: "The entity must have been deleted with sfc.Delete. The ids of its requests stay used, so a repeated\n" +
			"request fails with Expired. Later backups have nothing of what was erased.\n" +
			"If the command is interrupted, run it again.",
		Flags: append(endpointFlags(),
			&cli.StringFlag{Name: "format", Usage: "output `format`: text or json", Value: "text", Action: oneOf("format", "text", "json")},
		),
		Action: erase,
	}
}

func erase(c *cli.Context) error {
	ty, key, _ := strings.Cut(c.Args().First(), "/")
	if c.NArg() != 1 || ty == "" || key == "" {
		return usage("erase wants one entity as TYPE/KEY, got %q", c.Args().Slice())
	}
	cl, err := client(c)
	if err != nil {
		return err
	}
	a, err := cl.Erase(c.Context, ty, key)
	asJSON := c.String("format") == "json"
	switch {
	case err != nil:
		return unreachable(cl, err)
	case a.Code != "":
		return refused(c, a, asJSON)
	case asJSON:
		return writeJSON(c.App.Writer, answerJSON(a))
	}
	var done api.Erasure
	if err := json.Unmarshal(a.Value, &done); err != nil {
		return fmt.Errorf("erase: the response cannot be read: %w", err)
	}
	text := fmt.Sprintf("records erased: %d\nprocesses dropped: %d\n", done.Requests, done.Processes)
	if len(done.Kept) > 0 {
		text += fmt.Sprintf("processes that may still have its data: %s (see `sfc ps` and `sfc ps drop`)\n", strings.Trim(fmt.Sprint(done.Kept), "[]"))
	}
	_, err = fmt.Fprint(c.App.Writer, text)
	return err
}
