// This file tests how the command restore tells archives from backup files.

package main

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestIsArchive(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("s3:file", nil, 0o600))
	for name, want := range map[string]bool{
		"s3://bucket": true, ".": true, "s3:bucket": true, "s3:file": false, "missing": false, "-": false,
	} {
		require.Equal(t, want, isArchive(name), name)
	}
}
