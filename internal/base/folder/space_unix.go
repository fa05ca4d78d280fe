// This file measures the free space of disks.

//go:build linux || darwin || freebsd

package folder

import "syscall"

// Free returns how many bytes this user can still write to the disk of a folder.
func Free(dir string) (int64, error) {
	var s syscall.Statfs_t
	err := syscall.Statfs(dir, &s)
	return int64(s.Bavail) * int64(s.Bsize), err
}
