// This file uses libraries for text, languages, Markdown and HTML.

package libraries

import (
	"bytes"
	"errors"

	"github.com/agnivade/levenshtein"
	"github.com/gosimple/slug"
	"github.com/microcosm-cc/bluemonday"
	"github.com/sergi/go-diff/diffmatchpatch"
	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/parser"
	"github.com/yuin/goldmark/renderer/html"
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

func init() {
	slug.Lowercase = false
	slug.CustomSub = map[string]string{"%": " percent"}
}

func (s *Shop) Slug(title, lang string) (string, string) { return slugOf(title, lang) }

//sfc:pure
func slugOf(title, lang string) (string, string) {
	return slug.Make(title), slug.MakeLang(title, lang)
}

func (s *Shop) Distance(a, b string) int { return levenshtein.ComputeDistance(a, b) }

func (s *Shop) Diff(a, b string) ([]diffmatchpatch.Diff, string) {
	differ := diffmatchpatch.New()
	edits := differ.DiffMain(a, b, false)
	return edits, differ.DiffPrettyText(edits)
}

var markdown = goldmark.New(goldmark.WithExtensions(extension.GFM),
	goldmark.WithParserOptions(parser.WithAttribute()), goldmark.WithRendererOptions(html.WithXHTML()))

func (s *Shop) Render(text string) (string, string, error) { return render(text) }

//sfc:pure
func render(text string) (string, string, error) {
	var basic, extended bytes.Buffer
	err := errors.Join(goldmark.Convert([]byte(text), &basic), markdown.Convert([]byte(text), &extended))
	return basic.String(), extended.String(), err
}

var policy, linksOnly = bluemonday.UGCPolicy(), bluemonday.NewPolicy()

func init() {
	linksOnly.AllowRelativeURLs(true)
	linksOnly.AllowAttrs("href", "title").OnElements("a")
}

func (s *Shop) Sanitize(page string) (string, string) { return sanitize(page) }

//sfc:pure
func sanitize(page string) (string, string) { return policy.Sanitize(page), linksOnly.Sanitize(page) }
