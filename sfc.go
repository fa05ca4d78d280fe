// This file defines the names that entity code can import.

// Package sfc lets entity code get a reference by its key, check whether an entity exists, delete it, learn who
// has sent a request, range over a query, and inspect errors.
//
// Entity code is plain Go, so ordinary calls between entities need nothing from this package. The functions work in programs
// that sfc has compiled, and in tests that `sfc test` runs. In a plain `go test` Get, Exists, Delete and Select panic, since there are no
// entities.
package sfc

import (
	"context"
	"iter"
)

// Get returns a reference to the entity of type T with the given key. The key is a string or an integer, like the result of
// T's Key method. The entity need not exist, but calling a method of a missing entity panics with an [*Error] of code NotFound.
// If the key is empty, longer than 512 bytes or not UTF-8, Get panics with an [*Error] of code InvalidArgument.
func Get[T any](key any) *T {
	panic(outside("sfc.Get"))
}

// Exists reports whether the entity that ref refers to exists. It returns false if ref is nil.
func Exists(ref any) bool {
	panic(outside("sfc.Exists"))
}

// Delete deletes the entity that ref refers to. If it does not exist, or ref is nil, Delete panics with an [*Error] of code NotFound.
// Methods of the entity that are still running continue with its state; new calls to it panic with NotFound.
func Delete(ref any) {
	panic(outside("sfc.Delete"))
}

// Args has the parameters of a filter, by their names. Their values never become text of the filter.
type Args = map[string]any

// Select returns references to the entities of type T that match a filter, in the order of their
// keys. The filter is a CEL expression over the fields of T and the names in args, or "" for all
// entities. Only a workflow can range over the result, because a query is no part of a transaction:
//
//	for loan, err := range sfc.Select[Loan](ctx, "Status == status", sfc.Args{"status": Late}) {
//		if err != nil {
//			return err
//		}
//		remind(loan) // checks again, in its transaction
//	}
//
// The loop reads a page at a time, and survives crashes. It gets an entity that matches throughout
// exactly once, but the entity may have been changed or deleted since its page was read.
//
// If the loop cannot get all entities, its last iteration has a nil reference and an error. That is
// an [*Error], or the error of ctx if ctx has ended before a page was read.
func Select[T any](ctx context.Context, filter string, args Args) iter.Seq2[*T, error] {
	panic(outside("sfc.Select"))
}

// Caller returns who has sent the current request: the name of the client's token, or the subject of its JSON Web Token. It returns
// "" if the program asks for no tokens. ctx is the context that the method was given. So only ann can withdraw from the account ann:
//
//	if sfc.Caller(ctx) != a.Owner {
//		return ErrNotYours
//	}
func Caller(ctx context.Context) string {
	name, _ := ctx.Value(callerKey{}).(string)
	return name
}

// WithCaller returns a copy of ctx for which Caller returns name. Tests use it; entity code cannot call it.
func WithCaller(ctx context.Context, name string) context.Context {
	return context.WithValue(ctx, callerKey{}, name)
}

// callerKey is the key of the caller's name in a context.
type callerKey struct{}

func outside(name string) string {
	return name + " needs stored entities, which a plain Go process does not have: run this test with `sfc test`, or the program with `sfc run`"
}

// Error is an error with a code. Entity code can recover it from a panic, with the code NotFound, AlreadyExists or
// InvalidArgument. Clients can receive every code. The function of a webhook returns one with the code Unavailable to ask for
// another delivery, and that of a topic to get its record again.
type Error struct {
	Code    string // NotFound, AlreadyExists, InvalidArgument, Application, Panic, LimitExceeded, …
	Message string
	Entity  string // Type/key of the entity concerned, if any
	Method  string // User.BuyItem
	At      string // file:line in the user's source
	// Errors has the names of the program's error variables that the error is or wraps, such as ErrOverdraft, separated by spaces.
	// Only errors of code Application have such names.
	Errors string
	// Fields is a JSON object with the values of the program's exported error types that the error is or wraps, by the names of the types.
	// It is empty if there are none. Only errors of code Application have it.
	Fields string
}

// Error returns the code and the message.
func (e *Error) Error() string { return e.Code + ": " + e.Message }
