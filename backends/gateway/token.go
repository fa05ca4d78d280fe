// This file reads bearer tokens, and decides what the clients that show them may do.

package gateway

import (
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"go/token"
	"maps"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/base/near"
	"github.com/stateful-entities/sfc/internal/base/textfile"
	"github.com/stateful-entities/sfc/internal/compile/lanes"
	"github.com/stateful-entities/sfc/internal/http/webhook"
	"github.com/stateful-entities/sfc/runner"
)

// A Token lets clients in that show it.
type Token struct {
	Secret string
	Name   string   // of the client; may be empty
	Scope  []string // what the client may do; empty: everything
	issuer *issuer  // if set, the Token has no Secret and no Name, and stands for all tokens that the issuer signs
}

// Words of a scope that are not names of functions or methods.
const (
	scopeStates    = "states"    // read single entities
	scopeQueries   = "queries"   // list entities, and filter them
	scopeRecords   = "records"   // read the records of requests, and which were the last
	scopeProcesses = "processes" // list processes, repeat their calls, and drop them
	scopeAPI       = "api"       // read the description of the API
	scopeGraph     = "graph"     // read what the code does
	scopeProgram   = "program"   // read the IR, and count the processes at each wait
	scopeBackup    = "backup"    // copy all data
	scopeMetrics   = "metrics"   // read the metrics
	scopeCluster   = "cluster"   // operate the job on Flink, rebuild the mirror, read profiles, and stop writes for a final backup
	scopeErase     = "erase"     // erase what remains of deleted entities
)

var scopeWords = []string{scopeStates, scopeQueries, scopeRecords, scopeProcesses, scopeAPI, scopeGraph, scopeProgram, scopeBackup, scopeMetrics, scopeCluster, scopeErase}

// ReadTokens returns the bearer tokens in a file. Each line has a token, a name, and the words of a scope, such as
//
//	vXq7…Zt web User.* NewOrder states
//
// A word is one of scopeWords, a function, a method, or Type.* for all methods of an entity type. The name and the scope may be
// absent. Instead of a token and a name, one line may have the URL of an OpenID Connect issuer and an audience. Lines that begin
// with # are comments. It is an error if a scope stands in place of the name, or if a token is listed with two meanings. Without a file
// name, ReadTokens returns nil.
func ReadTokens(file string) ([]Token, error) {
	tokens, _, err := readTokens(file, &runner.Program{})
	return tokens, err
}

// readTokens is like ReadTokens, but also compares names and scopes with a program. The warnings are about lines that probably do not mean
// what their author wants.
func readTokens(file string, p *runner.Program) (tokens []Token, warnings []string, err error) {
	if file == "" {
		return nil, nil, nil
	}
	text, err := textfile.Read(file)
	if err != nil {
		return nil, nil, fmt.Errorf("token file: %w", err)
	}
	known := scopesOf(p)
	type listed struct{ index, line int }
	seen := map[string]listed{} // by secret; that of an issuer is empty
	for i, line := range strings.Split(string(text), "\n") {
		words := strings.Fields(line)
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}
		at := fmt.Sprintf("token file %q, line %d", file, i+1)
		t, err := newToken(words)
		if err == nil {
			err = known.checkName(t)
		}
		if err != nil {
			return nil, nil, fmt.Errorf("%s: %w", at, err)
		}
		switch first, twice := seen[t.Secret]; {
		case !twice:
			seen[t.Secret] = listed{len(tokens), i + 1}
		case t.issuer != nil:
			return nil, nil, fmt.Errorf("%s: a second issuer: users of the two could have the same name", at)
		case !sameMeaning(t, tokens[first.index]):
			return nil, nil, fmt.Errorf("%s: line %d has the same token with another name or scope: keep one of the two lines", at, first.line)
		}
		for _, doubt := range known.doubts(t) {
			warnings = append(warnings, at+": "+doubt)
		}
		tokens = append(tokens, t)
	}
	if len(tokens) == 0 {
		return nil, nil, fmt.Errorf("token file %q holds no token", file)
	}
	return tokens, warnings, nil
}

// sameMeaning reports whether two tokens have the same name and the same words in their scopes.
func sameMeaning(a, b Token) bool {
	words := func(t Token) []string { return slices.Compact(slices.Sorted(slices.Values(t.Scope))) }
	return a.Name == b.Name && slices.Equal(words(a), words(b))
}

// scopes is the set of the words that allow something in a program.
type scopes map[string]bool

func scopesOf(p *runner.Program) scopes {
	s := scopes{}
	for _, word := range scopeWords {
		s[word] = true
	}
	for _, t := range p.Types {
		if !t.Internal {
			s[t.Name+".*"] = true
		}
	}
	for _, f := range p.Funcs {
		if f.Exported && (f.Entity == nil || !f.Entity.Internal) {
			s[f.Name] = true
		}
	}
	return s
}

// checkName returns an error if the name of a token is clearly meant as its scope. Without a scope, the token would allow everything.
// Words such as api and backup are plausible names too, so they are left to doubts.
func (s scopes) checkName(t Token) error {
	isScope := func(word string) bool {
		ty, method, _ := strings.Cut(word, ".")
		return s[ty+".*"] && token.IsExported(method)
	}
	if strings.Contains(t.Name, "*") || len(t.Scope) == 0 && slices.ContainsFunc(strings.Split(t.Name, ","), isScope) {
		return fmt.Errorf("%q is a scope, but stands where the name belongs: want TOKEN NAME SCOPE, so write a name before it, or choose another name", t.Name)
	}
	return nil
}

// doubts returns what is probably wrong with the name and the scope of a token.
func (s scopes) doubts(t Token) (found []string) {
	isScope := func(word string) bool { return (s[word] || s[word+".*"]) && !slices.Contains(t.Scope, word) }
	if slices.ContainsFunc(strings.Split(t.Name, ","), isScope) {
		effect := "is not part of the scope"
		if len(t.Scope) == 0 {
			effect = "the token allows everything"
		}
		found = append(found, fmt.Sprintf("%q looks like a scope, but is the name of the token, and %s: want TOKEN NAME SCOPE", t.Name, effect))
	}
	for _, word := range t.Scope {
		if s[word] {
			continue
		}
		hint := near.Hint(word, slices.Sorted(maps.Keys(s)))
		if strings.Contains(word, ",") {
			hint = ": separate words with spaces, not commas"
		}
		found = append(found, fmt.Sprintf("%q in the scope matches nothing that clients can request%s", word, hint))
	}
	return found
}

// newToken returns the token that a line of a token file describes.
func newToken(words []string) (t Token, err error) {
	t.Secret = words[0]
	if quote := t.Secret[:1]; (quote == `"` || quote == "'") && strings.HasSuffix(words[len(words)-1], quote) {
		return t, errors.New("the line is in quotes, as echo of cmd.exe writes it: delete them")
	}
	// A comment that is not recognized as one would be a token that anybody can guess.
	if i := strings.IndexFunc(t.Secret, func(r rune) bool { return !unicode.IsGraphic(r) }); i >= 0 {
		return t, fmt.Errorf("the token has the invisible character %U: delete it", []rune(t.Secret[i:])[0])
	}
	if !strings.ContainsFunc(t.Secret, func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }) {
		return t, fmt.Errorf("%q is not a token, since it has no letter or digit: a comment begins with #", t.Secret)
	}
	if len(words) > 1 {
		t.Name, t.Scope = words[1], words[2:]
	}
	if prefix, what := reservation(t.Name); prefix != "" {
		return t, fmt.Errorf("the name %q is reserved for %s: choose one that does not begin with %q", t.Name, what, prefix)
	}
	for _, word := range t.Scope {
		if !slices.Contains(scopeWords, word) && !unicode.IsUpper([]rune(word)[0]) { // clients can only request exported names
			return t, fmt.Errorf("a scope has no word %q: want functions such as NewOrder, methods such as User.Buy or User.*, or %s",
				word, strings.Join(scopeWords, ", "))
		}
	}
	if t.issuer, err = newIssuer(t.Secret, t.Name); t.issuer != nil {
		t.Secret, t.Name = "", ""
	}
	return t, err
}

// reservation returns the reserved prefix with which name begins, and what the prefix is reserved
// for. No client can have such a name. Both results are empty if name is not reserved.
func reservation(name string) (prefix, what string) {
	switch {
	case strings.HasPrefix(name, webhook.Reserved):
		return webhook.Reserved, "webhooks"
	case strings.HasPrefix(name, lanes.Caller):
		return lanes.Caller, "topics"
	}
	return "", ""
}

// tokenOf returns the token that a request contains. If it is none of those given, tokenOf returns an error. Clients learn nothing
// about the given tokens from the time that this takes: it compares the hashes of all tokens, each in constant time.
func tokenOf(r *http.Request, tokens []Token) (*Token, *sfc.Error) {
	scheme, text, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Bearer") { // RFC 9110, section 11.1
		return nil, errNoToken
	}
	var found, signed *Token
	sum := sha256.Sum256([]byte(text))
	for i := range tokens {
		t := &tokens[i]
		want := sha256.Sum256([]byte(t.Secret))
		if t.issuer != nil {
			signed = t
		} else if subtle.ConstantTimeCompare(sum[:], want[:]) == 1 {
			found = t
		}
	}
	if found != nil {
		return found, nil
	}
	if signed == nil || strings.Count(text, ".") != 2 { // a JSON Web Token has three parts
		return nil, errNoToken
	}
	name, fail := signed.issuer.subject(r.Context(), text)
	if fail != nil {
		return nil, fail
	}
	if prefix, what := reservation(name); prefix != "" {
		return nil, Errorf("Unauthenticated", "the name %q is reserved for %s, so no user can have it", name, what)
	}
	if slices.ContainsFunc(tokens, func(t Token) bool { return t.Name == name }) {
		return nil, Errorf("Unauthenticated", "the token file has a token with the name %q, so no user can have it", name)
	}
	return &Token{Name: name, Scope: signed.Scope}, nil
}

var errNoToken = Errorf("Unauthenticated", "want the header Authorization: Bearer TOKEN")

// tokenKey is the key of a request's *Token in its context.
type tokenKey struct{}

// callerOf returns the name of the token that a request contains, or "".
func callerOf(r *http.Request) string {
	if t, ok := r.Context().Value(tokenKey{}).(*Token); ok {
		return t.Name
	}
	return ""
}

// permit reports whether the client of a request may do something: a word of scopeWords, or the name of a function or method.
// If not, permit responds with status 403.
func permit(w http.ResponseWriter, r *http.Request, what string) bool {
	if allows(r, what) {
		return true
	}
	writeProblem(w, denied(r, what), r.Header.Get(HeaderID))
	return false
}

func denied(r *http.Request, what string) *sfc.Error {
	return Errorf("PermissionDenied", "the scope of token %q does not contain %s", callerOf(r), what)
}

// allows is like permit, but does not respond.
func allows(r *http.Request, what string) bool {
	t, _ := r.Context().Value(tokenKey{}).(*Token)
	ty, _, isMethod := strings.Cut(what, ".")
	return t == nil || len(t.Scope) == 0 || slices.Contains(t.Scope, what) || isMethod && slices.Contains(t.Scope, ty+".*")
}
