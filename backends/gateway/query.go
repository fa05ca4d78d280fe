// This file serves queries and the records of requests.

package gateway

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/base/textfile"
	"github.com/stateful-entities/sfc/runner"
)

// Limits of queries over HTTP.
const (
	defaultList   = 100 // default limit of a selection
	maxList       = 1000
	maxSelections = 100
)

// list serves GET /v1/{Type}.
func (h *Handler) list(w http.ResponseWriter, r *http.Request, ty *runner.EntityType) {
	sel, fail := listQuery(r)
	sel.Type = ty.Name
	if fail == nil {
		fail = h.checkSelection(r, &sel)
	}
	if fail != nil {
		writeProblem(w, fail, "")
		return
	}
	cut, err := snapshot(r.Context(), h.exec, sel)
	if err != nil {
		writeProblem(w, asError(err), "")
		return
	}
	writeJSON(w, r, struct {
		Position uint64   `json:"position"`
		Entities []Entity `json:"entities"`
		Next     string   `json:"next,omitempty"` // key to continue after
	}{cut.Position, cut.Select[0].Entities, cut.Select[0].Next})
}

func listQuery(r *http.Request) (sel Selection, fail *sfc.Error) {
	given, fail := parameters(r, "where", "limit", "after")
	if fail != nil {
		return sel, fail
	}
	sel.Where, sel.After = given["where"], given["after"]
	if text, limited := given["limit"]; limited {
		var err error
		if sel.Limit, err = strconv.Atoi(text); err != nil || sel.Limit < 1 || sel.Limit > maxList {
			return sel, Errorf("InvalidArgument", "query: limit: want 1 to %d, got %q", maxList, text)
		}
	}
	return sel, nil
}

// parameters returns the parameters in the address of a request. It returns an error if one has another name than the given ones, or is
// given twice.
func parameters(r *http.Request, names ...string) (map[string]string, *sfc.Error) {
	query, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return nil, Errorf("InvalidArgument", "query: %v", err)
	}
	given := map[string]string{}
	for name, values := range query {
		switch {
		case !slices.Contains(names, name):
			return nil, Errorf("InvalidArgument", "query: unknown parameter %q (want %s)", name, strings.Join(names, ", "))
		case len(values) > 1:
			return nil, Errorf("InvalidArgument", "query: %s is given %d times", name, len(values))
		}
		given[name] = values[0]
	}
	return given, nil
}

// checkSelection validates a selection and sets the default limit.
func (h *Handler) checkSelection(r *http.Request, sel *Selection) *sfc.Error {
	ty, fail := h.entityType(r, sel.Type)
	if fail != nil {
		return fail
	}
	if sel.Limit < 0 || sel.Limit > maxList {
		return Errorf("InvalidArgument", "limit: want 1 to %d, got %d", maxList, sel.Limit)
	}
	if sel.Limit == 0 {
		sel.Limit = defaultList
	}
	keys := []string{sel.Key, sel.After}
	if sel.Order != "" { // After is not a key
		keys = keys[:1]
	}
	for _, key := range keys {
		if key == "" {
			continue
		}
		if fail := checkKey(ty, key); fail != nil {
			return fail
		}
	}
	sums := sel.Count || sel.Sum != "" || sel.Group != ""
	switch {
	case sums && (sel.Order != "" || sel.After != ""):
		return Errorf("InvalidArgument", "a sum has neither order nor after")
	case sel.Descending && sel.Order == "":
		return Errorf("InvalidArgument", "descending wants a field behind order")
	}
	if sel.Key != "" && sel.After != "" {
		return Errorf("InvalidArgument", "a selection of one key has nothing after it: give key or after")
	}
	return nil
}

// query serves POST /query.
func (h *Handler) query(w http.ResponseWriter, r *http.Request) {
	selections, fail := h.selections(w, r)
	if fail != nil {
		writeProblem(w, fail, "")
		return
	}
	cut, err := snapshot(r.Context(), h.exec, selections...)
	if err != nil {
		writeProblem(w, asError(err), "")
		return
	}
	writeJSON(w, r, cut)
}

// isUnicode reports whether package json can decode the strings in text without replacing invalid
// UTF-8 or lone surrogates by U+FFFD.
func isUnicode(text []byte) bool { return utf8.Valid(text) && !textfile.HasLoneSurrogate(text) }

// selections decodes and validates the body of POST /query.
func (h *Handler) selections(w http.ResponseWriter, r *http.Request) ([]Selection, *sfc.Error) {
	body, fail := h.body(w, r)
	if fail != nil {
		return nil, fail
	}
	if !isUnicode(body) { // package json would silently replace the invalid characters
		return nil, errNotUTF8
	}
	var q struct {
		Select selectionList `json:"select"`
	}
	d := json.NewDecoder(bytes.NewReader(body))
	d.DisallowUnknownFields()
	err := d.Decode(&q)
	if _, more := d.Token(); err == nil && !errors.Is(more, io.EOF) {
		err = errors.New("there is more behind the object")
	}
	if err != nil {
		return nil, Errorf("InvalidArgument", `the body: %v (want {"select": [{"type", "key", "where", "after", "limit", "order", "descending", "count", "sum", "group", "args", "keysOnly"}]})`, err)
	}
	if len(q.Select) == 0 {
		return nil, Errorf("InvalidArgument", "the body: want 1 to %d selections, got 0", maxSelections)
	}
	for i := range q.Select {
		if fail := h.checkSelection(r, &q.Select[i]); fail != nil {
			fail.Message = fmt.Sprintf("selection %d: %s", i+1, fail.Message)
			return nil, fail
		}
	}
	return q.Select, nil
}

// A selectionList is a JSON array of selections. Decoding ends with an error after maxSelections, because many empty selections in a small
// body would take much memory.
type selectionList []Selection

func (l *selectionList) UnmarshalJSON(text []byte) error {
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	if start, err := d.Token(); err != nil || start != json.Delim('[') {
		return errors.Join(err, errors.New("select is not an array"))
	}
	for d.More() {
		if len(*l) == maxSelections {
			return fmt.Errorf("more than %d selections", maxSelections)
		}
		var sel Selection
		if err := d.Decode(&sel); err != nil {
			return err
		}
		*l = append(*l, sel)
	}
	return nil
}

// shown returns what clients may see of an error. It leaves out the names of internal entities, functions and methods. Only in the messages
// of panics it replaces them wherever they are: other messages may repeat what the client has sent, and would tell whether it guessed a name.
func (h *Handler) shown(e *sfc.Error) *sfc.Error {
	if h.isInternal(e.Entity) {
		e = &sfc.Error{Code: e.Code, Message: strings.ReplaceAll(e.Message, e.Entity, "an internal entity")}
	}
	if len(h.hidden) == 0 {
		return e
	}
	shown := *e
	if h.hides(e.Method) {
		shown.Method = ""
	}
	if e.Code == "Panic" {
		shown.Message = h.withoutInternal(e.Message)
	}
	return &shown
}

// isInternal reports whether clients may not know about an entity, given as Type/key.
func (h *Handler) isInternal(entity string) bool {
	name, _, _ := strings.Cut(entity, "/")
	return slices.ContainsFunc(h.program.Types, func(ty *runner.EntityType) bool { return ty.Internal && ty.Name == name })
}

// recorded serves GET /v1/requests/{id}: the original response together with the record.
func (h *Handler) recorded(w http.ResponseWriter, r *http.Request, id string) {
	id, fail := h.meantID(r.Context(), id)
	if fail = cmp.Or(fail, CheckID(id)); fail != nil {
		writeProblem(w, fail, "")
		return
	}
	rec, err := h.recordOf(r.Context(), id)
	if err != nil {
		writeProblem(w, asError(err), id)
		return
	}
	if rec.Position > 0 || rec.Changed != nil {
		rec.Changed = slices.DeleteFunc(append([]string{}, rec.Changed...), h.isInternal)
	}
	if rec.Err != nil {
		p := problemOf(h.shown(rec.Err))
		p.ID, p.Record = rec.ID, rec
		if full := Take(r.Context(), 2*len(rec.Arguments)); full != nil {
			writeProblem(w, asError(full), id)
			return
		}
		p.writeCounted(w, shareOf(r))
		return
	}
	writeJSON(w, r, struct {
		ID     string          `json:"id"`
		Result json.RawMessage `json:"result"`
		Record *Record         `json:"record"`
	}{rec.ID, rec.Result, rec})
}
