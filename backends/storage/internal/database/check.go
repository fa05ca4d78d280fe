// This file reads and verifies a database that is not open.

package database

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// Read calls use with the database in a data folder, if there is one. It changes nothing, and verifies only what is read.
func Read(dir string, use func(pebble.Reader) error) (err error) {
	path := filepath.Join(dir, Folder)
	if found, _ := pebble.Peek(path, vfs.Default); found == nil || !found.Exists {
		return nil
	}
	lock, err := lockFolder(path, vfs.Default)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	db, err := pebble.Open(path, &pebble.Options{
		Lock: lock, ReadOnly: true, Logger: quiet{},
		EventListener: &pebble.EventListener{DataCorruption: func(pebble.DataCorruptionInfo) {}}, // the read returns the error
	})
	if err != nil {
		return err
	}
	return errors.Join(use(db), db.Close())
}

// Check verifies all files of the database in a data folder, and changes nothing. It calls read with the size of each table that it has
// verified, and use with the database. It calls then when the database is closed again, and the folder is still locked.
func Check(dir string, read func(bytes int64), use func(pebble.Reader) error, then func() error) (err error) {
	path := filepath.Join(dir, Folder)
	if _, err := vfs.Default.Stat(path); err != nil {
		return fmt.Errorf("it holds no database: %w", err)
	}
	lock, err := lockFolder(path, vfs.Default)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	c := &checker{path: path, lock: lock, read: read, watch: &watch{dir: filepath.Clean(dir), tell: func(error) {}}}
	if err := c.check(use); err != nil {
		return err
	}
	return then()
}

// A checker verifies one folder.
type checker struct {
	path   string
	lock   *pebble.Lock
	read   func(bytes int64)
	damage atomic.Pointer[error] // first corruption that the database reported
	watch  *watch                // knows which write-ahead log was opened last
}

func (c *checker) check(use func(pebble.Reader) error) error {
	desc, err := pebble.Peek(c.path, vfs.Default)
	if err != nil {
		return err
	}
	if !desc.Exists {
		return fmt.Errorf("%q holds no database", c.path)
	}
	if err := errors.Join(checkGuard(vfs.Default, c.path), checkLogs(vfs.Default, c.path)); err != nil {
		return err
	}
	db, err := pebble.Open(c.path, &pebble.Options{
		FS: watchFS{vfs.Default, c.watch}, Lock: c.lock, ReadOnly: true, Logger: quiet{}, FormatMajorVersion: pebble.FormatNewest,
		EventListener: &pebble.EventListener{DataCorruption: func(i pebble.DataCorruptionInfo) {
			err := damaged(i)
			c.damage.CompareAndSwap(nil, &err)
		}},
	})
	if err != nil {
		return cmp.Or(c.watch.damagedOptions(), c.explain(err))
	}
	err = c.tables(db)
	if err == nil {
		err = use(db)
	}
	if err != nil {
		err = c.explain(err)
	}
	return errors.Join(err, db.Close())
}

// tables verifies the checksums of all blocks in all tables, even of blocks whose keys were overwritten or deleted. It
// skips files that a crash has left behind and that the database does not list.
func (c *checker) tables(db *pebble.DB) error {
	levels, err := db.SSTables()
	if err != nil {
		return err
	}
	for _, level := range levels {
		for _, t := range level {
			path := filepath.Join(c.path, fmt.Sprintf("%06d.sst", uint64(t.BackingSSTNum)))
			if err := c.table(path); err != nil {
				return fmt.Errorf("file %q is damaged (%w): restore the data folder from a backup", path, err)
			}
		}
	}
	return nil
}

func (c *checker) table(path string) (err error) {
	f, err := vfs.Default.Open(path)
	if err != nil {
		return err
	}
	info, err := f.Stat()
	if err != nil {
		return errors.Join(err, f.Close())
	}
	from, err := sstable.NewSimpleReadable(f)
	if err != nil {
		return errors.Join(err, f.Close())
	}
	o := &pebble.Options{Logger: quiet{}}
	o.EnsureDefaults()
	r, err := sstable.NewReader(context.Background(), from, o.MakeReaderOptions())
	if err != nil {
		return errors.Join(err, from.Close())
	}
	err = errors.Join(r.ValidateBlockChecksums(), r.Close())
	c.read(info.Size())
	return err
}

// explain returns err, or a better error if a file is damaged or missing. The better error names the file, if it is
// known, and says what to do.
func (c *checker) explain(err error) error {
	if said := c.damage.Load(); said != nil {
		return *said
	}
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("a file is missing (%w): restore the data folder from a backup", err)
	}
	return c.watch.explain(err)
}

// quiet is a logger that discards messages and panics on fatal errors. Other errors are not lost, because the database
// also returns them.
type quiet struct{}

func (quiet) Infof(string, ...any)              {}
func (quiet) Errorf(string, ...any)             {}
func (quiet) Fatalf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }
