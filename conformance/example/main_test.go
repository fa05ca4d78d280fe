// This file runs the conformance suite on the target.

package main

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/conformance/conformancetest"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestConformance(t *testing.T) {
	target := conformance.NewProcess(backend{})
	defer func() { require.NoError(t, target.Close()) }()
	sample.Slow(t, "it builds one more target")
	conformance.Run(t, target, conformancetest.Options(t, conformancetest.Essential, conformance.Quick))
}
