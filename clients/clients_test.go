// This file tests the generated clients of examples, and where files are written. The script client.txtar of cmd/sfc uses clients.

package clients

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestChatHasItsClient(t *testing.T) {
	r, err := frontend.Compile(frontend.Options{Dir: filepath.Join("..", "examples", "chat"), Pattern: "."})
	require.NoError(t, err)
	api, err := gateway.OpenAPI(r.Program)
	require.NoError(t, err)
	files, err := Options{Constants: r.Constants}.TypeScript(api, "chat")
	require.NoError(t, err)
	dir := filepath.Join("..", "examples", "chat", "page", "web")
	if sample.Update() {
		_, err := Write(dir, files)
		require.NoError(t, err)
	}
	for name, want := range files {
		got, err := os.ReadFile(filepath.Join(dir, name))
		require.NoError(t, err)
		require.Equal(t, string(want), string(got), "%s: `SFC_UPDATE=1 go test ./clients` writes it", name)
	}
}

func TestNames(t *testing.T) {
	for name, want := range map[string][2]string{
		"BuyItem": {"BuyItem", "buyItem"}, "money.Amount": {"MoneyAmount", "moneyAmount"}, "HTTPGet": {"HTTPGet", "httpGet"}, "ID": {"ID", "id"},
		"Pair[int]": {"PairInt", "pairInt"}, "X": {"X", "x"}, "errFull": {"ErrFull", "errFull"}, "with_line": {"WithLine", "withLine"}, "Éa": {"Éa", "éa"},
	} {
		require.Equal(t, want, [2]string{exported(name), camel(name)}, name)
	}
}

func TestDescriptionOfOtherAPIs(t *testing.T) {
	for text, want := range map[string]string{`{`: "the description of the API: unexpected end", `{"info":{"title":"x"}}`: "is not one of a program that sfc has compiled"} {
		_, err := Go([]byte(text), "x")
		require.ErrorContains(t, err, want)
	}
}

// TestAwkwardNames compiles clients of a program whose names collide with those of the clients.
func TestAwkwardNames(t *testing.T) {
	sample.Slow(t, "it vets a generated client")
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "go.mod"), []byte("module example.com/odd\n\ngo 1.27\n"), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "odd.go"), []byte(`package odd

import (
	"errors"
	"time"
)

var Error = errors.New("an error")

type Date struct {
	Year  int `+"`json:\"世界\"`"+`
	Text  int `+"`json:\",string\"`"+`
	Minus int `+"`json:\"-,\"`"+`
	None  int `+"`json:\"-\"`"+`
}

type Word string

func (w Word) MarshalText() ([]byte, error) { return []byte(w), nil }

type Option struct{ By map[Word]int }

//sfc:entity
type Client struct{ name uint64 }

func (c *Client) Key() uint64 { return c.name }

func NewClient(name uint64) *Client { return &Client{name} }

func (c *Client) Then(x int) int { return x }

func (c *Client) Close(results, transport, refer int, ctx, err, r string) (int, *Client) { return results, c }

func (c *Client) State(Date Date, o Option) (Date_ Date, _ Option) { return Date, o }

type Page struct{ Query int }

type Match struct {
	Text string `+"`json:\"error\"`"+`
}

func (m Match) Error() string { return m.Text }

const Group, Math, WithID, Mark = 1, 2, 3, "\ufeff"

func QueryClient(p Page) error { return Match{} }

func Close(all ...byte) []byte { return all }

func Due(at *time.Time) bool { return at != nil }

func New(x float64) float64 { return x }

type Käse struct{ A int }

type Köse struct{ B int }

type Заказ struct{ C int }

type Товар struct{ D int }

type Box[T any] struct{ V T }

func Alike(a Käse, b Köse, c Заказ, d Товар, e Box[Käse], f Box[Köse]) {}

//sfc:entity
type Дом struct{ E string }

func (x *Дом) Key() string { return x.E }

//sfc:entity
type Кот struct{ F string }

func (x *Кот) Key() string { return x.F }

//sfc:entity
type Record struct{ G string }

func (x *Record) Key() string { return x.G }

type RunHandle struct{ N int }

//sfc:process
func Run(id, response string, RunHandle_ int) (h RunHandle, c *Client) { return }

func StartRun() {}

func AttachRun() {}

//sfc:process
func (c *Client) Run(r ...int) {}

func (c *Client) StartRun() {}
`), 0o600))
	r, err := frontend.Compile(frontend.Options{Dir: dir, Pattern: "."})
	require.NoError(t, err)
	api, err := gateway.OpenAPI(r.Program)
	require.NoError(t, err)
	files, err := Options{Constants: r.Constants}.Go(api, "client")
	require.NoError(t, err)
	_, err = Write(filepath.Join(dir, "client"), files)
	require.NoError(t, err)
	vet := exec.Command("go", "vet", "./client")
	vet.Dir = dir
	out, err := vet.CombinedOutput()
	require.NoError(t, err, string(out))
	text := string(files["client.go"])
	for _, part := range []string{"`json:\"世界\"`", "string `json:\"Text\"`", "`json:\"-,\"`", "By map[string]int", "Close_(ctx", "func (r *ClientRef) Then(",
		"KSe struct {\n\tA ", "Köse struct {\n\tB ", "Заказ struct {\n\tC ", "Товар struct {\n\tD ", "V KSe ", "V Köse ", "\tE string", "\tF string", "\tG string",
		"type Page struct", "QueryClient(ctx context.Context, p Page)", "QueryClient_(ctx", "Error_ string", "const WithID_ = 3",
		"type RunHandle struct {\n\tN ", "StartRun(ctx context.Context) error", "StartRun_(ctx context.Context, r_ ...int)", "AttachRun_(id string) *RunHandle_"} {
		require.Contains(t, text, part)
	}
	require.Contains(t, string(api), "what is kept of a request", "the entity type Record has a schema of its own")
	require.NotContains(t, text, "None")
	require.NotContains(t, text, "Cancel(", "no process has a context")

	files, err = Options{Constants: r.Constants}.TypeScript(api, "client")
	require.NoError(t, err)
	module := string(files["client.js"])
	for _, part := range []string{"async then_(x, options)", "async close(results_, transport_, refer_, ctx, err, r, options)", "async close(all = '', options)", "conform(await ", "const Math_ = 2",
		"async startRun(options)", "async startRun_(r = [], options)", "attachRun_(id)"} {
		require.Contains(t, module, part)
	}
	require.Contains(t, string(files["client.d.ts"]), "export interface Date_ {")
	require.Contains(t, string(files["client.d.ts"]), "due(at: Date | string | null, ")
	require.Contains(t, string(files["client.d.ts"]), "export interface Page {")
	t.Run("syntax", func(t *testing.T) {
		sample.With(t, sample.Node)
		check := exec.Command("node", "--input-type=module", "--check")
		check.Stdin = strings.NewReader(module)
		out, err := check.CombinedOutput()
		require.NoError(t, err, string(out))
	})
}

func TestAnotherVersionDoesNotEndTheDoubt(t *testing.T) {
	sample.With(t, sample.Node)
	runWithTransport(t, "doubt.mjs")
}

func TestHalfASurrogatePairIsNotSent(t *testing.T) {
	sample.With(t, sample.Node)
	runWithTransport(t, "text.mjs")
}

// runWithTransport runs a script in testdata, after the transport of the TypeScript client.
func runWithTransport(t *testing.T, name string) {
	script, err := os.ReadFile(filepath.Join("testdata", name))
	require.NoError(t, err)
	node := exec.Command("node", "--input-type=module")
	node.Stdin = strings.NewReader(transportJS + string(script))
	out, err := node.CombinedOutput()
	require.NoError(t, err, "%s", out)
}
