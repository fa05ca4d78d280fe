// This file tests the warnings about package variables that an embedding command changes.

package frontend

import (
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

const embeddedConfig = `package config

var (
	Assigned, Flag, BySetter, ByHelper, ByTool, Read int

	Decoded = new(struct{ N int })
	Aliased = map[string]int{}
	Printed = map[string]int{}
)

func Set(n int) { BySetter = n }
`

const embeddedShop = `package shop

import . "example.com/app/config"

func Sum() int {
	return Assigned + Flag + BySetter + ByHelper + ByTool + Read + Decoded.N + Aliased[""] + Printed[""]
}
`

// embeddingCommand imports a library that has not been generated yet.
const embeddingCommand = `package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"

	"example.com/app/config"
	_ "example.com/app/helper"
	"example.com/app/shopdb"
	"github.com/stateful-entities/sfc/backends/gateway"
)

func main() {
	config.Assigned = len(os.Args)
	flag.IntVar(&config.Flag, "n", config.Read, "")
	config.Set(flag.NArg())
	json.NewDecoder(os.Stdin).Decode(config.Decoded)
	limits := config.Aliased
	limits[os.Args[0]] = 1
	fmt.Println(config.Printed)
	app, _ := shopdb.Handler(gateway.EmbedOptions{Prefix: "/shop"})
	app.Options.Log = nil
}
`

func TestEmbeddingCommandChangesVariables(t *testing.T) {
	t.Parallel()
	const importsConfig = "\nimport \"example.com/app/config\"\n"
	m := &testModule{dir: t.TempDir()}
	m.write(t, map[string]string{
		"go.mod":           "module example.com/app\n\ngo 1.27\n",
		"config/config.go": embeddedConfig,
		"shop/shop.go":     embeddedShop,
		"main.go":          embeddingCommand,
		"helper/helper.go": "package helper" + importsConfig + "func init() { config.ByHelper++ }",
		"tool/main.go":     "package main" + importsConfig + "func main() { config.ByTool++ }",
	})
	r, err := Compile(Options{Dir: m.dir, Pattern: "./shop"})
	require.NoError(t, err)
	var changed []string
	warning := regexp.MustCompile(`variable config\.(\w+).*SF1204`)
	for _, match := range warning.FindAllStringSubmatch(m.plain(t, "shop", r.Warnings), -1) {
		changed = append(changed, match[1])
	}
	require.Equal(t, []string{"Assigned", "Flag", "BySetter", "ByHelper", "Decoded", "Aliased"}, changed)
}
