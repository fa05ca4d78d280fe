// This file sends requests to an engine in the same process.

package bench

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	randv2 "math/rand/v2"
	"reflect"
	"strings"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/bench/plan/ledger"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner"
)

// functions are the functions of the application that the benchmark calls.
type functions struct {
	newAccount, newDocument, newJournal *runner.Func
	edit, editNoted, audit              *runner.Func
	of                                  [kinds]*runner.Func
	book                                struct{ create, fill, append, add, entry *runner.Func }
	register                            struct{ create, fill, post, add *runner.Func }
}

func findFunctions(p *runner.Program) (functions, error) {
	var f functions
	missing := ""
	find := func(name string) *runner.Func {
		for _, fn := range p.Funcs {
			if fn.Name == name {
				return fn
			}
		}
		missing = name
		return nil
	}
	f = functions{
		newAccount: find("NewAccount"), newDocument: find("NewDocument"), newJournal: find("NewJournal"),
		edit: find("Document.Edit"), editNoted: find("Document.EditNoted"), audit: find("Account.Audit"),
		of: [kinds]*runner.Func{read: find("Account.Read"), update: find("Account.Update"), transfer: find("Account.Transfer")},
	}
	f.book.create, f.book.fill, f.book.append, f.book.add, f.book.entry = find("NewBook"), find("Book.Fill"), find("Book.Append"), find("Book.Add"), find("Book.Entry")
	f.register.create, f.register.fill, f.register.post, f.register.add = find("NewRegister"), find("Register.Fill"), find("Register.Post"), find("Register.Add")
	if missing != "" {
		return f, fmt.Errorf("the program has no function %s: is it another one?", missing)
	}
	return f, nil
}

// newID returns a random request id. It looks like those of the gateway, but contains no time.
func newID() string { return "auto-" + strings.ToLower(rand.Text()) }

// frame returns a frame of fn with the given arguments. An argument that refers to an entity is given as the entity's
// key, a string.
func frame(fn *runner.Func, args ...any) runner.Frame {
	f := fn.New()
	for i, p := range f.Args() {
		switch p := p.(type) {
		case *int:
			*p = args[i].(int)
		case *string:
			*p = args[i].(string)
		case *[ledger.Fields]string:
			*p = args[i].([ledger.Fields]string)
		default:
			reflect.ValueOf(p).Elem().SetString(args[i].(string))
		}
	}
	return f
}

// inProcess calls an executor directly, as the gateway does after it has decoded a request.
type inProcess struct {
	exec      gateway.Executor
	functions functions
	records   *records
}

func (p *inProcess) name() string { return "engine" }

func (p *inProcess) session() session { return p }

// request returns the request o, with the given id.
func (p *inProcess) request(o *operation, id string) gateway.Request {
	fn := p.functions.of[o.kind]
	f := fn.New()
	switch args := f.Args(); o.kind {
	case update:
		*args[0].(*int), *args[1].(*string) = o.field, o.value
	case transfer:
		reflect.ValueOf(args[0]).Elem().SetString(p.records.names[o.b])
		*args[1].(*int) = o.amount
	}
	return gateway.Request{ID: id, Func: fn, Key: p.records.names[o.a], Frame: f}
}

func (p *inProcess) do(ctx context.Context, o *operation) (bool, error) {
	return ended(o.kind, p.exec.Call(ctx, p.request(o, newID())).Err)
}

// ended returns the results of session.do for a request that ended with fail, which is nil if it succeeded.
func ended(k kind, fail *sfc.Error) (aborted bool, err error) {
	if fail == nil || isAbort(k, fail.Code) {
		return fail != nil, nil
	}
	return false, fail
}

// isAbort reports whether an error code means that a transfer failed because the account had too little money.
func isAbort(k kind, code string) bool { return k == transfer && code == "Application" }

// create creates an entity.
func (p *inProcess) create(ctx context.Context, fn *runner.Func, args ...any) error {
	body, err := json.Marshal(args) // for executors that pass requests on as JSON
	if err != nil {
		return err
	}
	out := p.exec.Call(ctx, gateway.Request{ID: api.NewID(time.Now()), Func: fn, Frame: frame(fn, args...), Body: body})
	if out.Err != nil {
		return fmt.Errorf("%s %v: %w", fn.Name, args[0], out.Err)
	}
	return nil
}

// fill creates the accounts.
func (p *inProcess) fill(ctx context.Context, seed uint64) error {
	return p.records.each(ctx, seed, func(ctx context.Context, name string, r *randv2.Rand) error {
		return p.create(ctx, p.functions.newAccount, name, deposit, p.records.fields(r))
	})
}
