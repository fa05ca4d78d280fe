// This file reads files of requests.

package transform

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/apache/beam/sdks/v2/go/pkg/beam"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/io/fileio"
	_ "github.com/apache/beam/sdks/v2/go/pkg/beam/io/filesystem/local" // other file systems are for the pipeline to import

	"github.com/stateful-entities/sfc/internal/base/textfile"
)

// ReadLines returns a PCollection with a [Line] for each line of the files that match a pattern. Unlike textio.Read, it keeps the place of
// each line, which orders requests with the same time. It decompresses files whose names end in .gz, and accepts UTF-16 and all line endings.
// The pipeline fails if no file matches.
func ReadLines(s beam.Scope, pattern string) beam.PCollection {
	s = s.Scope("sfc.ReadLines")
	files := fileio.ReadMatches(s, fileio.MatchFiles(s, pattern, fileio.MatchEmptyDisallow()))
	return beam.ParDo(s, &readLines{}, beam.Reshuffle(s, files))
}

// readLines is a DoFn that emits the lines of a file.
type readLines struct{}

func (*readLines) ProcessElement(ctx context.Context, file fileio.ReadableFile, emit func(Line)) (err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("file %q: %w", file.Metadata.Path, err)
		}
	}()
	in, err := file.Open(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, in.Close()) }()
	lines := bufio.NewReader(textfile.NewReader(in))
	for at := (Place{file.Metadata.Path, 1}); ; at.Line++ {
		text, err := lines.ReadString('\n')
		if err != nil && err != io.EOF {
			return err
		}
		if text == "" {
			return nil
		}
		emit(Line{at, strings.TrimSuffix(text, "\n")})
	}
}
