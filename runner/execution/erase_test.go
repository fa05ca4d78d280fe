// This file tests which ended processes an erasure removes.

package execution

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/workflow/track"
	"github.com/stateful-entities/sfc/runner"
)

// skippedFrame decodes any encoding, and then has the given arguments.
type skippedFrame struct{ fixedFrame }

func (skippedFrame) Dec(d *runner.Dec) { d.Skip() }

// erases reports whether erasing the entity with the given key removes an ended process. Unless args is nil, the program can decode its frame to them.
func erases(key string, p Process, args []any) bool {
	program := &runner.Program{}
	if args != nil {
		program.Funcs = []*runner.Func{{Name: "F", New: func() runner.Frame { return &skippedFrame{fixedFrame{args: args}} }}}
	}
	p.Function, p.Track.Ended = "F", 1
	r := Remains{Entity: "User/" + key}
	r.AddProcess(program, &p)
	return len(r.Requests) > 0
}

func TestErasureMatchesWholeArguments(t *testing.T) {
	long := strings.Repeat("k", 300)
	for _, c := range []struct {
		name, key, frame string
		args             []any
		want             bool
	}{
		{"a string", "1", "\x81\x611", nil, true},
		{"a long string", long, "\x81\x79\x01\x2c" + long, nil, true},
		{"a part of a string", "1", "\x81\x65visa1", nil, false},
		{"the bytes of a number", "1", "\x81\x19\x611", nil, false},
		{"a truncated string", "1", "\x81\x78\xffa1", nil, false},
		{"the name of a field", "signal", "\x81\xa2\x61a\xd8\x1c\x82\x80\x01\x66signal\x61x", []any{}, false},
		{"a field that the program has lost", "x", "\x81\xa2\x61a\xd8\x1c\x82\x80\x01\x66signal\x61x", []any{}, true},
		{"the key of a map", "ann", "\x81\xa1\x63ann\x01", []any{&map[string]int{"ann": 1}}, true},
		{"the key of a map in an unreadable frame", "ann", "\x81\xa1\x63ann\x01", nil, true},
	} {
		require.Equal(t, c.want, erases(c.key, Process{Arguments: []byte(c.frame)}, c.args), c.name)
	}
}

func TestErasureFindsTheKeyInAResult(t *testing.T) {
	for _, c := range []struct {
		key, result string
		want        bool
	}{
		{"ann", `["bob","ann"]`, true},
		{"ann", `{"ann":1}`, true},
		{"ann", `"anna"`, false},
		{"ann", `"to \"ann"`, false},
		{"ann", `"ann\`, false},
		{"Ann & Bob <a@b>", `"Ann & Bob <a@b>"`, true},
		{"a&b", `["\\","a\u0026b"]`, true},
		{",", `["a","b"]`, false},
	} {
		p := Process{Track: track.Track{Response: &track.Response{Result: []byte(c.result)}}}
		require.Equal(t, c.want, erases(c.key, p, nil), "%s in %s", c.key, c.result)
	}
}

type (
	userKey  string
	orderKey string
)

func (userKey) EntityType() *runner.EntityType  { return &runner.EntityType{Name: "User"} }
func (k userKey) RefKey() string                { return string(k) }
func (orderKey) EntityType() *runner.EntityType { return &runner.EntityType{Name: "Order"} }
func (k orderKey) RefKey() string               { return string(k) }

func TestErasureTellsTypesInArguments(t *testing.T) {
	p := Process{Arguments: []byte("\x81\x6242")}
	require.True(t, erases("42", p, []any{new(userKey("42"))}))
	require.False(t, erases("42", p, []any{new(orderKey("42"))}))
	require.True(t, erases("42", p, []any{new(orderKey("42")), new("42")}))

	p.Track.Labels = []string{"42"}
	require.False(t, erases("42", p, nil), "the function is gone")
	p.Track.Touch("User", "42")
	require.True(t, erases("42", p, nil))
}

// receiptFrame has one result.
type receiptFrame struct {
	skippedFrame
	receipt struct {
		User  userKey
		Order orderKey `json:"order"`
		Notes map[string]string
	}
}

func (f *receiptFrame) Results() []any { return []any{&f.receipt} }

func TestErasureTellsTypesInResultsWithoutLabels(t *testing.T) {
	program := &runner.Program{Funcs: []*runner.Func{{Name: "F", New: func() runner.Frame { return &receiptFrame{} }}}}
	result := &track.Response{Result: []byte(`{"User":"u","order":"o","Notes":{"k":"v"}}`)}
	for key, want := range map[string]int{"u": 1, "k": 1, "v": 1, "o": 0, "order": 0, "Notes": 0} {
		r := Remains{Entity: "User/" + key}
		r.AddProcess(program, &Process{Function: "F", Arguments: []byte("\x80"), Track: track.Track{Ended: 1, Response: result}})
		require.Len(t, r.Requests, want, key)
	}
}
