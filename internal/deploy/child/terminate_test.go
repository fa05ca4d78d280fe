// This file tests how programs are started and stopped on any system. The test binary plays the program.

package child

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// serveSelf starts the test binary, which runs only the test t. There it plays the program, and does not return.
func serveSelf(t *testing.T) *Program {
	if os.Getenv("CHILD_IS_PROGRAM") != "" {
		stop := make(chan os.Signal, 1)
		signal.Notify(stop, os.Interrupt, syscall.SIGTERM)
		fmt.Printf("listening on %s,%s\n", os.Getenv("SFC_TOKEN_FILE"), os.Getenv("SFC_ENGINES"))
		<-stop
		os.Exit(0)
	}
	t.Setenv("CHILD_IS_PROGRAM", "1")
	p, err := Serve(t.Context(), exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$"))
	require.NoError(t, err)
	return p
}

func TestProgramsDoNotGetTheVariablesOfOptions(t *testing.T) {
	if os.Getenv("CHILD_IS_PROGRAM") == "" {
		t.Setenv("SFC_TOKEN_FILE", "tokens")
		t.Setenv("SFC_ENGINES", "engines")
	}
	p := serveSelf(t)
	require.NoError(t, p.End(syscall.SIGTERM))
	require.Equal(t, ",engines", p.URL)
}

func TestProgramThatCannotBeAskedIsKilled(t *testing.T) {
	p := serveSelf(t)
	killed, err := terminate(p.Process, func(*os.Process) error { return errors.ErrUnsupported })
	require.NoError(t, err)
	require.True(t, killed)
	require.ErrorAs(t, <-p.ended, new(*exec.ExitError))
}
