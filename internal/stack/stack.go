// Package stack describes where a stored process is in its code, and where it continues in another version of the program. Package upgrade
// decides that from the IR, and package runner rewrites the stored frames.
package stack

// An Outline is a process without the values of its variables.
type Outline struct {
	Func       string      `json:"function"`
	Goroutines []Goroutine `json:"goroutines,omitempty"` // in the order of the encoding; none if the process has not begun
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
}

// Same returns the mapping that changes nothing.
func Same(o Outline) *Mapping {
	return &Mapping{o, nil, func(name string) (string, error) { return name, nil }, func(name string) string { return name }}
}
