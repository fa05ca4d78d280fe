// This file parses selections such as `User where Balance > 10`.

package calls

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/stateful-entities/sfc/internal/http/api"
)

// ParseSelection parses `[count | sum FIELD] TYPE [KEY] [where EXPR] [group FIELD] [order FIELD [desc]] [limit N] [after KEY]`. The clauses behind the type may be in
// any order. `TYPE/KEY` means the same as `TYPE KEY`. A key must be in double quotes if it contains spaces or is the first word of a clause.
func ParseSelection(text string) (api.Selection, error) {
	s := &scanner{rest: text}
	var sel api.Selection
	target, err := s.name("an entity type")
	if err == nil && target == "sum" {
		sel.Sum, err = s.name("a field behind sum")
	}
	if sel.Count = target == "count"; err == nil && (sel.Count || sel.Sum != "") {
		target, err = s.name("an entity type behind " + target)
	}
	if err != nil {
		return sel, err
	}
	var isEntity bool
	if sel.Type, sel.Key, isEntity = strings.Cut(target, "/"); isEntity && sel.Key == "" {
		return sel, fmt.Errorf("want a key after %q", target)
	}
	for s.skip(); s.rest != ""; s.skip() {
		if err := s.clause(&sel); err != nil {
			return sel, err
		}
	}
	return sel, nil
}

// skip skips spaces. Unlike scripts, selections have no comments.
func (s *scanner) skip() { s.rest = strings.TrimLeft(s.rest, " \t\n") }

// name consumes a word that must be a name. If no word is left, it returns an error such as "want a key". The parameter
// what is the text after "want".
func (s *scanner) name(what string) (string, error) {
	if s.skip(); s.rest == "" {
		return "", fmt.Errorf("want %s", what)
	}
	w, err := s.word()
	if err != nil {
		return "", err
	}
	return w.text()
}

// clause consumes one clause, or the key after the type, and stores it in sel.
func (s *scanner) clause(sel *api.Selection) error {
	quoted := s.rest[0] == '"'
	word, err := s.name("a clause")
	switch {
	case err != nil:
		return err
	case quoted, !slices.Contains(Clauses, word):
		if sel.Key != "" || sel.Where != "" || sel.After != "" || sel.Limit != 0 || sel.Order != "" || sel.Group != "" {
			return fmt.Errorf("want %s or %s, got %q", strings.Join(Clauses[:len(Clauses)-1], ", "), Clauses[len(Clauses)-1], word)
		}
		sel.Key = word
		return nil
	case word == "where":
		return s.where(sel)
	case word == "after":
		if sel.After != "" {
			return errors.New("a second after")
		}
		sel.After, err = s.name("a key behind after")
		return err
	}
	if word == "group" || word == "order" {
		to := map[string]*string{"group": &sel.Group, "order": &sel.Order}[word]
		if *to != "" {
			return errors.New("a second " + word)
		}
		*to, err = s.name("a field behind " + word)
		if way, rest, _ := strings.Cut(strings.TrimLeft(s.rest, " \t\n"), " "); word == "order" && (way == "asc" || way == "desc") {
			s.rest, sel.Descending = rest, way == "desc"
		}
		return err
	}
	text, err := s.name("a number behind limit")
	if err != nil {
		return err
	}
	if sel.Limit != 0 {
		return errors.New("a second limit")
	}
	if sel.Limit, err = strconv.Atoi(text); err != nil || sel.Limit < 1 {
		return fmt.Errorf("limit: want a number above 0, got %q", text)
	}
	return nil
}

// Clauses are the first words of the clauses behind the type.
var Clauses = []string{"where", "group", "order", "limit", "after"}

// lastClause matches a clause other than where at the end of a text. The end of a CEL expression does not match, because
// two words never follow each other in CEL. There is one exception: a comparison of a field called after, if no space
// follows the operator, as in `after <5`.
var lastClause = regexp.MustCompile(`[\s)\]}"'](limit\s+[0-9]+|(?:group|order)\s+[A-Za-z_][A-Za-z0-9_]*(?:\s+(?:a|de)sc)?|after\s+("(?:[^"\\]|\\.)*"|[^\s"']+))\s*$`)

// where consumes a CEL expression and stores it in sel. The expression ends before the last clauses of the text, such as
// limit 10, or at the end of the text.
func (s *scanner) where(sel *api.Selection) error {
	if sel.Where != "" {
		return errors.New("a second where")
	}
	expression, clauses := s.rest, ""
	for at := lastClause.FindStringSubmatchIndex(expression); at != nil; at = lastClause.FindStringSubmatchIndex(expression) {
		expression, clauses = expression[:at[2]], expression[at[2]:]+" "+clauses
	}
	if sel.Where = strings.TrimSpace(expression); sel.Where == "" {
		return errors.New("want an expression behind where")
	}
	s.rest = clauses
	return nil
}
