// This file is the child's side, with the protocol between the two processes. Both run the same
// executable, so the protocol needs no version.

package isolate

import (
	"bufio"
	"encoding/binary"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"
)

const (
	nameVariable = "SFC_CHILD_OF"
	// childFlag labels the child in the output of ps. If a different executable has taken the place of
	// this one, that executable refuses the flag instead of running.
	childFlag = "--pure-functions"
	greeting  = "sfc: the child is ready\n"
)

// The exit codes of a child whose call has exceeded a limit.
const (
	exitTime   = 124
	exitMemory = 125
)

// A Handler takes the body of a call, and returns the body of the reply.
type Handler func([]byte) []byte

// ChildOf returns the name of the pool that has started this process, or "".
func ChildOf() string { return os.Getenv(nameVariable) }

// Serve answers the calls of the parent process, and exits when the parent has ended.
func Serve(handle Handler) {
	signal.Ignore(os.Interrupt, syscall.SIGTERM) // the parent may need us to finish its requests
	// If Linux runs out of memory, it should kill this process and not its parent.
	_ = os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0)

	// Reserve standard input and output for the protocol, and redirect the program's own output to
	// standard error. Loggers may already hold the pointer os.Stdout, so overwrite the os.File values
	// instead of the pointers.
	calls, replies := *os.Stdin, *os.Stdout
	*os.Stdin, *os.Stdout = *os.Stderr, *os.Stderr

	// Serve may be called during package initialization, whose goroutine is locked to an OS thread.
	// Switching to a locked goroutine is slow, so serve on a new goroutine.
	go func() {
		defer os.Exit(0) // also after runtime.Goexit
		serve(bufio.NewReader(&calls), &replies, handle)
	}()
	select {}
}

func serve(calls io.Reader, replies io.Writer, handle Handler) {
	w := newWatchdog()
	_, err := io.WriteString(replies, greeting)
	for err == nil {
		var call Call
		if call, err = readMessage(calls); err != nil {
			return
		}
		w.begin(call)
		body := handle(call.Body)
		err = writeMessage(replies, Call{Body: body, Time: w.end()})
	}
}

// headSize is the size of the three numbers before the body of a message.
const headSize = 24

// writeMessage writes a call, or a reply in the same form.
func writeMessage(w io.Writer, m Call) error {
	b := make([]byte, 0, headSize+len(m.Body))
	for _, n := range []int64{int64(m.Time), m.Memory, int64(len(m.Body))} {
		b = binary.LittleEndian.AppendUint64(b, uint64(n))
	}
	_, err := w.Write(append(b, m.Body...))
	return err
}

func readMessage(r io.Reader) (Call, error) {
	var head [headSize]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return Call{}, err
	}
	number := func(i int) int64 { return int64(binary.LittleEndian.Uint64(head[8*i:])) }
	size := number(2)
	body, err := io.ReadAll(io.LimitReader(r, size)) // a wrong size must not exhaust the memory
	if err == nil && int64(len(body)) != size {
		err = io.ErrUnexpectedEOF
	}
	return Call{Time: time.Duration(number(0)), Memory: number(1), Body: body}, err
}
