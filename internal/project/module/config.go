// This file reads the configuration file sfc.yaml.

package module

import (
	"cmp"
	"errors"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/internal/compile/diag"
)

// ConfigName is the name of the configuration file. It is in the same folder as go.mod.
const ConfigName = "sfc.yaml"

// A Config is the contents of sfc.yaml.
type Config struct {
	SFC     string                       `yaml:"sfc"`     // version of the format: v1
	Pure    []string                     `yaml:"pure"`    // import paths of packages outside of the module that entity code may use
	Outside map[string]Outside           `yaml:"outside"` // packages of the module, by import path, whose functions processes call as they are
	Limits  Limits                       `yaml:"limits"`  // for each request
	Targets map[string]map[string]string `yaml:"targets"` // options by target and name

	Public   map[string][]string           `yaml:"public"`   // by the import path of a program: further packages whose functions clients may call
	Webhooks map[string]map[string]Webhook `yaml:"webhooks"` // by the import path of a program, and the path of the URL
	// Topics is keyed by the import path of a program, and then by the topic's name in Kafka.
	Topics map[string]map[string]Topic `yaml:"topics"`

	Immutable []string `yaml:"immutable"` // struct types, each with its import path

	// Fields is keyed by struct types, which are named as in Immutable.
	Fields map[string]FormerFields `yaml:"fields"`

	places map[string]diag.Position // of keys, by their path; see Place
}

// Place returns the position of a key in the file, given with those around it: Place("targets", "native", "cache"). It is zero if the file does not
// have the key.
func (c *Config) Place(path ...string) diag.Position { return c.places[strings.Join(path, "\x00")] }

// Outside has the options of a package whose functions run outside of the program. Zero means that the file does not set one.
type Outside struct {
	Timeout   time.Duration `yaml:"timeout"`  // after which the context of a call ends
	Parallel  int           `yaml:"parallel"` // number of calls at a time
	Retries   `yaml:",inline"`
	Functions map[string]Retries `yaml:"functions"` // by their names in the package; they override the package's options
}

// FormerFields says which fields of a struct type are renamed or dropped.
type FormerFields struct {
	Was  map[string]string `yaml:"was"`
	Drop []string          `yaml:"drop"`
}

// Retries has the fields of execution.Retries.
type Retries struct {
	Attempts   int           `yaml:"attempts"`
	Backoff    time.Duration `yaml:"backoff"`
	MaxBackoff time.Duration `yaml:"max-backoff"`
}

// Limits are the limits of a request, as in runner.Limits. Zero means that the file does not set the limit.
type Limits struct {
	Steps       int64 `yaml:"steps"`
	Depth       int   `yaml:"depth"`
	Bytes       int64 `yaml:"bytes"`
	Invocations int   `yaml:"invocations"`
	Entities    int   `yaml:"entities"`
	State       int   `yaml:"state"`
	Message     int   `yaml:"message"`
}

// CheckOutside returns an error if a package in c.Outside, c.Immutable or c.Fields belongs neither
// to the module nor to one that it requires. path is the module's path, and dir its folder.
func (c *Config) CheckOutside(path, dir string) error {
	for _, name := range slices.Concat(c.Immutable, slices.Sorted(maps.Keys(c.Fields))) {
		dot := strings.LastIndexByte(name, '.')
		isQualified := dot > 0 && token.IsIdentifier(name[dot+1:])
		if !isQualified || name[:dot] != path && !mentions(folderOf(name[:dot], path, dir), name[dot+1:]) {
			at := cmp.Or(c.Place("fields", name), c.Place("immutable"))
			return problem(at, "there is no type %q: want an import path and a name, such as %q", name, path+"/money.Amount")
		}
		former := slices.Concat(c.Fields[name].Drop, slices.Sorted(maps.Values(c.Fields[name].Was)))
		for i, field := range former {
			if !token.IsIdentifier(field) || slices.Contains(former[:i], field) {
				return problem(c.Place("fields", name), "want each former field of %q once, by its name in Go, got %q", name, field)
			}
		}
	}
	for _, p := range slices.Sorted(maps.Keys(c.Outside)) {
		folder := folderOf(p, path, dir)
		if info, err := os.Stat(folder); err != nil || !info.IsDir() {
			return problem(c.Place("outside", p), "the module has no package %q: want an import path such as %q, or one in a module that go.mod requires", p, path+"/bank")
		}
		for _, name := range slices.Sorted(maps.Keys(c.Outside[p].Functions)) {
			if !token.IsExported(name) || !mentions(folder, name) {
				return problem(c.Place("outside", p, "functions", name), "package %q has no exported function %q: want its name alone, such as \"Charge\"", p, name)
			}
		}
	}
	return nil
}

// folderOf returns the folder of the package p, which is below the module with the given path and folder, or in one that this requires. It may
// return "" if there is none.
func folderOf(p, path, dir string) string {
	if rest, inside := strings.CutPrefix(p, path+"/"); inside {
		return filepath.Join(dir, filepath.FromSlash(rest))
	}
	cmd := exec.Command("go", "list", "-find", "-f", "{{if and .Module (not .Module.Main)}}{{.ImportPath}} {{.Dir}}{{end}}", "--", p)
	cmd.Dir = dir
	out, _ := cmd.Output()
	if folder, ok := strings.CutPrefix(strings.TrimSpace(string(out)), p+" "); ok {
		return folder
	}
	return ""
}

// mentions reports whether a Go file in dir has the given word. That is enough to find a misspelled name without loading the package.
func mentions(dir, word string) bool {
	files, _ := os.ReadDir(dir)
	pattern := regexp.MustCompile(`(^|[^\pL\pN_])` + regexp.QuoteMeta(word) + `[^\pL\pN_]`)
	return slices.ContainsFunc(files, func(f os.DirEntry) bool {
		if filepath.Ext(f.Name()) != ".go" {
			return false
		}
		text, _ := os.ReadFile(filepath.Join(dir, f.Name())) // the compiler reports files that cannot be read
		return pattern.Match(text)
	})
}

// problem returns an error in the configuration file.
func problem(at diag.Position, format string, args ...any) error {
	return diag.List{diag.New("SF1003", at, format, args...)}
}

// ReadConfig reads sfc.yaml in the folder of a module. If there is no such file, it returns an empty Config. An error in the file is a [diag.List].
func ReadConfig(dir string) (*Config, error) {
	start := diag.Position{File: filepath.Join(dir, ConfigName), Line: 1, Col: 1}
	if err := checkNames(dir); err != nil {
		return nil, err
	}
	data, err := os.ReadFile(start.File)
	if errors.Is(err, fs.ErrNotExist) {
		return &Config{}, nil
	}
	if err != nil {
		return nil, err
	}
	file, err := oneDocument(data, start)
	if err != nil {
		return nil, err
	}
	c := &Config{places: map[string]diag.Position{}}
	if file != nil {
		check := &configCheck{file: start.File, places: c.places}
		check.value(file, reflect.TypeFor[Config](), nil)
		if err := check.found.Err(); err != nil {
			return nil, err
		}
		if err := file.Decode(c); err != nil {
			return nil, problem(start, "%v", err)
		}
	}
	if c.SFC != "v1" {
		return nil, problem(cmp.Or(c.Place("sfc"), start), "want `sfc: v1`, got %q", c.SFC)
	}
	return c, nil
}
