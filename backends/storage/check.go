// This file verifies a data folder that no engine has open.

package storage

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/backends/storage/internal/database"
	"github.com/stateful-entities/sfc/internal/base/scratch"
	"github.com/stateful-entities/sfc/runner/execution"
)

// Contents summarizes the contents of a data folder.
type Contents struct {
	Program  string // id of the program that the states belong to
	Version  int    // of the newest program that opened the folder
	Position uint64 // of the newest request
	Entities int

	trimmed uint64 // number of requests that the history no longer has
}

// Check reads a whole data folder without changing it. It returns an error if a file is damaged, or if an engine has
// the folder open.
//
// The parameters read and then are functions. Unless read is nil, Check calls it after each table of the database, with the
// size of the table's file. If nothing is damaged, Check passes a summary to then, and returns its error. The folder is
// still locked during that call, so its files can be copied.
func Check(dir string, read func(bytes int64), then func(*Contents) error) error {
	return checkFolder(dir, read, nil, then)
}

// CheckForBackup is like [Check], and also passes the folder whose files make the backup. That is dir itself or, if its files may have erased
// values, a temporary copy without them.
func CheckForBackup(dir string, read func(bytes int64), then func(from string, c *Contents) error) error {
	from := dir
	var half *scratch.Folder
	defer func() {
		if half != nil {
			_ = half.Remove() // the next backup removes what is left
		}
	}()
	return checkFolder(dir, read, func(db pebble.Reader) error {
		erased, err := database.HasErased(db)
		if !erased {
			return err
		}
		if half, err = scratch.New(dir, execution.BackupPrefix); err != nil {
			return err
		}
		from = filepath.Join(half.Path, "copy")
		return database.Rewrite(db, from, database.Options{})
	}, func(c *Contents) error { return then(from, c) })
}

// checkFolder implements [Check]. Unless use is nil, it is called with the verified database.
func checkFolder(dir string, read func(bytes int64), use func(pebble.Reader) error, then func(*Contents) error) error {
	if read == nil {
		read = func(int64) {}
	}
	var contents *Contents
	inspect := func(db pebble.Reader) (err error) {
		contents, err = contentsOf(db)
		if err != nil || use == nil {
			return err
		}
		return use(db)
	}
	return inFolder(dir, database.Check(dir, read, inspect, func() error { return then(contents) }))
}

// contentsOf reads all keys and values, and returns a summary. The database verifies checksums as it reads. contentsOf also
// checks that no position is missing in the history.
func contentsOf(db pebble.Reader) (*Contents, error) {
	program, err := readStored(db, keyProgram)
	if err != nil {
		return nil, err
	}
	if program == nil {
		return nil, errors.New("it holds no program")
	}
	if err := program.checkLayout(); err != nil {
		return nil, err
	}
	found := &Contents{Program: program.ID, Version: program.Version}
	if found.Position, err = getNumber(db, keyLast); err != nil {
		return nil, err
	}
	first, err := getNumber(db, keyFirst)
	if err != nil {
		return nil, err
	}
	it, err := db.NewIter(nil)
	if err != nil {
		return nil, err
	}
	next := max(first, 1)
	found.trimmed = next - 1
	for ok := it.First(); ok && err == nil; ok = it.Next() {
		var value []byte
		if value, err = it.ValueAndErr(); err != nil {
			break
		}
		switch it.Key()[0] {
		case prefixEntity:
			found.Entities++
		case prefixHistory:
			next, err = followed(next, it.Key(), value)
		}
	}
	if err = errors.Join(err, it.Error(), it.Close()); err != nil {
		return nil, err
	}
	if next != found.Position+1 {
		return nil, fmt.Errorf("its history ends at position %d, not at %d: restore the data folder from a backup", next-1, found.Position)
	}
	return found, nil
}

// followed checks an entry of the history. next is the position that the entry should have, and the result is the
// position that the following entry should have. An entry with a lower position is too old to matter: followed ignores
// it and returns next. An entry with a higher position is an error.
func followed(next uint64, key, value []byte) (uint64, error) {
	position, err := parseNumber(key, key[1:])
	if err != nil {
		return 0, err
	}
	if position < next { // older than the first kept entry
		return next, nil
	}
	if position > next {
		return 0, fmt.Errorf("its history has no position %d: restore the data folder from a backup", next)
	}
	_, err = decodeEntry(position, value)
	return next + 1, err
}
