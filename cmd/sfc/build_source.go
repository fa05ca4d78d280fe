// This file adds the copy of the user's packages to a bundle; see frontend.Result.Source.

package main

import (
	"golang.org/x/mod/modfile"

	"github.com/stateful-entities/sfc/backends"
)

// sourceFolder has the copy. The generated package cannot have this name.
const sourceFolder = "user-module"

// addSource makes the Go module b link with the copy in place of the user's module, if the program
// has such a copy.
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
