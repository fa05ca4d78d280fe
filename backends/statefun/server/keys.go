// This file finds the addresses that have states, for the mirror. StateFun cannot list them.

package server

import (
	"bufio"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"unicode/utf16"

	gatewaykafka "github.com/stateful-entities/sfc/backends/gateway/kafka"
	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/backends/statefun/module"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/txn"
)

// keys returns a function that lists the addresses. On Flink it reads the topics or, if these lack the changes or folder is not empty, a new
// savepoint in that folder. The topics lack processes, so for a program with some it prefers a savepoint.
func (a *app) keys(folder string, progress func(string)) (mirror.Keys, error) {
	manages := a.settings.Flink != ""
	switch {
	case a.local != nil && folder != "":
		return nil, errors.New("the embedded engine has no savepoints, and needs none: leave out the folder")
	case a.local != nil:
		return a.localKeys, nil
	case a.settings.Changes && folder == "" && (!manages || !storage.StartsProcesses(a.IR)):
		return a.keysInTopics, nil
	case !manages:
		return nil, errors.New("the keys must come from the topic of changes or from a savepoint: use a server with --flink")
	}
	return func(ctx context.Context, f func(string) error) error {
		location, err := a.Operate(ctx, api.Operation{Name: "savepoint", Location: folder}, progress)
		if err != nil {
			return err
		}
		progress("reading the keys in " + location + ", which you can delete afterwards")
		return keysInSavepoint(location, func(key string) error { return a.addressesOf(key, f) })
	}, nil
}

// localKeys lists the addresses in the local engine.
func (a *app) localKeys(_ context.Context, f func(string) error) error {
	err := a.local.EachAddress(module.Log, func(function, id string) error {
		if ty, ok := a.module.Type(function); !ok || ty != runner.RequestCell || !txn.IsProcess(id) {
			return nil
		}
		return f("/" + id)
	})
	if err != nil {
		return err
	}
	return a.local.EachAddress(module.Value, func(function, id string) error {
		switch ty, ok := a.module.Type(function); {
		case !ok:
			return nil
		case ty == runner.RequestCell:
			return f("/" + id)
		default:
			return f(a.machine.Program.Types[ty].Name + "/" + id)
		}
	})
}

// keysInTopics lists the entities in the topic of changes, and the ids in the topic of answers.
func (a *app) keysInTopics(ctx context.Context, f func(string) error) error {
	err := a.Client.Each(a.module.Changes(), func(r kafka.Record) error { return errors.Join(ctx.Err(), f(string(r.Key))) })
	if err != nil {
		return err
	}
	return a.Client.Each(a.module.Answers(), func(r kafka.Record) error {
		var answer gatewaykafka.Answer
		if json.Unmarshal(r.Value, &answer) != nil || api.IsOwn(answer.ID) {
			return ctx.Err()
		}
		return f("/" + answer.ID)
	})
}

// addressesOf calls f with each address that may have the given key.
func (a *app) addressesOf(key string, f func(string) error) error {
	for _, ty := range a.machine.Program.Types {
		if err := f(ty.Name + "/" + key); err != nil {
			return err
		}
	}
	if !txn.IsProcess(key) && (execution.CheckID(key) != nil || api.IsOwn(key)) {
		return nil
	}
	return f("/" + key)
}

// keysInSavepoint calls f with the keys in the files of a savepoint.
func keysInSavepoint(location string, f func(key string) error) error {
	u, err := url.Parse(location)
	if err != nil || u.Scheme != "file" {
		return fmt.Errorf("this server cannot read the savepoint %q: name a folder that it shares with Flink", location)
	}
	files, err := os.ReadDir(filepath.FromSlash(u.Path))
	if err != nil {
		return fmt.Errorf("%w: name a folder that this server shares with Flink", err)
	}
	for _, entry := range files {
		file, err := os.Open(filepath.Join(filepath.FromSlash(u.Path), entry.Name()))
		if err != nil {
			return err
		}
		if err := errors.Join(scanKeys(file, f), file.Close()); err != nil {
			return err
		}
	}
	return nil
}

// longestEntry is the maximum length of an entry's key with its length: a character takes up to three bytes.
const longestEntry = 16 + 3*runner.MaxKey

// scanKeys calls f with the keys in a file of a savepoint, which must be in Flink's canonical format and uncompressed. The headers of that format
// can only be read with Flink's classes, so scanKeys looks for the form of a key at each position instead. It may find too many, which
// does no harm, but misses none.
func scanKeys(from io.Reader, f func(key string) error) error {
	for r := bufio.NewReaderSize(from, 1<<20); ; {
		window, err := r.Peek(r.Size())
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		n := len(window)
		if err == nil {
			n -= longestEntry
		}
		for i := range n {
			for _, group := range [...]int{1, 2} {
				if key, ok := keyAt(window[i:], group); ok {
					if err := f(key); err != nil {
						return err
					}
				}
			}
		}
		if err != nil {
			return nil
		}
		_, _ = r.Discard(n) // they are buffered
	}
}

// keyAt decodes the key of an entry at the beginning of b. That is its length in four bytes, and then the key group in group bytes (two with
// more than 128 groups), a string, and a zero byte for the namespace. A string is its length plus one and its UTF-16 code units, all as varints.
func keyAt(b []byte, group int) (string, bool) {
	if len(b) < 8 {
		return "", false
	}
	n := int64(binary.BigEndian.Uint32(b))
	if n < 4 || n > int64(min(len(b), longestEntry)-4) || b[3+n] != 0 {
		return "", false
	}
	var units []uint16
	rest := b[4+group : 3+n]
	length, size := binary.Uvarint(rest)
	for size > 0 && size < len(rest) {
		var unit uint64
		rest = rest[size:]
		unit, size = binary.Uvarint(rest)
		units = append(units, uint16(unit))
	}
	return string(utf16.Decode(units)), size > 0 && len(units) > 0 && uint64(len(units))+1 == length
}
