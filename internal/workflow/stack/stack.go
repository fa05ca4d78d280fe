// Package stack describes where a stored process is in its code, and where it continues in another version of the program. Package upgrade
// decides that from the IR, and package runner rewrites the stored frames.
package stack

// An Outline is a process without the values of its variables.
type Outline struct {
	Func       string      `json:"function"`
	Goroutines []Goroutine `json:"goroutines,omitempty"` // in the order of the encoding; none if the process has not begun

	Past     Past     `json:"past,omitzero"`
	Errors   []string `json:"errors,omitempty"`   // the error variables and types whose values it holds
	Operated bool     `json:"operated,omitempty"` // it goes on at an operator's command: it has failed, or is restarted
}

// A Past is zero if the program that has stored a process could have brought it to its state. It is a stored format, of version 1.
type Past struct {
	Changed string `json:"changed"` // a function or type that has changed since the process, or one that led to its start, has used it

	// These let an upgrade notice that the change has been undone. They only count while the process has had no further turn.
	Program string `json:"program,omitempty"` // the hash of the last version under which the Past was zero
	Place   string `json:"place,omitempty"`   // a hash of the frames in that version
	Turns   uint64 `json:"turns,omitempty"`
}

// A Goroutine is a stack of frames, outermost first.
type Goroutine struct {
	Main   bool    `json:"main,omitempty"` // it runs the function of the process
	Frames []Frame `json:"frames"`
}

// A Frame is one call of a function.
type Frame struct {
	Func    string `json:"function"`
	PC      int    `json:"pc"`                // see runner.Frame
	Pending bool   `json:"pending,omitempty"` // it is an outside call, or has returned; only the last frame of a goroutine can be

	// Values has, for each variable that the function keeps at PC, the index of the stored value that it gets, or [Zero], or an [Argument].
	// Stored is the number of stored values. If Values is nil, the variables get them in order.
	Values []int `json:"-"`
	Stored int   `json:"-"`
}

// Zero stands for the zero value in Frame.Values.
const Zero = -1

// Argument converts between the index of an argument of the process and the number that stands for it in Frame.Values. Such an argument must
// have a basic type, or be a reference or a time.
func Argument(i int) int { return -2 - i }

// A Mapping says how a program reads a process that another version has stored. Its frames correspond one to one to the stored ones, unless it
// has none.
type Mapping struct {
	Outline
	Arguments []byte // the stored frame with which the process has begun
	// Dynamic returns the present name of the dynamic type of a stored interface or func value.
	Dynamic func(name string) (string, error)
	// Constant returns the present name of a place in a package variable.
	Constant func(name string) string
	// Outside returns the present name of an outside function.
	Outside func(name string) string
}

// Same returns the mapping that changes nothing.
func Same(o Outline) *Mapping {
	same := func(name string) string { return name }
	return &Mapping{o, nil, func(name string) (string, error) { return name, nil }, same, same}
}
