package main

import (
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

func TestPlan(t *testing.T) {
	module := fstest.MapFS{
		"x_test.go": {Data: []byte(`package x; func TestRoot() {}`)},
		"a/a_test.go": {Data: []byte(`package a
			func TestMain() {}
			func TestQuick() { other.deploy() }
			func TestSlow() { sample.Slow(t) }
			func TestRacy() { sample.SlowAndConcurrent(t) }
			func TestHeavy() { sample.Heavy(t) }
			func TestOnFlink() { t.Run("x", deploy) }`)},
		"a/b_test.go": {Data: []byte(`package a
			func deploy() { newCluster().start() }
			func (cluster) start() { deploy(); sample.With(t, sample.Engines) }`)},
		"a/testdata/a_test.go": {Data: []byte(`package a; func TestData() {}`)},
		"nested/go.mod":        {},
		"nested/a_test.go":     {Data: []byte(`package a; func TestNested() {}`)},
	}
	for stage, want := range map[string][]string{
		"engines": {"a/TestOnFlink ./a -run ^(TestOnFlink)$"},
		"all":     {". ./", "a/TestSlow ./a -run ^(TestSlow)$", "a/TestRacy ./a -run ^(TestRacy)$", "a/TestHeavy ./a -run ^(TestHeavy)$", "a ./a -skip ^(TestSlow|TestRacy|TestHeavy|TestOnFlink)$"},
	} {
		got, err := plan(module, stage)
		require.NoError(t, err)
		require.Equal(t, want, got, stage)
	}
}
