// This file makes deposits with the Go client, and prints how many had each outcome. Its arguments are those of main.mjs.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"example.com/user/bank"
)

func main() {
	account := bank.New(os.Args[1]).Account("ann")
	calls, _ := strconv.Atoi(os.Args[2])
	size, _ := strconv.Atoi(os.Args[3])
	var begun, done, refused, unknown atomic.Int64
	var callers sync.WaitGroup
	for range 64 {
		callers.Go(func() {
			for begun.Add(1) <= int64(calls) {
				err := account.Deposit(context.Background(), 1, strings.Repeat("x", size))
				if err == nil {
					done.Add(1)
					continue
				}
				fmt.Fprintln(os.Stderr, err)
				if e, ok := errors.AsType[*bank.Error](err); ok && e.Code != "Unavailable" {
					refused.Add(1)
				} else {
					unknown.Add(1)
				}
			}
		})
	}
	callers.Wait()
	fmt.Printf("%d done, %d refused, %d unknown\n", done.Load(), refused.Load(), unknown.Load())
}
