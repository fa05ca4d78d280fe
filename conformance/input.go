// This file contains the tests of invalid input over HTTP. Each such request must get an error response, and the
// endpoint must still serve requests.

package conformance

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"mime"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/internal/http/api"
)

func input() []Test {
	return []Test{
		core(Input, "input/malformed_json", "a body that is no JSON array or object of arguments is refused", malformedBodies),
		core(Input, "input/encodings", "a body in an encoding that nobody knows is refused, and one in a known encoding is not taken for what it is not", encodedBodies),
		core(Input, "input/wrong_types", "an argument of another type is refused, and named", wrongTypes),
		core(Input, "input/ranges", "numbers beyond their type's range are refused; those at its ends arrive", outOfRange),
		core(Input, "input/argument_names", "missing, extra, unknown and doubled arguments are refused; names and positions mean the same", argumentNames),
		core(Input, "input/unknown_fields", "a field that a struct has not is refused", unknownFields),
		core(Input, "input/interfaces", "a value of an interface type names a type that has its methods", interfaceValues),
		core(Input, "input/utf8", "text that is not UTF-8 is refused wherever it stands", badText),
		core(Input, "input/deep_nesting", "values nested thousands deep are refused, or answered", deepNesting),
		core(Input, "input/huge_bodies", "a body beyond the limit is refused without being read to its end", hugeBodies),
		core(Input, "input/verbs", "a method of HTTP that a resource does not take is refused with the ones that it takes", wrongVerbs),
		core(Input, "input/paths", "paths that lead nowhere are refused; encoded slashes and dots are part of keys", strangePaths),
		core(Input, "input/ids", "request ids that are empty, too long, doubled or not visible are refused", badIDs),
		{
			Name: "input/other_origins", Promise: Input, Set: Extended, Run: otherOrigins,
			Says: "requests that a browser sends for pages of other origins are refused as Unauthenticated, without effect",
		},
		core(Input, "input/mutations", "whatever a request is turned into, its answer is one of the API, and the endpoint serves on", mutations),
	}
}

// A rawRequest is a request that may be invalid.
type rawRequest struct {
	method, path string
	header       http.Header
	body         string
}

func (r rawRequest) String() string {
	return fmt.Sprintf("%s %.120s %v %.120q", r.method, r.path, r.header, r.body)
}

func send(t T, s Session, r rawRequest) (*http.Response, []byte) {
	header := http.Header{"Content-Type": {"application/json"}}
	maps.Copy(header, r.header)
	resp, body, err := s.Raw(t.Context(), r.method, r.path, header, []byte(r.body))
	if err != nil {
		fatal(t, "%v: no answer: %v", r, err)
	}
	return resp, body
}

// readProblem decodes an error response. It returns an error if the form of the response is wrong.
func readProblem(resp *http.Response, body []byte) (p gateway.Problem, err error) {
	kind, _, err := mime.ParseMediaType(resp.Header.Get("Content-Type"))
	if err != nil || kind != "application/problem+json" {
		return p, fmt.Errorf("want the content type application/problem+json, got %q", resp.Header.Get("Content-Type"))
	}
	if err := json.Unmarshal(body, &p); err != nil {
		return p, err
	}
	if p.Status != resp.StatusCode || p.Title == "" || p.Detail == "" || p.Code == "" {
		return p, fmt.Errorf("want title, status, detail and code, got %s", body)
	}
	return p, nil
}

// isProblem sends a request that must fail with the given status and code.
func isProblem(t T, s Session, r rawRequest, status int, code string) gateway.Problem {
	t.Helper()
	resp, body := send(t, s, r)
	p, err := readProblem(resp, body)
	if err != nil {
		t.Errorf("%v: status %d: %v", r, resp.StatusCode, err)
	} else if p.Status != status || p.Code != code {
		t.Errorf("%v\n  want %d %s\n  got  %d %s %q", r, status, code, p.Status, p.Code, p.Detail)
	}
	return p
}

// invalid sends a body that a method must refuse. The error message must contain all of names.
func invalid(t T, s Session, path, body string, names ...string) {
	t.Helper()
	p := isProblem(t, s, rawRequest{http.MethodPost, path, nil, body}, http.StatusBadRequest, "InvalidArgument")
	for _, name := range names {
		if !strings.Contains(p.Detail, name) {
			t.Errorf("%.120q: the error should name %q: %q", body, name, p.Detail)
		}
	}
}

// A target has the entities that receive invalid input. The number in the cell must not change.
type target struct {
	s        Session
	cell     string // path of the entity
	safe     string
	cellName string
}

func newTarget(t T, r *Bench) target {
	s := r.Session(t)
	cell, safe := newCell(t, r, s), r.Name("safe")
	expect(t, s, To("NewSafe", safe), fmt.Sprintf("%q", safe))
	return target{s, api.Path("Cell", cell), api.Path("Safe", safe), cell}
}

// untouched checks that the cell is in its initial state and still accepts requests.
func (x target) untouched(t T) {
	t.Helper()
	expect(t, x.s, On("Cell", x.cellName, "Journal"), `"0 [] map[]"`)
	expect(t, x.s, On("Cell", x.cellName, "Add", 0), "0")
}

func malformedBodies(t T, r *Bench) {
	x := newTarget(t, r)
	for _, body := range []string{
		"", "[", "]", "[1", "[1,]", "[1 2]", "{", "{]", `{"n"}`, `{"n":}`, `{"n":1,}`, "1", `"1"`, "true", "nul", "[01]", "[+1]", "[.5]",
		"[1]x", "[1][1]", "[1] {}", "\x00", "[\x00]", `["\x"]`, `["\ud8"]`, "[1]\xff", "'1'", "[NaN]", "n=1", "<n>1</n>", "[/* */1]",
	} {
		invalid(t, x.s, x.cell+"/Add", body)
	}
	x.untouched(t)
}

func encodedBodies(t T, r *Bench) {
	x := newTarget(t, r)
	isProblem(t, x.s, rawRequest{http.MethodPost, x.cell + "/Add", http.Header{"Content-Encoding": {"rot13"}}, "[1]"}, http.StatusUnsupportedMediaType, "InvalidArgument")
	x.untouched(t)
	var zipped bytes.Buffer
	z := gzip.NewWriter(&zipped)
	if _, err := z.Write([]byte("[7]")); err != nil || z.Close() != nil {
		fatal(t, "gzip: %v", err)
	}
	resp, body := send(t, x.s, rawRequest{http.MethodPost, x.cell + "/Add", http.Header{"Content-Encoding": {"gzip"}}, zipped.String()})
	if resp.StatusCode == http.StatusOK { // this encoding may be supported
		expect(t, x.s, On("Cell", x.cellName, "Get"), "7")
		return
	}
	if p, err := readProblem(resp, body); err != nil || !mayHave(p.Code, resp.StatusCode) || p.Code != "InvalidArgument" {
		t.Errorf("a body in gzip: want 415 InvalidArgument, got %d %s (%v)", resp.StatusCode, p.Code, err)
	}
	x.untouched(t)
}

func wrongTypes(t T, r *Bench) {
	x := newTarget(t, r)
	for _, v := range []string{"true", "[1]", "{}", "null", `"one"`, `""`, `" 1"`, "1.5", `"1.5"`, "1e400", `"0x1"`} {
		invalid(t, x.s, x.cell+"/Add", "["+v+"]", "n")
	}
	for _, v := range []string{"1", "true", "[]", "{}", "null"} {
		invalid(t, x.s, x.cell+"/Finish", "["+v+"]", "end")
	}
	for _, v := range []string{"1", `"x"`, "{}", `[1]`, `[["a"]]`, `[{}]`} {
		invalid(t, x.s, x.cell+"/Spread", "["+v+`,1,""]`, "others")
	}
	for _, v := range []string{"1", `"x"`, "[]", "null"} {
		invalid(t, x.s, x.safe+"/Keep", "["+v+"]", "k")
	}
	for field, v := range map[string]string{
		"Bool": "1", "Int": `"x"`, "Text": "1", "Bytes": `"%%"`, "When": `"yesterday"`, "Long": `"1h"`, "Float64": `"inf"`, "Rune": `"a"`,
	} {
		invalid(t, x.s, x.safe+"/Keep", fmt.Sprintf(`[{%q:%s}]`, field, v), "k", field)
	}
	for _, v := range []string{"[1,2]", "[1,2,3,4]", `"abc"`, "{}"} {
		invalid(t, x.s, x.safe+"/Nest", `[{"Three":`+v+`}]`, "n", "Three")
	}
	x.untouched(t)
}

func outOfRange(t T, r *Bench) {
	x := newTarget(t, r)
	for field, ends := range map[string][2][2]string{ // for both ends of the range: the last valid and the first invalid value
		"Int8": {{"-128", "-129"}, {"127", "128"}}, "Int16": {{"-32768", "-32769"}, {"32767", "32768"}},
		"Int32": {{"-2147483648", "-2147483649"}, {"2147483647", "2147483648"}},
		"Int64": {{"-9223372036854775808", "-9223372036854775809"}, {"9223372036854775807", "9223372036854775808"}},
		"Int":   {{"-9223372036854775808", "-9223372036854775809"}, {"9223372036854775807", "9223372036854775808"}},
		"Uint8": {{"0", "-1"}, {"255", "256"}}, "Uint16": {{"0", "-1"}, {"65535", "65536"}}, "Uint32": {{"0", "-1"}, {"4294967295", "4294967296"}},
		"Uint64":  {{"0", "-1"}, {"18446744073709551615", "18446744073709551616"}},
		"Uint":    {{"0", "-1"}, {"18446744073709551615", "18446744073709551616"}},
		"Float32": {{"-3.4e38", "-3.5e38"}, {"3.4e38", "3.5e38"}}, "Float64": {{"-1.7e308", "-1.8e308"}, {"1.7e308", "1.8e308"}},
	} {
		for _, end := range ends {
			invalid(t, x.s, x.safe+"/Keep", fmt.Sprintf(`[{%q:%s}]`, field, end[1]), "k", field)
			resp, body := send(t, x.s, rawRequest{http.MethodPost, x.safe + "/Keep", nil, fmt.Sprintf(`[{%q:%s}]`, field, end[0])})
			if resp.StatusCode != http.StatusOK {
				t.Errorf("%s of %s is refused: %s", field, end[0], body)
				continue
			}
			if strings.HasPrefix(field, "Float") {
				continue
			}
			resp, body = send(t, x.s, rawRequest{http.MethodPost, x.safe + "/Kept", nil, ""})
			if want := fmt.Sprintf("%q:%s,", field, end[0]); !strings.Contains(string(body), want) {
				t.Errorf("want %s kept, got %d %s", want, resp.StatusCode, body)
			}
		}
	}
	x.untouched(t)
}

func argumentNames(t T, r *Bench) {
	x := newTarget(t, r)
	invalid(t, x.s, x.cell+"/Add", "[]", "n")
	invalid(t, x.s, x.cell+"/Add", "{}", "n")
	invalid(t, x.s, x.cell+"/Add", "[1,2]")
	invalid(t, x.s, x.cell+"/Add", `{"n":1,"m":2}`, "m")
	invalid(t, x.s, x.cell+"/Add", `{"N":1}`, "N")
	invalid(t, x.s, x.cell+"/Add", `{"n":1,"n":2}`, "n")
	invalid(t, x.s, x.cell+"/Spread", `{"others":[],"n":1}`, "end")
	invalid(t, x.s, x.cell+"/Get", "[1]")
	invalid(t, x.s, x.cell+"/Get", `{"n":1}`, "n")
	invalid(t, x.s, x.safe+"/Keep", `[{"Int":1,"Int":2}]`, "Int")
	invalid(t, x.s, x.safe+"/Nest", `[{"Map":{"a":[1],"a":[2]}}]`, "a")
	x.untouched(t)
	for _, body := range []string{`{"n":5}`, "[5]", ` [ "5" ] `, "{\n\"n\" : 5}"} {
		if resp, text := send(t, x.s, rawRequest{http.MethodPost, x.cell + "/Add", nil, body}); resp.StatusCode != http.StatusOK {
			t.Errorf("%s is refused: %s", body, text)
		}
	}
	expect(t, x.s, On("Cell", x.cellName, "Get"), "20")
	for body, want := range map[string]string{`["x"]`: `["x[]",0]`, `{"first":"x"}`: `["x[]",0]`, `["x",[7]]`: `["x[7]",1]`, `{"rest":[7,8],"first":"y"}`: `["y[7 8]",2]`} {
		resp, text := send(t, x.s, rawRequest{http.MethodPost, x.safe + "/Variadic", nil, body})
		if !strings.Contains(string(text), want) {
			t.Errorf("a variadic parameter's arguments, or none, as %s: want %s, got %d %s", body, want, resp.StatusCode, text)
		}
	}
	invalid(t, x.s, x.safe+"/Variadic", `["x",7]`, "rest")
	invalid(t, x.s, x.safe+"/Variadic", `["x",7,8]`)
	invalid(t, x.s, x.safe+"/Variadic", `[]`, "first")
	for _, body := range []string{"", "[]", "{}", " \n", "null"} {
		if resp, text := send(t, x.s, rawRequest{http.MethodPost, x.cell + "/Get", nil, body}); resp.StatusCode != http.StatusOK {
			t.Errorf("no arguments as %q are refused: %s", body, text)
		}
	}
}

func unknownFields(t T, r *Bench) {
	x := newTarget(t, r)
	for _, body := range []string{`{"Nope":1}`, `{"int":1}`, `{"":1}`, `{"Int":1,"Nope":null}`} {
		invalid(t, x.s, x.safe+"/Keep", "["+body+"]", "k")
	}
	invalid(t, x.s, x.safe+"/Nest", `[{"List":[{},{"Nope":1}]}]`, "Nope")
	invalid(t, x.s, x.safe+"/Nest", `[{"Ptr":null}]`, "Ptr") // its JSON name is ptr
	x.untouched(t)
}

func interfaceValues(t T, r *Bench) {
	x := newTarget(t, r)
	for _, v := range []string{
		`1`, `"Square"`, `{}`, `{"Side":1}`, `{"$type":"Square"}`, `{"$type":"Square","$value":1}`, `{"$type":"Triangle","$value":{}}`,
		`{"$type":"int","$value":1}`, `{"$type":1,"$value":{}}`, `{"$type":"Square","$value":{"Side":1},"more":1}`, `{"$type":"Square","$value":{"R":1}}`,
		`{"$type":"Cell","$value":"x"}`,
	} {
		invalid(t, x.s, "/v1/Area", "[["+v+"]]", "shapes")
	}
	expect(t, x.s, To("Area", []any{json.RawMessage(`{"$type":"Square","$value":{"Side":3}}`), nil}), "9")
}

func badText(t T, r *Bench) {
	x := newTarget(t, r)
	for _, text := range []string{"\xff", "a\xc3", "\xed\xa0\x80", "\xf8\x88\x80\x80\x80", "\xc0\x80"} {
		invalid(t, x.s, x.cell+"/Finish", `["`+text+`"]`)
		invalid(t, x.s, x.safe+"/Keep", `[{"Text":"`+text+`"}]`)
		invalid(t, x.s, x.cell+"/Add", `{"`+text+`":1}`)
		isProblem(t, x.s, rawRequest{http.MethodPost, api.Path("Cell", text, "Get"), nil, ""}, http.StatusBadRequest, "InvalidArgument")
	}
	isProblem(t, x.s, rawRequest{http.MethodPost, "/v1/Cell/a%00%ff/Get", nil, ""}, http.StatusBadRequest, "InvalidArgument")
	x.untouched(t)
}

func deepNesting(t T, r *Bench) {
	x := newTarget(t, r)
	for _, deep := range []string{
		strings.Repeat("[", 100_000), strings.Repeat("[", 100_000) + strings.Repeat("]", 100_000), strings.Repeat(`{"n":`, 50_000),
		`[` + strings.Repeat(`{"ptr":`, 20_000) + "{}" + strings.Repeat("}", 20_000) + `]`,
		`[{"Any":` + strings.Repeat(`{"$type":"Nested","$value":{"Any":`, 9_000) + "null" + strings.Repeat("}}", 9_000) + `}]`,
	} {
		resp, body := send(t, x.s, rawRequest{http.MethodPost, x.safe + "/Nest", nil, deep})
		if resp.StatusCode == http.StatusOK {
			continue
		}
		p, err := readProblem(resp, body)
		if err != nil || p.Code != "InvalidArgument" && p.Code != "LimitExceeded" {
			t.Errorf("%.40s…: %d %v %s %.200s", deep, resp.StatusCode, err, p.Code, p.Detail)
		}
	}
	x.untouched(t)
}

func hugeBodies(t T, r *Bench) {
	x := newTarget(t, r)
	for _, body := range []string{
		`["` + strings.Repeat("a", 3<<20) + `"]`, "[" + strings.Repeat(" ", 3<<20) + "1]", strings.Repeat("[", 3<<20), strings.Repeat("\x00", 3<<20),
	} {
		isProblem(t, x.s, rawRequest{http.MethodPost, x.cell + "/Finish", nil, body}, http.StatusRequestEntityTooLarge, "LimitExceeded")
	}
	x.untouched(t)
}

func wrongVerbs(t T, r *Bench) {
	x := newTarget(t, r)
	for path, takes := range map[string]string{
		x.cell + "/Add": "POST", x.cell: "GET", "/v1/WriteAll": "POST", "/v1/requests/none": "GET", "/openapi.json": "GET", "/healthz": "GET",
	} {
		for _, verb := range []string{"GET", "POST", "PUT", "DELETE", "PATCH", "OPTIONS"} {
			if verb == takes {
				continue
			}
			resp, body := send(t, x.s, rawRequest{verb, path, nil, "[1]"})
			p, err := readProblem(resp, body)
			if err != nil || resp.StatusCode != http.StatusMethodNotAllowed || !strings.Contains(resp.Header.Get("Allow"), takes) {
				t.Errorf("%s %s: want 405 that allows %s, got %d, allow %q, %v %s", verb, path, takes, resp.StatusCode, resp.Header.Get("Allow"), err, p.Detail)
			}
		}
	}
	x.untouched(t)
}

func strangePaths(t T, r *Bench) {
	internals(t, r)
	x := newTarget(t, r)
	for _, path := range []string{"//", "/v1", "/v2/Cell/a", "/nothing", "/etc/passwd", "/metrics/more", "/v1/Nothing/a"} {
		isProblem(t, x.s, rawRequest{http.MethodGet, path, nil, ""}, http.StatusNotFound, "NotFound")
	}
	for _, path := range []string{
		"/v1/Nothing", "/v1/Nothing/a", "/v1/Nothing/a/Get", x.cell + "/Nothing", x.cell + "/Get/more",
		"/v1/Cell/a/b/c/d", "/v1/cell/a/Get", "/v1/..%2f..%2fetc%2fpasswd", x.cell + "/get", x.cell + "/write",
	} {
		isProblem(t, x.s, rawRequest{http.MethodPost, path, nil, "[]"}, http.StatusNotFound, "NotFound")
	}
	name := r.Name("slash") // keys that differ only in encoded characters are different entities
	for i, piece := range []string{"/", "", "%", "%2F", "//", "?", "."} {
		expect(t, x.s, To("NewCell", name+piece+"end", i), jsonText(name+piece+"end"))
	}
	for i, piece := range []string{"%2F", "", "%25", "%252F", "%2F%2F", "%3F", "%2E"} {
		resp, body := send(t, x.s, rawRequest{http.MethodPost, api.Path("Cell", name) + piece + "end/Get", nil, "[]"})
		if !strings.Contains(string(body), fmt.Sprintf(`"result":%d`, i)) {
			t.Errorf("the key with %s: want %d, got %d %s", piece, i, resp.StatusCode, body)
		}
	}
	for _, path := range []string{"/v1/Cell//Get", "/v1/Numbered/1x/Text", "/v1/Numbered/%31%2e0/Text"} {
		isProblem(t, x.s, rawRequest{http.MethodPost, path, nil, "[]"}, http.StatusBadRequest, "InvalidArgument")
	}
	for _, key := range []string{"..%2f..%2fetc%2fpasswd", "%2e%2e", "%2E", "a%2Fb", "%25", "%3F"} {
		isProblem(t, x.s, rawRequest{http.MethodPost, "/v1/Cell/" + key + "/Get", nil, "[]"}, http.StatusNotFound, "NotFound")
		isProblem(t, x.s, rawRequest{http.MethodGet, "/v1/Cell/" + key, nil, ""}, http.StatusNotFound, "NotFound")
	}
	x.untouched(t)
}

func badIDs(t T, r *Bench) {
	x := newTarget(t, r)
	for _, ids := range [][]string{{""}, {strings.Repeat("i", 256)}, {"a b"}, {"a", "b"}, {"ä"}, {"a\tb"}} {
		header := http.Header{gateway.HeaderID: ids}
		isProblem(t, x.s, rawRequest{http.MethodPost, x.cell + "/Add", header, "[1]"}, http.StatusBadRequest, "InvalidArgument")
	}
	x.untouched(t)
	long := r.Name(strings.Repeat("i", 200))
	expect(t, x.s, On("Cell", x.cellName, "Add", 1).With(long), "1")
	expect(t, x.s, On("Cell", x.cellName, "Add", 1).With(r.Name("!#$%&'*+-.^_`|~(),/:;<=>?@[]{}\"\\")), "2")
}

func otherOrigins(t T, r *Bench) {
	x := newTarget(t, r)
	for _, header := range []http.Header{{"Sec-Fetch-Site": {"cross-site"}}, {"Origin": {"https://elsewhere.example"}}} {
		isProblem(t, x.s, rawRequest{http.MethodPost, x.cell + "/Add", header, "[1]"}, http.StatusUnauthorized, "Unauthenticated")
		isProblem(t, x.s, rawRequest{http.MethodGet, x.cell, header, ""}, http.StatusUnauthorized, "Unauthenticated") // its time would tell about the state
	}
	x.untouched(t)
}

// internalNames matches the names of what is internal in the application.
var internalNames = regexp.MustCompile(`Till|Refill|Reset`)

// internals checks that the program can use its internal functions, methods and entities, and that they do not exist for
// clients.
func internals(t T, r *Bench) {
	x := newTarget(t, r)
	till := r.Name("till")
	id := r.Name("sell")
	if a := call(t, x.s, To("Sell", till, x.cellName, 5).With(id)); string(a.Value) != "5" {
		t.Errorf("the program cannot use its internal functions: %s", shown(a))
	}
	expect(t, x.s, On("Cell", x.cellName, "Get"), "5")
	for _, hidden := range []Request{
		To("Reset", x.cellName), To("NewTill", till+"-2"), On("Cell", x.cellName, "Refill", 1), On("Till", till, "Take", 1), On("Till", till, "Key"),
	} {
		a := fails(t, x.s, hidden, "NotFound")
		if _, hint, _ := strings.Cut(a.Detail, ": "); internalNames.MatchString(hint) { // "did you mean", or a list of names
			t.Errorf("%s: the error tells about what is internal: %s", hidden, a.Detail)
		}
	}
	if _, body := send(t, x.s, rawRequest{http.MethodPost, "/v1/Drawer", nil, `["missing"]`}); internalNames.Match(body) {
		t.Errorf("an error in an internal entity names it: %s", body)
	}
	expect(t, x.s, To("Drawer", till), "5")
	if got := stateOf(t, x.s, "Till", till); got != "error NotFound" {
		t.Errorf("the state of an internal entity: %s", got)
	}
	isProblem(t, x.s, rawRequest{http.MethodGet, "/v1/Till", nil, ""}, http.StatusNotFound, "NotFound")
	if r.Target().Features().Has(backends.Queries) {
		isProblem(t, x.s, rawRequest{http.MethodPost, "/query", nil, `{"select":[{"type":"Till"}]}`}, http.StatusNotFound, "NotFound")
	}
	for _, path := range []string{"/openapi.json", "/v1/requests/" + id, "/v1/requests", "/graph", "/graph?method=Sell", "/graph?method=Drawer", "/graph?method=Cell.Refill"} {
		resp, body := send(t, x.s, rawRequest{http.MethodGet, path, nil, ""})
		if resp.StatusCode == http.StatusOK && internalNames.Match(body) {
			t.Errorf("%s tells about what is internal", path)
		}
	}
	expect(t, x.s, On("Cell", x.cellName, "Get"), "5")
}

// mutations sends randomly modified requests. Every response must be a result or a well-formed error.
func mutations(t T, r *Bench) {
	x := newTarget(t, r)
	rnd := r.Rand(t, "input/mutations")
	proper := []rawRequest{
		{http.MethodPost, x.safe + "/Keep", nil, `[{"Bool":true,"Int":-7,"Uint8":255,"Float64":1.5e3,"Text":"a\u00e4\n","Bytes":"AAEC","When":"2024-02-29T12:00:00Z"}]`},
		{http.MethodPost, x.safe + "/Nest", nil, `[{"List":[{"Int":1},{}],"Three":[1,2,3],"Map":{"b":[2],"a":null},"ByInt":{"-1":"x"},"ptr":{"X":1},"Any":{"$type":"int","$value":3}}]`},
		{http.MethodPost, "/v1/Area", nil, `[[{"$type":"Square","$value":{"Side":2}},{"$type":"Disc","$value":{"R":1}},null]]`},
		{http.MethodPost, "/v1/Balances", nil, `{"accounts":["a","b",null]}`},
		{http.MethodPost, x.safe + "/Variadic", http.Header{gateway.HeaderDeadline: {"2200-01-01T00:00:00Z"}}, `["x",[1,2,3]]`},
		{http.MethodGet, x.safe, nil, ""},
	}
	for range r.Times(1500) {
		m := mutate(rnd, proper[rnd.IntN(len(proper))])
		resp, body, err := x.s.Raw(t.Context(), m.method, m.path, m.header, []byte(m.body))
		if err != nil {
			fatal(t, "%v: no answer: %v", m, err)
		}
		if resp.StatusCode == http.StatusOK {
			if !json.Valid(body) {
				t.Errorf("%v: a result that is no JSON: %.200q", m, body)
			}
			continue
		}
		p, err := readProblem(resp, body)
		if err != nil {
			t.Errorf("%v: status %d: %v", m, resp.StatusCode, err)
		} else if !mayHave(p.Code, resp.StatusCode) {
			t.Errorf("%v: status %d with code %s: %s", m, resp.StatusCode, p.Code, p.Detail)
		}
	}
	x.untouched(t)
}

// mayHave reports whether an error with the given code may have the given status.
func mayHave(code string, status int) bool {
	switch status {
	case http.StatusMethodNotAllowed:
		return true
	case http.StatusUnsupportedMediaType:
		return code == "InvalidArgument"
	case http.StatusInternalServerError:
		return false
	}
	return status == gateway.Status(code)
}

// mutate changes the path, body or headers of a request in one to three places.
func mutate(rnd *rand.Rand, r rawRequest) rawRequest {
	body := []byte(r.body)
	for range 1 + rnd.IntN(3) {
		switch at := rnd.IntN(len(body) + 1); rnd.IntN(8) {
		case 0: // insert a byte
			body = slices.Insert(body, at, byte(rnd.IntN(256)))
		case 1: // delete some bytes
			body = slices.Delete(body, at, min(len(body), at+1+rnd.IntN(5)))
		case 2: // replace a byte
			if at < len(body) {
				body[at] = byte(rnd.IntN(256))
			}
		case 3: // insert a JSON token
			words := []string{"null", "[", "]", "{}", `"`, "1e999", "-", ",", ":", "\\u0000", `{"$type":"Safe","$value":"x"}`, "9223372036854775808"}
			body = slices.Insert(body, at, []byte(words[rnd.IntN(len(words))])...)
		case 4: // repeat the rest
			body = append(body, body[at:]...)
		case 5: // replace a value
			body = bytes.Replace(body, []byte("1"), []byte([]string{`"1"`, "1.0", "true", "{}", "1e2"}[rnd.IntN(5)]), 1)
		case 6:
			r.path = mutatePath(rnd, r.path)
		case 7:
			r.header = http.Header{[]string{"Content-Type", "Accept", gateway.HeaderDeadline, "Content-Encoding"}[rnd.IntN(4)]: {fmt.Sprintf("%x", rnd.Uint64())}}
		}
	}
	r.body = string(body)
	return r
}

// mutatePath inserts an encoded byte or part of a path somewhere after /v1/.
func mutatePath(rnd *rand.Rand, path string) string {
	at := len("/v1/") + rnd.IntN(len(path)-len("/v1/")+1)
	for at < len(path) && strings.Contains(path[max(0, at-2):at], "%") { // do not break an escape: the client would refuse it
		at++
	}
	pieces := []string{fmt.Sprintf("%%%02x", rnd.IntN(256)), "/", "//", "..", "%2f", "x", "?limit=x", "?after="}
	return path[:at] + pieces[rnd.IntN(len(pieces))] + path[at:]
}
