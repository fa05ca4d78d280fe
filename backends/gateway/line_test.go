package gateway

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/http/api"
)

func TestUsualLineAgreesWithJSON(t *testing.T) {
	const line = `{"id":"a","method":"T.M","key":"k","deadline":"d","wait":1,"arguments":[1,{"x":"}"}]}` + "\n"
	_, ok := usualLine([]byte(line))
	require.True(t, ok)
	for from := range len(line) {
		for to := from; to <= len(line); to++ {
			for _, edit := range []string{"", " ", `"`, `\`, `\u0041`, "\xff", "\u00a0", "\t", "null", `,"id":"b"`, "}"} {
				text := []byte(line[:from] + edit + line[to:])
				if got, ok := usualLine(text); ok {
					var want api.Line
					require.NoError(t, json.Unmarshal(text, &want), "%s", text)
					require.Equal(t, want, got, "%s", text)
				}
			}
		}
	}
}
