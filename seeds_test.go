// This file checks that tests take their random numbers from the seed of the run.

package sfc_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// ownSeeds has the tests in which generators of random numbers are the subject.
var ownSeeds = []string{"frontend/library/effects_samples_test.go"}

func TestRandomNumbersComeFromTheSeed(t *testing.T) {
	for _, file := range projectFiles(t, "_test.go") {
		if !slices.Contains(ownSeeds, file) {
			assert.Empty(t, unseeded(t, file, nil), "use sample.Rand or sample.Seed")
		}
	}
}

// unseeded returns the positions at which a file calls the global generator of math/rand, or seeds a generator with a literal or with the time.
// source is as for [parser.ParseFile].
func unseeded(t *testing.T, name string, source any) (found []string) {
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, name, source, parser.SkipObjectResolution)
	require.NoError(t, err)
	if !slices.ContainsFunc(file.Imports, func(i *ast.ImportSpec) bool { return i.Name == nil && strings.HasPrefix(i.Path.Value, `"math/rand`) }) {
		return nil
	}
	ast.Inspect(file, func(n ast.Node) bool {
		call, ok := n.(*ast.CallExpr)
		if !ok {
			return true
		}
		var bad bool
		switch pkg, fn := selected(call.Fun); {
		case fn == "UnixNano":
			bad = true
		case pkg != "rand":
		case fn == "NewPCG" || fn == "NewSource":
			_, bad = call.Args[0].(*ast.BasicLit)
		default:
			bad = !strings.HasPrefix(fn, "New")
		}
		if bad {
			found = append(found, fset.Position(call.Pos()).String())
		}
		return true
	})
	return found
}

// selected returns the names in an expression x.name. x is empty unless it is an identifier.
func selected(e ast.Expr) (x, name string) {
	s, ok := e.(*ast.SelectorExpr)
	if !ok {
		return "", ""
	}
	if id, ok := s.X.(*ast.Ident); ok {
		x = id.Name
	}
	return x, s.Sel.Name
}

func TestUnseeded(t *testing.T) {
	require.Equal(t, []string{"x.go:3:9", "x.go:4:9", "x.go:5:9"}, unseeded(t, "x.go", `package x
import "math/rand/v2"
var _ = rand.IntN(3)
var _ = rand.NewPCG(1, 2)
var _ = time.Now().UnixNano()
var _ = rand.New(rand.NewPCG(seed, 2)).IntN(3)`))
}
