// This file determines what the engine writes for a request, by comparing its database before and after.

package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"

	"github.com/stateful-entities/sfc/backends/bench/plan/ledger"
	"github.com/stateful-entities/sfc/backends/storage"
)

// A footprint describes what the engine writes to its database for each kind of request. The baseline writes the same.
type footprint struct {
	of     [kinds][][]pair // by kind of request, several samples each
	states []pair          // states of many accounts, so that adjacent ones in the baseline's files differ
	group  []pair          // written once per group
}

// A pair is a key and a value that a request has written. The patches mark the places that differ between requests,
// such as the request's id.
type pair struct {
	key, value []byte
	patches    []patch
	state      bool // the state of an account, which a group writes once
	account    part // for a state: which account of the request
}

// A patch is a place in a key or a value that must be overwritten for each request.
type patch struct {
	inValue bool
	at      int
	part    part
}

// A part says what belongs at the place of a patch, for example the name of an account.
type part uint8

const (
	firstAccount part = iota
	secondAccount
	requestID
	position // eight bytes at the end of a key that contains none of the others
)

// databaseFolder is the subfolder of an engine's data folder that contains the database.
const databaseFolder = "db"

// Sizes of the sample that the function observe takes: the number of accounts (sampled), and the number of requests of each
// kind (samples).
const (
	sampled = 512
	samples = 4
)

// observe runs sample requests on a separate engine and returns their footprint.
func observe(ctx context.Context, a *app, dir string) (*footprint, error) {
	x := newRecords(sampled, len(a.records.values[0]), a.plan.Seed)
	o := observer{app: a, dir: dir, records: x}
	if err := o.run(ctx, func(p *inProcess) error { return p.fill(ctx, a.plan.Seed) }); err != nil {
		return nil, err
	}
	before, err := o.scan()
	if err != nil {
		return nil, err
	}
	found := &footprint{}
	for k := range kinds {
		for i := range samples {
			one := operation{kind: k, a: 2 * i, b: 2*i + 1, field: i % ledger.Fields, value: x.values[i], amount: 1}
			id := newID()
			err := o.run(ctx, func(p *inProcess) error {
				_, err := ended(k, p.exec.Call(ctx, p.request(&one, id)).Err)
				return err
			})
			if err != nil {
				return nil, err
			}
			after, err := o.scan()
			if err != nil {
				return nil, err
			}
			found.add(o.difference(before, after, &one, id), k)
			before = after
		}
	}
	found.states = o.states(found, before)
	return found, found.check(len(x.names))
}

// check returns an error if the footprint is not plausible: a read must write nothing, an update one state, and a
// transfer two. The baseline repeats these writes, so a wrong footprint would make the comparison meaningless.
func (f *footprint) check(accounts int) error {
	states := func(k kind) (n int) {
		for _, p := range f.of[k][0] {
			if p.state {
				n++
			}
		}
		return n
	}
	if states(read) != 0 || states(update) != 1 || states(transfer) != 2 || len(f.states) != accounts ||
		len(f.of[read][0]) != 0 || len(f.of[update][0]) == 1 || len(f.of[transfer][0]) == 2 {
		return fmt.Errorf("the engine's database has another form: of %d accounts, %d have a state; an update wrote %d (%d keys), a transfer %d (%d), a read %d keys",
			accounts, len(f.states), states(update), len(f.of[update][0]), states(transfer), len(f.of[transfer][0]), len(f.of[read][0]))
	}
	return nil
}

// add adds to the footprint what one request of kind k has written.
func (f *footprint) add(d difference, k kind) {
	f.of[k] = append(f.of[k], d.request)
	if len(d.group) > len(f.group) {
		f.group = d.group
	}
}

type observer struct {
	app     *app
	dir     string
	records *records
}

// run opens the engine, calls do, and closes the engine.
func (o *observer) run(ctx context.Context, do func(*inProcess) error) error {
	e, err := storage.Open(o.dir, o.app.program, o.app.text, storage.Options{})
	if err != nil {
		return err
	}
	return errors.Join(do(&inProcess{e, o.app.functions, o.records}), e.Close())
}

// scan returns the contents of the whole database.
func (o *observer) scan() (map[string][]byte, error) {
	db, err := pebble.Open(filepath.Join(o.dir, databaseFolder), &pebble.Options{
		ReadOnly: true, FormatMajorVersion: pebble.FormatNewest, Logger: quiet{},
	})
	if err != nil {
		return nil, err
	}
	defer db.Close()
	it, err := db.NewIter(nil)
	if err != nil {
		return nil, err
	}
	all := map[string][]byte{}
	for ok := it.First(); ok; ok = it.Next() {
		all[string(it.Key())] = bytes.Clone(it.Value())
	}
	return all, it.Close()
}

// A difference contains the keys and values that a request has written to the database. The engine writes those in
// request for each request, and those in group only once for a group of requests.
type difference struct{ request, group []pair }

// difference compares the database before and after a request. In the keys and values that it returns, patches mark the
// places that differ between requests.
func (o *observer) difference(before, after map[string][]byte, op *operation, id string) (d difference) {
	for key, value := range after {
		old, existed := before[key]
		if existed && bytes.Equal(old, value) {
			continue
		}
		p := pair{key: []byte(key), value: value}
		p.find(firstAccount, o.records.names[op.a])
		if op.kind == transfer {
			p.find(secondAccount, o.records.names[op.b])
		}
		p.find(requestID, id)
		inKey := slices.IndexFunc(p.patches, func(x patch) bool { return !x.inValue })
		switch {
		case existed && inKey < 0:
			d.group = append(d.group, p)
			continue
		case inKey >= 0 && p.patches[inKey].part != requestID:
			p.state, p.account = true, p.patches[inKey].part
		case inKey < 0:
			p.patches = append(p.patches, patch{at: len(key) - 8, part: position})
		}
		d.request = append(d.request, p)
	}
	slices.SortFunc(d.request, func(a, b pair) int { return bytes.Compare(a.key, b.key) })
	return d
}

// states returns the stored states of all accounts, with patches for the names of the accounts. all is the content of
// the database.
func (o *observer) states(f *footprint, all map[string][]byte) []pair {
	prefix := ""
	for _, p := range f.of[update][0] {
		if p.state {
			prefix = string(p.key[:len(p.key)-len(o.records.names[0])])
		}
	}
	var list []pair
	for _, name := range o.records.names {
		value, ok := all[prefix+name]
		if !ok {
			continue
		}
		p := pair{key: []byte(prefix + name), value: value}
		p.find(firstAccount, name)
		list = append(list, p)
	}
	return list
}

// find adds a patch for each occurrence of text in the key and the value.
func (p *pair) find(what part, text string) {
	for _, in := range []struct {
		value bool
		b     []byte
	}{{false, p.key}, {true, p.value}} {
		for from := 0; ; {
			i := bytes.Index(in.b[from:], []byte(text))
			if i < 0 {
				break
			}
			p.patches = append(p.patches, patch{inValue: in.value, at: from + i, part: what})
			from += i + len(text)
		}
	}
}

// databaseOptions returns the options of the engine's database from the OPTIONS file in its folder. The baseline uses
// the same options.
func databaseOptions(dir string) (*pebble.Options, error) {
	names, err := filepath.Glob(filepath.Join(dir, databaseFolder, "OPTIONS-*"))
	if err != nil || len(names) == 0 {
		return nil, fmt.Errorf("no options of a database in %q: %w", dir, err)
	}
	slices.Sort(names)
	text, err := os.ReadFile(names[len(names)-1])
	if err != nil {
		return nil, err
	}
	o := &pebble.Options{Logger: quiet{}}
	err = o.Parse(string(text), &pebble.ParseHooks{
		NewFilterPolicy: func(name string) (pebble.FilterPolicy, error) {
			if name == "none" || name == "" {
				return nil, nil
			}
			return bloom.FilterPolicy(10), nil
		},
		SkipUnknown: func(name, _ string) bool { return !strings.HasPrefix(name, "Options.") },
	})
	return o, err
}

// quiet is a logger that discards messages and panics on fatal errors.
type quiet struct{}

func (quiet) Infof(string, ...any)           {}
func (quiet) Errorf(string, ...any)          {}
func (quiet) Fatalf(format string, a ...any) { panic(fmt.Sprintf(format, a...)) }
