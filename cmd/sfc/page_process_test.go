// This file uses the web console to call workflows, and to find out where they are.

package main

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

// markup is users' text that must stay text.
const markup = `<img src=x>/é?&#%`

// fill sets the value of an input or select.
func (v visitor) fill(selector, value string) {
	v.t.Helper()
	v.do(selector, "", fmt.Sprintf(`e.value = %q; for (const name of ["input", "change"]) e.dispatchEvent(new Event(name, { bubbles: true }))`, value))
}

// read returns the value of a script.
func (v visitor) read(script string) (text string) {
	v.t.Helper()
	require.NoError(v.t, v.Run(script, &text))
	return text
}

func (v visitor) goTo(hash string) { v.t.Helper(); v.read(fmt.Sprintf("location.hash = %q", hash)) }

// submit fills in the form of a function and presses a button.
func (v visitor) submit(button, function string, values ...string) {
	v.t.Helper()
	v.click(".menu a", "Program")
	v.click(".calls a", function+"(")
	for i, value := range values {
		v.fill(fmt.Sprintf(".field:nth-child(%d) input", i+1), value)
	}
	v.click(".actions button", button)
}

// openProcess follows the link from a form to its process, and returns the address.
func (v visitor) openProcess() string {
	v.t.Helper()
	v.click(".called a", "process")
	v.see(".summary", "page-")
	return v.read("location.hash")
}

func (v visitor) confirm(action string) {
	v.t.Helper()
	v.click("header button:enabled", action)
	v.click(".confirm button", "Really "+strings.ToLower(action))
}

func (v visitor) logIn(token string) {
	v.t.Helper()
	v.fill("#token", token)
	v.click(".login button", "Continue")
}

// checkLayout checks that no text has become an element, and that the view fits a phone.
func (v visitor) checkLayout() {
	v.t.Helper()
	v.see("main:not(:has(img))", "")
	require.NoError(v.t, v.Show(390, 760, true))
	require.Equal(v.t, "0", v.read("String(document.documentElement.scrollWidth - document.documentElement.clientWidth)"))
	require.NoError(v.t, v.Show(1200, 760, false))
}

// impatient returns the address of a proxy for a program. It ends each wait for a result at once, and adds a process 9000 that
// runs old code. The console is below a prefix.
func impatient(t *testing.T, program string) string {
	t.Helper()
	target, err := url.Parse(program)
	require.NoError(t, err)
	proxy := httputil.NewSingleHostReverseProxy(target)
	var moves atomic.Int64
	server := httptest.NewServer(http.StripPrefix("/my/fleet", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.RequestURI() {
		case "/v1/processes/9000":
			_, _ = io.WriteString(w, `{"result":{"id":9000,"method":"Old",`+
				map[int64]string{0: `"oldVersion":1,`}[moves.Load()]+`"variables":true,"goroutines":[],"history":[]}}`)
		case "/v1/processes/9000/move":
			moves.Add(1)
			fallthrough
		case "/v1/processes/9000/move?dry=true":
			_, _ = io.WriteString(w, `{"result":{"oldVersion":1,"differences":["+ radio.Flash"]}}`)
		default:
			if strings.HasSuffix(r.URL.Path, "/result") {
				r.Header.Set("Prefer", "wait=0")
			}
			proxy.ServeHTTP(w, r)
		}
	})))
	t.Cleanup(server.Close)
	return server.URL + "/my/fleet/"
}

func visitWorkflows(t *testing.T) {
	tokens := filepath.Join(t.TempDir(), "tokens")
	require.NoError(t, os.WriteFile(tokens, []byte("all ada\nnostates bob api processes\nnoprocesses eve api states Fleet.*\n"), 0o600))
	v := visit(t, impatient(t, serveFolder(t, filepath.Join("testdata", "fleet"), "--token-file", tokens)))
	v.logIn("all")
	for _, key := range []string{"north", markup} {
		v.submit("Create", "NewFleet", key)
		v.see(".outcome", "Done")
	}
	rollout := v.findFailingGoroutine()
	v.findBlockedGoroutine()
	v.callAndAttach()
	v.cancelProcesses()
	v.repairProcesses()
	v.filterProcesses()
	v.lackScopes(rollout)
	require.Empty(t, v.Problems())
}

const firstStack = ".stack:first-child"

// findFailingGoroutine returns the address of a process that still waits.
func (v visitor) findFailingGoroutine() string {
	v.submit("Start", "Rollout", "north", "200", "24")
	address := v.openProcess()
	v.see(".summary", "ada")
	v.see(".stack:last-child", "199 goroutines at fleet.go:39")
	for _, text := range []string{"1 goroutine at fleet.go:38", `"device-137"`, "connection refused"} {
		v.see(firstStack+".failing", text)
	}
	v.picture("console-process.png", 840)
	v.checkLayout()

	// A refresh keeps what is open and what is closed.
	v.click(".stack button", "Show all 199")
	v.click(".stack button", "main goroutine")
	v.click("header button", "Retry")
	v.see(firstStack, "failed attempts\n2")
	v.see(".members tr:nth-child(199)", "device-")
	v.see("[aria-expanded=false]", "main goroutine")

	v.fill("[data-filter]", "Device-42")
	v.see(".stack:only-child", "1 of 199 goroutines")
	v.see(".stack:only-child", `"device-42"`)
	v.fill("[data-filter]", "device-200")
	v.see(".empty", "No goroutine matches")
	return address
}

func (v visitor) findBlockedGoroutine() {
	for _, c := range []struct{ hours, left string }{{"0", "2 goroutines"}, {"1", "201 goroutines"}} {
		v.submit("Start", "Survey", "200", c.hours)
		v.openProcess()
		v.see("h2", c.left)
		for _, text := range []string{"1 goroutine at fleet.go:53", "<-late", "i\n77"} {
			v.see(firstStack, text)
		}
	}
	v.see(".members tbody tr:first-child", "150\ttrue")
}

func (v visitor) callAndAttach() {
	v.submit("Call", "Review", markup, markup)
	v.see(".called", "Waiting for the result")
	request := v.read(`document.querySelector(".request").innerText`)
	v.checkLayout()
	address := v.openProcess()
	v.see(".wait", "case <-f.approval")
	v.see(".wait div:has(dt)", `patience("<img src=x>"))`+"\ndeadline")
	v.see(".variables", markup)
	v.see(".timeline", "Fleet.Remind on Fleet/"+markup)
	v.see(".related", "Fleet.Grow")
	v.checkLayout()
	v.click(".related a", "Fleet.Grow")
	v.click(".summary a", "process")
	v.see("h1", "Fleet.Review")
	v.click(".summary a", markup)
	v.see(".related tr", "fleet.go:67 select")

	v.click(".methods button", "Review")
	v.fill(".attach input", "unknown")
	v.click("button", "Attach")
	v.see(".called", "NotFound")
	v.fill(".attach input", request)
	v.click("button", "Attach")
	v.see(".called:has(a)", "Waiting for the result")
	v.checkLayout()
	v.read(fmt.Sprintf(`fetch(%q, { method: "POST", body: '["!"]', headers: { Authorization: "Bearer all" } }).then(r => r.text())`,
		"v1/Fleet/"+url.PathEscape(markup)+"/Approve"))
	v.see(".called", "Done: "+markup+"!")
	require.Equal(v.t, address, v.openProcess())
	v.see(".result", markup+"!")
	v.see("header:not(:has(button))", "ended")
	v.checkLayout()
}

func (v visitor) cancelProcesses() {
	v.submit("Call", "Review", "north", markup)
	v.see(".called", "Waiting")
	v.read(`new Promise(done => new PerformanceObserver(list => list.getEntries().some(e => e.responseStatus === 503) && done("")).observe({ type: "resource" }))`)
	v.see(".called", "Waiting")
	v.click(".called button", "Cancel the process")
	v.click(".called button", "Really cancel")
	v.see(".called", "withdrawn: "+markup)

	v.submit("Start", "Review", "north", markup)
	v.see(".called", "Started")
	v.openProcess()
	v.confirm("Restart")
	v.see(".timeline", "restarted")
	v.confirm("Cancel")
	v.see(".result", "withdrawn: "+markup)
	v.checkLayout()

	v.submit("Start", "Review", "north", markup)
	v.see(".called", "Started")
	v.goTo("#/processes?request=" + v.read(`document.querySelector(".called .request").textContent`))
	v.see(".processes .entity", "Fleet/north")
	v.click(".processes button", "Cancel")
	v.click(".processes button", "Really cancel")
	v.see(".empty", "No process matches")
}

func (v visitor) repairProcesses() {
	v.submit("Call", "Share", "north", "42")
	v.see(".called", "divide by zero")
	address := v.openProcess()
	v.see(".notice.bad", "fleet.go:84")
	v.click("header button", "Drop")
	v.checkLayout()
	v.click(".confirm button", "Keep")
	v.submit("Call", "Grow", "north")
	v.see(".outcome", "Done")
	v.goTo(address)
	v.click("header button", "Retry")
	v.see(".result", "42")
	v.see(".timeline .failed", "divide by zero")

	v.submit("Start", "Share", markup, "1")
	v.openProcess()
	v.confirm("Drop")
	v.see("h1", "dropped")

	v.goTo("#/processes/9000")
	v.click("header button", "Move")
	v.see(".confirm", "+ radio.Flash")
	v.see(".summary", "old code of version 1")
	v.click(".confirm button", "Really move")
	v.see(".summary:not(:has(dt))", "")
	v.goTo("#/processes/9001")
	v.see(".notice", "There is no process 9001")
}

func (v visitor) filterProcesses() {
	v.click(".menu a", "Processes")
	v.see("tr", "fleet.go:33 wg.Wait()")
	v.checkLayout()
	for _, c := range []struct{ name, value, selector, want string }{
		{"entity", "Fleet/" + markup, "tbody tr:only-child", "Fleet.Grow"},
		{"state", "ended", "tbody tr", "dropped"},
		{"function", "Fleet.Review", "tbody tr:only-child", "Fleet.Review"},
		{"newerThan", "soon", ".notice", "want a positive duration"},
		{"newerThan", "24h", "tbody tr:only-child", "Fleet.Review"},
		{"olderThan", "12h", ".empty", "No process matches"},
	} {
		v.fill("[name="+c.name+"]", c.value)
		v.click("button", "Filter")
		v.see(c.selector, c.want)
	}
	v.click("button", "Clear")
	v.click("td a", "Fleet.Rollout")
	v.see("h1", "retrying")
}

func (v visitor) lackScopes(rollout string) {
	v.goTo(rollout)
	v.click("button", "Forget the token")
	v.logIn("nostates")
	v.see(".notice", "the scope states")
	v.see(firstStack, "fleet.go:38")
	require.NotContains(v.t, v.read("document.body.innerText"), "device-137")

	v.click("button", "Forget the token")
	v.logIn("noprocesses")
	v.see(".notice", "lacks the scope processes")
	v.goTo("#/type/Fleet/north")
	v.see(".related", "lacks the scope processes")
	v.submit("Call", "Share", "north", "7")
	v.see(".called", "Done: 7")
	v.see(".called", "lacks the scope processes")
}
