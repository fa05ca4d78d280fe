// This file implements the commands backup and restore.

package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/base/progress"
	"github.com/stateful-entities/sfc/internal/base/scratch"
	"github.com/stateful-entities/sfc/internal/data/backup"
)

func backupCommand() *cli.Command {
	return &cli.Command{
		Name: "backup", Usage: "write a consistent backup of a server's data to a tar file", ArgsUsage: " ",
		Description: "A running server continues to serve during the backup. With --data, sfc verifies the checksums of\n" +
			"a stopped native server's folder, and copies it.\n" +
			"To move the data, make the backup with --final, and start any target with `sfc run --restore FILE`.",
		Flags: append(endpointFlags(),
			&cli.StringFlag{Name: "data", Usage: "back up the data `folder` of a stopped server instead of an endpoint"},
			&cli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "new `file` for the backup, or - for stdout"},
			&cli.BoolFlag{Name: "final", Usage: "first make the server refuse writes and hold its processes, also after a restart"},
			&cli.BoolFlag{Name: "reopen", Usage: "make no backup, but undo --final"},
		),
		Action: func(c *cli.Context) error {
			name := c.String("output")
			switch {
			case c.Bool("reopen") && (c.NArg() > 0 || name != "" || c.Bool("final") || c.IsSet("data")):
				return usage("backup --reopen makes no backup: leave out -o, --final, --data and arguments")
			case c.Bool("reopen"):
				return setFinal(c, false)
			case c.NArg() > 0 || name == "":
				return usage("backup wants -o FILE and no argument")
			case c.Bool("final") && c.IsSet("data"):
				return usage("--final stops the writes of a running server: leave out --data")
			}
			if err := mustBeNew(name); err != nil {
				return err
			}
			if c.IsSet("data") {
				return backUpFolder(c, c.String("data"), name)
			}
			if !c.Bool("final") {
				return backUp(c, name)
			}
			if _, err := os.Stat(filepath.Dir(name)); err != nil { // before the writes stop for nothing
				return fmt.Errorf("backup: %w", err)
			}
			if err := setFinal(c, true); err != nil {
				return err
			}
			return backUp(c, name)
		},
	}
}

// setFinal makes a running program refuse writes, or accept them again.
func setFinal(c *cli.Context, final bool) error {
	cl, err := client(c)
	if err != nil {
		return err
	}
	a, err := cl.SetFinal(c.Context, final)
	switch {
	case err != nil:
		return unreachable(cl, err)
	case a.Code != "":
		return refused(c, a, false)
	case final:
		fmt.Fprintf(c.App.ErrWriter, "sfc: %s refuses writes until `sfc backup --reopen`\n", cl.Endpoint())
	default:
		fmt.Fprintf(c.App.ErrWriter, "sfc: %s accepts writes\n", cl.Endpoint())
	}
	return nil
}

// backUp writes a backup of a running program to a file.
func backUp(c *cli.Context, name string) error {
	cl, err := client(c)
	if err != nil {
		return err
	}
	stream, size, a, err := cl.Backup(c.Context)
	if err != nil {
		return unreachable(cl, err)
	}
	if a.Code != "" {
		return refused(c, a, false)
	}
	defer stream.Close()
	work := progress.Start(c.App.ErrWriter, fmt.Sprintf("sfc: backing up %s", cl.Endpoint()), progress.Bytes)
	work.Total(size)
	defer work.Stop()
	err = writeTo(c, name, func(to io.Writer) error {
		_, err := io.Copy(to, io.TeeReader(stream, work))
		return err
	})
	work.Stop()
	return backedUp(c, name, size, err)
}

// backUpFolder writes a backup of a data folder that no program uses. It verifies the folder first.
func backUpFolder(c *cli.Context, dir, name string) error {
	if err := storage.CheckOwner(dir); err != nil {
		return fmt.Errorf("backup: %w", err)
	}
	work := progress.Start(c.App.ErrWriter, fmt.Sprintf("sfc: backing up %s", dir), progress.Bytes)
	defer work.Stop()
	var size int64
	err := storage.CheckForBackup(dir, work.Add, func(from string, found *storage.Contents) error {
		list, err := backup.Of(from, found.Program, found.Version, nativeTarget, storage.Folder)
		if err != nil {
			return err
		}
		size = list.Size()
		return writeTo(c, name, func(to io.Writer) error { return list.Write(io.MultiWriter(to, work), from) })
	})
	work.Stop()
	return backedUp(c, name, size, err)
}

// nativeTarget is the target whose data folders sfc can verify.
const nativeTarget = "native"

func backedUp(c *cli.Context, name string, size int64, err error) error {
	if err != nil {
		return fmt.Errorf("backup: %w", err)
	}
	fmt.Fprintf(c.App.ErrWriter, "sfc: backed up %s of files to %s\n", progress.Bytes(size), name)
	return nil
}

// mustBeNew returns an error if a file with the given name exists, so that a command can fail before it does any work. It
// accepts the name -, which stands for stdout.
func mustBeNew(name string) error {
	if _, err := os.Stat(name); name != "-" && err == nil {
		return fmt.Errorf("%s is there already: nothing is overwritten", name)
	}
	return nil
}

// writeTo creates a file with the contents that write produces. The file gets its name only when it is complete and synced.
// If name is -, write gets stdout instead.
func writeTo(c *cli.Context, name string, write func(io.Writer) error) error {
	if name == "-" {
		return write(c.App.Writer)
	}
	half, err := scratch.New(filepath.Dir(name), "."+filepath.Base(name)+"-")
	if err != nil {
		return err
	}
	whole := filepath.Join(half.Path, "backup")
	f, err := os.OpenFile(whole, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return errors.Join(err, half.Remove())
	}
	err = write(f)
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		err = os.Rename(whole, name)
	}
	return errors.Join(err, half.Remove())
}

func restoreCommand() *cli.Command {
	return &cli.Command{
		Name: "restore", Usage: "create a data folder from a backup or an archive", ArgsUsage: "FILE | ARCHIVE",
		Description: "The data is verified, and restored completely or not at all. FILE can be - for stdin. ARCHIVE is a folder or s3://BUCKET/PREFIX.\n" +
			"Start a native server with `sfc run --data FOLDER`. For other targets, use `sfc run --restore FILE` instead.",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "data", Usage: "new or empty `folder` to restore to"},
			&cli.StringFlag{Name: "at", Usage: "`time` to which an archive is restored, such as 2027-01-05T09:30:00Z; by default the latest"},
			&cli.StringFlag{Name: "timeline", Usage: "`name` of the timeline in an archive whose history is restored, or of one for each shard with commas between them; see sfc archive"},
		},
		Action: func(c *cli.Context) error {
			dir := c.String("data")
			if c.NArg() != 1 || dir == "" {
				return usage("restore wants the file of a backup or an archive, and --data FOLDER")
			}
			if isArchive(c.Args().First()) {
				return restoreArchive(c, dir)
			}
			if c.IsSet("at") || c.IsSet("timeline") {
				return usage("--at and --timeline need an archive, and %q is neither a folder nor s3://BUCKET/PREFIX", c.Args().First())
			}
			from := c.App.Reader
			if name := c.Args().First(); name != "-" {
				f, err := os.Open(name)
				if err != nil {
					return err
				}
				defer f.Close()
				from = f
			}
			list, err := restore(c, from, dir)
			if err == nil && list.IsPortable() { // the original may still run, and a copy must not charge cards again
				err = errors.Join(os.WriteFile(filepath.Join(dir, storage.HeldFile), nil, 0o600), os.WriteFile(filepath.Join(dir, storage.RestoredFile), []byte(list.Sum()), 0o600))
			}
			if err != nil {
				return fmt.Errorf("restore: %w", err)
			}
			fmt.Fprintf(c.App.ErrWriter, "sfc: restored %d files of %s version %d, target %s\n", len(list.Files), list.Program, list.Version, list.Target)
			return nil
		},
	}
}

func restore(c *cli.Context, from io.Reader, dir string) (*backup.List, error) {
	work := progress.Start(c.App.ErrWriter, fmt.Sprintf("sfc: restoring to %s", dir), progress.Bytes)
	defer work.Stop()
	var list *backup.List
	err := backup.Restore(io.TeeReader(from, work), dir, func(l *backup.List) {
		list = l
		work.Total(2 * l.Size()) // written, and then read for the check
	}, func(folder string, l *backup.List) error {
		work.Note("checking")
		return checkFolder(folder, l, work)
	})
	return list, err
}

// checkFolder verifies the data folder dir, which was restored from the backup l. It does this only for built-in
// targets, because sfc does not know the formats of others.
func checkFolder(dir string, l *backup.List, work *progress.Work) error {
	if !l.IsPortable() {
		return nil
	}
	if err := storage.JoinShards(dir); err != nil {
		return err
	}
	return storage.Check(dir, work.Add, func(found *storage.Contents) error {
		if found.Program != l.Program {
			return fmt.Errorf("the backup is said to be of program %q, and holds %q", l.Program, found.Program)
		}
		return nil
	})
}
