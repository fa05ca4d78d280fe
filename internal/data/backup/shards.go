// This file has the backups of a mirror with several shards. Such a backup has the data folder of
// each shard as a subfolder.

package backup

import (
	"archive/tar"
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
)

// shardsFormat is the format of a backup with several shards. Earlier releases refuse this format.
const shardsFormat = "sfc-backup/v3"

const shardPattern = "shard-%d-of-%d"

// ShardName returns the name of the folder of one of n shards. The name is the same on a server, in
// a backup and in an archive.
func ShardName(shard, n int) string { return fmt.Sprintf(shardPattern, shard, n) }

// ParseShardName is the inverse of [ShardName]. The result n is 0 for other names.
func ParseShardName(name string) (shard, n int) {
	_, err := fmt.Sscanf(name, shardPattern, &shard, &n)
	if err != nil || shard < 0 || shard >= n || name != ShardName(shard, n) {
		return 0, 0
	}
	return shard, n
}

// CountShards returns the number of shards whose folders are among names, or 0 if there are none.
// It returns an error unless these folders are the complete set of shards of one mirror.
func CountShards(names []string) (int, error) {
	count, has := 0, map[int]bool{}
	for _, name := range names {
		shard, n := ParseShardName(name)
		if n == 0 {
			continue
		}
		if count != 0 && n != count {
			return 0, fmt.Errorf("it has the folders of one mirror with %d shards and of another with %d", min(n, count), max(n, count))
		}
		count, has[shard] = n, true
	}
	for shard := range count {
		if !has[shard] {
			return 0, fmt.Errorf("it lacks the folder %q", ShardName(shard, count))
		}
	}
	return count, nil
}

// ShardFolders returns the paths of the shards in the folder dir. It fails in the same cases as
// [CountShards].
func ShardFolders(dir string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var names, paths []string
	for _, e := range entries {
		names = append(names, e.Name())
	}
	n, err := CountShards(names)
	for shard := range n {
		paths = append(paths, filepath.Join(dir, ShardName(shard, n)))
	}
	return paths, err
}

// Shards returns the number of shards in the backup. The backup of an undivided data folder has one
// shard.
func (l *List) Shards() int {
	n, _ := l.countShards() // readList has already reported any error.
	return max(n, 1)
}

func (l *List) countShards() (int, error) {
	var folders []string
	for _, f := range l.Files {
		if folder, _, _ := strings.Cut(f.Name, "/"); l.Format == shardsFormat {
			folders = append(folders, folder)
		}
	}
	return CountShards(folders)
}

// A Joined is a backup that is being assembled from the backups of the individual shards.
type Joined struct {
	List   *List
	shards []*tar.Reader
	counts []int // the number of files of each shard
}

// Join begins to join the backups of all shards, by reading their lists. If there is only one
// shard, the result is an ordinary backup.
func Join(shards []io.Reader, version int, target string) (*Joined, error) {
	j := &Joined{List: &List{Format: format, Version: version, Target: target}}
	for shard, from := range shards {
		r := bufio.NewReader(from)
		if _, err := r.Peek(1); err != nil { // readList would report this error as a damaged backup.
			return nil, fmt.Errorf("shard %d: %w", shard, err)
		}
		t := unpack(r)
		l, err := readList(t)
		if err != nil {
			return nil, fmt.Errorf("shard %d: %w", shard, err)
		}
		for _, f := range l.Files {
			if len(shards) > 1 {
				f.Name, j.List.Format = ShardName(shard, len(shards))+"/"+f.Name, shardsFormat
			}
			j.List.Files = append(j.List.Files, f)
		}
		j.List.Program, j.shards, j.counts = l.Program, append(j.shards, t), append(j.counts, len(l.Files))
	}
	return j, nil
}

// Write writes the backup. It reads one shard at a time, and stores nothing.
func (j *Joined) Write(to io.Writer) error {
	t, err := j.List.begin(to)
	if err != nil {
		return err
	}
	files := j.List.Files
	for shard, from := range j.shards {
		for _, f := range files[:j.counts[shard]] {
			if _, err := from.Next(); err != nil {
				return fmt.Errorf("file %q: %w", f.Name, err)
			}
			if err := t.WriteHeader(header(f.Name, f.Size)); err != nil {
				return err
			}
			if _, err := io.Copy(t, from); err != nil {
				return err
			}
		}
		files = files[j.counts[shard]:]
	}
	return t.Close()
}

// begin starts to write a backup: it writes the list, and returns the writer for the files.
func (l *List) begin(to io.Writer) (*tar.Writer, error) {
	text, err := json.Marshal(l)
	if err != nil {
		return nil, err
	}
	t := tar.NewWriter(to)
	if err := t.WriteHeader(header(listName, int64(len(text)))); err != nil {
		return nil, err
	}
	_, err = t.Write(text)
	return t, err
}
