// This file checks that the limits in docs/reference/configuration.md are those of the runner.

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/runner"
)

func TestLimitsAreDocumented(t *testing.T) {
	page, err := os.ReadFile(filepath.Join("..", "..", "docs", "reference", "configuration.md"))
	require.NoError(t, err)
	defaults := reflect.ValueOf(module.Limits(runner.DefaultLimits()))
	messages := reflect.ValueOf(module.Limits(backends.MessageLimits(runner.Limits{}).OrDefault()))
	for i := range defaults.NumField() {
		name := defaults.Type().Field(i).Tag.Get("yaml")
		require.Contains(t, string(page), fmt.Sprintf("\n| `%s` | %d | %d | ", name, defaults.Field(i).Int(), messages.Field(i).Int()))
	}
}
