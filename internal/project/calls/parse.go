// This file parses scripts of requests.

// Package calls reads and runs scripts of requests (calls.txt). A script has one request on each line, optionally
// with the expected answer.
//
//	NewUser alice 100                       => alice
//	User/alice BuyItem 2 pen                => true
//	[r-17] User/alice Deposit -5            => error Application "negative"
//	get User/alice                          => {"Username":"alice","Balance":90}
//	advance 15m                             => null
//	outside bank.Charge                     => {"ID":"r1"}
//	outside bank.Charge                     => error bank.ErrDeclined
//
// The text in brackets is the id of the request. An argument is JSON or a bare word. The type of the parameter
// decides what a bare word means: 7 is the string "7" for a string parameter. Targets and words with spaces are in
// double quotes. A # at the start of a word begins a comment.
//
// The word advance moves the clock of the program by a duration, in the form of [time.ParseDuration]. The processes that become due
// on the way run at their times, before the next line.
//
// The word outside sets what a function outside of the program returns from now on: a value or an error variable. Several results are a
// JSON array, and null stands for none. So a single result that is an array or null is in brackets, as in [[1,2]].
//
// The word start before a request for a process does not wait for its result. `attach ID` gets that, and `cancel ID` ends its context.
//
// `record TOPIC KEY VALUE` sends a record to the function of a topic.
//
// In quotes, get, advance, outside, record, start, attach and cancel are names of functions.
//
// [Parse] reads a script. [Run] runs it with any function that can do a request, such as [Client.Do].
package calls

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/stateful-entities/sfc/internal/base/textfile"
	"github.com/stateful-entities/sfc/internal/http/api"
)

// A Request is one line of a script.
type Request struct {
	File string
	Line int
	Text string // the line without the comment and the expected answer
	ID   string // "" if the line has none
	Get  bool   // reads the state of the entity Type/Key
	Type string // entity type; "" for a function or constructor
	Key  string
	Name string // method, function or constructor
	Args []Word
	Want *Want // expected answer; nil: any result that is not an error

	Verb    string         // [Start], [Attach] or [Cancel]; "" for all other requests
	Advance *time.Duration // moves the clock by this; nil for all other requests
	Outside *api.Outside   // sets the results of a function outside of the program; nil for all other requests

	Topic  string           // the topic whose function receives Record
	Record *api.TopicRecord // nil for all other requests
}

// A Word is an argument or an expected value. It is bare if it is not written as a JSON string, array or object.
type Word struct {
	Text string // JSON if Bare is false
	Bare bool
}

// A Want is an expected answer.
type Want struct {
	Value Word   // result or state
	Code  string // error code or package.Variable; "" if no error is expected
	Part  string // part of the error message
}

// An Error reports a line that cannot be parsed.
type Error struct {
	File string
	Line int
	Why  string
}

func (e *Error) Error() string { return fmt.Sprintf("%s:%d: %s", e.File, e.Line, e.Why) }

// Parse parses a script, in any form that [textfile.Decode] reads. The error joins an *Error for each invalid line.
func Parse(file string, data []byte) ([]*Request, error) {
	text, err := textfile.Decode(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	var requests []*Request
	var errs []error
	for i, line := range strings.Split(string(text), "\n") {
		r, err := parseLine(line)
		if err != nil {
			errs = append(errs, &Error{file, i + 1, err.Error()})
		}
		if r != nil && err == nil {
			r.File, r.Line = file, i+1
			requests = append(requests, r)
		}
	}
	return requests, errors.Join(errs...)
}

// parseLine parses one line. It returns nil if the line is empty or has only a comment.
func parseLine(line string) (*Request, error) {
	s := &scanner{rest: line}
	if !s.blank() && !utf8.ValidString(line) {
		return nil, errors.New("the line is not valid UTF-8: save the file in that encoding")
	}
	id, err := s.id()
	if err != nil {
		return nil, err
	}
	words, arrow, err := s.words()
	if err != nil {
		return nil, err
	}
	if len(words) == 0 && id == "" && !arrow {
		return nil, nil
	}
	r, err := NewRequest(words)
	if err != nil {
		return nil, err
	}
	if err := r.SetID(id); err != nil {
		return nil, err
	}
	r.Text = strings.TrimSpace(line[:len(line)-len(s.rest)])
	if arrow {
		r.Text = strings.TrimSpace(strings.TrimSuffix(r.Text, "=>"))
		if r.Want, err = s.want(); err != nil {
			return nil, err
		}
	}
	if words[0] == (Word{Text: "outside", Bare: true}) {
		return newOutside(r)
	}
	return r, nil
}

// newOutside returns the request that sets the results of a function outside of the program. r has the words of the line, as if outside
// were a function.
func newOutside(r *Request) (*Request, error) {
	if len(r.Args) != 1 || r.Want == nil || r.Want.Part != "" && r.Want.Code != "Unavailable" {
		return nil, errors.New(`want outside FUNCTION => RESULT, => error VARIABLE, => error Unavailable "TEXT" or => error DeadlineExceeded`)
	}
	name, err := r.Args[0].text()
	if err != nil {
		return nil, err
	}
	o := &api.Outside{Function: name, Error: r.Want.Code}
	if r.Want.Part != "" {
		o.Error += ": " + r.Want.Part
	}
	switch w := r.Want.Value; {
	case o.Error != "" || w.Text == "null":
	case strings.HasPrefix(w.Text, "[") && !w.Bare:
		err = json.Unmarshal([]byte(w.Text), &o.Results)
	default:
		o.Results = []json.RawMessage{w.json(schema{})}
	}
	return &Request{Text: r.Text, Outside: o}, err
}

// NewRequest returns the request that consists of the given words: `Type/key Method args…`, `Function args…`,
// `get Type/key`, `advance DURATION`, `start` and a call, `attach ID` or `cancel ID`.
func NewRequest(words []Word) (*Request, error) {
	if len(words) == 0 {
		return nil, errors.New("want Type/key Method, a function, or get Type/key")
	}
	if err := CheckText(words); err != nil {
		return nil, err
	}
	target, err := words[0].text()
	if err != nil {
		return nil, err
	}
	if target == "advance" && words[0].Bare {
		return newAdvance(words[1:])
	}
	if target == "record" && words[0].Bare {
		return newRecord(words[1:])
	}
	if words[0].Bare && (target == Start || target == Attach || target == Cancel) {
		return newVerb(target, words[1:])
	}
	r := &Request{}
	if r.Get = target == "get" && words[0].Bare; r.Get {
		if len(words) != 2 {
			return nil, errors.New("want get Type/key")
		}
		if target, err = words[1].text(); err != nil {
			return nil, err
		}
	}
	var isEntity bool
	r.Type, r.Key, isEntity = strings.Cut(target, "/")
	switch {
	case r.Get && !isEntity:
		return nil, fmt.Errorf("want get Type/key, got %q", target)
	case r.Get:
	case !isEntity:
		r.Type, r.Name, r.Args = "", target, words[1:]
	case len(words) < 2:
		return nil, fmt.Errorf("want a method after %q", target)
	default:
		if r.Name, err = words[1].text(); err != nil {
			return nil, err
		}
		r.Args = words[2:]
	}
	return r, nil
}

// newAdvance returns the request that moves the clock by the duration in words.
func newAdvance(words []Word) (*Request, error) {
	if len(words) != 1 {
		return nil, errors.New("want advance DURATION, as in advance 15m")
	}
	d, err := time.ParseDuration(words[0].Text)
	if err != nil {
		return nil, fmt.Errorf("want advance DURATION, as in advance 15m (write days as hours, such as 48h): %w", err)
	}
	if d < 0 {
		return nil, fmt.Errorf("advance %s: the clock cannot go back", d)
	}
	return &Request{Advance: &d}, nil
}

// CheckText returns an error if a word is not valid Unicode. JSON encoding would replace the
// invalid parts with U+FFFD, so two different keys could become the same key.
func CheckText(words []Word) error {
	for _, w := range words {
		if !utf8.ValidString(w.Text) || !w.Bare && textfile.HasLoneSurrogate([]byte(w.Text)) {
			return fmt.Errorf("%.100q is not valid UTF-8: write it in that encoding", w.Text)
		}
	}
	return nil
}

// NewWord returns the Word for one argument of a command line. The Word is not bare if text is a valid JSON array,
// object or string.
func NewWord(text string) Word {
	if text != "" && strings.ContainsRune("[{\"", rune(text[0])) && json.Valid([]byte(text)) {
		return Word{Text: text}
	}
	return Word{Text: text, Bare: true}
}

// text returns the word as a name. It removes the quotes if the word is a JSON string, and returns an error for other
// JSON.
func (w Word) text() (string, error) {
	if w.Bare {
		return w.Text, nil
	}
	var s string
	if err := json.Unmarshal([]byte(w.Text), &s); err != nil {
		return "", fmt.Errorf("want a name, got %s", w.Text)
	}
	return s, nil
}

// A scanner splits a line into words.
type scanner struct{ rest string }

// blank skips spaces, and reports whether nothing or only a comment is left.
func (s *scanner) blank() bool {
	s.rest = strings.TrimLeftFunc(s.rest, unicode.IsSpace)
	return s.rest == "" || s.rest[0] == '#'
}

// id consumes the id of a request in brackets, if there is one.
func (s *scanner) id() (string, error) {
	if s.blank() || s.rest[0] != '[' {
		return "", nil
	}
	id, rest, ok := strings.Cut(s.rest[1:], "]")
	if !ok || strings.TrimSpace(id) != id || id == "" {
		return "", errors.New("want [id]")
	}
	s.rest = rest
	return id, nil
}

// words consumes words up to the arrow => or the end of the line. It also consumes the arrow, and reports whether there was
// one.
func (s *scanner) words() (words []Word, arrow bool, err error) {
	for !s.blank() {
		w, err := s.word()
		if err != nil {
			return nil, false, err
		}
		if w.Bare && w.Text == "=>" {
			return words, true, nil
		}
		words = append(words, w)
	}
	return words, false, nil
}

// word consumes one word: a JSON string, array or object, or everything up to the next space.
func (s *scanner) word() (Word, error) {
	if strings.ContainsRune("[{\"", rune(s.rest[0])) {
		d := json.NewDecoder(strings.NewReader(s.rest))
		var raw json.RawMessage
		if err := d.Decode(&raw); err != nil {
			return Word{}, fmt.Errorf("invalid JSON in %s: %v", s.rest, err)
		}
		s.rest = s.rest[d.InputOffset():]
		if s.rest != "" && strings.IndexFunc(s.rest, unicode.IsSpace) != 0 {
			return Word{}, fmt.Errorf("want a space after %s", raw)
		}
		var b bytes.Buffer
		if err := json.Compact(&b, raw); err != nil {
			return Word{}, err
		}
		return Word{Text: b.String()}, nil
	}
	end := strings.IndexAny(s.rest, " \t")
	if end < 0 {
		end = len(s.rest)
	}
	w := Word{Text: s.rest[:end], Bare: true}
	s.rest = s.rest[end:]
	return w, nil
}

// want parses the expected answer, which follows the arrow =>.
func (s *scanner) want() (*Want, error) {
	words, arrow, err := s.words()
	switch {
	case err != nil:
		return nil, err
	case arrow:
		return nil, errors.New("a second =>")
	case len(words) == 0:
		return nil, errors.New("want a result after =>")
	case words[0].Bare && words[0].Text == "error":
		return wantError(words[1:])
	case len(words) > 1:
		return nil, fmt.Errorf("want one result after =>, got %d words: a text with spaces stands in double quotes", len(words))
	}
	return &Want{Value: words[0]}, nil
}

func wantError(words []Word) (*Want, error) {
	if len(words) < 1 || len(words) > 2 || !words[0].Bare || len(words) == 2 && words[1].Bare {
		return nil, errors.New(`want => error CODE, or => error CODE "part of the message"`)
	}
	want := &Want{Code: words[0].Text}
	if len(words) == 2 {
		part, err := words[1].text()
		if err != nil {
			return nil, err
		}
		want.Part = part
	}
	return want, nil
}
