// This file reads numbers with a decimal point or comma, and with groups of digits.

package bulk

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"golang.org/x/text/width"
)

// numberForms match numbers, by their decimal separator. The groups are the sign, the whole part, the fraction and the exponent.
var numberForms = map[string]*regexp.Regexp{".": numberForm(`\.`, `,`), ",": numberForm(`,`, `\.`)}

func numberForm(decimal, other string) *regexp.Regexp {
	group := `[` + other + ` '’\x{a0}\x{202f}]`
	grouped := `[1-9]\d{0,2}(?:` + group + `\d{3})+|[1-9]\d?(?:` + group + `\d\d)+` + group + `\d{3}` // the second as in India
	return regexp.MustCompile(`^([-+−]?)(\d*|` + grouped + `)(?:` + decimal + `(\d+))?([eE][-+]?\d+)?$`)
}

// numberReadings returns a number in JSON for each decimal separator with which text is one.
func numberReadings(text string) readings {
	r := readings{}
	if text = width.Fold.String(text); strings.HasSuffix(text, "-") { // as ledgers write negative amounts
		text = "-" + text[:len(text)-1]
	} else if strings.HasPrefix(text, "(") && strings.HasSuffix(text, ")") {
		text = "-" + text[1:len(text)-1]
	}
	for decimal, form := range numberForms {
		m := form.FindStringSubmatch(text)
		if m == nil || m[2]+m[3] == "" {
			continue
		}
		number := cmp.Or(strings.TrimLeft(fold(m[2]), "0"), "0")
		if m[1] != "" && m[1] != "+" {
			number = "-" + number
		}
		if m[3] != "" {
			number += "." + m[3]
		}
		r[decimal] = number + m[4]
	}
	return r
}

// isJSONNumber reports whether text is a number as JSON writes it.
func isJSONNumber(text string) bool {
	return strings.IndexAny(text, "-0123456789") == 0 && json.Valid([]byte(text))
}

// mayHaveComma reports whether the user or a number in the file says that the decimal separator is a comma.
func (n *notation) mayHaveComma() bool {
	return n.Decimal == "," || n.Decimal == "" && (n.decimals.seen == "," || n.decimals.mixed)
}

// number returns the JSON for a number.
func (n *notation) number(s schema, text string) (json.RawMessage, error) {
	if word := strings.TrimPrefix(text, "'"); s.isFloat() && (word == "NaN" || word == "+Inf" || word == "-Inf") {
		return json.Marshal(word)
	}
	r := numberReadings(text)
	if s.goType() == "big.Rat" && strings.Contains(text, "/") {
		return quote(text)
	}
	number, certain := n.decimals.choose(r, n.Decimal)
	// In plain CSV, 1.234 is a fraction. For an integer, that reading is too unlikely to rely on.
	if !certain && n.commas && n.decimals.seen == "" && !s.isInteger() && !strings.ContainsAny(text, ",，") {
		number, certain = r["."], true
	}
	switch {
	case !certain:
		return nil, fmt.Errorf("%q is %s with --decimal=point and %s with --decimal=comma: give one of them", text, r["."], r[","])
	case number == "" && len(r) > 0:
		return nil, fmt.Errorf("want a number with the decimal separator %q, got %q", n.Decimal, text)
	case number == "":
		return nil, fmt.Errorf("want a number, got %.100q", text)
	case s.isFloat(): // 1.50 and 1.5 are the same request
		x, err := strconv.ParseFloat(number, 64)
		if err != nil {
			return nil, fmt.Errorf("%.100q is too large", text)
		}
		return json.Marshal(x)
	case s.goType() == "big.Rat":
		return json.Marshal(number)
	case !s.isInteger():
		return json.RawMessage(number), nil
	case strings.ContainsAny(number, "eE"):
		return nil, fmt.Errorf("%q may have lost digits: format the column as whole numbers, and save the file again", text)
	}
	whole, fraction, _ := strings.Cut(number, ".")
	if strings.Trim(fraction, "0") != "" {
		return nil, fmt.Errorf("want a whole number, got %q", text)
	}
	if whole == "-0" {
		whole = "0"
	}
	return json.RawMessage(whole), nil
}
