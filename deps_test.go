// This file enforces the direction of imports between the folders of the project.

package sfc_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/tools/go/packages"
)

const module = "github.com/stateful-entities/sfc"

// A rule lists the folders of this project that the packages in a folder may import. It applies to everything below the
// folder, too, unless there is a rule for a deeper folder.
type rule struct {
	folder string
	may    []string // folders, with everything below them
}

// The order of the rules does not matter.
var rules = []rule{
	{"", nil}, // package sfc
	{"ir", []string{"internal/base/textfile", "internal/base/jsontag", "internal/base/near", "internal/base/funcname"}},
	{"ir/graph", []string{"ir", "internal/base/funcname", "internal/workflow/callee"}},
	{"internal/compile/diag", nil},
	{"frontend", []string{"ir", "internal/query", "internal/compile/irjson", "internal/workflow/stack", "internal/compile/diag", "internal/base/near", "internal/compile/callgraph", "internal/compile/versions", "internal/base/funcname", "frontend"}},
	{"frontend/python", []string{"internal/compile/diag", "internal/base/scratch"}}, // it does not know the IR
	{"frontend/library", []string{"internal/base/stdname"}},                         // the steps, each of which knows those before it
	{"frontend/library/concurrent", []string{""}},                                   // entity code
	{"frontend/source", []string{"ir", "internal/compile/diag", "internal/base/jsontag", "frontend/library", "frontend/internal/outside", "frontend/internal/pure", "frontend/internal/record", "frontend/internal/generic"}},
	{"frontend/check", []string{"ir", "internal/compile/diag", "internal/base/jsontag", "internal/base/near", "frontend/library", "frontend/source", "frontend/alias", "frontend/internal"}},
	{"frontend/lower", []string{"ir", "internal/workflow/stack", "internal/compile/diag", "frontend/library", "frontend/source", "frontend/check", "frontend/internal", "internal/base/funcname", "internal/base/stdname"}},
	{"frontend/internal", []string{"ir", "internal/compile/diag", "internal/compile/golink", "internal/compile/callgraph", "frontend/internal"}},
	{"frontend/alias", []string{"ir", "internal/base/funcname", "internal/workflow/stack", "internal/compile/callgraph", "internal/compile/golink", "frontend/library", "frontend/internal/debug", "frontend/internal/inplace", "frontend/internal/pure"}},
	{"frontend/plain", []string{"", "internal/project/cover", "internal/compile/diag", "frontend/internal/outside", "frontend/internal/generic"}},
	{"frontend/plain/queries", []string{"runner", "internal/query", "internal/workflow/page"}},
	{"runner/jsonvalue", []string{"runner", "internal/query/refs", "internal/base"}},
	{"runner", []string{"", "runner", "internal/workflow/stack", "internal/workflow/track", "internal/workflow/called", "internal/base/meter", "internal/base/isolate", "internal/base/logging", "internal/base/funcname", "internal/base/textfile", "internal/base/stdname"}},
	{"runner/execution", []string{"", "runner", "internal/http/api", "internal/workflow/stack", "internal/workflow/track", "internal/workflow/called", "internal/workflow/dump", "internal/base/logging"}},
	{"runner/codegen", []string{"", "ir", "internal/compile/golink", "internal/compile/irjson", "internal/workflow/stack", "internal/workflow/callee", "internal/base/funcname", "internal/base/stdname"}},
	{"internal/workflow/callee", []string{"ir"}},
	{"backends", []string{"", "ir", "runner", "internal", "backends"}},
	{"backends/process", []string{"", "ir", "runner", "internal/workflow/page", "internal/http/api", "internal/workflow/track", "internal/workflow/dump", "internal/deploy/option"}}, // what runs requests does not import the HTTP server
	{"backends/storage", []string{"", "ir", "runner", "internal", "backends/process", "backends/internal/archiver", "backends/internal/collect", "backends/internal/lane", "backends/internal/mirrordb", "backends/internal/rollback", "backends/internal/standby", "backends/internal/tracker"}},
	{"backends/storage/internal/database", []string{"runner/execution", "internal/base/folder", "backends/internal/openfiles", "internal/base/scratch"}},
	{"backends/gateway/where", []string{"", "runner", "internal/query"}},
	{"internal/query", []string{"", "ir", "runner", "internal/http/api", "internal/base/near", "internal/compile/irjson"}},
	{"backends/internal", []string{"", "ir", "runner", "internal", "backends/process", "backends/storage"}},
	{"backends/internal/archiver/archivetest", []string{"internal", "backends/internal/archiver", "backends/storage", "backends/gateway/gatewaytest"}},
	{"backends/internal/records", []string{"", "runner", "internal/deploy/kafka", "internal/http/webhook", "backends/internal/feed"}},
	{"backends/internal/cluster", []string{"", "runner", "internal", "backends/internal", "backends/gateway", "backends/process", "backends/storage"}},
	{"backends/beam", []string{"", "ir", "runner", "internal", "backends", "clients"}},
	{"backends/gateway", []string{"", "ir", "runner", "internal/http/api", "internal/base/near", "internal/compile/irjson", "internal/data/backup", "internal/base/folder", "internal/base/scratch", "backends/internal/openfiles", "internal/base/textfile", "internal/deploy/option", "internal/workflow/upgrade", "internal/workflow/track", "internal/workflow/called", "internal/workflow/callee", "internal/base/logging", "internal/http/webhook", "internal/compile/lanes", "backends/internal/lane", "backends/gateway", "backends/internal/standby", "backends/internal/tracker", "backends/internal/ballast"}},
	{"backends/gateway/kafka", []string{"", "runner", "internal/http/api", "internal/deploy/kafka", "internal/deploy/topics", "internal/http/webhook", "backends/gateway", "backends/internal"}},
	{"backends/internal/cluster/mirror", []string{"", "ir", "runner", "internal", "backends/internal", "backends/process", "backends/storage"}},
	{"backends/internal/cluster/leader", []string{"", "runner", "internal", "backends/internal/feed", "backends/internal/mirrordb", "backends/process", "backends/storage"}},
	{"backends/internal/cluster/flink", []string{"internal/deploy"}},
	// The layers of internal, from the lowest. A folder directly in internal has no rule, so a new
	// package must join a layer.
	{"internal/base", nil},
	{"internal/data", []string{"internal/base"}},
	{"internal/deploy", []string{"internal/base"}},
	{"internal/compile", []string{"ir", "internal/base"}},
	{"internal/http", []string{"internal/base"}},
	{"internal/workflow", []string{"", "ir", "internal/base"}},
	{"internal/project", []string{"ir", "internal/base", "internal/compile", "internal/deploy", "internal/http"}},
	{"internal/testing", []string{"internal"}},
	{"internal/deploy/kafka/broker", nil},
	{"internal/workflow/called", []string{"", "runner", "internal/base/jsontag", "internal/workflow/stack", "internal/workflow/track"}},
	{"internal/workflow/dump", []string{"runner", "internal/http/api", "internal/workflow/stack", "internal/base/funcname"}},
	{"internal/http/webhook", []string{"ir", "runner", "internal/base/jsontag", "internal/base/textfile"}},
	{"internal/workflow/page", []string{"", "runner", "internal/query"}},
	{"internal/workflow/upgrade", []string{"ir", "runner", "internal/query", "internal/compile/irjson", "internal/compile/golink", "internal/workflow/stack", "internal/base/clone", "internal/base/funcname"}},
	{"conformance", []string{"", "ir", "runner", "frontend", "backends", "internal", "conformance"}},
	{"clients", []string{"internal/http/api"}},
	{"examples", []string{"", "examples"}},
	{"examples/pipeline", []string{"", "runner", "backends/beam/transform"}}, // it contains generated code
	{"scripts", []string{"internal/base/stdname"}},
	{"cmd/sfc/internal", []string{"internal"}},
	{"cmd/sfc", []string{"", "ir", "runner", "frontend", "backends", "clients", "internal", "conformance", "examples"}},
}

// Libraries that only some folders may import.
var only = map[string][]string{
	"github.com/anishathalye/porcupine":       {"conformance"},
	"github.com/HdrHistogram/hdrhistogram-go": {"backends/bench"},
	"github.com/prometheus/client_golang":     {"backends"},
	"cel.dev/cel-go":                          {"internal/query"},
	"github.com/rs/cors":                      {"backends/gateway"},
	"github.com/coreos/go-oidc":               {"backends/gateway"},
	"go.opentelemetry.io/otel":                {"backends/gateway/tracing"},
	"github.com/urfave/cli":                   {"cmd/sfc"},
	"gopkg.in/yaml.v3":                        {"ir", "frontend", "internal/project/module", "conformance"},
	"golang.org/x/tools":                      {"frontend", "scripts"},
	"go/ast":                                  {"frontend", "scripts"},
	"go/types":                                {"frontend", "scripts"},
	"github.com/apache/beam":                  {"backends/beam", "examples/pipeline"},
	"github.com/IBM/sarama":                   {"internal/deploy/kafka"},
	"github.com/twmb/franz-go":                {"internal/deploy/kafka"},
	"github.com/cockroachdb/pebble":           {"backends/beam/internal/store", "backends/bench", "backends/internal/archiver", "backends/storage", "backends/statefun/engine", "cmd/sfc/internal/bulk"},
	"github.com/minio/minio-go":               {"backends/storage/s3"},
	"gopkg.in/ini.v1":                         {"backends/storage/s3"},
}

func TestImportsPointOneWay(t *testing.T) {
	pkgs, err := packages.Load(&packages.Config{Mode: packages.NeedName | packages.NeedImports}, "./...")
	require.NoError(t, err)
	require.Greater(t, len(pkgs), 5)
	for _, p := range pkgs {
		folder := folderOf(p.PkgPath)
		r := ruleFor(t, folder)
		for path := range p.Imports {
			if path == module || strings.HasPrefix(path, module+"/") {
				to := folderOf(path)
				if !within(to, r.may) && !within(to, []string{r.folder}) {
					t.Errorf("%q imports %q; %q may import only %q", folder, to, r.folder, r.may)
				}
				if backendOf(folder) != "" && backendOf(to) != "" && backendOf(folder) != backendOf(to) {
					t.Errorf("backend %q imports backend %q", folder, to)
				}
				continue
			}
			for lib, folders := range only {
				if (path == lib || strings.HasPrefix(path, lib+"/")) && !within(folder, folders) {
					t.Errorf("%q imports %q; only %q may", folder, path, folders)
				}
			}
		}
	}
}

// The libraries of the targets for clusters, and that of S3, would make the first run much slower.
func TestCommandLinksNoClusterLibrary(t *testing.T) {
	pkgs, err := packages.Load(&packages.Config{Mode: packages.NeedName | packages.NeedImports | packages.NeedDeps}, "./cmd/sfc", "./backends/native/engine")
	require.NoError(t, err)
	require.Len(t, pkgs, 2)
	for p := range packages.Postorder(pkgs) {
		require.False(t, within(p.PkgPath, []string{"github.com/IBM/sarama", "github.com/twmb/franz-go", "github.com/apache/beam", "github.com/minio/minio-go"}), p.PkgPath)
		require.False(t, within(folderOf(p.PkgPath), []string{"internal/testing"}), p.PkgPath)
	}
}

// A server of native may replicate through Kafka. It needs neither the code of the targets for
// clusters nor the imitation of a broker, which brings a second client of Kafka with it.
func TestNativeLinksNoClusterCode(t *testing.T) {
	unwanted := []string{"github.com/twmb/franz-go/pkg/kfake", "github.com/twmb/franz-go/pkg/kgo", "github.com/apache/beam"}
	for _, folder := range []string{
		"backends/beam", "backends/statefun", "backends/gateway/kafka", "backends/internal/cluster",
		"internal/deploy/engines", "internal/deploy/kafka/broker", "internal/testing",
	} {
		require.DirExists(t, folder)
		unwanted = append(unwanted, module+"/"+folder)
	}
	linked := []string{"./backends/native/engine", "./backends/native/replicated", "./backends/storage/s3", "./backends/gateway/tracing"}
	pkgs, err := packages.Load(&packages.Config{Mode: packages.NeedName | packages.NeedImports | packages.NeedDeps}, linked...)
	require.NoError(t, err)
	require.Len(t, pkgs, len(linked))
	for p := range packages.Postorder(pkgs) {
		require.Empty(t, p.Errors)
		for path := range p.Imports {
			require.False(t, within(path, unwanted), "%s imports %s", p.PkgPath, path)
		}
	}
}

func folderOf(path string) string {
	return strings.TrimPrefix(strings.TrimPrefix(path, module), "/")
}

func ruleFor(t *testing.T, folder string) rule {
	best := -1
	for i, r := range rules {
		if (r.folder == "" && folder == "" || r.folder != "" && within(folder, []string{r.folder})) &&
			(best < 0 || len(r.folder) > len(rules[best].folder)) {
			best = i
		}
	}
	require.GreaterOrEqual(t, best, 0, "no import rule for folder %q: add one", folder)
	return rules[best]
}

// within reports whether a folder is in the list or lies below one that is. In the list, "" stands for the root package alone.
func within(folder string, in []string) bool {
	return slices.ContainsFunc(in, func(f string) bool {
		return folder == f || f != "" && strings.HasPrefix(folder, f+"/")
	})
}

// backendOf returns the name of the backend that a folder belongs to, or "" if there is none. The folders that all
// backends share belong to none.
func backendOf(folder string) string {
	rest, ok := strings.CutPrefix(folder, "backends/")
	name, _, _ := strings.Cut(rest, "/")
	if !ok || slices.Contains([]string{"gateway", "process", "storage", "internal", "bench"}, name) {
		return ""
	}
	return name
}
