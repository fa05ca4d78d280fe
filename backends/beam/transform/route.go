// This file checks each element of the input, and finds the group of its request.

package transform

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/apache/beam/sdks/v2/go/pkg/beam"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/graph/mtime"

	"github.com/stateful-entities/sfc/internal/base/near"
	"github.com/stateful-entities/sfc/internal/base/textfile"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// route is a DoFn that emits each request with the name of its group, and rejects all other elements.
type route struct {
	Job     job
	Bounded bool

	program *Program
	prober  *execution.Transactor
}

func (f *route) Setup() (err error) {
	if f.program, err = f.Job.program(); err == nil {
		f.prober = execution.NewTransactor(f.program.code, f.program.limits, slog.New(slog.DiscardHandler))
	}
	return err
}

func (f *route) ProcessElement(ctx context.Context, at beam.EventTime, in beam.T, emit func(string, Request), reject func(Rejection)) {
	r, isRequest := in.(Request)
	line, _ := in.(Line)
	switch text := in.(type) {
	case string:
		line.Text = text
	case []byte:
		line.Text = string(text)
	}
	var err error
	if !isRequest {
		text := strings.Trim(line.Text, textfile.Mark+" \t\r\n\x1a") // Windows' copy command appends Ctrl-Z
		if text == "" {
			return
		}
		r, err = parse(text, line.Place)
	}
	var c call
	if err == nil {
		c, err = f.program.prepare(r)
	}
	if err != nil {
		if isRequest {
			line = Line{r.Place, fmt.Sprintf("%s %q %s, id %q", r.Method, r.Key, []byte(r.Arguments), r.ID)}
		}
		rejected.Inc(ctx, 1)
		reject(Rejection{line.Place, err.Error(), line.Text})
		return
	}
	switch {
	case !r.Time.IsZero():
	case at > mtime.MinTimestamp:
		r.Time = at.ToTime()
	case !f.Bounded:
		r.Time = time.Now()
	}
	emit(f.groupOf(c, r), r)
}

// groupOf returns the group of a request. That of a constructor or function is the group of the first entity that it touches, so groupOf runs
// it up to there.
func (f *route) groupOf(c call, r Request) string {
	if c.entity != nil {
		return f.Job.groupOf(c.entity, r.Key)
	}
	if f.Job.Groups.All {
		return f.Job.Groups.Of("")
	}
	var p probe
	if c.run(f.prober, &p, r); p.ty != nil {
		return f.Job.groupOf(p.ty, p.key)
	}
	return "\x00" + seed(r) // it touches none, but its id must be recorded somewhere
}

// A probe is a [runner.Store] that stops a request at the first entity that it touches.
type probe struct {
	ty  *runner.EntityType
	key string
}

func (p *probe) Load(ty *runner.EntityType, key string) (any, error) {
	p.ty, p.key = ty, key
	return nil, runner.Stop{Code: OutsideGroup}
}

func (*probe) SaveUndo(*runner.EntityType, string, any) {}
func (*probe) Commit([]runner.Change, int) error        { return nil }
func (*probe) Abort()                                   {}

// A name is a JSON string, or an integer that stands for its digits.
type name string

func (n *name) UnmarshalJSON(text []byte) error {
	if len(bytes.Trim(text, "-0123456789")) == 0 {
		*n = name(text)
		return nil
	}
	if json.Unmarshal(text, (*string)(n)) != nil {
		return fmt.Errorf("an id or key is %.100s: want a string or an integer", text)
	}
	return nil
}

// parse decodes the JSON form of a request. It refuses unknown members, since a misspelled id or time would silently change the result.
func parse(text string, at Place) (Request, error) {
	var form struct {
		Request
		ID   name   `json:"id"`
		Key  name   `json:"key"`
		Time string `json:"time"`
	}
	const want = `want a JSON object such as {"id":"r-1","method":"Account.Deposit","key":"ann","arguments":[5],"time":"2026-01-31T09:00:00Z"}`
	if !utf8.ValidString(text) {
		return Request{}, errors.New("the record is not valid UTF-8: save it in that encoding")
	}
	if textfile.HasLoneSurrogate([]byte(text)) {
		return Request{}, errors.New("a string holds half a surrogate pair: write whole characters")
	}
	d := json.NewDecoder(strings.NewReader(text))
	d.DisallowUnknownFields()
	err := d.Decode(&form)
	wrong, isWrong := errors.AsType[*json.UnmarshalTypeError](err)
	switch {
	case text[0] != '{':
		return Request{}, errors.New(want)
	case isWrong:
		return Request{}, fmt.Errorf("the member %q is a %s: %s", wrong.Field[strings.LastIndexByte(wrong.Field, '.')+1:], wrong.Value, want)
	case err != nil:
		return Request{}, fmt.Errorf("%s: %s", strings.TrimPrefix(err.Error(), "json: "), want)
	}
	if _, err := d.Token(); err != io.EOF {
		return Request{}, errors.New("text follows the JSON object: put each request on a line of its own")
	}
	r := form.Request
	if r.Time, err = parseTime(form.Time); err != nil {
		return Request{}, fmt.Errorf("the time is %q: want one in RFC 3339, such as 2026-01-31T09:00:00Z", form.Time)
	}
	if r.ID, r.Key = string(form.ID), string(form.Key); at != (Place{}) {
		r.Place = at
	}
	return r, nil
}

// parseTime parses a time in RFC 3339, also with a space before the hour or without a colon in the offset. "" is the zero time.
func parseTime(text string) (t time.Time, err error) {
	if text == "" {
		return t, nil
	}
	text = strings.Replace(text, " ", "T", 1)
	if t, err = time.Parse(time.RFC3339, text); err != nil {
		return time.Parse("2006-01-02T15:04:05Z0700", text)
	}
	return t, nil
}

// A call is a request with its names resolved and its arguments decoded.
type call struct {
	entity *runner.EntityType // nil for a constructor or function
	fn     *runner.Func       // nil for ReadState
	frame  runner.Frame
}

// prepare returns the call that a request asks for, or an error if the program has none such.
func (p *Program) prepare(r Request) (c call, err error) {
	if fail := execution.CheckID(r.ID); fail != nil && r.ID != "" {
		return c, errors.New(fail.Message)
	}
	if r.Method == "" {
		return c, errors.New("the request has no method: name one, such as Account.Deposit")
	}
	switch r.Kind {
	case unencodable:
		return c, fmt.Errorf("the arguments of %s have no JSON form: %s", r.Method, []byte(r.Arguments))
	case "":
		if c.fn = p.code.Func(r.Method); c.fn != nil && c.fn.Webhook {
			return c, fmt.Errorf("%q receives a webhook, and the transform verifies no signatures: request another function", r.Method)
		}
		if c.fn == nil || !requestable(c.fn) {
			return c, fmt.Errorf("the program has no method or function %q that can be requested%s", r.Method, near.HintOrList(r.Method, p.methods))
		}
		c.entity = c.fn.Entity
	case ReadState:
		i := slices.IndexFunc(p.code.Types, func(ty *runner.EntityType) bool { return ty.Name == r.Method && !ty.Internal })
		if i < 0 {
			return c, fmt.Errorf("the program has no entity type %q: a request of the kind state names one as its method", r.Method)
		}
		c.entity = p.code.Types[i]
	default:
		return c, fmt.Errorf("the kind is %q: want %q, or none for a call", r.Kind, ReadState)
	}
	if c.entity == nil && r.Key != "" {
		return c, fmt.Errorf("%s is not a method: leave out the key %q", r.Method, r.Key)
	}
	if c.entity != nil {
		if why := c.entity.KeyFault(r.Key); why != "" {
			return c, fmt.Errorf("%s: %s", r.Method, why)
		}
	}
	if c.fn == nil {
		return c, nil
	}
	if len(r.Arguments) > p.limits.Message {
		return c, fmt.Errorf("the arguments of %s have %d bytes: limits.message allows %d", r.Method, len(r.Arguments), p.limits.Message)
	}
	left := p.limits.Bytes
	c.frame, err = p.codec.FrameWithin(r.Arguments, c.fn, func(n int) error {
		if left -= int64(n); left < 0 {
			return fmt.Errorf("they take more than the %d bytes of memory that limits.bytes allows", p.limits.Bytes)
		}
		return nil
	})
	if err != nil {
		return c, fmt.Errorf("arguments of %s: %w", r.Method, err)
	}
	return c, nil
}

func requestable(fn *runner.Func) bool {
	return fn.Exported && !fn.Webhook && (fn.Entity == nil || !fn.Entity.Internal)
}

// methods yields the names of all that can be requested.
func (p *Program) methods(yield func(string) bool) {
	for _, fn := range p.code.Funcs {
		if requestable(fn) && !yield(fn.Name) {
			return
		}
	}
}
