// This file implements the command topics.

package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"text/tabwriter"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/internal/http/api"
)

func topicsCommand() *cli.Command {
	return &cli.Command{
		Name: "topics", Usage: "show the Kafka topics that a server consumes, or resume one", ArgsUsage: "[resume TOPIC]",
		Description: "A topic stops if Kafka has deleted unread records, or if it was created again. resume accepts\n" +
			"that, and goes on with the oldest records that Kafka has, and that have not run.",
		Flags: append(endpointFlags(),
			&cli.StringFlag{Name: "format", Usage: "output `format`: text or json", Value: "text", Action: oneOf("format", "text", "json")},
		),
		Action: showTopics,
	}
}

func showTopics(c *cli.Context) error {
	resumes := c.NArg() == 2 && c.Args().First() == "resume"
	if c.NArg() > 0 && !resumes {
		return usage("topics wants no argument, or resume TOPIC, got %q", c.Args().Slice())
	}
	cl, err := client(c)
	if err != nil {
		return err
	}
	var a api.Answer
	if resumes {
		a, err = cl.ResumeTopic(c.Context, c.Args().Get(1))
	}
	if err == nil && a.Code == "" {
		a, err = cl.Get(c.Context, "/topics")
	}
	asJSON := c.String("format") == "json"
	switch {
	case err != nil:
		return unreachable(cl, err)
	case a.Code != "":
		return refused(c, a, asJSON)
	case asJSON:
		return writeJSON(c.App.Writer, answerJSON(a))
	}
	var list []api.Topic
	if err := json.Unmarshal(a.Value, &list); err != nil {
		return fmt.Errorf("topics: the response cannot be read: %w", err)
	}
	_, err = io.WriteString(c.App.Writer, topicsText(list))
	return err
}

// topicsText returns a table of topics, and below it why some are not being consumed.
func topicsText(list []api.Topic) string {
	if len(list) == 0 {
		return "the program consumes no topics: sfc.yaml declares them under topics\n"
	}
	count := func(n *int64) string {
		if n == nil {
			return "-"
		}
		return strconv.FormatInt(*n, 10)
	}
	var text, details strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "TOPIC\tFUNCTION\tSTATE\tLAG\tDEAD LETTERS\tIN")
	for _, t := range list {
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\t%s\n", t.Name, t.Function, t.State, count(t.Lag), count(t.DeadLetters), cmp.Or(t.DeadLetterTopic, "-"))
		if t.Detail != "" {
			quoted := strconv.Quote(t.Detail) // Detail may contain arbitrary text from a record
			fmt.Fprintf(&details, "%s: %s\n", t.Name, strings.ReplaceAll(quoted[1:len(quoted)-1], `\"`, `"`))
		}
	}
	_ = table.Flush() // a strings.Builder never fails
	return text.String() + details.String()
}
