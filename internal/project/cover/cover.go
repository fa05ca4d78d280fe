// This file adds coverage counters to the files of an overlay.

// Package cover measures the coverage of rewritten files on the statements of their originals.
//
// Go's cover tool ignores overlays. So the go command runs its tools through [Tool], which lets it instrument the original files, and then repeats
// the edits in its output. The blocks and their positions are thus those of go test.
package cover

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// An Edit replaces the text between two offsets of an original file.
type Edit struct {
	From, To int
	Text     string
}

// An Overlay is a file for the flag -overlay of the go command, which ignores Edits.
type Overlay struct {
	Replace map[string]string
	Edits   map[string][]Edit // for the files that have an original
}

// Apply returns a text after some edits. Those at the same offset keep their order.
func Apply(text string, edits []Edit) string {
	slices.SortStableFunc(edits, func(a, b Edit) int { return cmp.Compare(a.From, b.From) })
	var b strings.Builder
	at := 0
	for _, e := range edits {
		b.WriteString(text[at:max(at, e.From)])
		b.WriteString(e.Text)
		at = max(at, e.To)
	}
	return b.String() + text[at:]
}

// Tool calls run for a command line that the go command has passed to -toolexec. file contains an [Overlay].
func Tool(file string, args []string, run func(args []string) error) error {
	at := slices.Index(args, "-outfilelist")
	if at < 0 { // another tool
		return run(args)
	}
	var v Overlay
	text, err := os.ReadFile(file)
	if err := cmp.Or(err, json.Unmarshal(text, &v)); err != nil {
		return err
	}
	list, err := os.ReadFile(args[at+1])
	if err != nil {
		return err
	}
	empty := filepath.Join(filepath.Dir(args[at+1]), "empty.txt") // stands for added files, which get no counters
	if err := os.WriteFile(empty, []byte("package p\n"), 0o600); err != nil {
		return err
	}
	command, inputs := slices.Clone(args[:at+2]), args[at+2:]
	for _, in := range inputs {
		if v.Replace[in] != "" && v.Edits[in] == nil {
			in = empty
		}
		command = append(command, in)
	}
	if err := run(command); err != nil {
		return err
	}
	outputs := strings.Split(string(list), "\n")[1:] // the first declares the counters
	for i, in := range inputs {
		if err := v.redo(in, outputs[i]); err != nil {
			return fmt.Errorf("coverage of %q: %w", in, err)
		}
	}
	return nil
}

// redo changes out, which the cover tool has made of in, as the overlay changes in.
func (v *Overlay) redo(in, out string) error {
	if v.Replace[in] == "" {
		return nil
	}
	source := in
	if v.Edits[in] == nil {
		source = v.Replace[in]
	}
	original, err := os.ReadFile(source)
	if err != nil {
		return err
	}
	counted, err := os.ReadFile(out)
	if err != nil {
		return err
	}
	text := string(original)
	if v.Edits[in] != nil {
		_, body, _ := strings.Cut(string(counted), "\n") // a line directive
		counters, err := insertions(text, body)
		if err != nil {
			return err
		}
		text = Apply(text, append(counters, v.Edits[in]...))
	}
	return os.WriteFile(out, []byte("//line "+in+":1:1\n"+strings.TrimPrefix(text, "\uFEFF")), 0o600)
}

// inserted matches what the cover tool inserts, except for the braces around an else branch.
var inserted = regexp.MustCompile(`^((_cover_atomic_\.\w+\(&)?goCover_[0-9a-f]{12}_[^;]*?( ; |;)|; import (_cover_atomic_ "sync/atomic"|_ "runtime/coverage"))`)

// insertions returns the edits with which the cover tool has turned original into counted.
func insertions(original, counted string) (edits []Edit, err error) {
	for at := 0; at < len(original); {
		text := inserted.FindString(counted[:min(len(counted), 200)])
		switch {
		case text != "":
		case strings.HasPrefix(counted, original[at:at+1]):
			at, counted = at+1, counted[1:]
			continue
		case strings.HasPrefix(counted, "{"), strings.HasPrefix(counted, "}"):
			text = counted[:1]
		default:
			return nil, fmt.Errorf("this version of Go inserts %.40q, which sfc does not know: update sfc, or test without coverage", counted)
		}
		edits, counted = append(edits, Edit{at, at, text}), counted[len(text):]
	}
	return append(edits, Edit{len(original), len(original), counted}), nil
}
