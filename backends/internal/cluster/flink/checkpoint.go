// This file finds the checkpoint from which a job continues, and derives job ids.
//
// A job id has 32 hexadecimal digits: the mark 5fc, the epoch (3 digits), a hash of the application's name (10), and a hash of what the job
// starts from (16). Flink puts the id into the path of each checkpoint, and its first six digits into the path of each savepoint. So a path
// tells to which application and epoch it belongs. Servers that submit at the same time derive the same id, and Flink accepts only one.

package flink

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"
)

const (
	idMark             = "5fc"
	checkpointsSetting = "state.checkpoints.dir"
)

// jobID returns the id of a job. seed must differ from that of all jobs that the cluster knows.
func jobID(name string, epoch int, seed string) string {
	return fmt.Sprintf("%s%03x%s%.8x", idMark, epoch&0xfff, nameHash(name), sha256.Sum256([]byte(seed)))
}

func nameHash(name string) string { return fmt.Sprintf("%.5x", sha256.Sum256([]byte(name))) }

var epochInPath = regexp.MustCompile(`/(?:savepoint-` + idMark + `([0-9a-f]{3})-[^/]*|` + idMark + `([0-9a-f]{3})[0-9a-f]{26}/chk-\d+)(?:/|/_metadata)?$`)

// epochOf returns the epoch of the job that has written a checkpoint or savepoint. It is 0 if the path does not tell.
func epochOf(path string) int {
	m := epochInPath.FindStringSubmatch(path)
	if m == nil {
		return 0
	}
	epoch, _ := strconv.ParseInt(m[1]+m[2], 16, 0) // one is empty
	return int(epoch)
}

// latestCheckpoint returns the URL of the state from which the application must continue, or "" if none is known. jobs are those of the
// application, the newest first. All must have ended.
func (m *Manager) latestCheckpoint(ctx context.Context, jobs []Job) (string, error) {
	for _, j := range jobs {
		// The statistics are final only if Flink's cache has the job as it has ended.
		d, err := m.Flink.details(ctx, j.ID)
		for err == nil && d.State != j.State {
			if err = pause(ctx); err == nil {
				d, err = m.Flink.details(ctx, j.ID)
			}
		}
		if err != nil {
			return "", err
		}
		if d.parallelism() == 0 {
			continue // it has failed to initialize, and has no statistics
		}
		s, err := m.Flink.checkpoints(ctx, j.ID)
		if err != nil {
			return "", err
		}
		if path := s.Latest.Completed.Path; path != "" {
			return path, nil
		}
	}
	return m.storedCheckpoint(ctx)
}

// storedCheckpoint returns the URL of the application's newest checkpoint in the cluster's folder of checkpoints. It returns "" if there is
// none, or if that folder is not in this machine's file system. It never passes over a damaged checkpoint for an older one.
func (m *Manager) storedCheckpoint(ctx context.Context) (string, error) {
	root, err := m.Flink.setting(ctx, checkpointsSetting)
	if err != nil {
		return "", err
	}
	job := idMark + "???" + nameHash(m.Name) + "*"
	if m.Private {
		job = "*"
	}
	name := NewestIn(localPath(root), job)
	if err := m.checkNewest(ctx, localPath(root), name); err != nil || name == "" {
		return "", err
	}
	return strings.TrimSuffix(root, "/") + "/" + name, nil
}

// NewestIn returns the newest complete checkpoint in a folder, as a relative path with slashes, or "". The pattern job selects job ids.
func NewestIn(dir, job string) (newest string) {
	if dir == "" {
		return ""
	}
	found, _ := fs.Glob(os.DirFS(dir), job+"/chk-*/_metadata") // the pattern is valid
	var at time.Time
	for _, name := range found {
		if info, err := os.Stat(filepath.Join(dir, name)); err == nil && info.ModTime().After(at) {
			newest, at = strings.TrimSuffix(name, "/_metadata"), info.ModTime()
		}
	}
	return newest
}

// hasMetadata reports whether a path names a complete checkpoint or savepoint, or its metadata file.
func hasMetadata(path string) bool {
	if filepath.Base(path) != "_metadata" {
		path = filepath.Join(path, "_metadata")
	}
	_, err := os.Stat(path)
	return err == nil
}

// localPath returns the path that a URL with the scheme file names, or "". Flink does not percent-encode paths.
func localPath(location string) string {
	path, ok := strings.CutPrefix(location, "file:")
	if !ok {
		return ""
	}
	return filepath.FromSlash(strings.TrimPrefix(path, "//"))
}

// asURL returns the URL of a location that a user has given as a URL or as an absolute path.
func asURL(location string) (string, error) {
	if strings.HasPrefix(location, "/") {
		return "file:" + location, nil
	}
	if scheme, _, _ := strings.Cut(location, ":/"); scheme != location && scheme != "" && scheme == url.PathEscape(scheme) {
		return location, nil
	}
	return "", fmt.Errorf("the location %q: want an absolute path or a URL, such as s3://bucket/savepoints", location)
}
