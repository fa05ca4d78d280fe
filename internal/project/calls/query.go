// This file parses selections such as `User where Balance > 10`.

package calls

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/stateful-entities/sfc/internal/http/api"
)

// ParseSelection parses a selection of this form:
//
//	[count | sum FIELD] TYPE [KEY] [where EXPR] [group EXPR]
//		[order FIELD [desc]] [limit N] [after KEY]
//
// The clauses after the type may be in any order. `TYPE/KEY` means the same as `TYPE KEY`. A key
// must be in double quotes if it contains spaces or is the first word of a clause.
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
		return s.expression(word, &sel.Where)
	case word == "group":
		return s.expression(word, &sel.Group)
	case word == "after":
		if sel.After != "" {
			return errors.New("a second after")
		}
		sel.After, err = s.name("a key behind after")
		return err
	}
	if word == "order" {
		if sel.Order != "" {
			return errors.New("a second order")
		}
		sel.Order, err = s.name("a field behind order")
		if way, rest, _ := strings.Cut(strings.TrimLeft(s.rest, " \t\n"), " "); way == "asc" || way == "desc" {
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

// celToken matches a comment, a string, an escaped name, a word, or any other character of CEL.
var celToken = regexp.MustCompile(`(?s)//[^\n]*|[bB]?[rR](?:""".*?"""|'''.*?'''|"[^"]*"|'[^']*')|"""(?:[^\\]|\\.)*?"""|'''(?:[^\\]|\\.)*?'''|` +
	`"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|\x60[^\x60]*\x60|[\pL\w]+|\S`)

// oneWord matches a word with spaces around it.
var oneWord = regexp.MustCompile(`^\s*[^\s\[(]+\s+$`)

// onlyLimit matches a limit clause that was mistaken for the expression, as in `where limit 5`,
// where the expression is missing.
var onlyLimit = regexp.MustCompile(`^limit\s+[0-9]+$`)

// expression consumes the CEL expression of a clause. The expression ends before the first clause
// keyword, such as limit, that directly follows an operand. In CEL, a name cannot follow an
// operand, so a field can still be called limit, as in `where limit > 1 limit 2`.
func (s *scanner) expression(clause string, to *string) error {
	if *to != "" {
		return errors.New("a second " + clause)
	}
	end, afterOperand := len(s.rest), false
	for _, at := range celToken.FindAllStringIndex(s.rest, -1) {
		token := s.rest[at[0]:at[1]]
		if strings.HasPrefix(token, "//") {
			continue
		}
		// A field name from a JSON tag may end with an operator, as in `group rate% where ...`.
		afterName := clause == "group" && oneWord.MatchString(s.rest[:at[0]])
		if (afterOperand || afterName) && slices.Contains(Clauses, token) {
			end = at[0]
			break
		}
		afterOperand = token != "in" && !strings.Contains("([{.,?:!=<>&|+-*/%", token)
	}
	*to, s.rest = strings.TrimSpace(s.rest[:end]), s.rest[end:]
	if *to == "" || onlyLimit.MatchString(*to) {
		return errors.New("want an expression behind " + clause)
	}
	if clause == "group" {
		_ = json.Unmarshal([]byte(*to), to) // the name of a field may be in quotes
	}
	return nil
}
