// This file stops a database for good, and explains why.

package database

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2"
)

// Context returns a context that ends when the database fails, with the failure as its cause. Close does not end it.
func (db *DB) Context() context.Context { return db.healthy }

func (db *DB) failure() error { return context.Cause(db.healthy) }

// Fail stops the database because of err: nothing more is written to its folder. Only the first call has an effect.
func (db *DB) Fail(err error) {
	db.watch.failed.CompareAndSwap(nil, &err)
	db.stop(fmt.Errorf("the engine has stopped: %w", *db.watch.failed.Load()))
}

// Do runs f on another goroutine, and returns its error. If the database fails first, Do returns that failure instead, and f may
// block forever.
func (db *DB) Do(f func() error) error {
	if db.healthy.Err() != nil {
		return db.failure()
	}
	result := make(chan error, 1)
	errand := func() { result <- f() }
	select {
	case db.errands <- errand:
	default:
		go db.runErrands(errand)
	}
	select {
	case err := <-result:
		return err
	case <-db.healthy.Done():
		return db.failure()
	}
}

// runErrands calls errand, and for a second those that follow. The stack of a new goroutine would have to grow for each read of the database.
func (db *DB) runErrands(errand func()) {
	for end := time.After(time.Second); ; {
		errand()
		select {
		case errand = <-db.errands:
		case <-end:
			return
		case <-db.inUse.Done():
			return
		}
	}
}

// Explain returns err or, if that reports damage, an error that names the file and says what to do.
func (db *DB) Explain(err error) error { return db.watch.explain(err) }

// damaged returns the error for a corrupt file.
func damaged(i pebble.DataCorruptionInfo) error {
	return fmt.Errorf("file %q is damaged (%v): restore the data folder from a backup", i.Path, i.Details)
}

// explain returns err, or a better error if err reports a damaged file. The better error names the file, if it is
// known, and says what to do.
func (w *watch) explain(err error) error {
	info, log := pebble.ExtractDataCorruptionInfo(err), w.log.Load()
	switch {
	case info != nil:
		return damaged(*info)
	case !pebble.IsCorruptionError(err):
		return err
	case log != nil && strings.Contains(err.Error(), "WAL"): // the log that was opened last
		return fmt.Errorf("file %q is damaged: %w: restore the data folder from a backup", *log, err)
	}
	return fmt.Errorf("it is damaged: %w: restore the data folder from a backup", err)
}

// unreadable returns the error to report if the database cannot be opened because of err. It names the damaged file or,
// if that is not known, the file that was read last.
func (db *DB) unreadable(err error) error {
	if damage := db.watch.damagedOptions(); damage != nil {
		return damage
	}
	why := db.watch.explain(err)
	last := db.watch.last.Load()
	if why != err || last == nil {
		return why
	}
	return fmt.Errorf("a file is damaged or missing: %w (%q was read last): restore the data folder from a backup", err, *last)
}

// damagedOptions returns an error if the file that was read last is Pebble's OPTIONS file, and
// Pebble rejects its contents. That file has no checksum, and Pebble's own errors do not name it.
func (w *watch) damagedOptions() error {
	last := w.last.Load()
	if last == nil || !strings.HasPrefix(filepath.Base(*last), "OPTIONS-") {
		return nil
	}
	text, _ := os.ReadFile(*last) // after an error, text is empty and passes the check
	if err := pebble.DefaultOptions().CheckCompatibility(filepath.Dir(*last), string(text)); err != nil {
		return fmt.Errorf("file %q is damaged: %w: restore the data folder from a backup", *last, err)
	}
	return nil
}

// pebbleLog is the logger that the database writes to.
type pebbleLog struct{ db *DB }

// Infof discards informational messages.
func (pebbleLog) Infof(string, ...any) {}

// Errorf logs a message as a warning.
func (l pebbleLog) Errorf(format string, args ...any) {
	l.db.options.Log.Warn("database: " + fmt.Sprintf(format, args...))
}

// Fatalf stops the database. It never returns, because Pebble's code does not expect to continue after a fatal error.
func (l pebbleLog) Fatalf(format string, args ...any) {
	l.db.Fail(fmt.Errorf(format, args...))
	select {}
}
