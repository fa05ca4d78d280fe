// This file adds the copy of the user's packages to a bundle; see frontend.Result.Source.

package main

import (
	"golang.org/x/mod/modfile"

	"github.com/stateful-entities/sfc/backends"
)

// sourceFolder is the folder of a bundle that holds the copy of the user's packages. The generated
// package cannot have this name.
const sourceFolder = "user-module"

// addSource adds the copy of the user's packages to the bundle b, and makes b's go.mod replace the
// user's module with the copy. It does nothing if the program needs no copy.
func (s *source) addSource(b *backends.Bundle) error {
	if s.guarded == nil || b.Files["go.mod"] == nil {
		return nil
	}
	for name, text := range s.guarded {
		b.Files[sourceFolder+"/"+name] = text
	}
	if ignored := b.Files[".dockerignore"]; ignored != nil {
		b.Files[".dockerignore"] = append(ignored, "!"+sourceFolder+"\n"...)
	}
	mod, err := modfile.Parse("go.mod", b.Files["go.mod"], nil)
	if err != nil {
		return err
	}
	if err := mod.AddReplace(s.module.Path, "", "./"+sourceFolder, ""); err != nil {
		return err
	}
	b.Files["go.mod"], err = mod.Format()
	return err
}
