// This file generates the bundles of targets whose programs are written in Go.

package backends

import (
	"bytes"
	"go/format"
	"go/token"
	"path"
	"strings"
	"text/template"
	"unicode"

	"golang.org/x/mod/module"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/internal/http/webhook"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/codegen"
)

// Runtime describes the runtime package that a Go bundle links with.
type Runtime struct {
	Target string // name of the target
	// Import is the path of the runtime package. The package has a function Target with parameters of type
	// *runner.Program, []byte (the IR as JSON) and runner.Limits. It returns the description of the program for the gateway.
	Import string
	// Library is Go source that a library contains in addition to Program, Target and Handler. It may use the package at
	// Import and the identifiers program, text, limits and target.
	Library       string
	LibraryImport string // path of a further package that Library uses; may be empty
	Options       Values // of the target
	// Stages are further stages of the Dockerfile, with a line break at both ends. They can copy the executable from /out/app in the
	// stage build.
	Stages string
	// Isolated says that a library runs its pure functions in child processes, as a server does.
	Isolated bool
}

// LowerGo returns a bundle that contains the generated package, the program's IR, and a file that connects both to the
// runtime r. Normally this file is a main package, and the bundle is a module with a Dockerfile. If o.Library is set, the file is a
// package to import. The options in o.Target become defaults for the flags of the program (gateway.Target.Flags). LowerGo
// returns an error if one of them has a value that r.Options does not accept.
func LowerGo(p *ir.Program, o Options, r Runtime) (*Bundle, error) {
	if err := r.Options.check(r.Target, o.Target); err != nil {
		return nil, err
	}
	webhook.Mark(p, o.Webhooks)
	text, err := ir.Encode(p, ir.JSON)
	if err != nil {
		return nil, err
	}
	generated, err := codegen.Generate(p, codegen.Options{Tool: o.Tool, Sources: o.Sources})
	if err != nil {
		return nil, err
	}
	folder := codegen.PackageName(p)
	if module.CheckImportPath(folder) != nil || folder == "vendor" { // such as café or aux
		folder = "app"
	}
	b := &Bundle{Files: map[string][]byte{"program.ir.json": text}}
	for name, text := range generated {
		b.Files[folder+"/"+name] = text
	}
	t := tie{
		Tool: o.Tool, Program: strings.ReplaceAll(p.ID, "\n", " "), Folder: folder, Limits: o.Limits.OrDefault(),
		Runtime: r, Package: path.Base(r.Import), Defaults: o.Target, Traces: o.Traces, Links: &links{},
		Webhooks: o.Webhooks, S3: o.S3,
	}
	if err := addPure(b, p, t, o.Library == "" || r.Isolated); err != nil {
		return nil, err
	}
	t.Outside = outsidePackages(p, o, t.Links)
	t.Links.addTypes(p)
	if len(t.Outside) > 0 {
		t.Links.addShared(p)
		t.Links.addTested(p)
		t.Links.addAnchors(p)
	}
	if o.Library != "" {
		t.Name, t.Generated = identifier(path.Base(o.Library)), o.Library+"/"+folder
		b.Files[t.Name+".go"], err = t.write(libraryFile)
		return b, err
	}
	t.Generated = o.Module + "/" + folder
	b.Files["go.mod"], b.Files["go.sum"] = o.GoMod, o.GoSum
	if err := addWorker(b, p, t); err != nil {
		return nil, err
	}
	addDockerfile(b, o, r)
	b.Files["main.go"], err = t.write(mainFile)
	return b, err
}

// identifier returns a valid package name that resembles the last element of an import path.
func identifier(name string) string {
	name = strings.Map(func(r rune) rune {
		if r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r) {
			return r
		}
		return -1
	}, name)
	if !token.IsIdentifier(name) || name == "main" || name == "_" { // empty, a leading digit or a keyword
		return "app" + name
	}
	return name
}

// A tie is the data for the templates mainFile, workerFile and libraryFile, which connect a generated package to a runtime.
type tie struct {
	Runtime
	Tool, Program, Folder string
	Name                  string // package name of the library
	Generated             string // import path of the generated package
	Package               string // name of the runtime package
	Limits                runner.Limits
	Defaults              map[string]string // values of the target's flags
	Outside               []*outsidePackage
	Webhooks              []gateway.Webhook
	Links                 *links
	// Pure is the data for pureFile. workerFile only tests whether Pure is nil, to find out whether
	// the bundle has a pureFile.
	Pure       *pureLinks
	Traces, S3 bool
	Worker     bool // for workerFile
}

func (t tie) write(file *template.Template) ([]byte, error) {
	var b bytes.Buffer
	if err := file.Execute(&b, t); err != nil {
		return nil, err
	}
	return format.Source(b.Bytes()) // sorts imports and aligns values
}

// common is a template for the imports and declarations that mainFile, workerFile and libraryFile have in common.
const common = `
import (
	_ "embed"
{{- if .Worker}}
	"errors"
	{{if eq .Target "statefun"}}"flag"{{end}}
{{- end}}

	program {{printf "%q" .Generated}}
{{range $i, $path := .Links.Imports}}	link{{$i}} {{printf "%q" $path}}
{{end}}{{range .Links.Initialized}}	_ {{printf "%q" .}}
{{end}}{{if or .Links.Hidden .Pure}}	_ "unsafe"
{{end}}
	"github.com/stateful-entities/sfc/backends/gateway"
{{- if .Traces}}
	"github.com/stateful-entities/sfc/backends/gateway/tracing"
{{- end}}
{{- if and .S3 (not .Worker)}}
	_ "github.com/stateful-entities/sfc/backends/storage/s3"
{{- end}}
	{{printf "%q" .Import}}
{{- if and .Name .LibraryImport}}
	{{printf "%q" .LibraryImport}}
{{- end}}
	"github.com/stateful-entities/sfc/runner"
)

//go:embed program.ir.json
var text []byte
{{range $i, $v := .Links.Hidden}}
//go:linkname hidden{{$i}} {{index $v 0}}
{{$.Links.Declaration $i}}
{{end}}
// limits bound each request.
var limits = runner.Limits{
	Steps:       {{.Limits.Steps}},
	Depth:       {{.Limits.Depth}},
	Bytes:       {{.Limits.Bytes}},
	Invocations: {{.Limits.Invocations}},
	Entities:    {{.Limits.Entities}},
	State:       {{.Limits.State}},
	Message:     {{.Limits.Message}},
}

// target describes the program, with the options that sfc.yaml sets.
func target() gateway.Target {
	t := {{.Package}}.Target(program.Program(), text, limits)
{{- if .Traces}}
	t.Traces = tracing.New
{{- end}}
{{- if .Defaults}}
	t.Defaults = map[string]string{ {{- range $name, $value := .Defaults}}
		{{printf "%q: %q" $name $value}},{{end}}
	}
{{- end}}
{{- if .Webhooks}}
	t.Webhooks = []gateway.Webhook{ {{- range .Webhooks}}
		{ {{- printf "Name: %q, Function: %q, Scheme: %q, Headers: %#v, Tolerance: %d" .Name .Function .Scheme .Headers .Tolerance -}} },{{end}}
	}
{{- end}}
{{- if .Outside}}
	variables := map[string]any{ {{- range .Links.Variables}}{{printf "%q" (index . 0)}}: &{{index . 1}}, {{end -}} }
	errorTypes := map[string]error{ {{- range .Links.ErrorTypes}}{{printf "%q" (index . 0)}}: *new({{index . 1}}), {{end -}} }
	{{- if .Links.Tested}}
	tested := {{printf "%#v" .Links.Tested}}
	testedValues := map[string]error{ {{- range $name, $x := .Links.TestedValues}}{{printf "%q" $name}}: {{$x}}, {{end -}} }
	testedTypes := map[string]any{ {{- range $name, $x := .Links.TestedTypes}}{{printf "%q" $name}}: new({{$x}}), {{end -}} }
	{{- end}}
	t.Outside = []gateway.Outside{ {{- range .Outside}}
		{
			Package: {{printf "%q" .Package}}, Timeout: {{printf "%d" .Timeout}}, Parallel: {{.Parallel}},
			{{- if or .Retries.Attempts .Retries.Backoff .Retries.MaxBackoff .RetriesOf}}
			Retries: gateway.Retries{{template "retries" .Retries}},
			RetriesOf: map[string]gateway.Retries{ {{- range $name, $r := .RetriesOf}}{{printf "%q" $name}}: {{template "retries" $r}}, {{end -}} },
			{{- end}}
			Functions: func() map[string]any {
				return map[string]any{ {{- range .Funcs}}{{printf "%q" (index . 0)}}: {{index . 1}}, {{end -}} }
			},
			{{- if .Linked}}
			Linked: map[string]func() any{ {{- range .Linked}}
				{{printf "%q" (index . 0)}}: func() any { return {{index . 1}} },{{end}}
			},
			{{- end}}
			{{- if $.Links.Types}}
			Types: map[string]any{ {{- range $.Links.Types}}{{printf "%q" (index . 0)}}: new({{index . 1}}), {{end -}} },
			{{- end}}
			Errors: map[string]error{ {{- range .Errors}}{{printf "%q" (index . 0)}}: {{index . 1}}, {{end -}} },
			FinalTypes: []any{ {{- range .Final}}new({{.}}), {{end -}} },
			FinalPackages: {{printf "%#v" .FinalPackages}},
			OnlyExported: {{.OnlyExported}},
			{{- if $.Links.Tested}}
			Tested: tested, TestedValues: testedValues, TestedTypes: testedTypes,
			{{- end}}
			Variables: variables,
			ErrorTypes: errorTypes,
		},{{end}}
	}
{{- end}}
{{- if .Links.Anchors}}
	t.Outside[0].Anchors = []func(){ {{- range .Links.Anchors}}hidden{{.}}, {{end -}} }
{{- end}}
	return t
}
{{- define "retries"}}{Attempts: {{.Attempts}}, Backoff: {{printf "%d" .Backoff}}, MaxBackoff: {{printf "%d" .MaxBackoff}}}{{end}}
`

var mainFile = template.Must(template.New("main.go").Parse(`// Code generated by {{.Tool}}. DO NOT EDIT.

// Command {{.Folder}} serves the program {{.Program}} on the target {{.Target}}.
package main
` + common + `
func main() { gateway.Main(target()) }
`))

var libraryFile = template.Must(template.New("library.go").Parse(`// Code generated by {{.Tool}}. DO NOT EDIT.

// Package {{.Name}} is the program {{.Program}} on the target {{.Target}}, as a library.
package {{.Name}}
` + common + `
// Program is the compiled program.
func Program() *runner.Program { return program.Program() }

// Target describes the program to package gateway: gateway.Main serves it over HTTP, with the flags of sfc run.
func Target() gateway.Target { return target() }

// Handler starts the program, and returns the handler of its HTTP API, webhooks and console. The caller must close it.
func Handler(o gateway.EmbedOptions) (*gateway.Embedded, error) { return gateway.Embed(target(), o) }
{{.Library}}`))
