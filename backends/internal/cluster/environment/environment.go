// This file compares the environments of a server and a worker.

// Package environment checks that a worker has the settings of its server. It handles only the names of variables, never their values.
package environment

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Names returns the sorted names of the variables that are set. read is a runner.Program.Environment.
func Names(read map[string]bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(read)), func(name string) bool { return !read[name] })
}

// Check returns an error if a worker has looked in vain for a variable that its server has. read is the worker's runner.Program.Environment.
func Check(read map[string]bool, server []string) error {
	var missing []string
	for _, name := range server {
		if set, asked := read[name]; asked && !set {
			missing = append(missing, name)
		}
	}
	if missing == nil {
		return nil
	}
	return fmt.Errorf("this worker lacks environment variables that its server has: set %s, and restart it", strings.Join(missing, ", "))
}
