// This file uses the page of a program in a browser, as its users do.

package main

import (
	"bufio"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/kafka/broker"
	"github.com/stateful-entities/sfc/internal/testing/browser"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// A visitor uses a page.
type visitor struct {
	*browser.Browser
	t *testing.T
}

func visit(t *testing.T, url string) visitor {
	b, err := browser.Start(t.TempDir())
	require.NoError(t, err)
	t.Cleanup(func() { b.Close() })
	v := visitor{b, t}
	require.NoError(t, b.Show(1200, 760, false))
	require.NoError(t, b.Open(url))
	return v
}

// find is a script that waits until an element that matches a selector contains a text, and does something with it.
const find = `new Promise((done, fail) => {
	const look = () => {
		const e = [...document.querySelectorAll(%q)].find(e => (e.innerText ?? e.textContent).includes(%q))
		if (!e) return
		watch.disconnect()
		document.removeEventListener("focusin", look)
		done((e => { %s })(e))
	}
	const watch = new MutationObserver(look)
	watch.observe(document, { subtree: true, childList: true, characterData: true, attributes: true })
	document.addEventListener("focusin", look)
	setTimeout(() => fail(new Error("not on the page, which has: " + document.body.innerText)), 30000)
	look()
})`

func (v visitor) do(selector, text, script string) {
	v.t.Helper()
	require.NoError(v.t, v.Run(fmt.Sprintf(find, selector, text, script), nil), "%s with %q", selector, text)
}

func (v visitor) see(selector, text string) { v.t.Helper(); v.do(selector, text, "") }

func (v visitor) click(selector, text string) { v.t.Helper(); v.do(selector, text, "e.click()") }

// press waits until an element has the focus, and then presses keys.
func (v visitor) press(keys ...string) {
	v.t.Helper()
	v.see(":focus", "")
	require.NoError(v.t, v.Press(keys...))
}

// picture writes a screenshot for the documents if SFC_UPDATE is set.
func (v visitor) picture(name string, height int) {
	if !sample.Update() {
		return
	}
	require.NoError(v.t, v.Show(1200, height, false))
	png, err := v.Screenshot()
	require.NoError(v.t, err)
	require.Less(v.t, len(png), 150_000)
	require.NoError(v.t, os.WriteFile(filepath.Join("..", "..", "docs", "images", name), png, 0o644))
}

// example runs a program of the folder examples and returns its address.
func example(t *testing.T, name string, args ...string) string {
	return serveFolder(t, filepath.Join("..", "..", "examples", name), args...)
}

// serveFolder runs the program in a folder and returns its address.
func serveFolder(t testing.TB, dir string, args ...string) string {
	args = append([]string{"run", "--listen", "127.0.0.1:0", "--data", t.TempDir(), dir}, args...)
	cmd := exec.Command("sfc", args...)
	var log strings.Builder
	cmd.Stderr = &log
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait()
	})
	lines := bufio.NewReader(out)
	_, err = lines.ReadString('\n')
	require.NoError(t, err, log.String())
	second, err := lines.ReadString('\n')
	require.NoError(t, err)
	url, ok := strings.CutPrefix(strings.TrimSuffix(second, " in a browser\n"), "open ")
	require.True(t, ok, second)
	return url
}

// buy creates two entities and calls methods, all with the keyboard.
func (v visitor) buy() {
	v.click(".calls a", "NewItem")
	v.see("h1", "New Item")
	v.press("pen", "Tab", "3", "Enter")
	v.see(".outcome", `Done`)
	v.click(".menu a", "Program")
	v.click(".calls a", "NewUser")
	v.see("h1", "New User")
	v.press("alice", "Tab", "100", "Enter")
	v.see(".outcome", `Done`)
	v.click(".menu a", "Program")
	v.click(".calls a", "Restock")
	v.see("h1", "Restock")
	v.press("pen", "Tab", "10", "Enter")
	v.see(".outcome", `Done`)
	v.click(".menu a", "Program")
	v.click(".calls a", "BuyItem")
	v.see("h1", "BuyItem")
	v.press("alice", "Tab", "2", "Tab", "pen", "Enter")
	v.see(".outcome", `true`)
}

// refuseDeposit makes a request that fails, in the view of a user.
func (v visitor) refuseDeposit() {
	v.click(".methods button", "Deposit")
	v.see(".methods label", "amount")
	v.press("-5", "Enter")
	v.see(".outcome", "deposit -5: negative amount")
}

// watch looks at the requests, the graphs and the health of the target.
func (v visitor) watch(target string) {
	v.click(".menu a", "Requests")
	v.see("tr", "User.BuyItem")
	v.click("label", "only failed")
	v.see("tbody:not(:has(tr:not(.failed)))", "Application")
	v.click("tbody button", "")
	v.see(".detail", "deposit -5: negative amount")
	v.see(".detail", "examples/shop/shop.go:63")
	v.click("label", "only failed")
	v.do("tr", "User.BuyItem", `e.querySelector("button").click()`)
	v.see(".tree tr:nth-child(3)", "Item.UpdateStock Item/pen")
	if target == "native" {
		v.picture("console-requests.png", 560)
	}

	v.click(".menu a", "Graph")
	v.see("svg .label", "Price, UpdateStock")
	v.do("select", "", `e.value = "User.BuyItem"; e.dispatchEvent(new Event("change", { bubbles: true }))`)
	v.see("svg .node", "total = (amount * t1)")
	v.see("svg .label", "invoke Item.UpdateStock")
	if target == "native" {
		v.picture("console-graph.png", 790)
	}

	v.click(".menu a", "Health")
	v.see("header .badge", target)
	v.see(".tile", "Throughput")
	v.see("tr", "User.BuyItem")
}

// TestPage has a visit to each page.
func TestPage(t *testing.T) {
	sample.With(t, sample.Browser)
	t.Run("chat", visitChat)
	t.Run("native", visitNative)
	t.Run("processes", visitProcesses)
	t.Run("workflows", visitWorkflows)
	t.Run("replicated", visitReplicated)
	t.Run("statefun", visitStatefun)
	t.Run("topics", visitTopics)
}

func visitNative(t *testing.T) {
	tokens := filepath.Join(t.TempDir(), "tokens")
	require.NoError(t, os.WriteFile(tokens, []byte("s3cret clerk\n"), 0o600))
	v := visit(t, example(t, "shop", "--token-file", tokens))
	v.see("h1", "wants a token")
	v.press("wrong", "Enter")
	v.see(".login", "was not accepted")
	v.press("s3cret", "Enter")
	v.buy()
	v.see(".outcome", "Item/pen")

	v.click(".menu a", "Item")
	v.see("tr", "pen")
	v.do("[data-filter]", "", "e.focus()")
	v.press("stock > 8", "Enter")
	v.see(".empty", "No entity matches")
	v.click("button", "Clear")
	v.see("tbody tr", "pen")
	v.click(".menu a", "User")
	v.click("td a", "alice")
	v.see(".state", "94")
	v.refuseDeposit()
	v.see("tr", "clerk")
	v.picture("console-entity.png", 760)
	v.watch("native")

	// Keys are text, whatever they contain.
	odd := `<img src=x onerror="alert(1)">/é`
	v.click(".menu a", "Program")
	v.click(".calls a", "NewUser")
	v.see("h1", "New User")
	v.press(odd, "Tab", "9007199254740993", "Enter")
	v.see(".outcome", odd)
	v.click(".outcome a", odd)
	v.see("h1", "User/"+odd)
	v.see(".state", "9007199254740993")
	require.Empty(t, v.Problems())
}

func visitStatefun(t *testing.T) {
	address, down := withOutage(t, example(t, "shop", "--target", "statefun"))
	v := visit(t, address)
	v.buy()
	v.click(".menu a", "User")
	v.click("main a", "alice")
	v.see(".state", "94")
	v.refuseDeposit()
	v.watch("statefun")

	down.Store(true)
	v.see(".outage", "the job has no <b>slot</b>")
	v.click(".menu a", "Program")
	v.see("main:has(.calls) .outage", "the job has no")
	down.Store(false)
	v.see("main:not(:has(.outage))", "")
	require.Empty(t, v.Problems())
}

func visitReplicated(t *testing.T) {
	broker, err := broker.Start(nil)
	require.NoError(t, err)
	t.Cleanup(broker.Close)
	leader := example(t, "shop", "--servers=1", "--kafka", broker.Addresses()[0])
	v := visit(t, example(t, "shop", "--replicate", "--kafka", broker.Addresses()[0]))
	v.see(".role", "is a standby. The leader is http://127.0.0.1:")
	v.buy()
	require.NoError(t, v.Open(leader))
	v.see(".role", "is the leader")
	require.Empty(t, v.Problems())
}

// withOutage returns the address of a proxy for a program. While down is true, the proxy reports an outage of the engine.
func withOutage(t *testing.T, program string) (address string, down *atomic.Bool) {
	target, err := url.Parse(program)
	require.NoError(t, err)
	proxy, down := httputil.NewSingleHostReverseProxy(target), new(atomic.Bool)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if down.Load() && r.RequestURI == "/readyz?engine" {
			http.Error(w, `{"code":"Unavailable","detail":"the job has no <b>slot</b>"}`, http.StatusServiceUnavailable)
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return server.URL, down
}

// visitProcesses repeats and drops a process that has failed. It has because nothing says what the bank answers while the clock is
// virtual.
func visitProcesses(t *testing.T) {
	v := visit(t, example(t, "booking", "--virtual-clock"))
	v.click(".menu a", "Processes")
	v.see(".empty", "No process waits")
	v.click(".menu a", "Program")
	v.click(".calls a", "NewOrder")
	v.see("h1", "New Order")
	v.press("o1", "Tab", "ada@example.com", "Tab", "Tab", "Enter")
	v.click(".outcome a", "o1")
	v.click(".methods button", "Buy")
	v.see(".methods label", "card")
	v.press("1234", "Enter")
	v.see(".outcome", "Done")
	v.click(".menu a", "Processes")
	v.see("tbody tr:not(.failed)", "Order.expire")
	v.see("tr.failed", "bank.Charge has no answer in this test")
	v.fill("[name=state]", "failed")
	v.see("tbody:not(:has(tr:not(.failed)))", "pay")
	v.click("tr.failed button", "Retry")
	v.see("tr.failed", "bank.Charge has no answer in this test")
	v.click("tr.failed button:enabled", "Drop")
	v.click("tr.failed button", "Really drop")
	v.see(".empty", "No process matches")
	require.Empty(t, v.Problems())
}

// visitChat uses the page of examples/chat, which consists of a generated client and a subscription.
func visitChat(t *testing.T) {
	program := strings.TrimSuffix(example(t, "chat"), "/")
	exe := filepath.Join(t.TempDir(), "page")
	out, err := exec.Command("go", "build", "-ldflags=-w", "-o", exe, filepath.Join("..", "..", "examples", "chat", "page")).CombinedOutput()
	require.NoError(t, err, string(out))
	cmd := exec.Command(exe, "--listen", "127.0.0.1:0", "--program", program)
	stdout, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	line, err := bufio.NewReader(stdout).ReadString('\n')
	require.NoError(t, err)
	url, _, _ := strings.Cut(strings.TrimPrefix(line, "open "), " ")

	v := visit(t, url)
	v.see("button:enabled", "Say")
	v.do("#who", "", "e.focus()")
	v.press("ann", "Tab", "hello", "Enter")
	v.see("li", "ann: hello")
	out, err = exec.Command("sfc", "call", "--endpoint", program, "Room/lobby", "Say", "bob", "hi").CombinedOutput()
	require.NoError(t, err, string(out))
	v.see("li", "bob: hi")
	v.do("#text", "", "e.focus()")
	v.press(strings.Repeat("x", 501), "Enter")
	v.see("#problem", "This is too long")
	require.Empty(t, v.Problems())
}
