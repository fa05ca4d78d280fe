// This file finds the libraries of engines, and runs Java with them.

// Package engines runs real engines, such as Apache Kafka and Flink, as child processes of a program. Their Java libraries
// come from `sfc engines fetch`. The processes end with the program, and are started again if they end earlier.
package engines

import (
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// Libraries returns the folder with the libraries of an engine. It is below $SFC_ENGINES or, if that is not set, in the
// user's cache folder.
func Libraries(engine string) (string, error) {
	dir, err := folderOf(engine)
	if err != nil {
		return "", err
	}
	if len(jars(dir)) == 0 {
		return "", fmt.Errorf("the libraries of %s are not in %q: run `sfc engines fetch` to download them (it needs Maven)", engine, dir)
	}
	return dir, nil
}

// folderOf returns the absolute path of the folder for the libraries of an engine, which need not exist.
func folderOf(engine string) (string, error) {
	dir := os.Getenv("SFC_ENGINES")
	if dir == "" {
		cache, err := os.UserCacheDir()
		if err != nil {
			return "", fmt.Errorf("no folder for the libraries of %s: set SFC_ENGINES (%w)", engine, err)
		}
		dir = filepath.Join(cache, "sfc", "engines")
	}
	return filepath.Abs(filepath.Join(dir, engine))
}

// jars returns the sorted names of the jar files in dir. There are none if dir cannot be read.
func jars(dir string) []string {
	names, _ := fs.Glob(os.DirFS(dir), "*.jar") // fails only for a malformed pattern
	return names
}

// Installed returns an error if Java or the libraries of one of the engines are missing on this machine.
func Installed(engines ...string) error {
	if _, err := exec.LookPath("java"); err != nil {
		return fmt.Errorf("the engines need Java: %w", err)
	}
	for _, engine := range engines {
		if _, err := Libraries(engine); err != nil {
			return err
		}
	}
	return nil
}

// Java returns a command that runs Java with all jar files of the folder libraries. memory is the size of the heap, such
// as 512m; arguments are options, a class and its arguments. The optimizing compiler of the JVM is off, because it would
// keep a processor busy for the first minutes.
func Java(memory, libraries string, arguments ...string) *exec.Cmd {
	all := []string{
		"-Xms" + memory, "-Xmx" + memory, "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
		"-cp", filepath.Join(libraries, "*"),
	}
	return exec.Command("java", append(all, arguments...)...)
}

// Listens returns an error unless a server accepts connections at an address.
func Listens(address string) error {
	c, err := net.DialTimeout("tcp", address, time.Second)
	if err != nil {
		return err
	}
	return c.Close()
}
