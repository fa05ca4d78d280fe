// Package runner is the runtime library that generated code links with. It runs the step functions that package codegen
// generates from a program.
//
// A function that cannot reach another entity is generated as a plain Go function. One that can is generated as a
// [Frame]: a struct that holds its arguments, its results, and the variables that are live across a split point, which
// is a place where the function may suspend (Psarakis et al., "Stateful Entities: Object-oriented Cloud Applications
// as Distributed Dataflows", section 2.3). The frame's method Step runs the function until it returns, calls another
// suspending function on the same entity, or must invoke, create, delete or look up another entity. Step is
// deterministic: it has no clock, network, goroutine or randomness of its own.
//
// A function that clients or other entities call always has a frame, which carries its arguments and results. If the
// function cannot reach another entity, the frame never suspends.
//
// An activation is the stack of frames that one invocation has on one entity. A [Thread] runs frames: it has their
// stack, the constants of the request, and what is left of its [Limits].
//
// # Drivers
//
// A driver runs the frames of a request. All drivers run the same frames and give the same outcomes:
//
//   - [Direct] runs a whole request over a [Store]. It keeps the frames on an explicit stack, so only calls of plain
//     functions nest on the Go stack.
//   - [Chaos] is Direct for tests. At every suspension it encodes all frames, drops them and decodes them again,
//     which reveals a frame whose codec misses a variable.
//   - [Activate] delivers one [Event] to an entity and runs the activation there until it returns or needs an answer
//     from another entity. All that remains between two events is bytes. Its example is a complete engine, and package
//     txn builds concurrent transactions on it.
//   - [Messages] runs whole requests with Activate, for tests.
//
// # Transactions
//
// A request is one transaction. It commits when its root function returns. It aborts if the root function returns an
// error, if a panic leaves the root function, or on a [Stop]. The [Failure] then has the code, entity, method, source
// position and request.
//
// A transaction changes the state of an entity in place, so that pointers to it in frames remain valid. [Direct]
// loads the state once. [Activate] encodes it together with the frames, which preserves these pointers. The state
// counts as changed once a function with Func.Writes has run on it. After a deletion, frames that
// still run on the entity keep its state; a new entity with the same key has a state of its own.
//
// Values are copied when they cross an invocation: arguments, results, the values of panics and the states of new
// entities. Each of these is copied as one graph by encoding and decoding it, so aliases within it survive.
// References are values, and package-level error variables keep their identity. Slices in a copy,
// and in a state that was just loaded, have no capacity beyond their length. The exception is a
// loaded slice whose element type is in Program.Capacities, because the program can observe its
// capacity.
//
// # Panics
//
// A panic unwinds frames up to the nearest [Unwinder], at the cost of one step per frame. Its value is the user's own
// value, a runtime.Error with Go's message (a [RuntimeError] once it has been encoded), or an [*Error] if an entity
// is missing, exists already or has an invalid key. Its position is the user's file and line, which the //line
// directives of generated code provide. The position survives recover, [Rethrow] and a new panic with the same value.
// Recovering from a panic does not undo what the unwound frames have written, in any entity.
//
// A [Stop] ends the request at once, for example because it exceeds a limit or because a state cannot be loaded. No
// deferred function runs, and recover does not see it.
//
// # Generated code
//
// Every generated function takes a [*Thread] as its first parameter. To suspend, Step sets the frame's pc to the
// continuation and returns the result of t.Call, t.Invoke, t.Create, t.Delete or t.Exists. When it continues, it
// finds the frame of the callee in t.Ret, releases it with t.Free, and gets the state of its entity anew from t.Self.
// At its end Step returns [Return]. A plain function with an unwind edge calls t.Caught in a deferred function and
// restores t.Depth. Simple invocations can do without a suspension; see [Thread.BeginInvocation].
//
// Steps bound the running time; one step takes at most about 50 ns. The driver charges for each frame that it starts,
// by size, and for what crosses an invocation, by encoded length. Generated code charges for the rest:
//
//   - calls of plain functions that call others;
//   - backward jumps: t.Take prepays for many, and the unused steps are added to t.Budget again;
//   - calls to the standard library, as frontend/library/library.yaml says: t.Spend for steps, t.Charge for allocated bytes;
//   - single Go operations that may touch much memory, such as moving large values, comparing and hashing strings,
//     and ranging over maps that were once large: [SameText], [Weighed], [Equal], [Flat] and [NoteDeletion].
//
// The standard library may call methods of the program. Such a method runs on a thread of its own, from [Called] to
// t.Release. Generated code calls t.Guard after a library call that may have done so, which charges the request for
// the method's steps.
//
// # Codec
//
// The encoding is deterministic CBOR (RFC 8949, section 4.2.1). A struct in a state or in an interface value is a map
// keyed by field name; elsewhere it is an array of its fields. Map keys are in the bytewise order of their encodings.
// Generated code describes most types by a [Codec], and frames by a [FrameType]. For states and maps, it calls [Enc] and
// [Dec] itself, as the code of earlier releases does for everything.
//
// In a graph, memory that is reached by several paths is written once (tags 28 and 29), and slices of the same array
// still share it after decoding. Memory that is reached once is encoded as it would be outside a graph.
//
// An interface value is encoded as [type name, value]. The runner knows the basic types, times, the errors of the
// standard library and a few lists and maps; Program.Dyn declares all others. Decoding is strict and bounded. It
// returns errors and never panics.
package runner
