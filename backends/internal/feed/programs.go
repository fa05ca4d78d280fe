// This file keeps the deployed versions of the program in the control log. Mirrors need their IR to continue the processes that they have written.

package feed

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
)

// A Program is a version of the program that may have written processes.
type Program struct {
	Number  int    `json:"number"` // counts deployments from 1; 0 for a version that was deployed without a record
	Hash    string `json:"hash"`   // as its processes have it
	Version int    `json:"version"`
	Packed  []byte `json:"gzip,omitempty"` // the IR; a record without it withdraws the program, because earlier releases refuse tombstones
}

// programField is the field of a record that has a [Program]. Another format needs another field: all releases ignore those that they do not know.
const programField = "program v1"

// IR returns the program's IR as JSON.
func (p *Program) IR() ([]byte, error) {
	r, err := gzip.NewReader(bytes.NewReader(p.Packed))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

// Programs returns the programs in the order of their deployment. One that was deployed twice may occur twice. The result must not be changed.
func (s *State) Programs() []*Program { return s.programs }

// Newest returns the program that was deployed last, or the zero Program.
func (s *State) Newest() Program {
	if len(s.programs) == 0 {
		return Program{}
	}
	return *s.programs[len(s.programs)-1]
}

// Follows reports whether the program with the given hash and version is the newest deployed
// program, or may have been compiled against it. The hash alone is not enough, because it does not
// cover the version number.
func (s *State) Follows(hash string, version int) bool {
	newest := s.Newest()
	isNewest := hash == newest.Hash && version == newest.Version
	return len(s.programs) == 0 || isNewest || version > newest.Version
}

// observeProgram applies a record of the control log, if it has a program.
func (s *State) observeProgram(record []byte) {
	var fields map[string]json.RawMessage
	p := &Program{}
	if json.Unmarshal(record, &fields) != nil || json.Unmarshal(fields[programField], p) != nil {
		return
	}
	s.programs = slices.DeleteFunc(slices.Clone(s.programs), func(o *Program) bool { return o.Number == p.Number && o.Hash == p.Hash })
	if p.Packed != nil {
		s.programs = append(s.programs, p)
		slices.SortStableFunc(s.programs, func(a, b *Program) int { return cmp.Compare(a.Number, b.Number) })
	}
}

// SetProgram records p with the IR text, or withdraws it if text is nil.
func (c *Control) SetProgram(ctx context.Context, p Program, text []byte) error {
	if p.Packed = nil; text != nil {
		var b bytes.Buffer
		w := gzip.NewWriter(&b)
		_, err := w.Write(text)
		if err = errors.Join(err, w.Close()); err != nil {
			return err
		}
		p.Packed = b.Bytes()
	}
	return c.set(ctx, fmt.Sprintf("program %d %s", p.Number, p.Hash), programField, p)
}
