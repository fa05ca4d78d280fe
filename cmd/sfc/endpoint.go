// This file contains the flags and functions that are shared by the commands that send requests to a running program.

package main

import (
	"cmp"
	"fmt"
	"net"
	"net/url"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/project/calls"
)

const defaultEndpoint = "http://127.0.0.1:8484"

// endpointFlags returns the flags that select the program and authenticate the user.
func endpointFlags() []cli.Flag {
	return append([]cli.Flag{
		&cli.StringFlag{Name: "endpoint", Usage: "`URL` of the server", Value: defaultEndpoint, EnvVars: []string{"SFC_ENDPOINT"}},
	}, tokenFlags()...)
}

func tokenFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "token", Usage: "bearer `token`", EnvVars: []string{"SFC_TOKEN"}},
		&cli.StringFlag{Name: "token-file", Usage: "`file` whose first word is the bearer token"},
	}
}

func client(c *cli.Context) (*calls.Client, error) {
	endpoint, err := endpointURL(c.String("endpoint"))
	if err != nil {
		return nil, err
	}
	return clientAt(c, endpoint)
}

// clientAt returns a client with the token from [tokenFlags].
func clientAt(c *cli.Context, endpoint string) (_ *calls.Client, err error) {
	token := c.String("token")
	if c.String("token-file") != "" {
		token, err = readToken(c.String("token-file"))
	}
	return calls.NewClient(endpoint, token), err
}

// endpointURL returns the URL that a user means, who may write host:port alone.
func endpointURL(written string) (string, error) {
	full := written
	if _, _, err := net.SplitHostPort(written); err == nil && !strings.Contains(written, "/") {
		full = "http://" + written
	}
	if u, err := url.Parse(full); err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return "", usage("--endpoint: want a URL such as %s, got %q", defaultEndpoint, written)
	}
	return full, nil
}

// unreachable returns the error for a request that got no response, with advice if no program is running.
func unreachable(client *calls.Client, err error) error {
	if strings.Contains(err.Error(), "connection refused") {
		return fmt.Errorf("nothing answers at %s: start the program with `sfc run`, or name another place with --endpoint", client.Endpoint())
	}
	return err
}

// refused prints an error response as text or JSON. It returns an error that ends the command.
func refused(c *cli.Context, a api.Answer, asJSON bool) error {
	if asJSON {
		return cmp.Or(writeJSON(c.App.Writer, answerJSON(a)), errReported)
	}
	fmt.Fprintf(c.App.ErrWriter, "error %s: %s%s\n", a.Code, a.Detail, place(a))
	if a.Hint != "" {
		fmt.Fprintln(c.App.ErrWriter, a.Hint)
	}
	return errReported
}

func place(a api.Answer) string {
	if a.At == "" {
		return ""
	}
	return " (" + a.At + ")"
}

func answerJSON(a api.Answer) map[string]any {
	m := map[string]any{}
	for name, text := range map[string]string{"id": a.ID, "code": a.Code, "detail": a.Detail, "at": a.At, "hint": a.Hint} {
		if text != "" {
			m[name] = text
		}
	}
	if len(a.Errors) > 0 {
		m["errors"] = a.Errors
	}
	if a.Code == "" {
		m["result"] = a.Value
	}
	return m
}
