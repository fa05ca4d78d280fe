// This file defines the nodes of the IR: declarations, blocks, instructions, terminators and expressions.

// Package ir defines the intermediate representation (IR) of a program. Frontends produce it and backends consume it;
// it does not depend on the source language.
//
// A [Program] is a set of typed functions over entities. A function is a control-flow graph of basic blocks. A
// [Block] is a list of instructions ([Instr]) over expression trees ([Expr]), followed by one terminator ([Term]).
// Expressions read memory and may panic, but they never write to it and never allocate anything that has an identity.
// So the effects of a program happen in the order of its instructions, and the frontend alone decides the order of
// evaluation.
//
// The host is the language whose standard library the program uses. Names of the host begin with its name and a
// colon, as in go:strings.Fields.
//
// # Split points
//
// The terminators [Invoke], [Create], [Destroy] and [Exists] reach another entity. The function is split there (see
// section 2.3 of the paper), and the block that Then names is the continuation. A [Call] is a split point too if the
// called function has one, directly or through its own calls. The IR does not mark such calls: [Analyze] derives
// them, so a change of the callee does not change the text of its callers.
//
// # Text
//
// The text of a program is a tree of mappings, in YAML or JSON ([Encode], [Decode]). The `ir` struct tags below
// define it. A tag holds the key of the field, followed by options:
//
//   - op: the key is the operation of a node. A mapping has the keys of one node, so it has exactly one operation.
//   - opt: the key may be absent. The field then has its zero value.
//   - keyed: the list is written as a mapping from names to elements. The order counts: the first block is the entry.
//   - pairs: the list is written as a list of mappings with one name each.
//   - key: the field is the name under which keyed and pairs write the element.
//   - short: the field may stand for the whole element if the others are absent. `{amount: int}` means `{amount:
//     {type: int}}`, and `bool` alone is a result without a name.
//   - local, block: the field names locals or a block.
//
// An expression that is a bare string is the name of a local.
//
// # Nodes
//
// These are the instructions with their operations and their other keys. Keys in brackets are optional. Instructions,
// and terminators that may fail, also have the optional key `at`, the line in the source file.
//
//	Set           set          to
//	NewCell       cell         to
//	Eval          eval
//	Call          call         [on] [args] [into] [source] [atomic] [back] [shared] [lossy] [gives]
//	CallInterface callface     method [args] [into] [accept] [instead] [atomic] [local] [back] [shared]
//	CallFunc      callfunc     [args] [into] [atomic] [local] [back] [shared]
//	CallExtern    extern       [args] [into]
//	Append        append       [elems] [spread] into
//	Copy          copy         from [into]
//	Clear         clear
//	MapSet        mapset       key to
//	MapGet        mapget       key into
//	MapDel        mapdel       key
//	Keys          keys         into
//	Assert        assert       type into
//	New           new          [to] into
//	MakeList      makelist     len [cap] into
//	List          list         [elems] into
//	ListOf        listof       type into
//	MakeMap       makemap      into
//	Closure       closure      [cells] into
//	Recover       recover      into [keep]
//	HandPanic     handpanic
//	Print         print        [ln]
//	Start         start        [on] [args] [after] [accept]
//
// Terminators:
//
//	Jump          jump
//	If            if           then else
//	Switch        switch       cases default
//	Return        return
//	Panic         panic
//	Repanic       repanic
//	Invoke        invoke       on [args] [into] then [accept]
//	Create        create       into then [accept]
//	Destroy       delete       then
//	Exists        exists       into then
//	Unreachable   unreachable
//
// Expressions. The first six do not follow the struct tags:
//
//	Name          total                      a local, parameter, capture or the own receiver
//	Lit          {int: 7}                   {lit: 7, as: T} where T is a word of this table
//	Unary        {neg: x}                   neg not inv
//	Binary       {add: [x, y]}              add sub mul div rem and or xor andnot shl shr eq ne lt le gt ge land lor
//	Field        {field: [x, name]}         {field: [x, name], as: T} of a host type
//	Index        {index: [x, i]}
//	Nil           nil
//	Zero          zero
//	Global        var          [as]
//	FuncVal       func
//	Slice         slice        [lo] [hi] [max]
//	Len           len
//	Cap           cap
//	Deref         deref
//	Addr          addr
//	Convert       convert      as
//	Box           box          as
//	IsNil         isnil
//	StructLit     struct       [fields]
//	ArrayLit      array        [elems] [places]
//	RefTo         ref          key
//	KeyOf         keyof
//	Request       request
//	Panicking     panicking
//
// The type of a literal decides how its value is written, so that no YAML or JSON reader changes it. An integer
// beyond 2^53 and every float or complex number is a string ("1.5", "NaN", "+Inf", "-0", "(1+2i)"). A string that is
// not valid UTF-8 is {b64: base64}.
//
// # Receivers
//
// A method of an entity type names its own receiver in Func.Self. As the operand of a [Field] this name means the
// state of the entity, and everywhere else a reference to the entity. It cannot be assigned, and is never part of a
// frame.
//
// A draft is an entity under construction. It is an ordinary pointer to the state struct of the entity type: `ptr
// User`.
package ir

import "sync/atomic"

// Version is the format of the text: the value of the key `ir` in every file that this package reads and writes.
const Version = "sfc/v1"

// A Program is one application: everything that a backend needs to run it.
type Program struct {
	IR       string     `ir:"ir"`
	ID       string     `ir:"id"`       // import path of the package; identifies the program in data folders and checkpoints
	Name     string     `ir:"name"`     // package name, as %T prints it
	Path     string     `ir:"path,opt"` // import path of the package, if it has moved since ID was chosen (//sfc:was)
	Version  int        `ir:"version"`  // counts from 1, and grows by one whenever the Hash changes
	Types    []*TypeDef `ir:"types,opt,keyed"`
	Entities []*Entity  `ir:"entities,opt,keyed"`
	Vars     []*Var     `ir:"vars,opt,keyed"`
	Externs  []*Extern  `ir:"externs,opt,keyed"`
	Outside  []*Outside `ir:"outside,opt,keyed"`
	Funcs    []*Func    `ir:"funcs,opt,keyed"`
	Init     string     `ir:"init,opt"` // function that sets the Vars; runs once, before the first request
	Edges    []*Edge    `ir:"edges,opt"`
	// Capacities lists the element types of the lists that keep their capacity in stored states, and the elements behind their
	// length. Other lists are stored without these.
	Capacities []*Type `ir:"capacities,opt"`
	Roots      []*Root `ir:"roots,opt"`
	// Webhooks names the functions that receive webhooks. A server must refuse the calls of them that it has not authenticated.
	Webhooks []string `ir:"webhooks,opt"`
	// Topics has the Kafka topics that the program consumes; see [Program.Serves].
	Topics []*Topic `ir:"topics,opt,keyed"`
	// RealTypes names types of the host, such as example.com/shop.event, that a server may look up in
	// its executable. The server then passes values of these types to outside functions, in place of
	// values of the corresponding generated types.
	RealTypes []string `ir:"realtypes,opt"`
	// Anchors has the linker symbols of the host's functions that convert the RealTypes to interfaces.
	// A server that uses RealTypes must link these functions, or the linker may remove methods of the
	// types.
	Anchors []string `ir:"anchors,opt"`
	// Constants has the constants of the program's enumerations, and its other integer constants.
	Constants []*Constant `ir:"constants,opt,keyed"`
	// Language names the source language, such as [Python], if it is not Go. Messages use its terms.
	Language string `ir:"language,opt"`
	// Shares says that in the source language, caller and callee share the memory of arguments and
	// results. Calls to other entities copy these values, so the program is refused if it could notice
	// such a copy.
	Shares bool `ir:"shares,opt"`
	// Strict says that the source language has no zero values. Only a declared pointer type can be
	// nil, and the JSON of a struct has all its fields; see docs/internals/ir.md.
	Strict bool `ir:"strict,opt"`

	index     atomic.Pointer[index] // cache of the positions of declarations, see find
	positions map[any]position      // set by Decode: positions of declarations, blocks, instructions and terminators
	source    string                // set by Decode: name of the file
}

// An Edge is a dataflow edge. It says that From may call Method on entities of the type To. From is an entity type, or a
// function that is not a method. Method may also be "create", "delete" or "exists". [Analyze] derives the edges.
type Edge struct {
	From   string `ir:"from"`
	To     string `ir:"to"`
	Method string `ir:"method"`
}

// A TypeDef declares a named type. Exactly one of Is, Struct, Iface and Empty is set. The anonymous struct and
// interface types of the source are declared too, with Alias set. Such a struct type lists the methods of its embedded
// fields if the program converts it to an interface.
type TypeDef struct {
	Name    string      `ir:"name,key"`    // Line; money.Amount for a type of another package; Pair[int] for an instance
	Package string      `ir:"package,opt"` // import path, if it is not the package of the program
	Local   string      `ir:"local,opt"`   // name that %T prints, if it is not the last element of Name; with the package if the type has moved
	Alias   bool        `ir:"alias,opt"`
	Is      *Type       `ir:"is,opt"`              // underlying type, if it is neither a struct nor an interface
	Struct  []*FieldDef `ir:"struct,opt,pairs"`    // struct type: the fields in order
	Drop    []string    `ir:"drop,opt"`            // struct type: removed fields whose stored values may be lost (//sfc:drop)
	Methods []*Method   `ir:"methods,opt,keyed"`   // methods of a concrete type
	Iface   []*Sig      `ir:"interface,opt,pairs"` // interface type: the method set, sorted by name
	Empty   string      `ir:"empty,opt"`           // "struct" or "interface", for a type without fields or methods
	At      string      `ir:"at,opt"`              // file:line
	Kept    *Kept       `ir:"kept,opt"`            // set if only an earlier version declares it
	// Stored says that a method of it waits, and that states may have its values in interfaces, although this version puts none there.
	Stored bool `ir:"stored,opt"`
	// Form is "", or gives the type a meaning beyond its definition, such as [TupleForm].
	Form string `ir:"form,opt"`
}

// A FieldDef is a field of a struct type.
type FieldDef struct {
	Name     string `ir:"name,key"`
	Type     *Type  `ir:"type,short"`
	Tag      string `ir:"tag,opt"`
	Embedded bool   `ir:"embedded,opt"`
	Was      string `ir:"was,opt"`   // earlier name, under which stored states have the field (//sfc:was)
	Index    bool   `ir:"index,opt"` // queries find entities by the field's values (//sfc:index)
	// Abandoned is only set in the record of a replaced program, if its successor lacks the field: [AbandonedEmpty] or [AbandonedLost].
	Abandoned string `ir:"abandoned,opt"`
	// Default and Initial are JSON texts, or empty. In a strict program, Default is the value that the
	// field gets if an argument lacks it, and Initial is the value that it gets if a stored state
	// lacks it.
	Default string `ir:"default,opt"`
	Initial string `ir:"initial,opt"`
}

// A Method says which function implements a method of a concrete type T. If Pointer is set, *T has the method, but T does
// not. For a method that is promoted from an embedded field, Func is a wrapper that the frontend has generated.
//
// The name of an unexported method of another package begins with that package, as in q.node. Otherwise two packages
// could have different methods of the same name. The same holds for the methods of interfaces.
type Method struct {
	Name     string `ir:"name,key"`
	Func     string `ir:"func,short"`
	Pointer  bool   `ir:"pointer,opt"`
	Promoted bool   `ir:"promoted,opt"` // Func calls the method of an embedded field; not set for entity types
}

// A Sig is a method of an interface type.
type Sig struct {
	Name string `ir:"name,key"`
	Type *Type  `ir:"type,short"` // a func type

	// Package is the import path of an unexported method. [Decode] moves it into the name.
	//
	// Deprecated: The name of an unexported method of another package begins with that package; see [Method].
	Package string `ir:"package,opt"`
}

// An Entity declares an entity type. Its state is the struct type of the same name.
type Entity struct {
	Name     string `ir:"name,key"`     // also the {Type} of the HTTP API
	Internal bool   `ir:"internal,opt"` // clients see neither the type nor its entities
	Key      string `ir:"key"`          // function that computes the key from the state
	Rank     int    `ir:"rank,opt"`     // position in the lock order: callers before callees when first assigned; never reused
	At       string `ir:"at,opt"`
	// Migrations names the functions that convert stored states, oldest first and separated by spaces; see [Migration]. A state is stored with
	// their number. It is not a slice, because an Entity must stay comparable.
	Migrations string `ir:"migrations,opt"`
	// Unstored is only set in the record of a replaced program: no state has the form that this program gives it.
	Unstored bool `ir:"unstored,opt"`
}

// A Var is a package variable. The function that Program.Init names sets it, and it is constant afterwards. If this
// function sets a variable of type error to a new error, the error keeps its identity when it is encoded and decoded, so
// that programs can compare errors with the variable; see [IsSentinel]. All memory that variables lead to keeps its identity
// while a process waits.
type Var struct {
	Name    string `ir:"name,key"`
	Type    *Type  `ir:"type,short"`
	At      string `ir:"at,opt"`
	Outside string `ir:"outside,opt"` // the variable of the host that functions outside use in its place, as in example.com/bank.Visa
	Kept    *Kept  `ir:"kept,opt"`
	Was     string `ir:"was,opt"` // its name in earlier versions (//sfc:was)
}

// An Extern declares a function of the host library that the program calls. Effects, Steps, Bytes and Replacement come
// from the frontend's table of the library. [Effect] and frontend/library/library.yaml describe their notation.
type Extern struct {
	Name        string  `ir:"name,key"`   // go:strings.Fields; with type arguments if generic: go:slices.Sort[list int]
	Params      []*Type `ir:"params,opt"` // the receiver of a method is the first one
	Results     []*Type `ir:"results,opt"`
	Method      bool    `ir:"method,opt"`   // go:strings.Builder.WriteString: called on its first argument
	Variadic    bool    `ir:"variadic,opt"` // the last parameter is a list, whose elements are passed one by one
	Effects     string  `ir:"effects,opt"`  // which arguments it writes and keeps, and what the results share with them
	Calls       bool    `ir:"calls,opt"`    // may call back: a func argument, or a method of a value that it is given
	Debug       bool    `ir:"debug,opt"`    // writes to the log of the target; the output may be repeated
	Steps       string  `ir:"steps,opt"`    // cost in steps; "": in proportion to the texts, lists and maps among the arguments
	Bytes       string  `ir:"bytes,opt"`    // memory that it allocates
	Replacement string  `ir:"twin,opt"`     // function of package runner that runs in its place
	// Link is only set for a pure function, which is the user's own code and gets copies of its
	// arguments. Link has the same form as Func.Link, and Digest identifies the source code of the
	// linked function.
	Link   string `ir:"link,opt"`
	Digest string `ir:"digest,opt"`

	// Twin is a copy of Replacement, which [Complete] makes.
	//
	// Deprecated: Use Replacement.
	Twin string
}

// An Outside is a package of the host whose functions processes call as they are, outside of the program. Func.Outside names these
// functions.
type Outside struct {
	Path   string   `ir:"path,key"`
	Errors []string `ir:"errors,opt,short"` // its variables that hold errors. A call that returns one of these, or an error that wraps one, has an outcome
	Types  []string `ir:"types,opt"`        // its exported names of error types, to which the same applies
	// Exported says that no other type of the package is final, except for instances of exported generic ones.
	Exported bool `ir:"exported,opt"`
}

// A Policy has the options of one outside function, which replace those of its package. Durations have the form 1m30s. Zero means the default.
type Policy struct {
	Errors     []string `ir:"errors"` // the paths of the packages in Program.Outside whose errors are final
	Timeout    string   `ir:"timeout,opt"`
	Parallel   int      `ir:"parallel,opt"`
	Attempts   int      `ir:"attempts,opt"`
	Backoff    string   `ir:"backoff,opt"`
	MaxBackoff string   `ir:"maxbackoff,opt"`
}

// A Func is a function, a method, a constructor, or the body of a closure.
type Func struct {
	Name    string  `ir:"name,key"` // User.BuyItem, Transfer, money.Amount.Add, User.BuyItem$1 (closure), Sum[int]
	File    string  `ir:"file,opt"`
	At      int     `ir:"at,opt"`
	Entity  string  `ir:"entity,opt"`  // entity type of the own receiver
	Self    string  `ir:"self,opt"`    // name of the own receiver; closures inside a method have it too
	Creates string  `ir:"creates,opt"` // constructor: the entity type that it creates
	Outside string  `ir:"outside,opt"` // what the engine does in place of the body: Sleep, or call this function of the host
	Link    string  `ir:"link,opt"`    // the Go expression for a function outside that is a method or an instance; see docs/ir.md
	Policy  *Policy `ir:"policy,opt"`  // of a function outside that has its own options
	// Query is set for a Select function whose filter is a constant.
	Query *Query `ir:"query,opt"`
	// Final has additional final errors for a process that begins with this function; see
	// docs/internals/ir.md.
	Final    []string `ir:"final,opt"`
	Digest   string   `ir:"digest,opt"`   // of the source of a function outside; it has no effect
	Kept     *Kept    `ir:"kept,opt"`     // set if it is code of an earlier version
	Exported bool     `ir:"exported,opt"` // may be requested by clients
	Process  bool     `ir:"process,opt"`  // it only starts a process, whose results clients get in place of its own
	Atomic   bool     `ir:"atomic,opt"`   // it does not wait, even if func values and interfaces of the types that it calls may
	// Stepwise makes the function count as waiting, unless Atomic is set. A process then runs each
	// call that the function makes as a separate transaction.
	Stepwise bool     `ir:"stepwise,opt"`
	Params   []*Local `ir:"params,opt,pairs"` // never cells; the first one is the receiver, if this is a method of a plain type
	Variadic bool     `ir:"variadic,opt"`
	Results  []*Local `ir:"results,opt,pairs"`  // the names are documentation only, "_" if there is none: Return has the values
	Captures []*Local `ir:"captures,opt,pairs"` // closures: the captured variables of the enclosing function, all of them cells
	Locals   []*Local `ir:"locals,opt,keyed"`
	// Derived by Analyze, and optional on input:
	Suspends  bool   `ir:"suspends,opt"` // has a split point
	Recursive bool   `ir:"recursive,opt"`
	Effects   string `ir:"effects,opt"` // effects on the own state and on package variables: "", "reads" or "writes"

	// Only upgrades read these:
	Was       string      `ir:"was,opt"`             // its name in earlier versions (//sfc:was)
	Past      string      `ir:"past,opt"`            // its processes may have run an earlier version of what this names
	Names     []string    `ir:"names,opt"`           // function outside: the declared names of its parameters, and then of its results
	Constants []*Constant `ir:"constants,opt,keyed"` // those of enumerations that its source mentions

	Blocks []*Block `ir:"blocks,keyed"` // the first is the entry
}

// Sleep is the value of Func.Outside for a function that returns after the duration which is its only argument.
const Sleep = "sleep"

// A Local is a variable of a function. If closures share the variable, or its address is taken, it is a cell: it lives on
// the heap, where [NewCell] allocates it. Expressions and assignments use the name of a cell like that of any other
// variable.
type Local struct {
	Name string `ir:"name,key"`
	Type *Type  `ir:"type,short"`
	Cell bool   `ir:"cell,opt"`
	Temp bool   `ir:"temp,opt"` // made by the frontend: the name has no meaning
	// Default is the JSON text of a parameter's value in requests that leave it out, or empty.
	Default string `ir:"default,opt"`
}

// A Block is a basic block: a list of instructions that run in order, and a terminator.
type Block struct {
	Name   string   `ir:"name,key"`
	Unwind *Unwind  `ir:"unwind,opt"`
	Live   []string `ir:"live,opt"` // derived, for blocks that follow a split point: the variables that the frame keeps
	Do     []Instr  `ir:"do,opt"`
	End    Term     `ir:"end"`
	// Columns is either empty, or has the source column of each instruction, followed by the column of
	// the terminator. Columns count bytes from 1. Only diagnostics use them.
	Columns []int `ir:"columns,opt"`
}

// An Unwind says where execution continues after a panic in the block or its terminator. The local Into then holds the
// panic.
type Unwind struct {
	To   string `ir:"to,block"`
	Into string `ir:"into,local"` // a local of type panic
}

// An Instr is an instruction. Fields called Into name the locals that receive the results; "_" drops a result.
type Instr interface{ instr() }

type (
	// Set assigns a value: `{set: place, to: expr}`.
	Set struct {
		Place Expr `ir:"set,op"` // Name, Field, Index (of a list or array), Deref, Global (in Init only)
		To    Expr `ir:"to"`
		At    int  `ir:"at,opt"`
	}
	// NewCell allocates a new variable for a cell: `{cell: x, to: expr}`.
	NewCell struct {
		Local string `ir:"cell,op,local"`
		To    Expr   `ir:"to"`
		At    int    `ir:"at,opt"`
	}
	// Eval evaluates an expression only because it may panic: `{eval: expr}`.
	Eval struct {
		X  Expr `ir:"eval,op"`
		At int  `ir:"at,opt"`
	}
	// Call calls a function of the program. The method of an entity type runs on the receiver of the caller. In a
	// constructor it may also run on a draft, which On names. For calls to other entities see [Invoke].
	Call struct {
		Func   string   `ir:"call,op"`
		On     Expr     `ir:"on,opt"`
		Args   []Expr   `ir:"args,opt"`
		Into   []string `ir:"into,opt,local"`
		At     int      `ir:"at,opt"`
		Source string   `ir:"source,opt"` // of a call that waits, for goroutine dumps; it has no effect
		Atomic bool     `ir:"atomic,opt"` // a process makes it as one transaction, even if the callee waits for other callers

		// These are for calls of host functions, and those that lead to them; see docs/ir.md.
		Back   bool     `ir:"back,opt"`   // what the function writes through its arguments comes back
		Shared []string `ir:"shared,opt"` // the labels of the memory there to which a write stops the process
		Lossy  bool     `ir:"lossy,opt"`  // nothing reads the interfaces there, so they need not get values that are no data
		Gives  bool     `ir:"gives,opt"`  // nothing uses the maps there afterwards, so the function may go on writing to them
	}
	// CallInterface calls a method of an interface value. If the value is a reference, this is an invocation.
	CallInterface struct {
		Recv   Expr     `ir:"callface,op"`
		Method string   `ir:"method"`
		Args   []Expr   `ir:"args,opt"`
		Into   []string `ir:"into,opt,local"`
		Copy   bool     `ir:"accept,opt"` // as for Invoke
		At     int      `ir:"at,opt"`
		// Instead names [Kept] functions that take the place of the methods with the same receiver type.
		Instead []string `ir:"instead,opt"`
		Atomic  bool     `ir:"atomic,opt"` // as for Call
		Local   bool     `ir:"local,opt"`  // the callee does not suspend, even if others of its type do
		Back    bool     `ir:"back,opt"`   // as for Call
		Shared  []string `ir:"shared,opt"`
	}
	// CallFunc calls a func value.
	CallFunc struct {
		Fn     Expr     `ir:"callfunc,op"`
		Args   []Expr   `ir:"args,opt"`
		Into   []string `ir:"into,opt,local"`
		At     int      `ir:"at,opt"`
		Atomic bool     `ir:"atomic,opt"` // as for Call
		Local  bool     `ir:"local,opt"`  // the callee does not suspend, even if others of its type do
		Back   bool     `ir:"back,opt"`   // as for Call
		Shared []string `ir:"shared,opt"`
	}
	// CallExtern calls a declared function of the host library.
	CallExtern struct {
		Extern string   `ir:"extern,op"`
		Args   []Expr   `ir:"args,opt"`
		Into   []string `ir:"into,opt,local"`
		At     int      `ir:"at,opt"`
	}
	// Append is Go's append: `{append: list, elems: […], into: x}`. Instead of elems it may have `spread`, a list or
	// string whose elements are appended.
	Append struct {
		List   Expr   `ir:"append,op"`
		Elems  []Expr `ir:"elems,opt"`
		Spread Expr   `ir:"spread,opt"`
		Into   string `ir:"into,local"`
		At     int    `ir:"at,opt"`
	}
	// Copy is Go's copy.
	Copy struct {
		Dst  Expr   `ir:"copy,op"`
		Src  Expr   `ir:"from"`
		Into string `ir:"into,opt,local"`
		At   int    `ir:"at,opt"`
	}
	// Clear deletes all entries of a map, or sets all elements of a list to zero.
	Clear struct {
		X  Expr `ir:"clear,op"`
		At int  `ir:"at,opt"`
	}
	// MapSet is m[k] = v.
	MapSet struct {
		Map Expr `ir:"mapset,op"`
		Key Expr `ir:"key"`
		To  Expr `ir:"to"`
		At  int  `ir:"at,opt"`
	}
	// MapGet is v, ok = m[k]. The form v = m[k] is the expression [Index].
	MapGet struct {
		Map  Expr     `ir:"mapget,op"`
		Key  Expr     `ir:"key"`
		Into []string `ir:"into,local"` // value, ok
		At   int      `ir:"at,opt"`
	}
	// MapDel is delete(m, k).
	MapDel struct {
		Map Expr `ir:"mapdel,op"`
		Key Expr `ir:"key"`
		At  int  `ir:"at,opt"`
	}
	// Keys makes a sorted list of the keys of a map. With a second target it also makes a list of the values, in the
	// same order. That is needed for NaN keys, whose values cannot be looked up.
	Keys struct {
		Map  Expr     `ir:"keys,op"`
		Into []string `ir:"into,local"` // keys[, values]
		At   int      `ir:"at,opt"`
	}
	// Assert is x.(T). With one target it panics if x has another type. With two, the second one reports whether x
	// has it.
	Assert struct {
		X    Expr     `ir:"assert,op"`
		Type *Type    `ir:"type"`
		Into []string `ir:"into,local"`
		At   int      `ir:"at,opt"`
	}
	// New allocates a variable of a type. The result is a pointer to it.
	New struct {
		Type *Type  `ir:"new,op"`
		To   Expr   `ir:"to,opt"` // nil: the zero value
		Into string `ir:"into,local"`
		At   int    `ir:"at,opt"`
	}
	// MakeList allocates a list of zero values.
	MakeList struct {
		Type *Type  `ir:"makelist,op"`
		Len  Expr   `ir:"len"`
		Cap  Expr   `ir:"cap,opt"`
		Into string `ir:"into,local"`
		At   int    `ir:"at,opt"`
	}
	// List allocates a list of the given elements.
	List struct {
		Type  *Type  `ir:"list,op"`
		Elems []Expr `ir:"elems,opt"`
		Into  string `ir:"into,local"`
		At    int    `ir:"at,opt"`
	}
	// ListOf converts a string to a list of bytes (u8) or runes (i32).
	ListOf struct {
		X    Expr   `ir:"listof,op"`
		Type *Type  `ir:"type"`
		Into string `ir:"into,local"`
		At   int    `ir:"at,opt"`
	}
	// MakeMap allocates an empty map.
	MakeMap struct {
		Type *Type  `ir:"makemap,op"`
		Into string `ir:"into,local"`
		At   int    `ir:"at,opt"`
	}
	// Closure makes a func value of a function that has Captures. Cells names the locals that it captures, in their
	// order.
	Closure struct {
		Func  string   `ir:"closure,op"`
		Cells []string `ir:"cells,opt,local"`
		Into  string   `ir:"into,local"`
		At    int      `ir:"at,opt"`
	}
	// Recover reads a panic slot and clears it. The result is the value of the panic, or nil if there was none.
	Recover struct {
		Slot string `ir:"recover,op,local"`
		Into string `ir:"into,local"`
		Keep bool   `ir:"keep,opt"` // do not clear the slot, so [Repanic] can continue the panic
		At   int    `ir:"at,opt"`
	}
	// HandPanic exchanges the content of a panic slot with a place that all functions of a request share. Around a deferred
	// call, and at the beginning and the end of its callee, it lets a panic go to the callee, and back if that does not
	// recover it.
	HandPanic struct {
		Slot string `ir:"handpanic,op,local"`
		At   int    `ir:"at,opt"`
	}
	// Print is the builtin print or println. It writes to the log of the target.
	Print struct {
		Args []Expr `ir:"print,op"`
		Line bool   `ir:"ln,opt"`
		At   int    `ir:"at,opt"`
	}
	// Start starts a process: a call that runs as a request of its own, after the present request has committed. The
	// arguments are copied here. Results of the call are dropped. Func is no function outside; see [WrapOutsideStarts].
	Start struct {
		Func  string `ir:"start,op"`
		On    Expr   `ir:"on,opt"` // for a method of an entity type: the reference to the entity
		Args  []Expr `ir:"args,opt"`
		After Expr   `ir:"after,opt"`  // a duration, counted from the time of the request; nil: at once
		Copy  bool   `ir:"accept,opt"` // as for Invoke
		At    int    `ir:"at,opt"`
	}
)

// A Term is a terminator: it ends a block.
type Term interface{ term() }

type (
	// Jump continues with a block.
	Jump struct {
		To string `ir:"jump,op,block"`
	}
	// If continues with one of two blocks.
	If struct {
		Cond Expr   `ir:"if,op"`
		Then string `ir:"then,block"`
		Else string `ir:"else,block"`
		At   int    `ir:"at,opt"`
	}
	// Switch compares an integer or a string with literals, no two of which are equal.
	Switch struct {
		X       Expr    `ir:"switch,op"`
		Cases   []*Case `ir:"cases"`
		Default string  `ir:"default,block"`
		At      int     `ir:"at,opt"`
	}
	// Return ends the function.
	Return struct {
		Values []Expr `ir:"return,op"`
		At     int    `ir:"at,opt"`
	}
	// Panic starts a panic with a value of type any.
	Panic struct {
		X  Expr `ir:"panic,op"`
		At int  `ir:"at,opt"`
	}
	// Repanic continues the panic in a slot. Its position stays the place where it began.
	Repanic struct {
		Slot string `ir:"repanic,op,local"`
	}
	// Invoke calls a method of the entity that a reference names. On a nil reference the method runs in the
	// activation of the caller with a nil receiver, as in Go.
	Invoke struct {
		Method string   `ir:"invoke,op"`
		On     Expr     `ir:"on"`
		Args   []Expr   `ir:"args,opt"`
		Into   []string `ir:"into,opt,local"`
		Then   string   `ir:"then,block"`
		Copy   bool     `ir:"accept,opt"` // the source accepts that arguments and results are copies (//sfc:copy)
		At     int      `ir:"at,opt"`
	}
	// Create stores a draft as a new entity. The result is a reference to it. The entity gets a copy of the state.
	Create struct {
		Draft Expr   `ir:"create,op"`
		Into  string `ir:"into,local"`
		Then  string `ir:"then,block"`
		Copy  bool   `ir:"accept,opt"` // as for Invoke
		At    int    `ir:"at,opt"`
	}
	// Destroy deletes an entity.
	Destroy struct {
		On   Expr   `ir:"delete,op"`
		Then string `ir:"then,block"`
		At   int    `ir:"at,opt"`
	}
	// Exists reports whether an entity exists.
	Exists struct {
		On   Expr   `ir:"exists,op"`
		Into string `ir:"into,local"`
		Then string `ir:"then,block"`
		At   int    `ir:"at,opt"`
	}
	// Unreachable marks a point that control flow never reaches.
	Unreachable struct {
		Why string `ir:"unreachable,op"`
	}
)

// A Case is one branch of a [Switch].
type Case struct {
	Is *Lit   `ir:"is"`
	To string `ir:"to,block"`
}

// An Expr is an expression without side effects. [Scope.TypeOf] returns its type.
type Expr interface{ expr() }

type (
	// Name is a local, a parameter, a capture or the own receiver. Its text is a bare string.
	Name struct{ Name string }
	// Lit is a literal of a basic type, or of a declared type whose underlying type is basic: `{int: 7}`, `{string:
	// abc}`, `{Color: 7}`. Depending on the kind, Value is a bool, int64, uint64, float64, complex128 or string.
	Lit struct {
		Type  *Type
		Value any
	}
	// Nil is the nil of a list, map, pointer, reference, func or interface type: `{nil: type}`.
	Nil struct {
		Type *Type `ir:"nil,op"`
	}
	// Zero is the zero value of any type.
	Zero struct {
		Type *Type `ir:"zero,op"`
	}
	// Global reads a package variable, or a variable of the host library such as go:io.EOF. Type is the type of a
	// variable of the host library. If it is nil, the type is error.
	Global struct {
		Name string `ir:"var,op"`
		Type *Type  `ir:"as,opt"`
	}
	// FuncVal is a function of the program as a func value.
	FuncVal struct {
		Func string `ir:"func,op"`
	}
	// Unary applies one of the operators neg, not and inv: `{neg: x}`.
	Unary struct {
		Op string
		X  Expr
	}
	// Binary applies an operator to two operands of the same type: `{add: [x, y]}`. The operands of a shift may have
	// different integer types. The operators are add sub mul div rem and or xor andnot shl shr eq ne lt le gt ge land
	// lor.
	Binary struct {
		Op   string
		X, Y Expr
	}
	// Field selects a field of a struct value, of the struct that a pointer points to, or of the state of the own
	// receiver: `{field: [x, f]}`. Type is set if and only if the struct type belongs to the host library, since the
	// program does not declare the fields of such a type.
	Field struct {
		X    Expr
		Name string
		Type *Type // in text: `as`
	}
	// Index is x[i] of a list, array, string, pointer to an array, or map: `{index: [x, i]}`. It is the zero value if
	// a map does not have the key.
	Index struct {
		X, I Expr
	}
	// Slice is x[lo:hi:max] of a list, a string or a pointer to an array.
	Slice struct {
		X   Expr `ir:"slice,op"`
		Lo  Expr `ir:"lo,opt"`
		Hi  Expr `ir:"hi,opt"`
		Max Expr `ir:"max,opt"`
	}
	// Len is the length of a string, list, array, pointer to an array, or map.
	Len struct {
		X Expr `ir:"len,op"`
	}
	// Cap is the capacity of a list, an array or a pointer to an array.
	Cap struct {
		X Expr `ir:"cap,op"`
	}
	// Deref is the variable that a pointer points to.
	Deref struct {
		X Expr `ir:"deref,op"`
	}
	// Addr is the address of a variable: a cell, a field behind a pointer or of the own state, or an element of a
	// list.
	Addr struct {
		X Expr `ir:"addr,op"`
	}
	// Convert converts between numeric types, between types with the same underlying type, from an interface type to
	// one that it implements, from bytes, runes or an integer to a string, and from a list to an array or a pointer
	// to one. The last conversion panics if the list is too short.
	Convert struct {
		X  Expr  `ir:"convert,op"`
		To *Type `ir:"as"`
	}
	// Box converts a value of a concrete type to an interface type.
	Box struct {
		X  Expr  `ir:"box,op"`
		To *Type `ir:"as"`
	}
	// IsNil reports whether a list, map, pointer, reference, func or interface is nil.
	IsNil struct {
		X Expr `ir:"isnil,op"`
	}
	// StructLit is a struct value. Fields that it does not list are zero.
	StructLit struct {
		Type   *Type      `ir:"struct,op"`
		Fields []*FieldTo `ir:"fields,opt,keyed"`
	}
	// ArrayLit is an array value. Elements that it does not list are zero.
	ArrayLit struct {
		Type  *Type  `ir:"array,op"`
		Elems []Expr `ir:"elems,opt"`
		At    []int  `ir:"places,opt"` // index of each element; nil: 0, 1, 2 …
	}
	// RefTo makes a reference from a key, and does not check that the entity exists. It panics with code
	// InvalidArgument if no entity can have the key.
	RefTo struct {
		Entity string `ir:"ref,op"`
		Key    Expr   `ir:"key"`
	}
	// KeyOf is the key of a reference.
	KeyOf struct {
		X Expr `ir:"keyof,op"`
	}
	// Request is a constant of the current request: now (a time), deadline (a time, zero if there is none), id (a string), or
	// caller (a string, who sent the request; empty if the program asks for no tokens).
	Request struct {
		What string `ir:"request,op"`
	}
	// Panicking reports whether a panic slot holds a panic.
	Panicking struct {
		Slot string `ir:"panicking,op,local"`
	}
)

// A FieldTo is the value of one field in a [StructLit].
type FieldTo struct {
	Name string `ir:"name,key"`
	To   Expr   `ir:"to"`
}

func (*Set) instr()           {}
func (*NewCell) instr()       {}
func (*Eval) instr()          {}
func (*Call) instr()          {}
func (*CallInterface) instr() {}
func (*CallFunc) instr()      {}
func (*CallExtern) instr()    {}
func (*Append) instr()        {}
func (*Copy) instr()          {}
func (*Clear) instr()         {}
func (*MapSet) instr()        {}
func (*MapGet) instr()        {}
func (*MapDel) instr()        {}
func (*Keys) instr()          {}
func (*Assert) instr()        {}
func (*New) instr()           {}
func (*MakeList) instr()      {}
func (*List) instr()          {}
func (*ListOf) instr()        {}
func (*MakeMap) instr()       {}
func (*Closure) instr()       {}
func (*Recover) instr()       {}
func (*HandPanic) instr()     {}
func (*Print) instr()         {}
func (*Start) instr()         {}

func (*Jump) term()        {}
func (*If) term()          {}
func (*Switch) term()      {}
func (*Return) term()      {}
func (*Panic) term()       {}
func (*Repanic) term()     {}
func (*Invoke) term()      {}
func (*Create) term()      {}
func (*Destroy) term()     {}
func (*Exists) term()      {}
func (*Unreachable) term() {}

func (*Name) expr()      {}
func (*Lit) expr()       {}
func (*Nil) expr()       {}
func (*Zero) expr()      {}
func (*Global) expr()    {}
func (*FuncVal) expr()   {}
func (*Unary) expr()     {}
func (*Binary) expr()    {}
func (*Field) expr()     {}
func (*Index) expr()     {}
func (*Slice) expr()     {}
func (*Len) expr()       {}
func (*Cap) expr()       {}
func (*Deref) expr()     {}
func (*Addr) expr()      {}
func (*Convert) expr()   {}
func (*Box) expr()       {}
func (*IsNil) expr()     {}
func (*StructLit) expr() {}
func (*ArrayLit) expr()  {}
func (*RefTo) expr()     {}
func (*KeyOf) expr()     {}
func (*Request) expr()   {}
func (*Panicking) expr() {}
