// This file defines the interface between a generated package and the runner: Program, which describes entity types,
// functions and dynamic types; Frame; and the constants and limits of a request.

package runner

import (
	"reflect"
	"sync"
	"sync/atomic"
	"time"
)

// Program describes a generated package. That package has a function Program, which returns the description. A Program must
// not be changed or copied after that.
type Program struct {
	ID      string // module path + package path
	Name    string // package name
	Version int
	Hash    string        // hash of the program's IR; see ir.Hash
	Types   []*EntityType // by EntityType.ID
	Funcs   []*Func       // all functions that have a frame, by Func.ID
	// Dyn lists the concrete types that interface values may hold, except those that the runner knows itself: basic
	// types, time.Time and the errors of the standard library.
	Dyn []*DynType
	// Sentinels lists the package variables that hold errors; see ir.IsSentinel. They are encoded by name, so that they keep their
	// identity.
	Sentinels []Sentinel
	// Variables has pointers to the package variables of a program whose processes wait, by name. What they lead to keeps its
	// identity in stored frames and in calls outside.
	Variables map[string]any
	// Environment has the names of the environment variables that the initialization has read, and whether each was set.
	Environment map[string]bool
	// Capacities lists the element types of the slices that keep their capacity in stored states; see ir.Program.
	Capacities []reflect.Type
	// Alike lists pairs of types between which the program converts pointers.
	Alike [][2]reflect.Type
	// Names maps the names of generated types to the names that Go would print, where these differ:
	// "app.money_Amount" to "money.Amount".
	Names map[string]string
	// RealTypes maps generated types to the qualified names of the types that outside functions
	// get in their place, such as "example.com/shop.event[int]"; see ir.Program.
	RealTypes map[reflect.Type]string
	// Path is the import path of the program's package, if it differs from ID.
	Path string
	// Symbols has a line for each function of the user's source: its generated name, its own name and its file, separated by tabs.
	Symbols []string
	// Strict says that requests must give all values, and may give null only for declared pointer
	// types; see ir.Program.
	Strict bool

	once  sync.Once
	ready *tables // derived from the fields above

	inherited atomic.Bool // see Enc.Inherited
}

// An EntityType describes one type of entity. The state of an entity is a pointer to the generated struct.
type EntityType struct {
	Name     string
	ID       int  // index in Program.Types
	Rank     int  // position in the lock order; the same in all versions of the program
	Internal bool // clients see neither the type nor its entities
	IntKey   bool // keys are integers, in decimal form
	// CheckInt returns an error if key is not an integer of the key's type. For keys of type T it is CheckIntKey[T]; nil
	// means int.
	CheckInt func(key string) error
	Graph    bool                    // several paths in a state may lead to the same memory: encode it as a graph
	Indexes  []Index                 // fields by whose values queries find entities
	Migrated string                  // hash of the code of its migrations; "" if it has none
	New      func() any              // returns a pointer to a zero state
	Key      func(state any) string  // computes the key from a state
	Enc      func(e *Enc, state any) // writes a state as a CBOR map keyed by field name
	Dec      func(d *Dec) any        // reads a state; drops unknown fields, leaves absent ones zero
}

// An Index is a field of an entity type by whose values queries find entities.
type Index struct {
	Field string // its name in filters; for a nested field, a path such as Terms.Rate
	// Value returns its value, as a string, int64, uint64, float32, float64, bool or time.Time. Value
	// is nil for pointers, types with a marshaler, and the fields of embedded and nested structs.
	Value func(state any) any

	Stored string // the name under which it was first stored, unless that is Field
}

// A Func describes a function that has a frame: one that can be requested or invoked, or that suspends.
type Func struct {
	Name        string // User.BuyItem, Transfer
	ID          int
	Entity      *EntityType // the receiver's type; nil for functions that are not methods
	Creates     *EntityType // the entity type that a constructor creates; nil for other functions
	Exported    bool        // can be requested by clients
	Process     bool        // a request for it starts a process, whose result is the response; see ir.Func
	Webhook     bool        // it receives a webhook, so only a gateway that has authenticated the caller may request it
	Consumer    bool        // it runs the records of a topic, and only a gateway may request it
	Params      []string    // names, without a context.Context
	Defaults    []string    // nil, or for each parameter the JSON text of its default or ""
	Variadic    bool
	Results     int    // number of results, including an error
	HasError    bool   // the last result is of type error
	Writes      bool   // may write the state of its own entity: needs a backup or an exclusive lock
	Suspends    bool   // may invoke, create, delete or look up another entity, or waits
	Waits       bool   // may wait for time or for something outside; only processes can run it
	Outside     string // what the engine does in place of the body: sleep, or call this function of the host; see ir.Func
	Layout      string // if Waits is set: a hash of the body, for frames that wait while the program is replaced
	Owners      []int  // indexes of the parameters that may hold the entity which a process belongs to; see ir.Owners
	Locks       []int  // IDs of the entity types that a request for this function may write, create or delete
	ReadOnly    bool   // nothing that it reaches writes, creates or deletes; such requests are not recorded
	Repeatable  bool   // it suspends, and a request for it does the same if it runs again on the same states; see ir.FuncFacts
	CopyArgs    bool   // an argument may hold slices, maps or pointers: copy the arguments of an invocation
	CopyResults bool   // the same for the results
	File        string // position of the declaration in the user's source
	Line        int
	Lines       []int // of its split points
	New         func() Frame
	Zero        func(Frame) // clears a frame for reuse; nil: frames of this function are not pooled

	// Runs is set if a process of this function only stands for a call of another one. If the callee depends on the dynamic type of the
	// first argument, the keys are the names of these types. Otherwise the only key is "".
	Runs map[string]Callee
}

// A Callee is the function under whose name operators see a process. It does not affect how the process runs.
type Callee struct {
	Name     string
	Params   []string // its names for the arguments of the process
	Receiver string   // the one of Params that is its receiver, if any
}

// Func returns the function with the given name, or nil if the program has none with a frame.
func (p *Program) Func(name string) *Func { return p.tables().byName[name] }

// IsRecorded reports whether the outcome of a request for f is recorded, so that the request does
// not run again when its client repeats it. err is the error with which the request ended, or nil.
//
// A read-only request may run again, and so may one that failed because an entity could not be
// loaded or stored. The event of a webhook cannot be sent with a new id, so it may run again after
// any failure except an error that f has returned. The outcome of a topic's consumer is never
// recorded: the consumer stores its position in the topic, which already keeps it from running
// twice.
func (f *Func) IsRecorded(err *Error) bool {
	if f.Consumer || f.Webhook && err != nil && err.Code != "Application" {
		return false
	}
	return !f.ReadOnly && (err == nil || err.Code != "Unavailable")
}

// A DynType describes a concrete type that interface values may hold. Its name is the text of the IR type.
type DynType struct {
	Name string
	Zero any // a zero value of the type; for a pointer type a typed nil
	Enc  func(e *Enc, v any)
	Dec  func(d *Dec) any

	Codec int // if Enc is nil: the index of the codec from which [Link] sets the three fields above

	// Deprecated: Is is ignored: Zero identifies the type.
	Is func(v any) bool
}

// A Sentinel is a package variable that holds an error.
type Sentinel struct {
	Name  string
	Value error
	Typed bool   // its type is not error, but a pointer. A copy is stored with the name, for versions that lack the variable
	Was   string // the name under which earlier versions have stored it, or ""
}

// An Op is the reason why Step returned.
type Op uint8

const (
	Return   Op = iota // the function has returned; its results are in the frame
	Calling            // the function calls another one on the same entity
	Invoking           // the function invokes a method of another entity
	Creating           // the function creates an entity
	Deleting           // the function deletes an entity
	Asking             // the function asks whether an entity exists; Thread.Found has the answer
)

// A Frame is one call of a function: its arguments, live variables and results. The generated struct has a field pc:
// 0 before the first step, [Done] after the function has returned, otherwise the number of the continuation.
type Frame interface {
	Func() *Func
	Step(t *Thread) Op
	Args() []any    // pointers to the argument fields, in order
	Results() []any // pointers to the result fields, in order
	Enc(e *Enc)     // writes pc and what is live there: the arguments at 0, the results at Done
	Dec(d *Dec)
}

// Done is the pc of a frame that has returned.
const Done = -1

// An Unwinder is a frame whose function has unwind edges. Such an edge leads from a block to the place where the function
// continues after a panic in that block. Unwind is called for a panic in the current block. If the block has an unwind
// edge, Unwind stores the panic in the edge's variable, sets pc to the edge's target and returns true.
type Unwinder interface {
	Unwind(p *Panic) bool
}

// A Ref is a reference to an entity. Every generated reference type implements it: `type UserRef string` holds the
// key, and "" is the nil reference.
type Ref interface {
	EntityType() *EntityType
	RefKey() string
}

// A Request holds what a program can learn about the current request. The program sees the same values until the request
// ends.
type Request struct {
	ID       string
	Time     time.Time // what time.Now returns to the program; UTC
	Deadline time.Time // zero: none
	Caller   string    // what sfc.Caller returns to the program
}

// Limits bound one request. Zero fields mean the values of [DefaultLimits].
type Limits struct {
	Steps       int64 `json:"steps"`       // running time: one step takes at most about 50 ns; see the package comment
	Depth       int   `json:"depth"`       // frames on the stack; a frame counts 1 for each 512 bytes of its size
	Bytes       int64 `json:"bytes"`       // bytes allocated
	Invocations int   `json:"invocations"` // invocations, creations, deletions and existence checks
	Entities    int   `json:"entities"`    // entities touched
	State       int   `json:"state"`       // encoded size of one entity's state, in bytes
	Message     int   `json:"message"`     // encoded size of the arguments or results of one invocation, in bytes
}
