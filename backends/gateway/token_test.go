// This file tests mistakes in token files.

package gateway

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/runner"
)

func TestMistakesInTokenFiles(t *testing.T) {
	ctr := &runner.EntityType{Name: "Ctr"}
	p := &runner.Program{
		Types: []*runner.EntityType{ctr, {Name: "Vault", Internal: true}},
		Funcs: []*runner.Func{{Name: "Deep", Exported: true}, {Name: "Ctr.Add", Exported: true, Entity: ctr}},
	}
	const misplaced = "is a scope, but stands where the name belongs"
	for text, want := range map[string]string{
		"s3cret Ctr.*": misplaced, "s3cret Ctr.* states": misplaced, "s3cret *": misplaced,
		"s3cret Ctr.Add": misplaced, "s3cret Ctr.Ad": misplaced, "s3cret Ctr.Add,states": misplaced,
		"s3cret a states\n\ns3cret a": "line 3: line 1 has the same token",
		"s3cret a\ns3cret b":          "line 2: line 1 has the same token",
		`"s3cret a Deep" `:            "in quotes", `"s3cret"`: "in quotes", `'s3cret a'`: "in quotes",
	} {
		_, _, err := readTokens(tokenFile(t, text), p)
		require.ErrorContains(t, err, want, text)
		require.NotContains(t, err.Error(), "s3cret")
	}
	for text, want := range map[string]string{
		"s3cret": "", "s3cret admin": "", "s3cret John.Doe": "", "s3cret metrics metrics": "", "s3cret a Ctr.* Ctr.Add Deep api": "",
		"s3cret a Deep api\ns3cret a api Deep": "", "https://login.example api": "",
		"s3cret Deep":           "the token allows everything",
		"s3cret backup":         "the token allows everything",
		"s3cret Ctr":            "the token allows everything",
		"s3cret states queries": "is not part of the scope",
		"s3cret a Dep":          `line 1: "Dep" in the scope matches nothing that clients can request: did you mean "Deep"?`,
		"s3cret a Deep,states":  "not commas",
		"s3cret a Vault.*":      "matches nothing",
	} {
		_, warnings, err := readTokens(tokenFile(t, text), p)
		require.NoError(t, err, text)
		require.Equal(t, want == "", warnings == nil, "%s: %q", text, warnings)
		require.Contains(t, strings.Join(warnings, "\n"), want)
		require.NotContains(t, strings.Join(warnings, "\n"), "s3cret")
	}
}

func TestWarningsOfTokenFilesAreLogged(t *testing.T) {
	var log strings.Builder
	target := testTarget(func(Options) (Executor, error) { return nil, errors.New("enough") })
	Run(t.Context(), target, []string{"--listen", "127.0.0.1:0", "--token-file", tokenFile(t, "s3cret a Nothing")}, io.Discard, &log)
	require.Regexp(t, "level=WARN .*Nothing.* matches nothing", log.String())
}
