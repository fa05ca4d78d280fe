// This file loads a program from a single file: an IR file, or a Python file that is compiled to
// IR.

package main

import (
	"context"
	"path/filepath"
	"strings"

	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/frontend/python"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/compile/versions"
	"github.com/stateful-entities/sfc/ir"
)

func isPythonFile(arg string) bool { return strings.EqualFold(filepath.Ext(arg), ".py") }

// isFile reports whether an argument is an IR file or a Python file, and not a package.
func isFile(arg string) bool { return isIRFile(arg) || isPythonFile(arg) }

// readFile reads or compiles the file s.arg, and sets s.program.
func (s *source) readFile(ctx context.Context) (err error) {
	if !isPythonFile(s.arg) {
		s.program, err = readIR(s.arg)
		return err
	}
	text, warnings, err := python.Compile(ctx, s.arg)
	if err != nil {
		return err
	}
	s.warnings = warnings
	s.program, err = ir.Decode(text, irOf(s.arg))
	return irProblems("SF9001", s.arg, err)
}

// irOf returns the name under which messages give positions in the IR of a Python file.
func irOf(file string) string { return "the IR of " + file }

// checkFile checks the program of a file, and makes it the successor of previous, which may be nil.
func (s *source) checkFile(previous *ir.Program) error {
	if err := s.verifyWithTopics(); err != nil {
		return err
	}
	s.warnings = append(s.warnings, frontend.CheckIR(s.program, s.arg, false)...)
	if err := s.warnings.Err(); err != nil {
		return err
	}
	if previous != nil && previous.ID == s.program.ID {
		versions.Follow(s.program, previous)
	}
	// Verify again, because CheckIR has added costs from the library table to the externs.
	return irProblems("SF2002", s.arg, ir.Verify(s.program))
}

// vetFindings returns the warnings that only sfc vet gives for an IR file: externs with wrong
// types, and observable copies in a program that does not set Shares, for which copying is the
// defined behavior.
func (s *source) vetFindings() diag.List {
	if !isIRFile(s.arg) {
		return nil
	}
	return frontend.CheckIR(s.program, s.arg, true)
}
