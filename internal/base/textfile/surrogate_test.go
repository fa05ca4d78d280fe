package textfile

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLoneSurrogates(t *testing.T) {
	for text, want := range map[string]string{
		`\ud83d\uDE00 \u00e9 \\ud800 \ud8\`: `\ud83d\uDE00 \u00e9 \\ud800 \ud8\`,
		`\\\uD800`:                          `\\\ufffd`,
		`\ude00\ud83d\ud83d\ude00\ud83d\n`:  `\ufffd\ufffd\ud83d\ude00\ufffd\n`,
	} {
		raw := []byte(text)
		require.Equal(t, text != want, HasLoneSurrogate(raw), text)
		ReplaceLoneSurrogates(raw)
		require.Equal(t, want, string(raw))
	}
}
