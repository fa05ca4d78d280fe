// This file serves backups.

package gateway

import (
	"context"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/standby"
	"github.com/stateful-entities/sfc/internal/base/scratch"
	"github.com/stateful-entities/sfc/internal/data/backup"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner/execution"
)

// maxBackups is the maximum number of backups at the same time.
const maxBackups = 4

// backupSpace is the free space on the disk, in bytes, without which there is no backup. While a backup exists, it keeps the
// space of files that the executor deletes. Without this limit, a client that reads slowly could fill the disk, and so stop
// the executor.
const backupSpace = 256 << 20

// backup serves GET /backup with a tar stream.
func (h *Handler) backup(w http.ResponseWriter, r *http.Request) {
	from, ok := h.exec.(Backuper)
	if !ok {
		writeProblem(w, Errorf("Unimplemented", "this target keeps nothing that could be backed up"), "")
		return
	}
	select {
	case h.backups <- struct{}{}:
		defer func() { <-h.backups }()
	default:
		writeProblem(w, Errorf("Overloaded", "%d other backups are being made", maxBackups), "")
		return
	}
	in := h.data
	if _, err := os.Stat(in); err != nil { // the executor keeps nothing there
		in = ""
	}
	half, err := scratch.New(in, BackupPrefix)
	if err != nil {
		writeProblem(w, Errorf("Unavailable", "backup: %v", err), "")
		return
	}
	defer half.Remove()
	dir := filepath.Join(half.Path, "copy")
	send := func(list *backup.List, write func(io.Writer) error) {
		sent := make(chan struct{})
		defer close(sent)
		go h.removeIfFull(dir, sent)
		w.Header().Set("Content-Type", "application/x-tar")
		w.Header().Set(api.HeaderSize, strconv.FormatInt(list.Size(), 10))
		if err := write(w); err != nil {
			if server, ok := r.Context().Value(http.ServerContextKey).(*http.Server); ok && server.ErrorLog != nil {
				server.ErrorLog.Printf("a backup has broken off: %v", err)
			}
			// Break the connection, so that the client notices that the stream is incomplete.
			panic(http.ErrAbortHandler)
		}
	}
	if err := h.copyTo(r.Context(), dir, from, send); err != nil {
		writeProblem(w, asError(err), "")
	}
}

// setFinal serves PUT and DELETE /backup/final. The right to copy the data does not suffice to stop the program.
func (h *Handler) setFinal(w http.ResponseWriter, r *http.Request) {
	if !permit(w, r, scopeCluster) {
		return
	}
	x, ok := h.exec.(execution.Finalizer)
	if !ok {
		writeProblem(w, Errorf("Unimplemented", "this target makes no final backups"), "")
		return
	}
	h.done(w, r, x.SetFinal(r.Context(), r.Method == http.MethodPut))
}

// copyTo makes a backup in the new folder dir, and passes it to send.
func (h *Handler) copyTo(ctx context.Context, dir string, from Backuper, send func(*backup.List, func(io.Writer) error)) error {
	if err := h.checkSpace(dir); err != nil {
		return err
	}
	if x, ok := from.(standby.Streamer); ok && x.StreamsBackups() {
		return x.StreamBackup(ctx, dir, h.target, func(j *backup.Joined) { send(j.List, j.Write) })
	}
	if err := from.Backup(dir); err != nil {
		return err
	}
	list, err := backup.Of(dir, h.program.ID, h.program.Version, h.target)
	if err == nil {
		send(list, func(to io.Writer) error { return list.Write(to, dir) })
	}
	return err
}

// checkSpace returns an error if the disk is too full for a backup in the folder dir.
func (h *Handler) checkSpace(dir string) error {
	free, err := h.free(filepath.Dir(dir))
	if err == nil && free < backupSpace {
		err = Errorf("Unavailable", "backup: the disk has %d MiB left, and a backup needs %d MiB", free>>20, backupSpace>>20)
	}
	return err
}

// removeIfFull removes the backup in the folder dir when the disk becomes too full, even if a client is still reading the
// backup. It returns when sent is closed.
func (h *Handler) removeIfFull(dir string, sent <-chan struct{}) {
	for every := time.NewTicker(time.Second); ; {
		select {
		case <-every.C:
			if h.checkSpace(dir) != nil {
				os.RemoveAll(dir)
				return
			}
		case <-sent:
			return
		}
	}
}
