// This file implements the command query.

package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/cmd/sfc/internal/bulk"
	"github.com/stateful-entities/sfc/internal/base/progress"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/project/calls"
)

func queryCommand() *cli.Command {
	return &cli.Command{
		Name: "query", Usage: "query the states of entities from one snapshot",
		ArgsUsage: "'[count | sum FIELD] TYPE [KEY] [where EXPR] [group EXPR] [order FIELD [desc]] [limit N] [after KEY]' …",
		Description: "Each argument is one selection, and all selections read the same snapshot.\n" +
			"EXPR is a CEL expression over the fields of the state:\n\n" +
			"    sfc query 'User where Balance > 10' 'Item where stock == 0 || price > 100 limit 5'\n" +
			"    sfc query 'Item order price desc limit 3' 'count User' 'sum total Order where paid group City'\n\n" +
			"A query can read unexported fields. The formats csv and ndjson have all entities, not only the first 100;\n" +
			"beyond 1000, they come from several snapshots.",
		Flags: append(endpointFlags(),
			&cli.StringFlag{Name: "format", Usage: "output `format`: table, json, csv or ndjson; the default is table on a terminal, and json otherwise", Action: oneOf("format", "table", "json", "csv", "ndjson")},
		),
		Action: func(c *cli.Context) error {
			selections, err := selectionsOf(c.Args().Slice())
			if err != nil {
				return err
			}
			cl, err := client(c)
			if err != nil {
				return err
			}
			format := c.String("format")
			if format == "csv" || format == "ndjson" {
				return export(c, cl, selections)
			}
			found, err := cl.Query(c.Context, selections...)
			if err != nil {
				return unreachable(cl, err)
			}
			if found.Code != "" {
				return refused(c, found.Answer, format == "json")
			}
			if format == "" {
				format = "json"
				if progress.IsTerminal(c.App.Writer) {
					format = "table"
				}
			}
			if err := writeSnapshot(c.App.Writer, found, format); err != nil {
				return err
			}
			return tellSnapshot(c.App.ErrWriter, found)
		},
	}
}

func selectionsOf(args []string) ([]api.Selection, error) {
	if len(args) == 0 {
		return nil, usage("query wants at least one selection, such as 'User where Balance > 10'")
	}
	var selections []api.Selection
	for _, arg := range args {
		if slices.Contains(calls.Clauses, arg) || arg == "count" || arg == "sum" {
			return nil, usage("query: %q stands alone: a selection is one argument, as 'User where Balance > 10'", arg)
		}
		sel, err := calls.ParseSelection(arg)
		if err != nil {
			return nil, usage("query: %q: %v", arg, err)
		}
		selections = append(selections, sel)
	}
	return selections, nil
}

// tellSnapshot prints the number of entities, the position of the snapshot, and how to continue incomplete selections.
func tellSnapshot(to io.Writer, s api.Snapshot) error {
	n := 0
	for _, f := range s.Select {
		n += len(f.Entities)
		for _, g := range f.Groups {
			n += g.Count
		}
	}
	_, err := fmt.Fprintf(to, "sfc: %d found, after the request at position %d\n", n, s.Position)
	tellNext(to, s)
	return err
}

// tellNext prints how to continue incomplete selections.
func tellNext(to io.Writer, s api.Snapshot) {
	for _, f := range s.Select {
		if f.Next != "" {
			fmt.Fprintf(to, "sfc: there may be more of %s: go on with `after %s`\n", f.Type, quoteKey(f.Next))
		}
	}
}

// quoteKey quotes a key if a selection requires it.
func quoteKey(key string) string {
	if strings.ContainsAny(key, " \t\"'[{") || slices.Contains(calls.Clauses, key) {
		return jsonText(key)
	}
	return key
}

func jsonText(s string) string {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(s); err != nil {
		panic(err) // cannot happen: any string can be encoded
	}
	return strings.TrimSuffix(b.String(), "\n")
}

func writeSnapshot(to io.Writer, s api.Snapshot, format string) error {
	if format == "json" {
		return writeJSON(to, s)
	}
	for i, f := range s.Select {
		rows, err := rowsOf(f)
		if err != nil {
			return err
		}
		if i > 0 {
			fmt.Fprintln(to)
		}
		if err := writeTable(to, rows); err != nil {
			return err
		}
	}
	return nil
}

// rowsOf returns the result of a selection as rows of a table. The first row contains the column names: the entity type for
// the column of keys, and then the names of the fields. Each other row contains an entity.
func rowsOf(f api.Found) ([][]string, error) {
	if f.Groups != nil {
		return groupRows(f), nil
	}
	rows := [][]string{{f.Type}}
	for _, e := range f.Entities {
		fields, err := []field{{"(error)", e.Error}}, error(nil)
		if e.Error == "" {
			fields, err = fieldsOf(e.State)
		}
		if err != nil {
			return nil, fmt.Errorf("%s/%s: %w", f.Type, e.Key, err)
		}
		row := []string{e.Key}
		for _, field := range fields {
			at := slices.Index(rows[0][1:], field.name) + 1
			if at == 0 {
				rows[0], at = append(rows[0], field.name), len(rows[0])
			}
			for len(row) <= at {
				row = append(row, "")
			}
			row[at] = field.text
		}
		rows = append(rows, row)
	}
	for i := range rows {
		for len(rows[i]) < len(rows[0]) {
			rows[i] = append(rows[i], "")
		}
	}
	return rows, nil
}

// groupRows returns the groups of a selection as rows of a table.
func groupRows(f api.Found) [][]string {
	rows := [][]string{{f.Type, "count", "sum"}}
	for _, g := range f.Groups {
		rows = append(rows, []string{plainText(g.Value), fmt.Sprint(g.Count), plainText(g.Sum)})
	}
	if !slices.ContainsFunc(f.Groups, func(g api.Group) bool { return g.Sum != nil }) {
		for i := range rows {
			rows[i] = rows[i][:2]
		}
	}
	return rows
}

// plainText returns a value as a table shows it: a string without quotes, and others as JSON.
func plainText(value json.RawMessage) string {
	var text string
	if json.Unmarshal(value, &text) == nil && !bytes.Equal(value, []byte("null")) {
		return text
	}
	return string(value)
}

// A field contains the name of a field and its value as a table shows it: strings without quotes, other values as JSON.
type field struct{ name, text string }

// fieldsOf returns the fields of a JSON object in their order.
func fieldsOf(state json.RawMessage) ([]field, error) {
	names, values, err := bulk.Members(state)
	var fields []field
	for i, name := range names {
		fields = append(fields, field{name, plainText(values[i])})
	}
	return fields, err
}

// controls escapes characters that would break the layout of a table.
var controls = strings.NewReplacer("\n", `\n`, "\t", `\t`, "\r", `\r`, "\x1b", `\x1b`)

func writeTable(to io.Writer, rows [][]string) error {
	w := tabwriter.NewWriter(to, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		cells := make([]string, len(row))
		for i, cell := range row {
			cells[i] = controls.Replace(cell)
		}
		fmt.Fprintln(w, strings.Join(cells, "\t"))
	}
	return w.Flush()
}
