// This file uses libraries for text, languages, Markdown and HTML.

package libraries

import (
	"bytes"

	"github.com/agnivade/levenshtein"
	"github.com/gosimple/slug"
	"github.com/microcosm-cc/bluemonday"
	"github.com/sergi/go-diff/diffmatchpatch"
	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/extension"
	"golang.org/x/text/language"
	"golang.org/x/text/message"
)

var languages = language.NewMatcher([]language.Tag{language.English, language.German})

// Localize takes a string, because sfc refuses a language.Tag in a program that imports lo.
func (s *Shop) Localize(wanted string, n float64) (string, error) { return localize(wanted, n) }

//sfc:pure
func localize(wanted string, n float64) (string, error) {
	tag, err := language.Parse(wanted)
	tag, _, _ = languages.Match(tag)
	return message.NewPrinter(tag).Sprintf("%v: %.2f", tag, n), err
}

func (s *Shop) Slug(title, lang string) string { return slugOf(title, lang) }

//sfc:pure
func slugOf(title, lang string) string { return slug.MakeLang(title, lang) }

func (s *Shop) Distance(a, b string) int { return levenshtein.ComputeDistance(a, b) }

func (s *Shop) Diff(a, b string) []diffmatchpatch.Diff {
	return diffmatchpatch.New().DiffMain(a, b, false)
}

var markdown = goldmark.New(goldmark.WithExtensions(extension.GFM))

func (s *Shop) Render(text string) (string, error) { return render(text) }

//sfc:pure
func render(text string) (string, error) {
	var html bytes.Buffer
	err := markdown.Convert([]byte(text), &html)
	return html.String(), err
}

var policy = bluemonday.UGCPolicy()

func (s *Shop) Sanitize(html string) string { return sanitize(html) }

//sfc:pure
func sanitize(html string) string { return policy.Sanitize(html) }
