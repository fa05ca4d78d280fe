// This file kills programs whose processes call functions outside.

package native_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/native"
	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/deploy/child"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

const shop = `package shop

import (
	"context"
	"errors"
	"time"

	"example.com/shop/internal/bank"
)

//sfc:entity
type Order struct {
	id  string
	log []string
}

func NewOrder(id string) *Order { return &Order{id: id} }
func (o *Order) Key() string    { return o.id }
func (o *Order) note(s string)  { o.log = append(o.log, s) }

func Place(id, card string) { go pay(NewOrder(id), card) }

func (o *Order) Remind(times int) {
	for range times {
		time.AfterFunc(24*time.Hour, func() { o.note("reminded") })
	}
}

func pay(o *Order, card string) {
	o.note("begin")
	if err := bank.Charge(context.Background(), o.Key(), card); errors.Is(err, bank.ErrDeclined) {
		o.note("declined")
		return
	}
	o.note("paid")
	bank.Thank(o.Key())
	o.note("end")
}
`

// bank appends a line to a file when a call begins, and one when it ends.
const bank = `package bank

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"
)

var ErrDeclined = errors.New("declined")

func Charge(ctx context.Context, order, card string) error {
	note("begin " + order)
	defer note("end " + order)
	time.Sleep(5 * time.Millisecond)
	if card == "hung" {
		<-make(chan bool)
	}
	if card == "bad" {
		return ErrDeclined
	}
	return nil
}

func Thank(order string) { note("thank " + order) }

func note(line string) {
	f, err := os.OpenFile(os.Getenv("BANK"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		panic(err)
	}
	defer f.Close()
	fmt.Fprintf(f, "%s in %d\n", line, os.Getpid())
}
`

// buildShop builds the program and returns its path.
func buildShop(t *testing.T) string {
	dir := t.TempDir()
	for name, text := range map[string]string{"go.mod": "module example.com/shop\n\ngo 1.27.0\n", "go.sum": "", "shop.go": shop, "internal/bank/bank.go": bank} {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	r, err := frontend.Compile(frontend.Options{Dir: dir, Outside: []string{"example.com/shop/internal/bank"}})
	require.NoError(t, err)
	root, err := filepath.Abs(filepath.Join("..", ".."))
	require.NoError(t, err)
	own, err := module.Runtime(root)
	require.NoError(t, err)
	user, err := module.Find(dir)
	require.NoError(t, err)
	o := backends.Options{Tool: "sfc test", Outside: map[string]gateway.Outside{"example.com/shop/internal/bank": {Parallel: 2}}}
	o.Module, o.GoMod, o.GoSum, err = module.LinkedBundle(user, own)
	require.NoError(t, err)
	bundle, err := native.Backend{}.Lower(r.Program, o)
	require.NoError(t, err)
	out := filepath.Join(dir, "bundle")
	require.NoError(t, bundle.Write(out))
	exe := filepath.Join(out, "bin", "program")
	text, err := module.Build(t.Context(), out, exe)
	require.NoError(t, err, "%s", text)
	return exe
}

// TestCallsOutside kills the program at random moments. Each order must be paid once as far as the program is concerned. The bank must
// have been called at least once for each order, and never twice at the same time. At the end, two hung calls take all the room of the
// bank, and nothing else waits.
func TestCallsOutside(t *testing.T) {
	sample.Slow(t, "it builds a program, and kills it several times")
	exe, dir := buildShop(t), t.TempDir()
	seed := sample.Seed(t)
	rnd := rand.New(rand.NewPCG(seed, 0))
	var running *child.Program
	client := api.Client{Endpoint: func() string { return running.URL }}
	start := func() {
		c := exec.Command(exe, "--listen", "127.0.0.1:0", "--data", filepath.Join(dir, "data"))
		c.Env = append(os.Environ(), "BANK="+filepath.Join(dir, "bank"))
		var err error
		running, err = child.Serve(t.Context(), c)
		require.NoError(t, err)
	}
	place := func(id, card string) {
		a, err := client.Call(t.Context(), api.Request{ID: id, Name: "Place", Args: []any{id, card}})
		require.NoError(t, err)
		require.Empty(t, a.Code, a.Detail)
	}
	log := func(id string) (lines []string) {
		a, err := client.State(t.Context(), "Order", id)
		require.NoError(t, err)
		var state struct{ Log []string }
		require.NoError(t, json.Unmarshal(a.Value, &state))
		return state.Log
	}
	cards := map[string]string{}
	start()
	for kill := range 10 {
		for n := range 10 {
			id := fmt.Sprint(kill, "-", n)
			cards[id] = []string{"good", "bad"}[rnd.IntN(2)]
			place(id, cards[id])
		}
		time.Sleep(time.Duration(rnd.IntN(30)) * time.Millisecond)
		require.Error(t, running.End(syscall.SIGKILL))
		start()
	}
	for id, card := range cards {
		want := map[string][]string{"good": {"begin", "paid", "end"}, "bad": {"begin", "declined"}}[card]
		require.Eventually(t, func() bool { return len(log(id)) >= len(want) }, 30*time.Second, 10*time.Millisecond, id)
		require.Equal(t, want, log(id), id)
	}
	text, err := os.ReadFile(filepath.Join(dir, "bank"))
	require.NoError(t, err)
	called, calling := map[string]bool{}, map[string]bool{}
	for line := range strings.Lines(string(text)) { // such as: begin 3-7 in 4711
		what, call, _ := strings.Cut(line, " ")
		id, _, _ := strings.Cut(call, " ")
		switch what {
		case "begin":
			require.False(t, calling[call], "two calls at the same time: %s", line)
			called[id], calling[call] = true, true
		case "end":
			calling[call] = false
		case "thank":
			require.Equal(t, "good", cards[id], line)
		}
	}
	require.Len(t, called, len(cards))

	place("hung-1", "hung")
	place("hung-2", "hung")
	place("behind", "good")
	for n := range 100 {
		a, err := client.Call(t.Context(), api.Request{Name: "NewOrder", Args: []any{fmt.Sprint("other-", n)}})
		require.NoError(t, err)
		require.Empty(t, a.Code)
	}
	require.Equal(t, []string{"begin"}, log("behind"))
	list, err := client.Processes(t.Context(), 0, false)
	require.NoError(t, err)
	require.Len(t, list.Processes, 3)
	require.Equal(t, "bank.Charge", list.Processes[0].Waits)
	require.NoError(t, running.End(syscall.SIGTERM), "a hung call does not keep the program from stopping")
}
