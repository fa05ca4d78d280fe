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

// Work holds the checks and decisions about one program that are left to later passes.
type Work struct {
	Callbacks []Callback
	// FormsDecided says that it is settled which code runs outside. From then on, a finding no longer
	// moves code outside, and would be an error instead.
	FormsDecided bool
	// Deferred has the calls through interfaces that hand a panic to their callee.
	Deferred map[ir.Step]bool
	// Boxed returns the declared types, and pointers to them, that are converted to interfaces.
	Boxed func() []types.Type
	// NoteRealTypes sets the fields RealTypes and Anchors of the program's IR.
	NoteRealTypes func(*ir.Program)
	// PureArguments describes the arguments of a call of the pure function fn.
	PureArguments func(fn types.Object, call ast.Node) []pure.Argument
	// ReturnedVariables returns the memory of package variables that the pure function fn may return.
	ReturnedVariables func(fn types.Object) []pure.Memory
	// DecideInit decides whether the program includes an init function that may write to v. If the
	// write is not evident, DecideInit also adds the init function to Suspects.
	DecideInit func(init types.Object, v *types.Var) bool
	// Suspects holds the init functions, and the variables with initializers, that only matter because
	// they may change a variable that the program uses. The map's value says whether the program
	// includes the init function or initializer.
	Suspects map[types.Object]bool
	// Writers holds the declarations of unused variables whose initializers are included only because
	// they may write to a used variable.
	Writers []ast.Node
	// Variants returns the types that the interfaces in the signature of the pure function fn may
	// hold.
	Variants func(fn types.Object, sig *types.Signature) []types.Type
	// Unloaded returns the import paths of the packages that entity code uses, but whose source is not
	// loaded. It skips the modules, other than the user's, that contain a file in skipped.
	Unloaded func(skipped []string) []string
	// Entries returns a function that finds the user's calls that lead to a place in a library.
	Entries func() func(diag.Position) []pure.Entry
}

// A Callback is an error about a method that Go's library cannot run. The error only counts if the
// library may get a value with the method.
type Callback struct {
	*diag.Diagnostic
	Method token.Pos // the position of the method's name in its declaration
	Leaves bool      // it reaches another entity; if false, it needs the time or random numbers
}
