// This file creates a data folder from a backup, for the program that is about to use it.

package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/stateful-entities/sfc/internal/backup"
	"github.com/stateful-entities/sfc/internal/progress"
	"github.com/stateful-entities/sfc/runner"
)

// restoredFile is the name of a file in a data folder. It contains the checksum of the backup that [Restore] has made the folder from.
const restoredFile = "restored"

// Restore creates the data folder dir from the backup in the file name, completely or not at all. It shows its progress on talk. text
// and o are as for [Open]. If the backup has processes, they are held.
//
// Restore returns an error if the folder has entities or requests, or if the program cannot use a state in the backup. It does nothing if
// it has restored the same backup to the folder before, so a server can be restarted with the same arguments.
func Restore(name, dir string, p *runner.Program, text []byte, o Options, talk io.Writer) error {
	sum, err := backup.Sum(name)
	if err != nil {
		return err
	}
	before, _ := os.ReadFile(filepath.Join(dir, restoredFile)) // a new folder has no such file
	if _, err := os.Stat(filepath.Join(dir, Folder)); err == nil && string(before) == sum {
		return nil
	}
	empty := false
	_ = Check(dir, nil, func(c *Contents) error { // backup.Restore refuses whatever else the folder contains
		empty = c.Position == 0 && c.Entities == 0
		return nil
	})
	if empty {
		if err := Remove(dir); err != nil {
			return err
		}
	}
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }() // it is only read
	work := progress.Start(talk, "reading the backup "+name, progress.Bytes)
	defer work.Stop()
	return backup.Restore(io.TeeReader(file, work), dir, func(l *backup.List) { work.Total(l.Size()) }, func(folder string, l *backup.List) error {
		switch {
		case !l.IsPortable():
			return fmt.Errorf("the backup is of the target %q, which has its own format", l.Target)
		case l.Program != p.ID:
			return fmt.Errorf("the backup is of the program %q, not of %q", l.Program, p.ID)
		}
		work.Note("checking")
		found, err := checkBackup(folder, p, text, o)
		if err == nil && found.Processes { // the original may still run, and a copy must not charge cards again
			err = os.WriteFile(filepath.Join(folder, HeldFile), nil, 0o600)
		}
		return errors.Join(err, os.WriteFile(filepath.Join(folder, restoredFile), []byte(sum), 0o600))
	})
}

// checkBackup returns an error unless the program can read and write all states in a restored folder.
func checkBackup(dir string, p *runner.Program, text []byte, o Options) (Summary, error) {
	if err := Check(dir, nil, func(*Contents) error { return nil }); err != nil {
		return Summary{}, err
	}
	e, err := Open(dir, p, text, Options{Hold: true, Log: o.Log, Clock: o.Clock, Horizon: o.Horizon, Blocks: 1 << 20})
	if err != nil {
		return Summary{}, errors.Unwrap(err) // without the name of the temporary folder
	}
	limit := o.Limits.OrDefault().State
	err = e.EachState(context.Background(), func(w Write) error {
		if len(w.State) > limit {
			return fmt.Errorf("the state of %s/%s has %d bytes, and this server allows %d: raise limits.state in sfc.yaml if the target permits it, or shrink the state and make another backup",
				w.Type.Name, w.Key, len(w.State), limit)
		}
		return nil
	})
	found, failed := e.Summary(context.Background())
	return found, errors.Join(err, failed, e.Close())
}
