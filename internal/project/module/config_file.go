// This file finds the settings that sfc would otherwise pass over: in a file with a similar name, in another folder, or in a second document.

package module

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"unicode/utf8"

	"gopkg.in/yaml.v3"

	"github.com/stateful-entities/sfc/internal/base/textfile"
	"github.com/stateful-entities/sfc/internal/compile/diag"
)

// configLike matches ConfigName, and the names that people and their editors give to the file by mistake.
var configLike = regexp.MustCompile(`(?i)^\.?sfc\.ya?ml(\.txt|\.rtf)?$`)

// configsIn returns the beginnings of the files in dir whose names are like ConfigName.
func configsIn(dir string) (found []diag.Position) {
	entries, _ := os.ReadDir(dir) // a folder that cannot be listed may still have a file that can be read
	for _, e := range entries {
		if configLike.MatchString(e.Name()) && !e.IsDir() {
			found = append(found, diag.Position{File: filepath.Join(dir, e.Name()), Line: 1, Col: 1})
		}
	}
	return found
}

// checkNames returns an error if dir has a file that looks like the configuration file, but is not read.
func checkNames(dir string) error {
	read, _ := os.Stat(filepath.Join(dir, ConfigName)) // nil if there is none
	for _, at := range configsIn(dir) {
		if info, err := os.Stat(at.File); err == nil && !os.SameFile(info, read) { // some file systems ignore case
			return problem(at, "sfc does not read %q: its settings belong in %s", filepath.Base(at.File), ConfigName)
		}
	}
	return nil
}

// Unread returns a warning for each configuration file in dir, or in a folder between dir and that of the module.
func (m *Module) Unread(dir string) (warnings diag.List) {
	for ; len(dir) > len(m.Dir); dir = filepath.Dir(dir) {
		for _, at := range configsIn(dir) {
			warnings.Add(diag.New("SF1003", at, "sfc does not read this file: its settings belong in the %s beside go.mod", ConfigName).AsWarning())
		}
	}
	return warnings
}

// UnreadBeside returns a warning for each configuration file beside an IR file that is in no module.
func UnreadBeside(file string) (warnings diag.List) {
	for _, at := range configsIn(filepath.Dir(file)) {
		if at.File != file {
			warnings.Add(diag.New("SF1003", at, "sfc does not read this file, because there is no go.mod").AsWarning().
				WithHelp("settings belong in the %s beside go.mod: `go mod init NAME` in this folder makes one", ConfigName))
		}
	}
	return warnings
}

// wrongSpace matches a tab in the indentation of a line, and a no-break space before any comment or quoted text.
var wrongSpace = regexp.MustCompile(`^ *(\t)|^[^#"']*(\x{a0})`)

// oneDocument returns the only YAML document in data that is not empty, or nil if there is none. at is the beginning of the file.
func oneDocument(data []byte, at diag.Position) (found *yaml.Node, err error) {
	text, err := textfile.Decode(data)
	if err != nil {
		return nil, problem(at, "%v", err)
	}
	if !utf8.Valid(text) {
		for i, line := range bytes.Split(text, []byte("\n")) {
			if setting, _, _ := bytes.Cut(line, []byte("#")); !utf8.Valid(setting) {
				at.Line = i + 1
				return nil, problem(at, "the line is not valid UTF-8: save the file in that encoding")
			}
		}
		text = bytes.ToValidUTF8(text, []byte("\uFFFD")) // package yaml refuses them in comments, too
	}
	for documents := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var document yaml.Node
		switch err := documents.Decode(&document); {
		case err == io.EOF:
			return found, nil
		case err != nil:
			message := strings.TrimPrefix(err.Error(), "yaml: ")
			if _, err := fmt.Sscanf(message, "line %d:", &at.Line); err == nil {
				_, message, _ = strings.Cut(message, ": ")
			}
			for i, line := range bytes.Split(text, []byte("\n")) { // package yaml often reports a later line than that with the cause
				if m := wrongSpace.FindSubmatch(line); m != nil && i < at.Line {
					at.Line, message = i+1, fmt.Sprintf("the line has %+q where YAML wants plain spaces", string(m[1])+string(m[2]))
					break
				}
			}
			return nil, problem(at, "%s", message)
		case len(document.Content) == 0 || document.Content[0].Tag == "!!null":
		case found != nil:
			at.Line = document.Line
			return nil, problem(at, "a second YAML document begins here: remove the line ---, so that all settings are in one")
		default:
			found = document.Content[0]
		}
	}
}
