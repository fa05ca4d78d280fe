// This file implements the command repair, for an entity whose stored state cannot be decoded.

package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/base/scratch"
)

func repairCommand() *cli.Command {
	return &cli.Command{
		Name: "repair", Usage: "export, restore or delete the stored state of one entity", ArgsUsage: "TYPE/KEY",
		Description: "This works on the data folder of a stopped native server, even if the state is unreadable.\n" +
			"A repair is not recorded as a request.",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "data", Usage: "the data `folder`"},
			&cli.StringFlag{Name: "export", Usage: "export the state as CBOR to this new `file`, or - for stdout"},
			&cli.StringFlag{Name: "from", Usage: "take the state from this backup `file`"},
			&cli.BoolFlag{Name: "delete", Usage: "delete the entity"},
		},
		Action: func(c *cli.Context) error {
			ways := slices.DeleteFunc([]string{"export", "from", "delete"}, func(flag string) bool { return !c.IsSet(flag) })
			if c.NArg() != 1 || c.String("data") == "" || len(ways) != 1 {
				return usage("repair wants TYPE/KEY, --data FOLDER, and one of --export FILE, --from BACKUP and --delete")
			}
			if err := repair(c, c.String("data"), c.Args().First()); err != nil {
				return fmt.Errorf("repair: %w", err)
			}
			return nil
		},
	}
}

func repair(c *cli.Context, data, entity string) error {
	if err := mustBeNew(c.String("export")); c.IsSet("export") && err != nil {
		return err
	}
	stored, err := stateIn(data, strconv.Quote(data), entity)
	if err != nil && (!errors.Is(err, errNoEntity) || !c.IsSet("from")) {
		return err
	}
	done := "deleted"
	switch {
	case c.IsSet("export"):
		return writeTo(c, c.String("export"), func(to io.Writer) error {
			_, err := stored.WriteTo(to)
			return err
		})
	case c.IsSet("from"):
		done = "restored"
		stored, err = stateInBackup(c, c.String("from"), data, entity)
	default:
		stored, err = nil, nil
	}
	if err == nil {
		err = storage.WriteState(data, entity, stored)
	}
	if err == nil {
		fmt.Fprintf(c.App.ErrWriter, "sfc: %s %s\n", done, entity)
	}
	return err
}

var errNoEntity = errors.New("there is no such entity")

// stateIn returns the stored state of an entity. Errors call the data folder by the given name.
func stateIn(data, name, entity string) (*storage.State, error) {
	s, err := storage.ReadState(data, entity)
	if err == nil && s.Bytes == nil {
		err = fmt.Errorf("%s in %s: %w", entity, name, errNoEntity)
	}
	return s, err
}

// stateInBackup reads the state of an entity from a backup. It restores the backup to a temporary folder next to the
// data folder.
func stateInBackup(c *cli.Context, name, data, entity string) (*storage.State, error) {
	from, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer from.Close()
	half, err := scratch.New(filepath.Dir(filepath.Clean(data)), ".repair-")
	if err != nil {
		return nil, err
	}
	defer half.Remove()
	whole := filepath.Join(half.Path, "data")
	if _, err := restore(c, from, whole); err != nil {
		return nil, err
	}
	return stateIn(whole, fmt.Sprintf("backup %q", name), entity)
}
