// This file tests the description of functions with the directive //sfc:process, from which clients are written.

package clients

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/rogpeppe/go-internal/txtar"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/frontend"
)

func TestProcessesAreDescribed(t *testing.T) {
	dir := t.TempDir()
	forms, err := txtar.ParseFile(filepath.Join("..", "conformance", "cases", "processes", "called_in_every_form.txtar"))
	require.NoError(t, err)
	require.NoError(t, txtar.Write(forms, dir))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "go.mod"), []byte("module example.com/p\n\ngo 1.27\n"), 0o600))
	r, err := frontend.Compile(frontend.Options{Dir: dir, Pattern: "."})
	require.NoError(t, err)
	text, err := gateway.OpenAPI(r.Program)
	require.NoError(t, err)
	doc, err := openapi3.NewLoader().LoadFromData(text)
	require.NoError(t, err)
	require.NoError(t, doc.Validate(t.Context()))
	require.NotNil(t, doc.Paths.Value("/v1/requests/{id}/result").Get.Responses.Value("202"))

	p, err := describe(text)
	require.NoError(t, err)
	all := slices.Concat(p.funcs, p.entities[0].methods)
	require.Len(t, all, 34)
	for _, f := range all {
		want := &process{Cancelable: strings.Contains(f.name, "Ctx")}
		if f.name == "NewJob" || f.name == "Job.Add" {
			want = nil
		}
		require.Equal(t, want, f.process, f.name)
	}
}
