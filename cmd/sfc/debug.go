// This file prepares generated code for debuggers.

package main

import (
	"cmp"
	"path"
	"path/filepath"
	"regexp"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/backends"
)

func debugFlag() cli.Flag {
	return &cli.BoolFlag{Name: "debug", Usage: "prepare the program for Delve: name the source files by their absolute paths"}
}

var lineDirective = regexp.MustCompile(`(?m)^//line .*:`)

// locateSources makes the //line directives of a bundle in the folder dir name absolute paths, by which editors set breakpoints. Other builds keep the
// relative ones, so that they do not depend on the machine.
func (s *source) locateSources(b *backends.Bundle, dir string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	root := filepath.Dir(s.work())
	for name, text := range b.Files {
		if path.Ext(name) != ".go" {
			continue
		}
		paths := map[string]string{path.Base(name): filepath.Join(dir, name)}
		b.Files[name] = lineDirective.ReplaceAllFunc(text, func(directive []byte) []byte {
			file := string(directive[len("//line ") : len(directive)-1])
			if paths[file] == "" && exists(filepath.Join(root, file)) { // or it is in another module
				paths[file] = filepath.Join(root, file)
			}
			return []byte("//line " + filepath.ToSlash(cmp.Or(paths[file], file)) + ":")
		})
	}
	return nil
}
