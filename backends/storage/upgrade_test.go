// This file opens one data folder with several versions of a program, compiled from Go.

package storage_test

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner/codegen"
)

// The parts of the program that do not change, and those that do.
const common = `package app

import "fmt"

func NewUser(name string) *User { return &User{name: name} }
func (u *User) Key() string     { return u.name }

//sfc:entity
type Lonely struct{ N int }

func NewLonely(n int) *Lonely { return &Lonely{n} }
func (l *Lonely) Key() int    { return l.N }

type Box struct{ In any }

func Show(b Box) string { return fmt.Sprint(b.In != nil) }
`

const token = `
//sfc:entity
type Token struct{ ID string }

func NewToken(id string) *Token { return &Token{id} }
func (t *Token) Key() string    { return t.ID }
`

const gone = `
//sfc:entity
type Gone struct{ ID string }

func NewGone(id string) *Gone { return &Gone{id} }
func (g *Gone) Key() string   { return g.ID }
`

const first = `
//sfc:entity
type User struct {
	name    string
	balance int8
	old     string
	nick    string
	Home    Address
	Tags    []string
}

type Address struct {
	Street string
	No     uint16
}

func (u *User) Deposit(amount int) { u.balance += int8(amount) }

func (u *User) Fill(nick string) {
	u.old, u.nick, u.Home, u.Tags = "x", nick, Address{"High Street", 7}, []string{"a"}
}
`

const second = `
//sfc:entity
//sfc:drop old
type User struct {
	name    string
	balance int
	alias   string //sfc:was nick
	Home    Address
	Tags    []string
	Score   int
	More    []string
}

type Address struct {
	City   string
	Street string
	No     int64
}

func (u *User) Deposit(amount int, note string) {
	u.balance += amount
	u.More = append(u.More, note)
}
`

// versions are the programs, each a change of another.
func versions() map[string]string {
	then := common + second + token
	with := func(old, new string) string {
		if !strings.Contains(then, old) {
			panic(old)
		}
		return strings.ReplaceAll(then, old, new)
	}
	return map[string]string{
		"v1":        common + first + token + gone,
		"v2":        then, // widened, removed, renamed and new fields, in the state and inside it; an entity type less; another signature
		"narrow":    with("balance int", "balance int16"),
		"text":      with("balance int", "balance string") + "//",
		"forgotten": with("//sfc:was nick", ""),
		"twice":     strings.ReplaceAll(with("alias   string //sfc:was nick", "handle string //sfc:was alias"), "alias", "handle"),
		"tokenless": strings.Replace(then, token, "", 1),
		"key":       with(`func (t *Token) Key() string    { return t.ID }`, `func (t *Token) Key() string    { return "t" + t.ID }`),
		"undropped": with("//sfc:drop old\n", ""),
		"again":     undrop(with("Score   int", "Score   int\n\told string")),
		"sameAgain": undrop(with("Score   int", "Score   int\n\told string //sfc:was old")),
		"lonely":    strings.ReplaceAll(then, "N int", "N string"),
	}
}

func undrop(text string) string { return strings.Replace(text, "//sfc:drop old\n", "", 1) }

// fixed adapts the function bodies that a change of types breaks.
func fixed(name, text string) string {
	switch name {
	case "narrow":
		return strings.ReplaceAll(text, "u.balance += amount", "u.balance += int16(amount)")
	case "text":
		return strings.ReplaceAll(text, "u.balance += amount", `u.balance += fmt.Sprint(amount)`)
	case "twice":
		return strings.ReplaceAll(text, "//sfc:was handle", "//sfc:was alias")
	case "lonely":
		return strings.NewReplacer("NewLonely(n int)", "NewLonely(n string)", "(l *Lonely) Key() int ", "(l *Lonely) Key() string ").Replace(text)
	}
	return text
}

// upgrades builds an executable with all versions of a program, given as Go source. `VERSION DIR LINE…` opens the folder and runs the lines,
// which are `ID FUNCTION KEY ARGUMENTS`, `get TYPE KEY`, `record ID`, `ps`, `restart PROCESS`, `resume` or `until TYPE KEY TEXT`, which waits for
// a state with the text, and prints the result of each. The environment variable AHEAD sets the clock ahead by a duration, and HOLD sets Options.Hold.
func upgrades(t *testing.T, versions map[string]string) string {
	sample.NotForRaces(t, "the program is another process")
	root, err := filepath.Abs(filepath.Join("..", ".."))
	require.NoError(t, err)
	dir := t.TempDir()
	mod, err := os.ReadFile(filepath.Join(root, "go.mod"))
	require.NoError(t, err)
	_, requires, _ := strings.Cut(string(mod), "\n")
	sum, err := os.ReadFile(filepath.Join(root, "go.sum"))
	require.NoError(t, err)
	put := func(name, text string) {
		name = filepath.Join(dir, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o755))
		require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	}
	put("go.mod", "module upgrades\n"+requires+"\nrequire github.com/stateful-entities/sfc v0.0.0\n\nreplace github.com/stateful-entities/sfc => "+root+"\n")
	put("go.sum", string(sum))
	var imports, entries strings.Builder
	for name, text := range versions {
		put("source/"+name+"/go.mod", "module example.com/app\n\ngo 1.27\n")
		put("source/"+name+"/app.go", text)
		r, err := frontend.Compile(frontend.Options{Dir: filepath.Join(dir, "source", name)})
		require.NoError(t, err, name)
		files, err := codegen.Generate(r.Program, codegen.Options{Tool: "sfc test"})
		require.NoError(t, err, name)
		for file, text := range files {
			put(name+"/"+file, string(text))
		}
		code, err := ir.Encode(r.Program, ir.JSON)
		require.NoError(t, err)
		put(name+".json", string(code))
		fmt.Fprintf(&imports, "\t%s %q\n", name, "upgrades/"+name)
		fmt.Fprintf(&entries, "\t%q: %s.Program,\n", name, name)
	}
	put("main.go", `package main

import (
	"context"
	"embed"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/runner"
`+imports.String()+`)

//go:embed *.json
var texts embed.FS

var programs = map[string]func() *runner.Program{
`+entries.String()+`}

var program = programs[os.Args[1]]()

func main() {
	text, err := texts.ReadFile(os.Args[1] + ".json")
	if err != nil {
		panic(err)
	}
	ahead, _ := time.ParseDuration(os.Getenv("AHEAD"))
	e, err := storage.Open(os.Args[2], program, text, storage.Options{
		Clock: func() time.Time { return time.Now().Add(ahead) }, Hold: os.Getenv("HOLD") != "", PageSize: 4,
	})
	if err != nil {
		fmt.Println("refused:", err)
		return
	}
	defer e.Close()
	for _, line := range os.Args[3:] {
		fmt.Println(run(e, line))
	}
}

func run(e *storage.Engine, line string) any {
	f := strings.SplitN(line, " ", 4)
	switch f[0] {
	case "get":
		cut, err := e.Query(context.Background(), execution.Selection{Type: f[1], Key: f[2]})
		if err != nil {
			return err
		}
		return string(cut.Select[0].Entities[0].State)
	case "watch": // subscribes until the process ends
		ty := program.Types[0]
		e.Watch(ty, f[1])
		state, err := e.State(context.Background(), ty, f[1])
		if err != nil {
			return err
		}
		return string(state)
	case "ps":
		list, _, err := e.Processes(context.Background(), 0, 100, false)
		text := ""
		for _, p := range list {
			text += fmt.Sprintf("%d %s %s %s;", p.ID, p.Method, string(p.Arguments), p.Detail)
		}
		return fmt.Sprint(text, err)
	case "restart":
		id, err := strconv.ParseUint(f[1], 10, 64)
		if err != nil {
			panic(err)
		}
		return e.Restart(context.Background(), id)
	case "resume":
		return e.Resume(context.Background())
	case "until":
		for range 1000 {
			if state := run(e, "get "+f[1]+" "+f[2]).(string); strings.Contains(state, f[3]) {
				return state
			}
			time.Sleep(10 * time.Millisecond)
		}
		return "never"
	case "record":
		r, err := e.Recorded(context.Background(), f[1])
		if err != nil {
			return err
		}
		return fmt.Sprintf("%d %s %s %s %s", r.Position, r.Method, r.Entity, string(r.Arguments), string(r.Result))
	}
	r, err := e.NewRequest(f[0], f[1], f[2], []byte(f[3]))
	if err != nil {
		return err
	}
	a := e.Call(context.Background(), r)
	if a.Err != nil {
		return a.Err
	}
	return string(a.Result)
}
`)
	exe := filepath.Join(dir, "upgrades")
	text, err := module.BuildQuickly(t.Context(), dir, exe)
	require.NoError(t, err, "%s", text)
	return exe
}

func TestUpgrades(t *testing.T) {
	sample.Slow(t, "it builds many versions of a program")
	sample.Run(t, map[string]func(*testing.T){"states": upgradeStates, "pages": upgradePages, "interfaces": upgradeInterfaces, "processes": upgradeProcesses}, 1)
}

// upgradeInterfaces changes types whose values may be in an interface in a state. An upgrade must be refused exactly if such a value is there.
func upgradeInterfaces(t *testing.T) {
	const first = `package app

//sfc:entity
type User struct {
	name string
	V    any
}

type Old struct{ N int }

func NewUser(name string) *User { return &User{name: name} }
func (u *User) Key() string     { return u.name }
func (u *User) Put()            { u.V = Old{7} }
func (u *User) List()           { u.V = []int{1} }
func (u *User) IsOld() bool     { _, ok := u.V.(Old); return ok }
`
	with := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(first) }
	const fromClient = "func (u *User) Set(v any) { u.V = v }\n"
	exe := upgrades(t, map[string]string{
		"first":         first,
		"renamed":       with("N int", "M int"),
		"edited":        with("N int", "M int", "Old{7}", "Old{8}"),
		"reads":         with("Old{7}", "7"),
		"readsRenamed":  with("Old{7}", "7", "N int", "M int"),
		"listless":      with("[]int{1}", "1"),
		"client":        with("Old{7}", "7") + fromClient,
		"clientRenamed": with("Old{7}", "7", "N int", "M int") + fromClient,
	})
	const create, put, get = `1 NewUser - ["ann"]`, `2 User.Put ann []`, `get User ann`
	for name, c := range map[string]struct {
		runs [][]string // each a version and its requests
		want string     // in the output of the last
	}{
		"stored":               {[][]string{{"first", create, put}, {"renamed"}}, "type Old behind an interface in state, field N: is gone"},
		"stored only later":    {[][]string{{"first", create}, {"renamed", put}, {"edited", get}}, `"V":{"M":7}`},
		"stored by an earlier": {[][]string{{"first", create, put}, {"reads"}, {"readsRenamed"}}, "field N: is gone"},
		"still read":           {[][]string{{"first", create, put}, {"reads", get}}, `"V":{"N":7}`},
		"unreadable":           {[][]string{{"first", create, `2 User.List ann []`}, {"listless"}}, "keep a type assertion to it, as in `_, ok := v.([]int)`"},
		"another is stored":    {[][]string{{"first", create, put}, {"listless", get}}, `"V":{"N":7}`},
		"sent by a client":     {[][]string{{"client", create, `2 User.Set ann [{"$type":"Old","$value":{"N":2}}]`}, {"clientRenamed"}}, "field N: is gone"},
	} {
		data, out := filepath.Join(t.TempDir(), "data"), []byte(nil)
		for _, run := range c.runs {
			require.NotContains(t, string(out), "refused", name)
			var err error
			out, err = exec.Command(exe, append([]string{run[0], data}, run[1:]...)...).CombinedOutput()
			require.NoError(t, err, "%s: %s", name, out)
		}
		require.Contains(t, string(out), c.want, name)
	}
}

// upgradePages changes fields that are stored in pages: one gets another name, one is dropped, and the elements of one get pointers, so that it can no longer
// be in pages.
func upgradePages(t *testing.T) {
	const head = "package app\n\n//sfc:entity\n"
	const methods = `
func NewUser(name string) *User { return &User{name: name, Seen: map[string]int{}} }
func (u *User) Key() string     { return u.name }

func (u *User) See(who string) { u.Seen[who]++ }
`
	exe, data := upgrades(t, map[string]string{
		"v1": head + `type User struct {
	name  string
	Log   []int
	Old   []int
	Seen  map[string]int
	Notes []Note
}

type Note struct{ Text string }

func (u *User) Fill(n int) {
	for i := range n {
		u.Log, u.Old, u.Notes = append(u.Log, i), append(u.Old, i), append(u.Notes, Note{"n"})
		u.Seen[string(rune('a'+i))] = i
	}
}
` + methods,
		"v2": head + `//sfc:drop Old
type User struct {
	name  string
	Past  []int //sfc:was Log
	Seen  map[string]int
	Notes []Note
}

type Note struct {
	Text string
	Tags []any
}
` + methods,
	}), filepath.Join(t.TempDir(), "data")
	run := func(version string, lines ...string) []string {
		out, err := exec.Command(exe, append([]string{version, data}, lines...)...).CombinedOutput()
		require.NoError(t, err, "%s", out)
		return strings.Split(strings.TrimSuffix(string(out), "\n"), "\n")
	}
	fields := func() []string {
		s, err := storage.ReadState(data, "User/ann")
		require.NoError(t, err)
		names := map[string]bool{}
		for id := range s.Pages {
			names[id.Field] = true
		}
		return slices.Sorted(maps.Keys(names))
	}
	run("v1", `1 NewUser - ["ann"]`, `2 User.Fill ann [20]`)
	require.Equal(t, []string{"Log", "Notes", "Old", "Seen"}, fields())

	past, seen, notes := "", "", ""
	for i := range 20 {
		past += fmt.Sprintf(",%d", i)
		notes += `,{"Text":"n","Tags":null}`
		if i > 0 {
			seen += fmt.Sprintf(`,"%c":%d`, 'a'+i, i)
		}
	}
	want := `{"name":"ann","Past":[` + past[1:] + `],"Seen":{"a":%d` + seen + `},"Notes":[` + notes[1:] + `]}`
	out := run("v2", `get User ann`, `3 User.See ann ["a"]`, `get User ann`)
	require.JSONEq(t, fmt.Sprintf(want, 0), out[0])
	require.JSONEq(t, fmt.Sprintf(want, 1), out[2])
	require.Equal(t, []string{"Past", "Seen"}, fields())

	// An entity is deleted and restored with its pages.
	kept, err := storage.ReadState(data, "User/ann")
	require.NoError(t, err)
	require.NoError(t, storage.WriteState(data, "User/ann", nil))
	require.Empty(t, fields())
	require.NoError(t, storage.WriteState(data, "User/ann", kept))
	require.JSONEq(t, fmt.Sprintf(want, 1), run("v2", `get User ann`)[0])
	var exported bytes.Buffer
	_, err = kept.WriteTo(&exported)
	require.NoError(t, err)
	require.Contains(t, exported.String(), "Past")
	require.Greater(t, exported.Len(), len(kept.Bytes)+20)

	// A subscriber sees the whole state when it grows into pages, and when only a page changes.
	out = run("v2", `4 NewUser - ["bob"]`, `watch bob`, `5 User.See bob [""]`, `6 User.See bob ["a long name"]`, `7 User.See bob ["another"]`, `watch bob`,
		`watch ann`, `8 User.See ann ["a"]`, `watch ann`)
	require.Contains(t, out[5], `"Seen":{"":1,"a long name":1,"another":1}`)
	require.JSONEq(t, fmt.Sprintf(want, 2), out[8])
}

func upgradeStates(t *testing.T) {
	all := versions()
	for name, text := range all {
		all[name] = fixed(name, text)
	}
	exe, data := upgrades(t, all), filepath.Join(t.TempDir(), "data")
	run := func(version string, lines ...string) []string {
		out, err := exec.Command(exe, append([]string{version, data}, lines...)...).CombinedOutput()
		require.NoError(t, err, "%s", out)
		return strings.Split(strings.TrimSuffix(string(out), "\n"), "\n")
	}
	refused := func(version string, texts ...string) {
		for range 2 { // a refused upgrade changes nothing
			out := run(version, "get User ann")
			require.Contains(t, out[0], "refused: ", version)
			for _, text := range texts {
				require.Contains(t, out[0], text, version)
			}
		}
	}
	same := func(want, got string) { t.Helper(); require.JSONEq(t, want, got) }

	out := run("v1", `1 NewUser - ["ann"]`, `2 User.Fill ann ["an"]`, `3 User.Deposit ann [100]`, `4 NewUser - ["bob"]`, `5 NewToken - ["t"]`,
		`6 User.Fill bob ["bo"]`, `7 Show - [{"In":{"$type":"int","$value":1}}]`, `get User ann`, `record 3`)
	require.Equal(t, []string{`"ann"`, `null`, `null`, `"bob"`, `"t"`, `null`, `"true"`}, out[:7])
	same(`{"name":"ann","balance":100,"old":"x","nick":"an","Home":{"Street":"High Street","No":7},"Tags":["a"]}`, out[7])
	require.Equal(t, `3 User.Deposit User/ann {"amount":100} null`, out[8])

	// States of the first version are read by the second, new fields are zero, and requests are answered as they were.
	refused("text", "entity type User, field balance: is of type string, was of type int8", "version 1")
	refused("undropped", "entity type User, field old: is gone, and its values would be lost: say //sfc:was old above the field that takes them, or //sfc:drop old above type User")
	out = run("v2", `get User ann`, `3 User.Deposit ann [100,"n"]`, `3 User.Deposit bob [100,"n"]`, `8 User.Deposit ann [1000,"n"]`, `get User ann`, `get User bob`,
		`record 3`, `record 8`, `record 2`)
	same(`{"name":"ann","balance":100,"alias":"an","Home":{"City":"","Street":"High Street","No":7},"Tags":["a"],"Score":0,"More":null}`, out[0])
	require.Equal(t, "null", out[1], "the same id: what is recorded, though the arguments have another form now")
	require.Contains(t, out[2], "InvalidArgument")
	require.Equal(t, "null", out[3])
	same(`{"name":"ann","balance":1100,"alias":"an","Home":{"City":"","Street":"High Street","No":7},"Tags":["a"],"Score":0,"More":["n"]}`, out[4])
	same(`{"name":"bob","balance":0,"alias":"bo","Home":{"City":"","Street":"High Street","No":7},"Tags":["a"],"Score":0,"More":null}`, out[5])
	require.Equal(t, `3 User.Deposit User/ann  null`, out[6], "arguments in a form that has gone are not shown")
	require.Equal(t, `7 User.Deposit User/ann {"amount":1000,"note":"n"} null`, out[7])
	require.Equal(t, `2 User.Fill User/ann  null`, out[8])

	// The folder now contains states of both versions, and both are checked.
	refused("v1", "entity type User, field balance: is of type int8, was of type int")
	refused("narrow", "entity type User, field balance: is of type int16, was of type int")
	refused("forgotten", "type User, field alias: it was called nick", "keep its name, and //sfc:was nick")
	refused("twice", "type User, field handle: it was called nick")
	refused("tokenless", "entity type Token: is gone: its entities would be lost")
	refused("key", "entity type Token: the key is computed in another way")
	refused("undropped", "entity type User, field old: is gone")
	refused("again", "type User, field old: it would take the values of another field old, of version 1, which were dropped since", "say //sfc:was old above it")
	out = run("v2", `get User bob`)
	same(`{"name":"bob","balance":0,"alias":"bo","Home":{"City":"","Street":"High Street","No":7},"Tags":["a"],"Score":0,"More":null}`, out[0])

	// A dropped field may come back with another type only if the program declares the drop.
	out = run("sameAgain", `get User bob`, `get User ann`)
	require.Contains(t, out[0], `"old":"x"`)
	require.Contains(t, out[1], `"old":""`)

	// Types without entities may change in any way.
	out = run("lonely", `20 NewLonely - ["x"]`)
	require.Equal(t, `"x"`, out[0])
	refused("v2", "entity type Lonely: keys are of type int, were of type string")
}
