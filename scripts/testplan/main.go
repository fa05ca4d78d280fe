// Testplan divides the tests of the module in the current folder into the jobs of a stage of
// .ci/soak.
//
// Usage:
//
//	testplan engines|all
//
// It prints a line for each job: a name, and the arguments for go test.
//
//	engines  the tests that need Flink or Kafka, with a job for each test
//	all      all but those; a test that may take long has its own job, and the other tests of a package share one
package main

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
)

func main() {
	if len(os.Args) != 2 || !slices.Contains([]string{"engines", "all"}, os.Args[1]) {
		fmt.Fprintln(os.Stderr, "usage: testplan engines|all")
		os.Exit(2)
	}
	jobs, err := plan(os.DirFS("."), os.Args[1])
	if err != nil {
		fmt.Fprintln(os.Stderr, "testplan:", err)
		os.Exit(1)
	}
	fmt.Println(strings.Join(jobs, "\n"))
}

// plan returns the jobs of a stage.
func plan(module fs.FS, stage string) ([]string, error) {
	packages, err := findTests(module)
	if err != nil {
		return nil, err
	}
	var jobs []string
	for _, dir := range slices.Sorted(maps.Keys(packages)) {
		add := func(name, flag string, tests ...string) {
			job := name + " ./" + strings.TrimPrefix(dir, ".")
			if len(tests) > 0 {
				job += " " + flag + " ^(" + strings.Join(tests, "|") + ")$"
			}
			jobs = append(jobs, job)
		}
		var alone []string
		for _, t := range packages[dir] {
			engines := t.uses("sample.Engines")
			if engines || t.uses("sample.Slow", "sample.SlowAndConcurrent", "sample.Heavy", "sample.Builds", "conformancetest.NewProcess") {
				alone = append(alone, t.name)
				if stage == "engines" && engines || stage == "all" && !engines {
					add(dir+"/"+t.name, "-run", t.name)
				}
			}
		}
		if stage == "all" && len(alone) < len(packages[dir]) {
			add(dir, "-skip", alone...)
		}
	}
	return jobs, nil
}
