package api

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTextIsNeverRepaired(t *testing.T) {
	raw := json.RawMessage(`"\ufffd"`)
	for text, valid := range map[string]bool{"é": true, "\ufffd": true, `\ufffd`: true, "m\xc8": false, "\\\xc8": false} {
		forms := []any{text, &text, []string{text}, map[string]int{text: 1}, struct{ A any }{text}, reference{key: text}}
		for _, form := range forms {
			for _, arguments := range [][]any{{form}, {form, raw}, {form, map[string]any{"a": struct{ R *json.RawMessage }{&raw}}}} {
				_, err := marshalExact(arguments)
				require.Equal(t, valid, err == nil, "%#v: %v", arguments, err)
			}
		}
	}
}
