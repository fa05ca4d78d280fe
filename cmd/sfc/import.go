// This file implements the command import.

package main

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/cmd/sfc/internal/bulk"
	"github.com/stateful-entities/sfc/internal/base/scratch"
)

func importCommand() *cli.Command {
	return &cli.Command{
		Name: "import", Usage: "send a request for each row of a CSV or NDJSON file",
		ArgsUsage: "FILE Function | FILE Type.Method",
		Description: "Columns are matched to parameters by name. For a method, the column \"key\" selects the entity.\n" +
			"FILE can be - for stdin. If the command is interrupted, run it again. Each row counts once.",
		Flags: append(jobFlags("the name of the file"),
			&cli.BoolFlag{Name: "changed", Usage: "go on although rows that the job has imported have changed or are gone"},
			&cli.StringSliceFlag{Name: "column", Usage: "take a parameter from a column with another name, as `parameter=name`"},
			&cli.StringFlag{Name: "decimal", Usage: "decimal `separator`: point or comma", Action: oneOf("decimal", "point", "comma")},
			&cli.StringFlag{Name: "dates", Usage: "`order` in dates such as 01/02/2024: dmy or mdy", Action: oneOf("dates", "dmy", "mdy")},
			&cli.StringFlag{Name: "zone", Usage: "time `zone` of times without an offset, such as UTC or Europe/Amsterdam"},
			&cli.StringFlag{Name: "encoding", Usage: "`name` of the file's encoding if it is not Unicode, such as windows-1252"},
			&cli.IntFlag{Name: "max-row", Value: bulk.DefaultMaxRow, Usage: "maximum length of a row, in `MiB`"},
		),
		Action: importFile,
	}
}

func importFile(c *cli.Context) (err error) {
	if c.NArg() != 2 {
		return usage("import wants a file and a function or method, as in users.csv NewUser")
	}
	file, err := fileOptions(c)
	if err != nil {
		return err
	}
	cl, err := client(c)
	if err != nil {
		return err
	}
	m, err := bulk.Describe(c.Context, &cl.Client, c.Args().Get(1))
	if err != nil {
		return unreachable(cl, err)
	}
	data, closeData, err := openRows(file.Name, c.App.Reader)
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, closeData()) }()
	if file.Data = data; file.Name == "-" {
		file.Name = "stdin"
	}
	name := filepath.Base(file.Name)
	warn := func() {
		if len(file.Ignored) > 0 {
			fmt.Fprintf(c.App.ErrWriter, "sfc: %s has no parameter for %q\n", m.Name, file.Ignored)
		}
		if file.Spaced > 0 {
			fmt.Fprintf(c.App.ErrWriter, "sfc: spaces around a text are part of it, as in %s:%d\n", file.Name, file.Spaced)
		}
		if file.Total > 0 {
			fmt.Fprintf(c.App.ErrWriter, "sfc: %s:%d seems to hold the totals of the other rows, and is imported like them: remove it unless it is data\n", file.Name, file.Total)
		}
	}
	if c.Bool("dry-run") {
		defer warn()
	}
	return job{name: name, things: "rows", method: m, requests: file.Requests(m), check: func(j *bulk.Job) error {
		if warn(); j.Missing > 0 && !c.Bool("changed") { // another file with the same name, or a row that was edited after it had run
			return fmt.Errorf("%s lacks %d of the rows that job %q has imported, or they have other values now, which flags and parameter types can cause too: "+
				"--changed sends the rows that differ, in addition to the earlier ones, and another --job sends all", file.Name, j.Missing, cmp.Or(c.String("job"), name))
		}
		return nil
	}}.run(c)
}

// fileOptions returns the file that the command line describes, without its data.
func fileOptions(c *cli.Context) (f *bulk.File, err error) {
	f = &bulk.File{
		Name: c.Args().First(), Columns: map[string]string{}, Dates: c.String("dates"),
		Decimal: map[string]string{"point": ".", "comma": ","}[c.String("decimal")],
	}
	if f.MaxRow = c.Int("max-row"); f.MaxRow < 1 || f.MaxRow > 1024 {
		return nil, usage("--max-row: want a number of MiB from 1 to 1024, got %d", f.MaxRow)
	}
	for _, pair := range c.StringSlice("column") {
		parameter, column, _ := strings.Cut(pair, "=")
		if column == "" || f.Columns[parameter] != "" {
			return nil, usage("--column: want parameter=name, once for each parameter, got %q", pair)
		}
		f.Columns[parameter] = column
	}
	if name := c.String("zone"); name != "" {
		if f.Zone, err = time.LoadLocation(name); err != nil {
			return nil, usage("--zone: want a name such as UTC or Europe/Amsterdam, got %q", name)
		}
	}
	if name := c.String("encoding"); name != "" && !strings.HasPrefix(strings.ToLower(name), "utf") {
		if f.Encoding = bulk.Encoding(name); f.Encoding == nil {
			return nil, usage("--encoding: want a name such as windows-1252, iso-8859-2 or macintosh, got %q", name)
		}
	}
	return f, nil
}

// openRows returns the contents of a file, or of stdin if name is -. They are read more than once, so it copies those of a pipe to a
// temporary file.
func openRows(name string, stdin io.Reader) (data io.ReaderAt, done func() error, err error) {
	if name != "-" {
		f, err := os.Open(name)
		if err != nil {
			return nil, nil, err
		}
		if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
			return f, f.Close, nil
		}
		defer func() { _ = f.Close() }() // it was only read
		stdin = f
	}
	copied, done, err := temporaryFile()
	if err != nil {
		return nil, nil, err
	}
	if _, err := io.Copy(copied, stdin); err != nil {
		return nil, nil, cmp.Or(err, done())
	}
	return copied, done, nil
}

// temporaryFile returns a new file, and a function that closes and removes it.
func temporaryFile() (f *os.File, remove func() error, err error) {
	dir, err := scratch.New("", "sfc-rows-")
	if err != nil {
		return nil, nil, err
	}
	if f, err = os.Create(filepath.Join(dir.Path, "rows")); err != nil {
		return nil, nil, cmp.Or(err, dir.Remove())
	}
	return f, func() error { return cmp.Or(f.Close(), dir.Remove()) }, nil
}
