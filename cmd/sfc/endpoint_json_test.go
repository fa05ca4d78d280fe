// This file tests the JSON that the command prints for a response.

package main

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/stateful-entities/sfc/internal/http/api"
)

func TestJSONOfAFailureNamesItsErrors(t *testing.T) {
	got := answerJSON(api.Answer{Code: "Application", Errors: []string{"ErrFull"}})
	assert.Equal(t, map[string]any{"code": "Application", "errors": []string{"ErrFull"}}, got)
}
