// This file writes the results of the command query as CSV or NDJSON, whatever their length.

package main

import (
	"bufio"
	"cmp"
	"encoding/csv"
	"encoding/gob"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/cmd/sfc/internal/bulk"
	"github.com/stateful-entities/sfc/internal/base/progress"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/project/calls"
)

// export writes all entities of the selections. The first pages of all selections are from one snapshot.
func export(c *cli.Context, cl *calls.Client, selections []api.Selection) error {
	first, err := cl.Query(c.Context, each(selections, bulk.FirstPage)...)
	if err != nil {
		return unreachable(cl, err)
	} else if first.Code != "" {
		return refused(c, first.Answer, false)
	}
	to, isCSV := bufio.NewWriter(c.App.Writer), c.String("format") == "csv"
	x := exporter{c: c}
	defer x.stopProgress()
	if isCSV {
		if x.types, err = bulk.DescribeTypes(c.Context, &cl.Client); err != nil {
			fmt.Fprintf(c.App.ErrWriter, "sfc: the types of the fields are not known (%v), so an import may take text for JSON or for nil: use a token with the scope api, or --format=ndjson\n", err)
			err = nil
		}
	}
	for i, sel := range selections {
		write := writeNDJSON
		if isCSV {
			if write = x.writeCSV; i > 0 {
				fmt.Fprintln(to)
			}
		}
		if err := write(to, x.count(bulk.Pages(c.Context, &cl.Client, sel, first.Select[i]), &first.Select[i].Next)); err != nil {
			return err
		}
	}
	if err := to.Flush(); err != nil {
		return err
	}
	if x.stopProgress(); x.pages == len(selections) {
		err = tellSnapshot(c.App.ErrWriter, first)
	} else {
		fmt.Fprintf(c.App.ErrWriter, "sfc: %d found, in several snapshots from the request at position %d on\n", x.found, first.Position)
		tellNext(c.App.ErrWriter, first)
	}
	if x.unreadable > 0 {
		fmt.Fprintf(c.App.ErrWriter, "sfc: the export is incomplete: %d of the entities are unreadable, and have an error in place of their state\n", x.unreadable)
	}
	return err
}

// An exporter counts what an export has read, and shows the progress once there is a second page.
type exporter struct {
	c            *cli.Context
	types        *bulk.Types // only for CSV
	pages, found int
	unreadable   int
	work         *progress.Work
}

// count passes pages on. It stores the cursor of the last one in next.
func (x *exporter) count(pages iter.Seq2[api.Found, error], next *string) iter.Seq2[api.Found, error] {
	return func(yield func(api.Found, error) bool) {
		later := false
		for page, err := range pages {
			if later && x.work == nil && !progress.IsTerminal(x.c.App.Writer) {
				x.work = progress.Start(x.c.App.ErrWriter, "sfc: reading entities", progress.Count("entities"))
				x.work.Add(int64(x.found))
			}
			if x.work != nil {
				x.work.Add(int64(len(page.Entities)))
			}
			x.pages, x.found, *next, later = x.pages+1, x.found+len(page.Entities), page.Next, true
			for _, g := range page.Groups {
				x.found += g.Count
			}
			for _, e := range page.Entities {
				if e.Error != "" {
					x.unreadable++
				}
			}
			if !yield(page, err) {
				return
			}
		}
	}
}

func (x *exporter) stopProgress() {
	if x.work != nil {
		x.work.Stop()
	}
}

// writeNDJSON writes a line for each entity or group.
func writeNDJSON(to io.Writer, pages iter.Seq2[api.Found, error]) error {
	lines := json.NewEncoder(to)
	lines.SetEscapeHTML(false)
	for page, err := range pages {
		for _, e := range page.Entities {
			err = cmp.Or(err, lines.Encode(struct {
				Type string `json:"type"`
				api.Entity
			}{page.Type, e}))
		}
		for _, g := range page.Groups {
			err = cmp.Or(err, lines.Encode(struct {
				Type string `json:"type"`
				api.Group
			}{page.Type, g}))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// writeCSV writes a header, and a row for each entity or group. States may omit fields, so the header is known only after the last page.
// The rows wait in a temporary file until then.
func (x *exporter) writeCSV(to io.Writer, pages iter.Seq2[api.Found, error]) (err error) {
	file, remove, err := temporaryFile()
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, remove()) }()
	var header []string
	waiting, n := gob.NewEncoder(file), 0
	for page, err := range pages {
		if err != nil {
			return err
		}
		var rows [][]string
		if header, rows, err = x.cellsOf(page, header); err != nil {
			return err
		}
		if err := waiting.Encode(rows); err != nil {
			return err
		}
		n++
	}
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	w := csv.NewWriter(to)
	if err := w.Write(each(header, bulk.Protect)); err != nil {
		return err
	}
	for waited := gob.NewDecoder(file); n > 0; n-- {
		var rows [][]string
		if err := waited.Decode(&rows); err != nil {
			return err
		}
		for i, row := range rows {
			rows[i] = append(row, make([]string, len(header)-len(row))...)
		}
		if err := w.WriteAll(rows); err != nil {
			return err
		}
	}
	return nil
}

// cellsOf returns the rows of a page, and the header with the columns that they add to it.
func (x *exporter) cellsOf(page api.Found, before []string) (header []string, rows [][]string, err error) {
	if header = before; header == nil {
		header = []string{page.Type}
	}
	if page.Groups != nil {
		rows = groupRows(page)
		for i, g := range page.Groups {
			rows[i+1][0] = x.types.Cell("", "", g.Value)
		}
		return rows[0], rows[1:], nil
	}
	for _, e := range page.Entities {
		names, values := []string{"(error)"}, []json.RawMessage{json.RawMessage(jsonText(e.Error))}
		if e.Error == "" {
			if names, values, err = bulk.Members(e.State); err != nil {
				return nil, nil, fmt.Errorf("%s/%s: %w", page.Type, e.Key, err)
			}
		}
		row := append(make([]string, 0, len(header)), bulk.Protect(e.Key))
		for i, name := range names {
			at := slices.Index(header[1:], name) + 1
			if at == 0 {
				header, at = append(header, name), len(header)
			}
			row = append(row, make([]string, max(0, at+1-len(row)))...)
			row[at] = x.types.Cell(page.Type, name, values[i])
		}
		rows = append(rows, row)
	}
	return header, rows, nil
}
