// This file implements the command client.

package main

import (
	"fmt"
	"go/token"
	"path/filepath"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/clients"
)

func clientCommand() *cli.Command {
	return &cli.Command{
		Name: "client", Usage: "generate a typed client in Go, TypeScript or Python", ArgsUsage: "[package | file.py | file.yaml]",
		Description: "--lang=go writes a Go package. --lang=ts writes a JavaScript module with TypeScript declarations.\n" +
			"Neither has dependencies. --lang=python writes a Python package, which needs httpx.\n" +
			"Run the command again when the program changes.",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "lang", Usage: "`language`: go, ts or python", Value: "go", Action: oneOf("lang", "go", "ts", "python")},
			&cli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "output `folder`"},
		},
		Action: func(c *cli.Context) error {
			arg, err := onePackage(c)
			if err != nil {
				return err
			}
			dir := c.String("output")
			if dir == "" {
				return usage("client wants -o FOLDER")
			}
			return writeClient(c, arg, dir)
		},
	}
}

func writeClient(c *cli.Context, arg, dir string) error {
	s, err := load(c.Context, arg, nil)
	if err != nil {
		return err
	}
	api, err := gateway.OpenAPI(s.program)
	if err != nil {
		return err
	}
	options := clients.Options{Constants: s.consts}
	name, write := s.program.Name, options.TypeScript
	switch c.String("lang") {
	case "python":
		write = options.Python
	case "go":
		write = options.Go
		if full, err := filepath.Abs(dir); err == nil && goName.MatchString(filepath.Base(full)) && !token.IsKeyword(filepath.Base(full)) {
			name = filepath.Base(full) // as packages are usually named
		}
	}
	files, err := write(api, name)
	if err != nil {
		return err
	}
	written, err := clients.Write(dir, files)
	for _, file := range written {
		fmt.Fprintln(c.App.Writer, file)
	}
	return err
}
