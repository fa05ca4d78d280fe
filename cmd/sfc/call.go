// This file implements the command call.

package main

import (
	"context"
	"fmt"
	"io"
	"os"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/project/calls"
)

func callCommand() *cli.Command {
	return &cli.Command{
		Name: "call", Usage: "send a request, or a script of requests, to a server",
		ArgsUsage: "[start] Type/key Method [argument…] | [start] Function [argument…] | get Type/key | attach ID | cancel ID",
		Description: "An argument is JSON, or a bare word that is converted to the type of the parameter.\n" +
			"A call of a function with //sfc:process waits for its result. With start, it prints the request id instead.\n" +
			"attach waits for the result of that request, and cancel ends the context of its process.\n" +
			"With -f, each line of the file is a request with an optional expected response:\n\n" +
			"    User/alice BuyItem 2 pen   => true\n" +
			"    User/alice Deposit -5      => error Application \"negative\"",
		Flags: append(endpointFlags(),
			&cli.StringFlag{Name: "file", Aliases: []string{"f"}, Usage: "`script` of requests, or - for stdin"},
			&cli.StringFlag{Name: "id", Usage: "request `id`; a repeated id takes effect once"},
			&cli.DurationFlag{Name: "timeout", Usage: "stop waiting after this `duration`; a process goes on", DefaultText: "none"},
			formatFlag(),
		),
		Action: func(c *cli.Context) error {
			cl, err := client(c)
			if err != nil {
				return err
			}
			if d := c.Duration("timeout"); d < 0 {
				return usage("--timeout: want a duration such as 30s, got %s", d)
			} else if d > 0 {
				var cancel context.CancelFunc
				c.Context, cancel = context.WithTimeout(c.Context, d)
				defer cancel()
			}
			if c.IsSet("file") {
				return callScript(c, cl)
			}
			return callOne(c, cl)
		},
	}
}

// callOne sends the request on the command line.
func callOne(c *cli.Context, client *calls.Client) error {
	r, err := calls.NewRequest(each(c.Args().Slice(), calls.NewWord))
	if err == nil {
		err = r.SetID(c.String("id"))
	}
	if err != nil {
		return usage("call: %v", err)
	}
	a, err := client.Do(c.Context, r)
	if err != nil {
		return unanswered(c, client, err)
	}
	asJSON := c.String("format") == "json"
	switch {
	case a.Code != "":
		return refused(c, a, asJSON)
	case asJSON:
		return writeJSON(c.App.Writer, answerJSON(a))
	}
	fmt.Fprintln(c.App.Writer, printed(r, a))
	return nil
}

// printed returns what the command prints for a request that has succeeded.
func printed(r *calls.Request, a api.Answer) string {
	if r.Verb == calls.Start {
		return a.ID
	}
	return string(a.Value)
}

// callScript sends the requests of a script and reports unexpected responses.
func callScript(c *cli.Context, client *calls.Client) error {
	if c.NArg() > 0 {
		return usage("call takes a request or -f, not both")
	}
	name := c.String("file")
	script, err := readScript(name, c.App.Reader)
	if err != nil {
		return err
	}
	asJSON := c.String("format") == "json"
	failures, err := calls.Run(c.Context, script, client.Do, func(r *calls.Request, a api.Answer) {
		if r.Want == nil && a.Code == "" && !asJSON {
			fmt.Fprintln(c.App.Writer, printed(r, a))
		}
	})
	if err != nil {
		return unanswered(c, client, err)
	}
	return reportScript(c, name, len(script), failures, asJSON)
}

func readScript(name string, stdin io.Reader) ([]*calls.Request, error) {
	read := os.ReadFile
	if name == "-" {
		name, read = "stdin", func(string) ([]byte, error) { return io.ReadAll(stdin) }
	}
	text, err := read(name)
	if err != nil {
		return nil, err
	}
	script, err := calls.Parse(name, text)
	if err == nil && len(script) == 0 {
		err = fmt.Errorf("%s has no request, so it checks nothing: write one on each line, such as `User/alice Deposit 5 => null`", name)
	}
	return script, err
}

func reportScript(c *cli.Context, name string, n int, failures []*calls.Failure, asJSON bool) error {
	if asJSON {
		if err := writeJSON(c.App.Writer, map[string]any{"requests": n, "failures": append([]*calls.Failure{}, failures...)}); err != nil {
			return err
		}
	} else {
		for _, f := range failures {
			fmt.Fprintln(c.App.ErrWriter, f)
		}
		fmt.Fprintf(c.App.ErrWriter, "sfc: %s: %d requests, %d not as expected\n", name, n, len(failures))
	}
	return failUnless(len(failures) == 0)
}
