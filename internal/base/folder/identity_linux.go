// This file distinguishes a folder from its copies, on Linux.

package folder

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// Identity returns a string that identifies dir by its inode number and creation time. The string
// stays the same when the folder is renamed or mounted elsewhere, but differs for a copy of its
// files. In a clone of the whole disk, the folder has the same identity. The result is empty if the
// system does not provide the information.
func Identity(dir string) string {
	var s unix.Statx_t
	if err := unix.Statx(unix.AT_FDCWD, dir, 0, unix.STATX_INO|unix.STATX_BTIME, &s); err != nil {
		return ""
	}
	if s.Mask&unix.STATX_BTIME == 0 {
		s.Btime = unix.StatxTimestamp{}
	}
	return fmt.Sprintf("inode %d, born %d.%09d", s.Ino, s.Btime.Sec, s.Btime.Nsec)
}
