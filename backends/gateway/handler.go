// This file routes HTTP requests to the executor.

package gateway

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/url"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/gateway/page"
	"github.com/stateful-entities/sfc/backends/internal/standby"
	"github.com/stateful-entities/sfc/backends/internal/tracker"
	"github.com/stateful-entities/sfc/internal/base/folder"
	"github.com/stateful-entities/sfc/internal/base/near"
	"github.com/stateful-entities/sfc/internal/base/textfile"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// Request headers.
const (
	HeaderID       = api.HeaderID       // the request's id
	HeaderDeadline = api.HeaderDeadline // RFC 3339; the request does not start after this time
)

// A Handler serves the HTTP API. It passes the requests to an executor.
type Handler struct {
	codec    *jsonvalue.Codec
	exec     Executor
	openAPI  []byte
	profiles bool   // see --pprof
	prefix   string // precedes all paths for clients; requests arrive without it
	types    map[string]*runner.EntityType
	funcs    map[string]*runner.Func            // exported functions and constructors
	methods  map[string]map[string]*runner.Func // by entity type
	limits   runner.Limits                      // Message limits the length of a body, and Bytes the memory of arguments
	memory   *memory                            // of all requests
	reading  chan struct{}                      // semaphore for decoding long bodies; see arguments
	metrics  *metrics
	last     lastRequests
	started  time.Time
	traces   Exporter
	webhooks webhooks
	topics   topics
	stopping context.Context // ends when the program begins to stop

	processes ProcessExecutor // exec, if it runs processes; nil otherwise
	tracker   tracker.Tracker // nil if exec has none
	hasCalled bool            // whether a function has //sfc:process
	clock     *Clock          // nil: the clock of the machine

	page    bool            // whether to serve the page
	graph   *ir.Program     // for GET /graph and /program
	hidden  map[string]bool // names that clients must not see; see hidden
	program *runner.Program
	target  string                                    // name of the target, or empty
	data    string                                    // data folder of the executor, or empty
	backups chan struct{}                             // semaphore for backups
	free    func(dir string) (bytes int64, err error) // free space of the folder's disk
}

// NewHandler returns a handler for the API of a program. openAPI is the response to GET /openapi.json.
func NewHandler(p *runner.Program, openAPI []byte, exec Executor) *Handler {
	h := &Handler{
		codec: jsonvalue.For(p), exec: exec, openAPI: openAPI, graph: &ir.Program{}, started: time.Now().UTC(),
		limits: runner.DefaultLimits(), memory: newMemory(defaultMemory),
		types: map[string]*runner.EntityType{}, funcs: map[string]*runner.Func{},
		methods: map[string]map[string]*runner.Func{}, metrics: newMetrics(),
		reading: make(chan struct{}, (runtime.GOMAXPROCS(0)+1)/2), stopping: context.Background(), program: p,
		backups: make(chan struct{}, maxBackups), free: folder.Free, traces: noExporter{},
	}
	h.processes, _ = exec.(ProcessExecutor)
	if x, ok := exec.(tracker.Provider); ok {
		h.tracker = x.Tracker()
	}
	if x, ok := exec.(erasureWatcher); ok {
		x.OnErasure(h.last.clear)
	}
	for _, t := range p.Types {
		if !t.Internal {
			h.types[t.Name], h.methods[t.Name] = t, map[string]*runner.Func{}
		}
	}
	for _, f := range p.Funcs {
		switch h.hasCalled = h.hasCalled || f.Process; {
		case !f.Exported || f.Entity != nil && f.Entity.Internal:
		case f.Entity == nil:
			h.funcs[f.Name] = f
		default:
			_, name, _ := strings.Cut(f.Name, ".")
			h.methods[f.Entity.Name][name] = f
		}
	}
	return h
}

func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !plain(w, r) {
		return
	}
	r, share := h.memory.shared(r)
	defer share.release()
	if isWebhook(r) {
		h.serveWebhook(w, r)
		return
	}
	path := r.URL.EscapedPath()
	if rest, ok := strings.CutPrefix(path, "/v1/"); ok {
		h.serveV1(w, r, strings.Split(rest, "/"))
		return
	}
	if rest, ok := strings.CutPrefix(path, "/erase/"); ok {
		h.erase(w, r, strings.Split(rest, "/"))
		return
	}
	if path == "/topics" || strings.HasPrefix(path, "/topics/") {
		h.serveTopics(w, r, strings.TrimPrefix(path, "/topics"))
		return
	}
	methods, serve, scope := []string{http.MethodGet, http.MethodHead}, http.HandlerFunc(nil), ""
	if file := page.Files[path]; file != nil && h.page {
		if allow(w, r, methods...) {
			servePage(w, r, file)
		}
		return
	}
	if isProfile(r) {
		path = profilePath
	}
	switch path {
	case profilePath:
		methods, serve, scope = []string{http.MethodGet}, h.serveProfile, scopeCluster
	case "/query":
		methods, serve, scope = []string{http.MethodPost}, h.query, scopeQueries
	case "/clock":
		methods, serve, scope = []string{http.MethodPost}, h.advance, scopeProcesses
	case "/outside":
		methods, serve, scope = []string{http.MethodPost}, h.fake, scopeProcesses
	case "/cluster":
		methods, serve, scope = []string{http.MethodPost}, h.operate, scopeCluster
	case "/backup":
		methods, serve, scope = []string{http.MethodGet}, h.backup, scopeBackup
	case "/backup/final":
		methods, serve, scope = []string{http.MethodPut, http.MethodDelete}, h.setFinal, scopeBackup
	case "/openapi.json":
		serve, scope = h.description, scopeAPI
	case "/graph":
		serve, scope = h.serveGraph, scopeGraph
	case "/program":
		serve, scope = h.serveProgram, scopeProgram
	case "/healthz":
		serve = func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "ok\n") }
	case "/readyz":
		serve = h.ready
	case "/metrics":
		serve, scope = h.metrics.serve, scopeMetrics
	default:
		writeProblem(w, Errorf("NotFound", "no resource %q: requests are below %s/v1/, their description is %[2]s/openapi.json", h.prefix+r.URL.Path, h.prefix), "")
		return
	}
	if allow(w, r, methods...) && (isPublic(r) || permit(w, r, scope)) {
		serve(w, r)
	}
}

func (h *Handler) description(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	if x, ok := h.exec.(interface{ IDRetention() time.Duration }); ok && x.IDRetention() > 0 {
		w.Header().Set(api.HeaderRetention, strconv.FormatInt(int64(x.IDRetention()/time.Second), 10))
	}
	if h.clock != nil {
		w.Header().Set(api.HeaderVirtualClock, "true")
	}
	w.Write(h.openAPI)
}

func (h *Handler) ready(w http.ResponseWriter, r *http.Request) {
	if h.stopping.Err() != nil {
		writeProblem(w, Errorf("Unavailable", "the program is stopping"), "")
		return
	}
	if router, ok := h.exec.(standby.Router); ok && !r.URL.Query().Has("engine") && router.Ready() != nil {
		writeProblem(w, Errorf("Unavailable", "this server cannot serve or cannot take over: /readyz?engine has the reason"), "")
		return
	}
	if r.URL.Query().Has("engine") {
		if fail := h.checkEngine(r); fail != nil {
			writeProblem(w, fail, "")
			return
		}
	}
	io.WriteString(w, "ready\n")
}

// plain reports whether the body of a request is uncompressed. If it is compressed, plain refuses the request with
// status 415, because the decompressed body could be longer than the limit allows.
func plain(w http.ResponseWriter, r *http.Request) bool {
	for _, coding := range r.Header.Values("Content-Encoding") {
		if !strings.EqualFold(coding, "identity") {
			w.Header().Set("Accept-Encoding", "identity")
			writeStatus(w, http.StatusUnsupportedMediaType, Errorf("InvalidArgument", "the body has Content-Encoding %q: send it as it is", coding))
			return false
		}
	}
	return true
}

// allow reports whether the HTTP method of a request is allowed, that is, whether it is among methods. If not, allow
// responds with status 405.
func allow(w http.ResponseWriter, r *http.Request, methods ...string) bool {
	if slices.Contains(methods, r.Method) {
		return true
	}
	list := strings.Join(methods, ", ")
	w.Header().Set("Allow", list)
	writeStatus(w, http.StatusMethodNotAllowed, Errorf("InvalidArgument", "method %s is not for this resource: it takes %s", r.Method, list))
	return false
}

// unescape decodes the segments of a path in place. If one is invalid, it responds with an error and returns false.
func unescape(w http.ResponseWriter, segments []string) bool {
	for i, s := range segments {
		text, err := url.PathUnescape(s)
		if err != nil || !utf8.ValidString(text) {
			writeProblem(w, Errorf("InvalidArgument", "path segment %q is not percent-encoded UTF-8", s), "")
			return false
		}
		segments[i] = text
	}
	return true
}

// serveV1 serves a path below /v1/. segments are the parts between the slashes, still percent-encoded.
func (h *Handler) serveV1(w http.ResponseWriter, r *http.Request, segments []string) {
	if !unescape(w, segments) {
		return
	}
	switch {
	case len(segments) == 1 && segments[0] == "requests" && r.Method == http.MethodPost:
		h.serveStream(w, r)
	case len(segments) == 1 && segments[0] == "requests":
		if allow(w, r, http.MethodGet, http.MethodHead, http.MethodPost) && permit(w, r, scopeRecords) {
			h.newestRequests(w, r)
		}
	case len(segments) == 2 && segments[0] == "requests":
		if allow(w, r, http.MethodGet, http.MethodHead) && permit(w, r, scopeRecords) {
			h.recorded(w, r, segments[1])
		}
	case len(segments) == 3 && segments[0] == "requests" && segments[2] == "result":
		if allow(w, r, http.MethodGet) {
			h.serveCalled(w, r, segments[1], false)
		}
	case len(segments) == 3 && segments[0] == "requests" && segments[2] == "cancel":
		if allow(w, r, http.MethodPost) {
			h.serveCalled(w, r, segments[1], true)
		}
	case segments[0] == "processes" && len(segments) <= 3:
		if permit(w, r, scopeProcesses) {
			h.serveProcesses(w, r, segments[1:])
		}
	case len(segments) == 1 && h.types[segments[0]] != nil && (r.Method != http.MethodPost || h.funcs[segments[0]] == nil): // a type of another package may share its name with a function
		if allow(w, r, http.MethodGet, http.MethodHead) && permit(w, r, scopeQueries) {
			h.list(w, r, h.types[segments[0]])
		}
	case len(segments) == 1 && h.funcs[segments[0]] != nil:
		if allow(w, r, http.MethodPost) {
			h.call(w, r, h.funcs[segments[0]], "", h.prepare(w, r))
		}
	case len(segments) == 1:
		writeProblem(w, h.unknown(r, segments[0]), "")
	case len(segments) == 2 || len(segments) == 3:
		h.entity(w, r, segments)
	default:
		writeProblem(w, Errorf("NotFound", "no resource %q: a path is /v1/Type/key/Method, /v1/Type/key or /v1/Function (a / in a key is written %%2F)", r.URL.Path), "")
	}
}

// entity serves /v1/{Type}/{key} and /v1/{Type}/{key}/{Method}.
func (h *Handler) entity(w http.ResponseWriter, r *http.Request, segments []string) {
	ty, fail := h.entityType(r, segments[0])
	if fail != nil {
		writeProblem(w, fail, "")
		return
	}
	key := segments[1]
	if len(segments) == 2 {
		if !allow(w, r, http.MethodGet, http.MethodHead) || !permit(w, r, scopeStates) {
			return
		}
		if fail := checkKey(ty, key); fail != nil {
			writeProblem(w, fail, "")
			return
		}
		given, fail := parameters(r, "watch")
		if fail != nil {
			writeProblem(w, fail, "")
			return
		}
		if _, watch := given["watch"]; watch && r.Method == http.MethodGet {
			h.watch(w, r, ty, key)
			return
		}
		h.state(w, r, ty, key)
		return
	}
	f, fail := h.method(r, ty, segments[2])
	if fail == nil && !allow(w, r, http.MethodPost) {
		return
	}
	if fail == nil {
		fail = checkKey(ty, key)
	}
	if fail != nil {
		writeProblem(w, fail, "")
		return
	}
	h.call(w, r, f, key, h.prepare(w, r))
}

func (h *Handler) entityType(r *http.Request, name string) (*runner.EntityType, *sfc.Error) {
	if ty := h.types[name]; ty != nil {
		return ty, nil
	}
	return nil, Errorf("NotFound", "no entity type %q%s", name, hint(r, name, h.types))
}

// unknown returns the error for a request to /v1/{name} if there is neither a function nor an entity type with this
// name.
func (h *Handler) unknown(r *http.Request, name string) *sfc.Error {
	if r.Method != http.MethodPost {
		_, fail := h.entityType(r, name)
		return fail
	}
	all := map[string]bool{}
	for n := range h.funcs {
		all[n] = true
	}
	for n := range h.types {
		all[n] = true
	}
	return Errorf("NotFound", "no function %q can be requested%s", name, hint(r, name, all))
}

func (h *Handler) method(r *http.Request, ty *runner.EntityType, name string) (*runner.Func, *sfc.Error) {
	if f := h.methods[ty.Name][name]; f != nil {
		return f, nil
	}
	return nil, Errorf("NotFound", "%s has no method %q that can be requested%s", ty.Name, name, hint(r, name, h.methods[ty.Name]))
}

// hint returns a text that names what the client may have meant by name, or all that there is. It returns "" if the client may not read
// the description of the API.
func hint[T any](r *http.Request, name string, known map[string]T) string {
	if !allows(r, scopeAPI) {
		return ""
	}
	return near.HintOrList(name, maps.Keys(known))
}

// checkKey returns an error if key is not valid for the entity type ty, for example if the type has integer keys and
// key is not an integer.
func checkKey(ty *runner.EntityType, key string) *sfc.Error {
	if why := ty.KeyFault(key); why != "" {
		return Errorf("InvalidArgument", "%s: %s", ty.Name, why)
	}
	return nil
}

func (h *Handler) respond(w http.ResponseWriter, share *share, resp Response) {
	share.release() // the request is no longer needed
	if resp.Err == nil && share.take(2*len(resp.Result)) != nil {
		resp.Err = Errorf("Unavailable", "the request has run, but there is no memory for its result: ask again with the same id")
	}
	if resp.Err != nil {
		p := problemOf(h.shown(resp.Err))
		p.ID = resp.ID
		p.writeCounted(w, share)
		return
	}
	if lines, ok := w.(*reply); ok {
		lines.text = appendResult(lines.text, resp)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	b := appendResult(nil, resp)
	share.waitForClient(func() { w.Write(b) })
}

// appendResult appends the body of a successful response. json.Marshal would parse the result again, which takes longer than most methods.
func appendResult(b []byte, resp Response) []byte {
	b = append(slices.Grow(b, len(resp.ID)+len(resp.Result)+24), `{"id":`...)
	if strings.ContainsFunc(resp.ID, func(c rune) bool { return c < '(' || c > '~' || c == '<' || c == '>' || c == '\\' }) {
		id, _ := json.Marshal(resp.ID) // any string can be encoded
		b = append(b, id...)
	} else {
		b = append(append(append(b, '"'), resp.ID...), '"')
	}
	if b = append(append(b, `,"result":`...), resp.Result...); resp.Result == nil {
		b = append(b, "null"...)
	}
	return append(b, "}\n"...)
}

// prepare returns a function that reads the id, the deadline and the arguments from the HTTP request r.
func (h *Handler) prepare(w http.ResponseWriter, r *http.Request) func(*Request) *sfc.Error {
	return func(req *Request) *sfc.Error {
		if fail := h.requestID(r, req); fail != nil {
			return fail
		}
		if fail := setDeadline(req, "header "+HeaderDeadline, r.Header.Get(HeaderDeadline)); fail != nil {
			return fail
		}
		body, fail := h.body(w, r)
		if fail != nil {
			return fail
		}
		return h.decode(r.Context(), req, body)
	}
}

// setDeadline sets the deadline to the time that a client has sent, if any. where says where the time was.
func setDeadline(r *Request, where, text string) *sfc.Error {
	if text == "" {
		return nil
	}
	deadline, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		return Errorf("InvalidArgument", "%s: want a time as 2006-01-02T15:04:05Z, got %q", where, text)
	}
	if r.Deadline = deadline.UTC(); time.Now().After(deadline) {
		return Errorf("DeadlineExceeded", "the deadline has passed")
	}
	return nil
}

// decode sets the arguments of a request.
func (h *Handler) decode(ctx context.Context, req *Request, body []byte) (fail *sfc.Error) {
	req.Body = body
	req.Frame, fail = h.arguments(ctx, req.Func, body)
	return fail
}

// rawBody returns the body of a request as it was sent.
func (h *Handler) rawBody(w http.ResponseWriter, r *http.Request) (body []byte, fail *sfc.Error) {
	share := shareOf(r)
	var err error
	from := http.MaxBytesReader(w, r.Body, int64(h.limits.Message))
	share.waitForClient(func() { body, err = io.ReadAll(countedBody{from, share}) })
	if tooLong := (*http.MaxBytesError)(nil); errors.As(err, &tooLong) {
		return nil, h.bodyTooLong()
	}
	if errors.As(err, &fail) { // there is not enough memory
		share.release()
		share.waitForClient(func() { io.Copy(io.Discard, from) }) // many clients read no response before they have sent everything
		return nil, fail
	}
	if err != nil {
		return nil, Errorf("InvalidArgument", "the body cannot be read: %v", err)
	}
	return body, nil
}

// body returns the body of a request in UTF-8.
func (h *Handler) body(w http.ResponseWriter, r *http.Request) ([]byte, *sfc.Error) {
	body, fail := h.rawBody(w, r)
	if fail != nil {
		return nil, fail
	}
	body, err := textfile.UTF8(body)
	if err != nil {
		return nil, Errorf("InvalidArgument", "the body cannot be read: %v", err)
	}
	if len(body) > h.limits.Message { // UTF-8 can be longer than UTF-16
		return nil, h.bodyTooLong()
	}
	return body, nil
}

var errNotUTF8 = Errorf("InvalidArgument", "the body is not valid UTF-8: send it in that encoding")

func (h *Handler) bodyTooLong() *sfc.Error {
	return Errorf("LimitExceeded", "the body passes %d bytes", h.limits.Message)
}

// requestID sets the id of req to the one that the client sent, or to a new one if the client sent none.
func (h *Handler) requestID(r *http.Request, req *Request) *sfc.Error {
	ids := r.Header.Values(HeaderID)
	if len(ids) == 0 {
		req.ID = api.NewID(time.Now())
		return nil
	}
	id, fail := h.meantID(r.Context(), ids[0])
	if fail != nil {
		return fail
	}
	if CheckID(id) != nil || len(ids) > 1 {
		return Errorf("InvalidArgument", "header %s: want one id of 1 to %d visible characters", HeaderID, execution.MaxID)
	}
	req.ID, req.Client = id, true
	return nil
}

// longBody is the length, in bytes, above which a body counts as long. The handler decodes only a few long bodies at
// the same time.
const longBody = 64 << 10

// arguments decodes the body of a request into a frame. Long bodies are decoded on at most half of the processors (rounded
// up), so that the others remain free for short requests and other work of the process. For a long body, arguments may
// therefore have to wait first.
func (h *Handler) arguments(ctx context.Context, f *runner.Func, body []byte) (frame runner.Frame, fail *sfc.Error) {
	if len(body) > longBody {
		select {
		case h.reading <- struct{}{}:
			defer func() { <-h.reading }()
		case <-ctx.Done():
			return nil, Errorf("Unavailable", "given up before it started: %v", ctx.Err())
		}
	}
	left := h.limits.Bytes
	frame, err := h.codec.FrameWithin(body, f, func(n int) error {
		if left -= int64(n); left < 0 {
			return Errorf("LimitExceeded", "the arguments of %s take more than %d bytes of memory", f.Name, h.limits.Bytes)
		}
		return Take(ctx, n)
	})
	if errors.As(err, &fail) { // too much memory
		return nil, fail
	}
	if err != nil {
		return nil, Errorf("InvalidArgument", "arguments of %s: %v", f.Name, err)
	}
	return frame, nil
}

func (h *Handler) state(w http.ResponseWriter, r *http.Request, ty *runner.EntityType, key string) {
	state, err := h.exec.State(r.Context(), ty, key)
	if err != nil {
		writeProblem(w, asError(err), "")
		return
	}
	writeJSON(w, r, struct {
		State json.RawMessage `json:"state"`
	}{state})
}
