// Package pending holds what the packages check and lower leave to later passes.
package pending

import (
	"go/ast"
	"go/token"
	"go/types"

	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/ir"
)

// Work is what is left of the checks of one program.
type Work struct {
	Callbacks []Callback
	// FormsDecided says that a finding no longer moves code outside, and would be an error.
	FormsDecided bool
	// Deferred has the calls through interfaces that hand a panic to their callee.
	Deferred map[ir.Step]bool
	// Boxed returns the declared types, and pointers to them, that get into interfaces.
	Boxed func() []types.Type
	// NoteRealTypes sets the fields RealTypes and Anchors of the program's IR.
	NoteRealTypes func(*ir.Program)
	// PureArguments describes the arguments of a call of the pure function fn.
	PureArguments func(fn types.Object, call ast.Node) []pure.Argument
	// ReturnedVariables returns the memory of package variables that such a function may return.
	ReturnedVariables func(fn types.Object) []pure.Memory
	// DecideInit decides whether the program includes an init function that may write to v. If the
	// write is not evident, it adds the function to Suspects.
	DecideInit func(init types.Object, v *types.Var) bool
	// Suspects has the init functions, and the variables with initializers, that only matter because
	// they may change a used variable. The value says whether the program includes one.
	Suspects map[types.Object]bool
	// Writers has the declarations of the variables whose initializers only count for their writes.
	Writers []ast.Node
	// Variants returns the types that the interfaces in the signature of such a function may hold.
	Variants func(fn types.Object, sig *types.Signature) []types.Type
	// Unloaded returns the import paths of the packages without source that entity code uses.
	// It skips the other modules that have one of the given files.
	Unloaded func(skipped []string) []string
	// Entries returns a function that finds the user's calls that lead to a place in a library.
	Entries func() func(diag.Position) []pure.Entry
}

// A Callback is an error about a method that Go's library cannot run. The error only counts if the
// library may get a value with the method.
type Callback struct {
	*diag.Diagnostic
	Method token.Pos // of the name in its declaration
	Leaves bool      // it reaches another entity; otherwise it needs the time or random numbers
}
