// This file tests the Dockerfile of bundles.

package backends

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/ir"
)

func TestDockerfile(t *testing.T) {
	p := shop(t)
	require.NoError(t, ir.Verify(p))
	ir.Complete(p)
	o := Options{Module: "sfc.bundle", GoMod: []byte("module sfc.bundle\n\ngo 1.31.2\n")}
	b, err := LowerGo(p, o, Runtime{Target: "quick", Import: "example.com/quick/server", Stages: "\nFROM scratch AS worker\n"})
	require.NoError(t, err)
	// Docker builds the last stage by default.
	require.Regexp(t, `(?s)\nFROM golang:1\.31 AS build\n.* AS worker\n.* AS server\n.*\nUSER 65532:65532\n.*SFC_DATA=/data\n`, string(b.Files["Dockerfile"]))

	b, err = LowerGo(p, o, Runtime{Target: "local", Import: "example.com/quick/server"})
	require.NoError(t, err)
	require.NotContains(t, string(b.Files["Dockerfile"]), "SFC_DATA")
}
