// This file shows the engine as a library.

package storage_test

import (
	"context"
	"fmt"
	"log"
	"os"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/runner/execution"
)

// This example runs entities inside a Go program. Program and Text stand for those of a generated package.
func Example() {
	dir, err := os.MkdirTemp("", "bank")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	bank, err := storage.Open(dir, gatewaytest.Program(), gatewaytest.Text(), storage.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer bank.Close()

	for _, r := range []struct{ id, function, key, body string }{
		{"open-1", "NewAccount", "", `["alice", 100]`},
		{"pay-7", "Account.Deposit", "alice", `{"amount": 5}`},
		{"pay-7", "Account.Deposit", "alice", `{"amount": 5}`}, // repeated: takes effect once
		{"pay-8", "Account.Deposit", "alice", `[-500]`},
	} {
		request, err := bank.NewRequest(r.id, r.function, r.key, []byte(r.body))
		if err != nil {
			log.Fatal(err)
		}
		if resp := bank.Call(context.Background(), request); resp.Err != nil {
			fmt.Println(r.id, resp.Err)
		} else {
			fmt.Println(r.id, string(resp.Result))
		}
	}
	cut, err := bank.Query(context.Background(), execution.Selection{Type: "Account"})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(cut.Position, string(cut.Select[0].Entities[0].State))
	// Output:
	// open-1 "alice"
	// pay-7 null
	// pay-7 null
	// pay-8 Application: negative amount
	// 3 {"owner":"alice","Balance":105}
}
