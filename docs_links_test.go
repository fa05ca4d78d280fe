// This file checks the links of the documents.

package sfc_test

import (
	"io/fs"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// projectFiles returns the files whose names end in suffix, without those in hidden folders, test data and dependencies.
func projectFiles(t *testing.T, suffix string) (files []string) {
	require.NoError(t, filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && path != "." && (strings.HasPrefix(d.Name(), ".") || d.Name() == "testdata" || d.Name() == "node_modules"):
			return fs.SkipDir
		case strings.HasSuffix(path, suffix):
			files = append(files, filepath.ToSlash(path))
		}
		return nil
	}))
	require.NotEmpty(t, files)
	return files
}

var (
	code       = regexp.MustCompile("(?s)```.*?```|`[^`\n]*`")
	link       = regexp.MustCompile(`\]\(([^)#\s]*)#?([^)\s]*)\)`)
	heading    = regexp.MustCompile(`(?m)^#+ (.*)$`)
	notInNames = regexp.MustCompile(`[^\pL\pN _-]`)
	mention    = regexp.MustCompile(`\bdocs/[a-z/]+\.md`)
)

// anchors returns the names that GitHub gives to the headings of a document.
func anchors(text string) (names []string) {
	for _, m := range heading.FindAllStringSubmatch(text, -1) {
		names = append(names, strings.ReplaceAll(notInNames.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-"))
	}
	return names
}

func TestLinksAreNotBroken(t *testing.T) {
	for _, file := range projectFiles(t, ".md") {
		for _, m := range link.FindAllStringSubmatch(code.ReplaceAllString(read(t, file), ""), -1) {
			if strings.Contains(m[1], "://") {
				continue
			}
			to := file
			if m[1] != "" {
				to = path.Join(path.Dir(file), m[1])
			}
			found, err := filepath.Glob(to)
			require.NoError(t, err)
			if assert.NotEmpty(t, found, "%s links to %s", file, to) && m[2] != "" {
				assert.Contains(t, anchors(read(t, to)), m[2], "%s links to %s", file, to)
			}
		}
	}
}

// Comments and messages name documents by their paths.
func TestMentionedDocumentsExist(t *testing.T) {
	for _, suffix := range []string{".go", ".yaml", ".txt"} {
		for _, file := range projectFiles(t, suffix) {
			for _, document := range mention.FindAllString(read(t, file), -1) {
				assert.FileExists(t, document, "%s mentions it", file)
			}
		}
	}
}

func TestIndexListsAllDocuments(t *testing.T) {
	for _, file := range projectFiles(t, ".md") {
		if strings.HasPrefix(file, "docs/") && path.Dir(file) != "docs" {
			assert.Contains(t, read(t, "docs/README.md"), "]("+strings.TrimPrefix(file, "docs/")+")")
		}
	}
}

// The messages and Go documentation of releases name these files, which only lead to the pages. All pages but the index are in subfolders.
func TestReleasedLinksLeadSomewhere(t *testing.T) {
	files, err := filepath.Glob("docs/*.md")
	require.NoError(t, err)
	require.Equal(t, []string{"docs/README.md", "docs/backends.md", "docs/effects.md", "docs/ir.md", "docs/language.md", "docs/processes.md"}, files)
	for _, file := range files {
		assert.Regexp(t, link, read(t, file))
	}
}
