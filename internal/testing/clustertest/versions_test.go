// This file takes the program in testdata/crm through several versions.

package clustertest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

const moreFields, moreDeclarations = "// more fields", "// more declarations"

// crmEdits has the edits that make each version from the one before: pairs of a text and its replacement.
var crmEdits = [][]string{
	1: {},
	2: { // a new field
		moreFields, "Tier string\n" + moreFields,
		moreDeclarations, "func (c *Customer) SetTier(tier string) { c.Tier = tier }\n" + moreDeclarations,
	},
	3: { // changed types, a changed unit, and a field that shares memory with two others
		"Phone    int", "Phone string", "Phone: phone, Credit: 7", "Phone: strconv.Itoa(phone), Credit: 700",
		"Visits   []int", "Visits []string", "append(c.Visits, i)", "append(c.Visits, strconv.Itoa(i))",
		moreFields, "ByName map[string]*Item\n" + moreFields,
		moreDeclarations, `
//sfc:migrate Customer 1
func convert(old struct{ Phone, Credit int; Items []*Item; Visits []int }) (now struct{ Phone string; Credit int; ByName map[string]*Item; Visits []string }) {
	now.Phone, now.Credit, now.ByName = strconv.Itoa(old.Phone), old.Credit*100, map[string]*Item{}
	for _, item := range old.Items {
		now.ByName[item.Name] = item
	}
	for _, v := range old.Visits {
		now.Visits = append(now.Visits, strconv.Itoa(v))
	}
	return now
}
` + moreDeclarations,
	},
	4: { // a split field; the migration panics for a name of one word
		"Name     string", "First string\nLast string //sfc:index", "Name: name,", "First: name,",
		moreDeclarations, `
//sfc:migrate Customer 2
func split(old struct{ Name, Phone string }) (now struct{ First, Last, Phone string }, err error) {
	words := strings.Fields(old.Name)
	now.First, now.Last, now.Phone = words[0], words[1], "+"+old.Phone
	return now, nil
}
` + moreDeclarations,
	},
	5: { // renamed types, a moved package, a repaired migration, and a new field
		"//sfc:entity\ntype Customer", "//sfc:entity\n//sfc:was Customer\ntype Client", "NewCustomer", "NewCustomer", "Customer", "Client",
		"type Gold", "//sfc:was Gold\ntype Premium", "Gold", "Premium",
		"package crm", "//sfc:was example.com/crm\npackage crm",
		"strings.Fields(old.Name)", `append(strings.Fields(old.Name), "")`,
		moreFields, "Note string\n" + moreFields,
		moreDeclarations, "func (c *Client) SetNote(note string) { c.Note = note }\n" + moreDeclarations,
	},
}

// crm returns a folder with a version of testdata/crm.
func (b builder) crm(version int) string {
	text, err := os.ReadFile("testdata/crm/crm.go")
	require.NoError(b.t, err)
	source, dir, module := string(text), filepath.Join(b.t.TempDir(), "crm"), "module example.com/crm\n\ngo 1.27\n"
	for _, edits := range crmEdits[1 : version+1] {
		source = strings.NewReplacer(edits...).Replace(source)
	}
	if version >= 5 {
		module = strings.Replace(module, "example.com", "example.org/sales", 1)
	}
	require.NoError(b.t, os.Mkdir(dir, 0o700))
	require.NoError(b.t, os.WriteFile(filepath.Join(dir, "go.mod"), []byte(module), 0o600))
	require.NoError(b.t, os.WriteFile(filepath.Join(dir, "crm.go"), []byte(source), 0o600))
	return dir
}

func TestVersions(t *testing.T) {
	sample.Slow(t, "it builds five versions of a program for three targets")
	for _, target := range sample.Some([]string{"native"}, "statefun", "beam") {
		t.Run(target, func(t *testing.T) {
			t.Run("upgrades", func(t *testing.T) { testVersions(t, newBuilder(t), target, durable(t, target), false) })
			t.Run("stored", func(t *testing.T) { testStoredVersions(t, target) })
		})
	}
}

func TestVersionsOnFlink(t *testing.T) {
	sample.With(t, sample.Engines)
	b := newBuilder(t)
	for _, target := range []string{"statefun", "beam"} {
		t.Run(target, func(t *testing.T) {
			testVersions(t, b, target, []string{"--data", t.TempDir(), "--engine=spawn"}, target == "statefun")
		})
	}
}

// A traffic sends transactions to whichever server is up, each until it is answered.
type traffic struct {
	mu     sync.Mutex
	client *api.Client
	sent   [3]int // transactions that have been answered, by sender
}

func (x *traffic) run(ctx context.Context, t *testing.T, sender int) {
	for i := 0; ctx.Err() == nil; i++ {
		r := request("AddBoth", fmt.Sprint("busy", sender), fmt.Sprint("busy", (sender+1)%3))
		r.ID = fmt.Sprint("add-", sender, "-", i)
		for t.Context().Err() == nil {
			x.mu.Lock()
			client := x.client
			x.mu.Unlock()
			if a, err := client.Call(t.Context(), r); err == nil && !slices.Contains([]string{"Unavailable", "Overloaded", "DeadlineExceeded"}, a.Code) {
				assert.Empty(t, a.Code, a.Detail)
				break
			}
			time.Sleep(50 * time.Millisecond)
		}
		x.mu.Lock()
		x.sent[sender]++
		x.mu.Unlock()
	}
}

// moveTo directs the traffic to a server, and waits until that has answered some from each sender.
func (x *traffic) moveTo(n *node) {
	x.mu.Lock()
	x.client = n.client
	before := x.sent
	x.mu.Unlock()
	require.Eventually(n.t, func() bool {
		x.mu.Lock()
		defer x.mu.Unlock()
		return min(x.sent[0]-before[0], x.sent[1]-before[1], x.sent[2]-before[2]) >= 3
	}, 3*time.Minute, 10*time.Millisecond)
}

type customer struct {
	First, Last, Phone, Tier string
	Credit, Added, Greeted   int
	Favorite                 struct{ Count int }
	ByName                   map[string]struct{ Count int }
	Visits                   []string
}

// testVersions upgrades the program four times and goes back, under load and while processes wait. blind says that the target cannot read its states at the start.
func testVersions(t *testing.T, b builder, target string, args []string, blind bool) {
	args = slices.Clip(args)
	exe := make([]string, len(crmEdits))
	for v := 1; v < len(exe); v++ {
		exe[v] = b.compile(target, b.crm(v), ".")
	}
	// idle is never touched, and each of the others only under the version in its name. large has pages on native.
	ids := []string{"busy0", "busy1", "busy2", "idle", "large", "v2", "v3", "v4", "v5"}
	visits := map[string]int{"large": 5000, "v3": 5000}
	n := startNode(t, exe[1], args...)
	n.call("NewGate", "g")
	n.call("NewCustomer", "cher", "Cher", 1, 0)
	for i, id := range ids {
		n.call("NewCustomer", id, "Ada "+id, 100+i, visits[id])
	}
	n.call("Welcome", "g", "busy0")
	n.call("Welcome", "g", "v2")
	for end := time.Now().Add(time.Minute); len(n.keys("Greeted == 1")) < 2; time.Sleep(50 * time.Millisecond) { // a later greeting would migrate v2
		require.True(t, time.Now().Before(end), "the processes have not run")
	}
	load, senders := &traffic{client: n.client}, sync.WaitGroup{}
	ctx, stop := context.WithCancel(t.Context())
	t.Cleanup(senders.Wait)
	for sender := range 3 {
		senders.Go(func() { load.run(ctx, t, sender) })
	}
	load.moveTo(n)
	start := func(version int, more ...string) {
		require.NoError(t, n.Stop())
		n = startNode(t, exe[version], append(args, more...)...)
		load.moveTo(n)
	}
	refused := func(version int, why string) {
		require.NoError(t, n.Stop())
		require.ErrorContains(t, newNode(t, exe[version], args...).Restart(t.Context()), why)
	}

	start(2)
	if !blind { // the load has stored the new field, but without values
		start(1)
		start(2)
	}
	n.call("Customer/v2/SetTier", "gold")
	start(3)
	n.call("Customer/v3/Add")
	if !blind {
		refused(2, "of type Customer, 4 entities have had a migration that this version lacks")
	}
	start(4)
	n.call("Customer/v4/Add")
	for _, r := range []api.Request{request("Customer/cher/Add"), request("AddBoth", "v4", "cher")} {
		a, err := n.client.Call(t.Context(), r)
		require.NoError(t, err)
		require.Regexp(t, `a migration has panicked at crm.go:\d+: runtime error: index out of range`, a.Detail)
	}
	require.Equal(t, []string{"cher (unreadable)", "idle"}, n.keys(`Last == "idle"`))
	if target == "native" {
		testTryBackup(t, b, n)
	}
	start(5)
	require.Equal(t, []string{"cher"}, n.keys(`Last == ""`), "the index follows the repaired migration")
	require.JSONEq(t, `"crm.Premium of 2020"`, n.ok(n.client.Call(t.Context(), request("Customer/idle/Show"))))
	n.call("Customer/cher/Add")
	n.call("Customer/v5/SetNote", "calls on Mondays")
	if blind {
		refused(4, "Customer.Note (--accept-loss=Customer.Note accepts the loss)")
	} else {
		refused(4, "1 entity has a value in Customer.Note (--accept-loss=Customer.Note accepts the loss)")
	}
	start(4, "--accept-loss=Customer.Note")
	start(4)
	stop()
	senders.Wait()
	n.call("Gate/g/Open")
	n.waits()

	added := 0
	for i, id := range append(ids, "cher") {
		var got customer
		n.state("Customer", id, &got)
		want := customer{First: "Ada", Last: id, Phone: fmt.Sprint("+", 100+i), Credit: 700}
		switch id {
		case "busy0", "busy1", "busy2":
			want.Added, added = got.Added, added+got.Added
		case "v2":
			want.Tier = "gold"
		case "v3", "v4":
			want.Added = 1
		case "cher":
			want.First, want.Last, want.Phone, want.Added = "Cher", "", "+1", 1
		}
		if id == "busy0" || id == "v2" {
			want.Greeted = 2
		}
		want.Favorite.Count, want.ByName = want.Added, map[string]struct{ Count int }{"ink": {}, "pen": {want.Added}}
		for v := range visits[id] {
			want.Visits = append(want.Visits, fmt.Sprint(v))
		}
		if len(got.Visits) == 0 {
			got.Visits = nil
		}
		require.Equal(t, want, got, id)
	}
	require.Equal(t, 2*(load.sent[0]+load.sent[1]+load.sent[2]), added)
}

// storedVersions is a backup with states that have had 0, 1 and 2 migrations, and one whose migration panics. SFC_UPDATE=1 writes it if it is missing.
const storedVersions = "testdata/crm-v1.tar"

func testStoredVersions(t *testing.T, target string) {
	b := newBuilder(t)
	for version := 1; version < 4; version++ {
		b.lower(target, b.crm(version), ".")
	}
	exe := b.compile(target, b.crm(4), ".")
	n := startNode(t, exe, "--data", t.TempDir(), "--restore", storedVersions)
	for id, phone := range map[string]string{"idle": "+103", "v3": "+106", "v4": "+107"} {
		var got customer
		n.state("Customer", id, &got)
		require.Equal(t, []any{id, phone, 700}, []any{got.Last, got.Phone, got.Credit})
	}
	a, err := n.client.State(t.Context(), "Customer", "cher")
	require.NoError(t, err)
	require.True(t, a.MigrationFailed(), a.Detail)
}

// keys returns the keys of the customers that a filter selects.
func (n *node) keys(where string) (keys []string) {
	s, err := n.client.Query(n.t.Context(), api.Selection{Type: "Customer", Where: where})
	require.NoError(n.t, err)
	require.Empty(n.t, s.Code, s.Detail)
	for _, e := range s.Select[0].Entities {
		if e.Error != "" {
			e.Key += " (unreadable)"
		}
		keys = append(keys, e.Key)
	}
	return keys
}

// testTryBackup tries the versions 4 and 5 on a backup of a server of version 4.
func testTryBackup(t *testing.T, b builder, n *node) {
	backup := n.backup()
	n.ok(n.client.SetFinal(t.Context(), false))
	if _, err := os.Stat(storedVersions); err != nil && sample.Update() {
		require.NoError(t, os.Link(backup, storedVersions))
	}
	try := func(version int) (string, error) {
		cmd := exec.Command(filepath.Join(b.dir, "sfc"), "compat", "--backup", backup, ".")
		cmd.Dir, cmd.Env = b.crm(version), append(os.Environ(), "SFC_MODULE="+b.root)
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	out, err := try(4)
	require.Error(t, err)
	require.Regexp(t, `(?s)"Customer/cher": .*a migration has panicked.* 1 of \d+ entities fail`, out)
	out, err = try(5)
	require.NoError(t, err, out)
	require.Contains(t, out, "the program reads all")
}
