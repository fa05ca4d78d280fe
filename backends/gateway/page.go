// This file serves the page and the graphs of the program.

package gateway

import (
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"github.com/stateful-entities/sfc/backends/gateway/page"
	"github.com/stateful-entities/sfc/internal/workflow/callee"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/ir/graph"
)

func servePage(w http.ResponseWriter, r *http.Request, file *page.File) {
	header := w.Header()
	header.Set("Content-Security-Policy", page.Policy)
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Referrer-Policy", "no-referrer")
	header.Set("Cache-Control", "no-cache") // ask whether it has changed
	header.Set("ETag", file.ETag)
	if r.Header.Get("If-None-Match") == file.ETag {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	share := shareOf(r)
	if full := share.take(len(file.Content)); full != nil {
		writeProblem(w, asError(full), "")
		return
	}
	header.Set("Content-Type", file.Type)
	header.Set("Content-Length", strconv.Itoa(len(file.Content)))
	share.waitForClient(func() { w.Write(file.Content) })
}

// serveGraph serves GET /graph: the dataflow graph of the program, or with ?method=User.BuyItem the state machine of a function. It
// shows only workflows and functions that clients can request, and no names of internal entities, functions and methods.
func (h *Handler) serveGraph(w http.ResponseWriter, r *http.Request) {
	name := r.URL.Query().Get("method")
	if name == "" {
		writeJSON(w, r, graph.Operators(h.graph, func(node string) bool {
			f := h.graph.Func(node)
			return h.hides(node) || strings.HasPrefix(node, "sfc.") || f != nil && !f.Exported && (f.Entity != "" || f.Creates != "")
		}))
		return
	}
	f := h.graph.Func(name)
	if !h.graph.Serves(f) {
		writeProblem(w, Errorf("NotFound", "no function %q can be requested", name), "")
		return
	}
	g := graph.StateMachine(callee.Body(h.graph, f))
	g.Name = name
	for i := range g.Nodes {
		for j := range g.Nodes[i].Lines {
			line := &g.Nodes[i].Lines[j]
			line.Text = h.withoutInternal(line.Text)
		}
	}
	for i := range g.Edges {
		g.Edges[i].Text = h.withoutInternal(g.Edges[i].Text)
	}
	writeJSON(w, r, g)
}

// hidden returns the names of a program that clients may not know: internal entity types, and functions and methods that have exported
// names but cannot be requested. The names have no type arguments. The value tells whether a name is that of a type.
func hidden(p *ir.Program) map[string]bool {
	names := map[string]bool{}
	add := func(name string, isType bool) {
		name, _, _ = strings.Cut(name, "[")
		names[name] = isType
	}
	for _, e := range p.Entities {
		if e.Internal {
			add(e.Name, true)
		}
	}
	for _, f := range p.Funcs {
		own, _, _ := strings.Cut(strings.TrimPrefix(f.Name, f.Entity+"."), "[")
		if !f.Exported && !strings.ContainsAny(own, ".$") && unicode.IsUpper([]rune(own)[0]) { // $ is in the names of closures
			add(f.Name, false)
		}
	}
	for _, f := range p.Funcs {
		if name, _, isBody := strings.Cut(f.Name, "[process]"); f.Exported || isBody { // other forms of it are not exported, nor is old code
			delete(names, name)
		}
	}
	return names
}

// words matches names in the text of a step, such as item, u.Balance or User.BuyItem.
var words = regexp.MustCompile(`[\pL_][\pL\pN_]*(\.[\pL_][\pL\pN_]*)*`)

// hides reports whether a text contains a name that clients may not know.
func (h *Handler) hides(text string) bool { return h.withoutInternal(text) != text }

// withoutInternal replaces the names that clients may not know, together with what they are part of, as in Vault.Open.
func (h *Handler) withoutInternal(text string) string {
	return words.ReplaceAllStringFunc(text, func(name string) string {
		parts := strings.Split(name, ".")
		for i := range parts {
			for j := i + 1; j <= len(parts); j++ {
				// Behind a dot, Restock is a method: only the name of a type can stand there, as in shop.Vault.
				if isType, is := h.hidden[strings.Join(parts[i:j], ".")]; is && (i == 0 || isType) {
					return "internal"
				}
			}
		}
		return name
	})
}
