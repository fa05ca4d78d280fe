// This file finds the previous version of a program, and keeps the code that its processes need.

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/base/funcname"
	"github.com/stateful-entities/sfc/internal/base/progress"
	"github.com/stateful-entities/sfc/internal/base/scratch"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/data/backup"
	"github.com/stateful-entities/sfc/internal/workflow/upgrade"
	"github.com/stateful-entities/sfc/ir"
)

// bundleIR is the name of the IR file in a bundle.
const bundleIR = "program.ir.json"

// An earlier is the previous version of a program.
type earlier struct {
	program  *ir.Program     // nil if there is none
	census   *upgrade.Census // ends with program; nil if no old code is kept
	states   bool            // its states may still exist and must remain readable
	clients  bool            // its clients may still exist, so exported signatures must not change incompatibly
	named    bool            // by --previous
	rollback bool            // the server decides whether states are lost
	bundle   string          // the output folder, if it was read from there
}

// earlierIn returns the program from which the code in the folder dir was generated. The result is empty if there is no
// such program. states says whether states and processes of the program may still exist.
func earlierIn(dir string, states bool) (earlier, error) {
	file := filepath.Join(dir, bundleIR)
	if !exists(file) {
		return earlier{}, nil
	}
	if !states {
		p, err := readIR(file)
		return earlier{program: p}, err
	}
	c, err := censusOfIR(file)
	if err != nil {
		return earlier{}, err
	}
	return earlier{program: c.Latest(), census: c, states: true, bundle: dir}, nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

var errNoVersion = errors.New("want an IR file, a bundle, a data folder, a backup or the URL of a server")

// readCensus reads the version that a user has named. The error wraps errNoVersion if the name may be that of a package.
func readCensus(c *cli.Context, name string) (census *upgrade.Census, err error) {
	info, missing := os.Stat(name)
	switch {
	case strings.HasPrefix(name, "http://") || strings.HasPrefix(name, "https://"):
		census, err = censusOfServer(c, name)
	case missing == nil && info.IsDir():
		if census, err = censusOfFolder(name); errors.Is(err, errNoVersion) && exists(filepath.Join(name, bundleIR)) {
			return censusOfIR(filepath.Join(name, bundleIR))
		}
	case isIRFile(name):
		return censusOfIR(name)
	case missing != nil || filepath.Ext(name) == ".go" || isPythonFile(name):
		err = errNoVersion
	case info.Mode().IsRegular() && isBackup(name): // a pipe can be read only once
		census, err = censusOfBackup(name, c.App.ErrWriter)
	default:
		return censusOfIR(name)
	}
	if err != nil {
		return nil, fmt.Errorf("the previous version %q: %w", name, err)
	}
	return census, nil
}

func isBackup(name string) bool {
	_, err := backup.Sum(name)
	return err == nil
}

func censusOfIR(file string) (*upgrade.Census, error) {
	p, err := readIR(file)
	if err != nil {
		return nil, err
	}
	if err := (&source{program: p, arg: file}).verify(); err != nil {
		return nil, err
	}
	if filepath.Base(file) != bundleIR {
		// The program was deployed with the costs that CheckIR adds to its externs, so add them again.
		// Ignore the diagnostics, which concern a version that is being replaced.
		_ = frontend.CheckIR(p, file, false) // its findings concern a version that is being replaced
	}
	return upgrade.Of(p), nil
}

func censusOfServer(c *cli.Context, url string) (*upgrade.Census, error) {
	client, err := clientAt(c, url)
	if err != nil {
		return nil, err
	}
	switch a, err := client.Get(c.Context, "/program"); {
	case err != nil:
		return nil, err
	case a.Code == "NotFound":
		return nil, errors.New("the server has no route /program: if an earlier release of sfc has built it, give its program.ir.json or a backup")
	case a.Code != "":
		return nil, fmt.Errorf("%s: %s", a.Code, a.Detail)
	default:
		return upgrade.DecodeCensus(a.Body, url)
	}
}

func censusOfFolder(dir string) (*upgrade.Census, error) {
	c, err := storage.ReadCensus(dir)
	if c == nil && err == nil {
		err = errNoVersion
	}
	for i := 0; err == nil && i < len(c.Versions); i++ {
		err = ir.Verify(c.Versions[i].Program)
	}
	return c, err
}

// censusOfBackup unpacks a backup to a temporary folder. Its census is not complete, because the server may have gone on since.
func censusOfBackup(name string, talk io.Writer) (c *upgrade.Census, err error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // it is only read
	temp, err := scratch.New("", "sfc-previous-")
	if err != nil {
		return nil, err
	}
	work := progress.Start(talk, "sfc: reading the backup "+name, progress.Bytes)
	defer work.Stop()
	err = backup.Restore(io.TeeReader(file, work), filepath.Join(temp.Path, "data"), func(l *backup.List) { work.Total(l.Size()) }, func(dir string, l *backup.List) (err error) {
		if !l.IsPortable() {
			return fmt.Errorf("the backup is of the target %q, which has its own format", l.Target)
		}
		if c, err = censusOfFolder(dir); err == nil { // It also reads the folders of shards.
			c.Complete = false
		}
		return err
	})
	return c, errors.Join(err, temp.Remove())
}

func startsProcesses(p *ir.Program) bool { return len(ir.Started(p)) > 0 }

func hasProcesses(c *upgrade.Census) bool {
	return slices.ContainsFunc(c.Versions, func(v *upgrade.Version) bool { return len(v.Groups) > 0 })
}

// keep adds the old code that the processes of the previous version may need.
func (s *source) keep(ctx context.Context, old earlier) (err error) {
	if old.census == nil || old.program.ID != s.program.ID {
		return nil
	}
	var rebuild upgrade.Builder
	if !s.isIR {
		rebuild = func(retain []string) (*ir.Program, error) {
			again := *s
			err := again.compile(ctx, old.program, retain...)
			return again.program, err
		}
	}
	s.program, err = upgrade.Keep(old.census, s.program, rebuild)
	return cmp.Or(ctx.Err(), err) // an interrupted compilation is no reason to lose old code
}

// checkWaits warns of the waits at which the program cannot continue a process. It returns an error if processes are known to be there.
func (s *source) checkWaits(old earlier) error {
	if old.census == nil || !old.states || old.program.ID != s.program.ID || !startsProcesses(old.program) && !hasProcesses(old.census) {
		return nil
	}
	var l diag.List
	warned := map[[2]string]bool{}
	report := upgrade.Compare(old.census, s.program)
	for _, text := range report.Warnings {
		s.warnings.Add(diag.New("SF2007", diag.Position{}, "%s", text).AsWarning())
	}
	for _, w := range notable(report.Waits) {
		d := diag.New("SF2006", diag.Position{}, "%s", describeWait(w, ": "))
		switch key := [2]string{w.Process, w.Why}; {
		case old.census.Drop && preventsUpgrade(w):
			w.Why = "--drop-old-code has left out its code, so the server will start only with --hold"
			s.warnings.Add(diag.New("SF2006", diag.Position{}, "%s", describeWait(w, ": ")).AsWarning())
		case preventsUpgrade(w):
			l.Add(d)
		case w.Verdict == upgrade.Refused && !warned[key] && !old.census.Drop:
			warned[key] = true
			s.warnings.Add(d.AsWarning())
		}
	}
	return l.Err()
}

// tellKept says which old code a program has, if any.
func tellKept(talk io.Writer, p *ir.Program) {
	names := map[string]bool{}
	for _, f := range p.Funcs {
		if k := f.Kept; k != nil && k.Missing == "" && !strings.HasPrefix(k.Name, "sfc.") && f.File != "" {
			name, _, _ := strings.Cut(k.Name, "$")
			names[fmt.Sprintf("%s (version %d)", funcname.Declared(name), k.Version)] = true
		}
	}
	const most = 8
	list := slices.Sorted(maps.Keys(names))
	if len(list) > most {
		list = append(list[:most], fmt.Sprintf("and %d more", len(list)-most))
	}
	if len(list) > 0 {
		fmt.Fprintf(talk, "sfc: kept old code for waiting processes: %s\n", strings.Join(list, ", "))
	}
}
