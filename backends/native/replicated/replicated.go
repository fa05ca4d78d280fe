// This file adds replication to the server of a generated program.

// Package replicated is the target native with the flag --replicate. It is a package of its own, because Kafka's client makes a program
// build more slowly.
package replicated

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/native/internal/replica"
	"github.com/stateful-entities/sfc/backends/native/internal/server"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/runner"
)

// Target is like the function Target of package engine. Generated programs call it.
func Target(p *runner.Program, text []byte, limits runner.Limits) gateway.Target {
	t := server.Target(p, text, limits, replica.NewSettings(p, text))
	t.Commands = map[string]func(context.Context, gateway.Target, []string) error{"detach": detach}
	return t
}

func detach(_ context.Context, t gateway.Target, args []string) error {
	fs := flag.NewFlagSet("detach", flag.ExitOnError)
	dir := fs.String(option.Data.Name, os.Getenv(option.Variable(option.Data.Name)), "data `folder` of a stopped server, which leaves its replicated deployment")
	if err := fs.Parse(args); err != nil || *dir == "" || fs.NArg() > 0 {
		return errors.New("usage: detach --data FOLDER")
	}
	d, err := replica.Detach(*dir, t.Program, t.IR)
	if err != nil {
		return err
	}
	fmt.Printf("the data folder %q has the requests up to position %d, and now runs alone or seeds an empty log\n", *dir, d.Position)
	fmt.Printf("it has the changes of its log up to offset %d\n", d.Offset)
	if d.Unpublished > 0 {
		fmt.Printf("it has %d responses and changes that Kafka may lack: it publishes them if it seeds a log, and drops them if it runs alone\n", d.Unpublished)
	}
	if d.Held {
		fmt.Println("its processes are held: run `sfc ps resume` once the former deployment has stopped")
	}
	return nil
}
