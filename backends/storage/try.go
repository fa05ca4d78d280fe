// This file tries a program on the data in a backup.

package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/stateful-entities/sfc/internal/base/scratch"
	"github.com/stateful-entities/sfc/internal/data/backup"
	"github.com/stateful-entities/sfc/runner"
)

// TryBackup reads and migrates all states of the backup in the file name, and writes a line to out for each entity for which that fails. It returns an
// error if there is such an entity, or if the program would not start on this data. It unpacks the backup to a temporary folder in dir, and
// reports its progress to talk.
func TryBackup(name, dir string, p *runner.Program, text []byte, o Options, out, talk io.Writer) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	temp, err := scratch.New(dir, "try-")
	if err != nil {
		return err
	}
	all, failed := 0, 0
	err = unpack(name, backup.AllShards, filepath.Join(temp.Path, "data"), p, talk, func(folder string) error {
		e, err := Open(folder, p, text, Options{Hold: true, Passive: true, AcceptLoss: o.AcceptLoss, Blocks: 1 << 20})
		if err != nil {
			return errors.Unwrap(err) // without the name of the temporary folder
		}
		ctx := context.Background()
		err = e.eachEntity(ctx, func(s *view, ty *runner.EntityType, key string, root []byte) error {
			state, _, err := p.DecodeParts(ty, root, viewPages{s, ty, key}, true)
			if err == nil {
				_, err = p.EncodeState(ty, state, o.Limits.OrDefault().State)
			}
			if all++; err != nil {
				failed++
				_, err = fmt.Fprintf(out, "%q: %v\n", ty.Name+"/"+key, err)
			}
			return err
		})
		return errors.Join(err, e.CheckProcesses(ctx), e.Close())
	})
	if failed > 0 {
		err = errors.Join(fmt.Errorf("%d of %d entities fail", failed, all), err)
	}
	if err == nil {
		_, err = fmt.Fprintf(talk, "the program reads all %d entities in the backup\n", all)
	}
	return errors.Join(err, temp.Remove())
}
