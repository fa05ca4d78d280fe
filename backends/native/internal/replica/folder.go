// This file binds a data folder to a log, and releases it.

package replica

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/stateful-entities/sfc/backends/internal/chain"
	"github.com/stateful-entities/sfc/backends/internal/standby"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/base/textfile"
	"github.com/stateful-entities/sfc/internal/data/backup"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/runner"
)

// A mark is the content of [standby.MarkFile]. Its version is also that of the position and the term in the database.
type mark struct {
	Version int    `json:"version"`
	Log     string `json:"log"` // the topic
}

const markVersion = 1

// restoring describes the flag --restore.
type restoring struct {
	file, sum string
	fresh     bool // the folder has nothing but the backup, so another server's copy may replace it
}

func exists(dir, name string) bool {
	_, err := os.Stat(filepath.Join(dir, name))
	return !errors.Is(err, fs.ErrNotExist)
}

func (n *node) inFolder(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("data folder %q: %w", n.dir, err)
}

// checkFolder makes the checks that need neither Kafka nor the database.
func (n *node) checkFolder(restore string) (err error) {
	if n.restore.file = restore; restore != "" {
		if n.restore.sum, err = backup.Sum(restore); err != nil {
			return fmt.Errorf("--restore %q: %w", restore, err)
		}
	}
	text, err := textfile.Read(filepath.Join(n.dir, standby.MarkFile))
	var m mark
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return storage.CheckOwner(n.dir)
	case err != nil:
	case json.Unmarshal(text, &m) != nil || m.Version != markVersion:
		err = fmt.Errorf("its file %q is damaged, or of a later release of sfc: upgrade this server, or give it an empty folder", standby.MarkFile)
	case m.Log != n.topic("log"):
		err = fmt.Errorf("it belongs to the deployment with the topic %q, not %q: correct --deployment or --data", m.Log, n.topic("log"))
	}
	return n.inFolder(err)
}

// prepareFolder opens the data folder. If that has data from outside of the log, the log must be empty.
func (n *node) prepareFolder() error {
	hasData, marked := exists(n.dir, storage.Folder), exists(n.dir, standby.MarkFile)
	if !marked { // also before a seed, since a --restore that was left among the flags would bring old data back
		if _, err := n.checkUnused(); err != nil && !errors.Is(err, kafka.ErrDeleted) {
			return err
		}
	}
	if !marked && (hasData || n.restore.file != "") {
		empty := true
		err := n.scan(0, func(r chain.Record) bool { empty = r.Kind == chain.Notice; return empty })
		switch {
		case err != nil && !errors.Is(err, kafka.ErrDeleted):
			return err
		case err == nil && empty:
			n.restore.fresh = !hasData
			return n.seed()
		case hasData:
			return n.halt(n.inFolder(fmt.Errorf("it has data of its own, and topic %q has a deployment already: "+
				"give this server an empty folder to join that, or seed another log with --deployment NAME", n.topic("log"))))
		}
	}
	if !marked {
		if err := n.writeMark(n.dir); err != nil {
			return n.halt(err)
		}
	}
	return n.halt(n.openFolder())
}

// seed makes the folder's data the first state of the log. Its first claim will announce a snapshot.
func (n *node) seed() (err error) {
	if n.restore.file != "" {
		if err := storage.Restore(n.restore.file, n.dir, n.program, n.ir, n.options, os.Stderr); err != nil {
			return n.halt(fmt.Errorf("--restore %q: %w", n.restore.file, err))
		}
	}
	if n.folder, err = storage.OpenStandby(n.dir, n.program, n.ir, n.options); err != nil {
		return n.halt(err)
	}
	if err = n.folder.Seed(); err == nil {
		err = n.folder.Apply(nil, encode(term{Origin: rand.Text(), Backup: n.restore.sum}))
	}
	if err = n.inFolder(err); err == nil {
		err = n.writeMark(n.dir)
	}
	if err == nil {
		err = n.resume()
	}
	return n.halt(err)
}

// writeMark marks a folder atomically and durably.
func (n *node) writeMark(dir string) error {
	name := filepath.Join(dir, standby.MarkFile)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return n.inFolder(err)
	}
	file, err := os.Create(name + ".new")
	if err != nil {
		return n.inFolder(err)
	}
	_, err = file.Write(encode(mark{markVersion, n.topic("log")}))
	if err = errors.Join(err, file.Sync(), file.Close()); err == nil {
		err = os.Rename(file.Name(), name)
	}
	syncFolder(dir)
	return n.inFolder(err)
}

// syncFolder makes renames durable where the system can.
func syncFolder(dir string) {
	if f, err := os.Open(dir); err == nil {
		_, _ = f.Sync(), f.Close()
	}
}

func (n *node) openFolder() (err error) {
	if n.folder, err = storage.OpenStandby(n.dir, n.program, n.ir, n.options); err != nil {
		return err
	}
	return n.resume()
}

// resume continues at the position of the folder.
func (n *node) resume() error {
	var t term
	position, text, err := n.folder.Position()
	if err == nil {
		n.state, n.earlier, err = decodePosition(position)
	}
	if err == nil && text != nil {
		err = json.Unmarshal(text, &t)
	}
	n.verified, n.unstored = false, unstored{}
	n.publish(func() {
		n.term, n.next, n.needed = t, n.state.Next, n.state.Changed.Length()
		n.seeds = n.state.IsEmpty() && t.Origin != ""
	})
	return n.inFolder(err)
}

// replaceDatabase moves the database to trash, and takes that of the data folder from. A crash in between leaves an empty folder.
func (n *node) replaceDatabase(from, trash string) error {
	db, old := filepath.Join(n.dir, storage.Folder), n.folder
	err := old.Close()
	if n.folder = nil; err == nil {
		err = os.Rename(db, trash)
	}
	if err == nil {
		err = os.Rename(filepath.Join(from, storage.Folder), db)
	}
	if syncFolder(n.dir); err != nil {
		return n.inFolder(err)
	}
	if err = n.openFolder(); err == nil {
		n.folder.Succeed(old)
	}
	return err
}

// checkOrigin stops the server if its folder has data that does not come from the log with the term t.
func (n *node) checkOrigin(t term) error {
	if n.term.Origin == "" || n.term.Origin == t.Origin || n.seeds && n.restore.fresh && n.restore.sum == t.Backup {
		return nil
	}
	return n.diverged("the topic began with other data")
}

// checkRestored stops the server if it was asked to restore a backup, and the log has other data.
func (n *node) checkRestored() error {
	if n.restore.file == "" || n.restore.sum == n.term.Backup {
		return nil
	}
	return n.halt(fmt.Errorf("--restore %q: topic %q was not seeded from this backup: restore to an empty folder, with a new --deployment NAME", n.restore.file, n.topic("log")))
}

// Detach releases the data folder of a stopped server from its log.
func Detach(dir string, p *runner.Program, text []byte) (d standby.Detached, err error) {
	if !exists(dir, storage.Folder) {
		return d, fmt.Errorf("data folder %q has no database: correct --data", dir)
	}
	if !exists(dir, standby.MarkFile) {
		return d, fmt.Errorf("data folder %q belongs to no deployment: it can already run alone, or seed a log", dir)
	}
	folder, err := storage.OpenStandby(dir, p, text, storage.Options{})
	if err != nil {
		return d, err
	}
	// Ignore the errors: a folder that cannot follow its log can still be detached.
	position, _, _ := folder.Position()
	state, _, _ := decodePosition(position)
	d, err = folder.Detach()
	d.Offset = state.Changed.Offset
	return d, errors.Join(err, folder.Close())
}
