// This file tells a folder from its copies, on Linux.

package folder

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// Identity returns a text that a folder keeps when it is renamed or mounted elsewhere, and that a
// copy of its files lacks. A clone of the whole disk has the same text. The result is empty if the
// system does not tell.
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
