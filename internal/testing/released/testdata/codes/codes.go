// Package codes makes keys and errors with packages of the library that the first release called, and later ones compile.
package codes

import (
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"net/url"
)

//sfc:entity
type Code struct {
	text  string
	errs  []error
	last  hex.InvalidByteError
	other []any
}

func NewCode(text string) *Code { return &Code{text: text} }

func (c *Code) Key() string {
	return hex.EncodeToString([]byte(c.text)) + "." + base64.RawURLEncoding.EncodeToString([]byte(c.text)) + "." + url.QueryEscape(c.text)
}

func (c *Code) Fill() {
	_, a := hex.DecodeString("xy")
	_, b := hex.DecodeString("a")
	_, d := base64.StdEncoding.DecodeString("a$")
	_, e := url.QueryUnescape("%zz")
	c.errs, c.last = append(c.errs, fmt.Errorf("wrapped: %w", a), b, d, e), 'q'
	c.other = append(c.other, []url.EscapeError{"list"}, struct{ E url.EscapeError }{"field"})
}

func (c *Code) Show() (texts []string) {
	for _, err := range c.errs {
		var h hex.InvalidByteError
		var b base64.CorruptInputError
		var u url.EscapeError
		switch {
		case errors.As(err, &h):
			texts = append(texts, "hex "+string(rune(h)))
		case errors.As(err, &b):
			texts = append(texts, fmt.Sprint("base64 ", int(b)))
		case errors.As(err, &u):
			texts = append(texts, "url "+string(u))
		case err == hex.ErrLength:
			texts = append(texts, "length")
		}
	}
	return append(texts, string(rune(c.last)), string(c.other[0].([]url.EscapeError)[0]), string(c.other[1].(struct{ E url.EscapeError }).E))
}
