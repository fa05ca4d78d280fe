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

func (s *Shop) Localize(wanted language.Tag, n float64) (before language.Tag, text string) {
	before = s.Language
	s.Language, text = localize(wanted, n)
	return before, text
}

//sfc:pure
func localize(wanted language.Tag, n float64) (language.Tag, string) {
	tag, _, _ := languages.Match(wanted)
	return tag, message.NewPrinter(tag).Sprintf("%.2f", n)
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
