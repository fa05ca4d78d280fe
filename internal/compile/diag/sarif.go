// This file writes diagnostics in SARIF 2.1.0, which editors and code hosts read.

package diag

import (
	"encoding/json"
	"io"
	"net/url"
	"path/filepath"
	"strings"
	"unicode/utf8"
)

type object = map[string]any

// sarif writes the diagnostics as a log with one run (OASIS, Static Analysis Results Interchange Format 2.1.0).
func (p *printer) sarif(w io.Writer, l List) error {
	rules, results, known := []object{}, []object{}, map[string]bool{}
	for _, d := range l {
		if !known[d.Code] {
			known[d.Code] = true
			help, _ := Explain(d.Code)
			rules = append(rules, object{"id": d.Code, "shortDescription": object{"text": Title(d.Code)}, "help": object{"text": help, "markdown": help}})
		}
		level, text := "error", d.Message
		if d.Warning {
			level = "warning"
		}
		for _, h := range d.Help {
			text += "\n" + h
		}
		result := object{"ruleId": d.Code, "level": level, "message": object{"text": text}, "locations": p.locations(d.Pos)}
		var related []object
		for _, r := range d.Related {
			for _, at := range p.locations(r.Pos) {
				at["message"] = object{"text": r.Message}
				related = append(related, at)
			}
		}
		if related != nil {
			result["relatedLocations"] = related
		}
		results = append(results, result)
	}
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	return enc.Encode(object{
		"$schema": "https://json.schemastore.org/sarif-2.1.0.json", "version": "2.1.0",
		"runs": []object{{
			"tool":       object{"driver": object{"name": "sfc", "informationUri": "https://github.com/stateful-entities/sfc", "rules": rules}},
			"columnKind": "unicodeCodePoints", "results": results,
		}},
	})
}

// locations returns the location of a position, or none if its file is unknown.
func (p *printer) locations(pos Position) []object {
	if pos.File == "" {
		return []object{}
	}
	place := object{"artifactLocation": object{"uri": uri(p.rel(pos).File)}}
	if pos.Line > 0 {
		region := object{"startLine": pos.Line}
		for name, column := range map[string]int{"startColumn": pos.Col, "endColumn": pos.EndCol} {
			if column > 0 {
				region[name] = characters(p.source(pos), column)
			}
		}
		place["region"] = region
	}
	return []object{{"physicalLocation": place}}
}

// uri returns the URI reference of a file (RFC 3986): a relative one, or one with the scheme file.
func uri(file string) string {
	u := url.URL{Path: filepath.ToSlash(file)}
	if filepath.IsAbs(file) {
		u.Scheme, u.Path = "file", "/"+strings.TrimPrefix(u.Path, "/") // on Windows, a path begins with its drive
	}
	return u.String()
}

// characters converts a column of a line from bytes to characters.
func characters(line string, column int) int {
	before := min(column-1, len(line))
	return column - before + utf8.RuneCountInString(line[:before])
}
