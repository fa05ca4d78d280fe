// This file identifies the code of the running program.

package cache

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"io/fs"
	"os"
	"runtime"
	"sync"
)

// Executable returns a hash of the running executable, as an input of keys for results that its code computes. It returns an error if
// the file cannot be read, or has been replaced since the program started.
func Executable() (string, error) { return executableHash() }

var executableHash = sync.OnceValues(func() (string, error) { return hashUnchanged(executablePath, executableInfo) })

// The executable when the program started. executableInfo is nil if it is unknown.
var executablePath, executableInfo = findExecutable()

func findExecutable() (string, fs.FileInfo) {
	path := "/proc/self/exe" // stays the running file, even if its name is given to another one
	if runtime.GOOS != "linux" {
		path, _ = os.Executable() // after an error Stat fails too
	}
	info, _ := os.Stat(path)
	return path, info
}

// hashUnchanged returns a hash of the file at path, if it is still the one that before describes.
func hashUnchanged(path string, before fs.FileInfo) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer func() { _ = f.Close() }()
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return "", err
	}
	after, err := f.Stat()
	if err != nil {
		return "", err
	}
	if !os.SameFile(before, after) || !before.ModTime().Equal(after.ModTime()) {
		return "", fmt.Errorf("the executable %s has changed since it was started", path)
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}
