// This file replaces a program while its processes wait.

package storage_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const delivery = `package app

import "time"

type Item struct{ Name string }

//sfc:entity
type Order struct {
	id  string
	log []string
}

func NewOrder(id string) *Order { return &Order{id: id} }
func (o *Order) Key() string    { return o.id }
func (o *Order) Note(s string)  { o.log = append(o.log, s) }

func (o *Order) Place(name string) {
	go ship(o, Item{Name: name})
	time.AfterFunc(time.Hour, o.expire)
}

func (o *Order) Later() {
	time.AfterFunc(2*time.Hour, func() { o.Note("later"); o.Note("last") })
}

func (o *Order) expire() { o.Note("expired") }

func ship(o *Order, i Item) {
	o.Note("packed " + i.Name)
	time.Sleep(time.Minute)
	o.Note("shipped " + i.Name)
}

func (o *Order) Wait() {
	go func() {
		o.Note("begun")
		time.Sleep(time.Minute)
		o.Note("ended")
	}()
}

func (o *Order) Undo() { go undo(o) }

func undo(o *Order) {
	first, second := "first", "second"
	last := undoing(o, first, second)
	o.Note(first + second)
	time.Sleep(time.Minute)
	last()
}

func undoing(o *Order, first, second string) func() {
	return func() { o.Note("undo " + first) }
}
`

func upgradeProcesses(t *testing.T) {
	with := func(old, new string) string {
		require.Contains(t, delivery, old)
		return strings.ReplaceAll(delivery, old, new)
	}
	exe := upgrades(t, map[string]string{
		"v1":      delivery,
		"grown":   with("type Item struct{ Name string }", "type Item struct {\n\tN    int\n\tName string\n}"),
		"other":   with("time.Minute)\n\to.Note(\"shipped", "time.Hour)\n\to.Note(\"sent"),
		"renamed": with("expire", "lapse"),
		"more":    with("func (o *Order) Later() {", "func (o *Order) Later() {\n\ttime.AfterFunc(time.Second, func() { o.Note(\"new\"); o.Note(\"newer\") })"),
		"before":  with("Wait() {", "Wait() {\n\ttime.AfterFunc(time.Hour, func() { o.Note(\"new\") })"),
		"undone":  with("undo \" + first", "undo \" + second + first"),
		"edited":  with(`o.Note("last")`, `o.Note("least")`),
		"less":    with("\ttime.AfterFunc(2*time.Hour, func() { o.Note(\"later\"); o.Note(\"last\") })\n", ""),
	})
	data := filepath.Join(t.TempDir(), "data")
	run := func(version, env string, lines ...string) []string {
		c := exec.Command(exe, append([]string{version, data}, lines...)...)
		c.Env = append(os.Environ(), strings.Fields(env)...)
		out, err := c.CombinedOutput()
		require.NoError(t, err, "%s", out)
		return strings.Split(strings.TrimSuffix(string(out), "\n"), "\n")
	}
	run("v1", "", `1 NewOrder - ["a"]`, `2 Order.Place a ["pen"]`, `until Order a packed`)

	out := run("other", "", "ps")
	require.Contains(t, out[0], "refused: ")
	require.Regexp(t, `ship waits for time.Sleep \(app.go:30\).*--previous.*1 waiting: `, out[0])
	out = run("renamed", "", "ps")
	require.Contains(t, out[0], "Order.expire has not begun (app.go:26)")

	// Held processes do not go on, and lose nothing.
	out = run("other", "HOLD=1 AHEAD=3h", "get Order a", "3 Order.Note a [\"held\"]", "ps")
	require.JSONEq(t, `{"id":"a","log":["packed pen"]}`, out[0])
	require.Contains(t, out[2], "1 ship")
	require.Contains(t, out[2], "2 Order.expire")
	held := data + "-held"
	require.NoError(t, os.CopyFS(held, os.DirFS(data)))

	// The arguments may gain fields. What was due meanwhile comes now, in order.
	out = run("grown", "AHEAD=4h", "until Order a expired", "ps")
	require.JSONEq(t, `{"id":"a","log":["packed pen","held","shipped pen","expired"]}`, out[0])
	require.Equal(t, "<nil>", out[1])

	// The program with another body can begin the process again.
	data = held
	out = run("other", "HOLD=1 AHEAD=3h", "resume", "restart 1", "resume", `until Order a expired","packed pen`, "ps")
	require.Contains(t, out[0], "ship waits for time.Sleep")
	require.Equal(t, []string{"<nil>", "<nil>"}, out[1:3])
	require.JSONEq(t, `{"id":"a","log":["packed pen","held","expired","packed pen"]}`, out[3])
	require.Contains(t, out[4], `1 ship {"o":"a","i":{"Name":"pen"}}`)

	// A new function literal takes the number of an old one, but not its place.
	data = filepath.Join(t.TempDir(), "data")
	run("v1", "", `1 NewOrder - ["b"]`, `2 Order.Later b []`)
	out = run("less", "", "ps")
	require.Contains(t, out[0], "a function literal in Order.Later has not begun (app.go:23)")
	out = run("edited", "", "ps") // it has not begun, so it can take the new body, and then the old one again
	require.Contains(t, out[0], "1 Order.Later$1")
	run("v1", "", "ps")
	out = run("more", "AHEAD=3h", "until Order b last", "ps")
	require.JSONEq(t, `{"id":"b","log":["later","last"]}`, out[0])
	require.Equal(t, "<nil>", out[1])

	// So does one before a literal that has begun.
	run("v1", "", `3 NewOrder - ["c"]`, `4 Order.Wait c []`, `until Order c begun`)
	out = run("before", "AHEAD=3h", "until Order c ended", "ps")
	require.JSONEq(t, `{"id":"c","log":["begun","ended"]}`, out[0])
	require.Equal(t, "<nil>", out[1])

	// A function literal in a variable must be unchanged, too: it has the variables that the old one used.
	run("v1", "", `5 NewOrder - ["d"]`, `6 Order.Undo d []`, `until Order d second`)
	out = run("undone", "", "ps")
	require.Contains(t, out[0], "undo waits for time.Sleep (app.go:48)")
	out = run("v1", "AHEAD=3h", `until Order d undo`)
	require.JSONEq(t, `{"id":"d","log":["firstsecond","undo first"]}`, out[0])
}
