// This file encodes the position that a data folder stores with each write.
//
// The value has up to four parts:
//
//	State.Settled | changedVersion | State.Changed | the term at Changed, if another has replaced it
//
// The last part is present only if a later term has replaced the term at Changed.
//
// Earlier releases read and write only the first part. A write by such a release thus removes the
// other parts, so a stored Changed is never stale. If Changed is missing, any record up to Settled
// may have changed data.

package replica

import (
	"bytes"
	"encoding/binary"
	"encoding/json"

	"github.com/stateful-entities/sfc/backends/internal/chain"
)

const changedVersion = "changed v1"

// encodePosition returns the stored form of a state and of node.earlier.
func encodePosition(s chain.State, earlier *term) []byte {
	b, _ := binary.Append(nil, binary.BigEndian, s.Settled) // a position has a fixed size
	b = append(b, changedVersion...)
	b, _ = binary.Append(b, binary.BigEndian, s.Changed)
	if earlier != nil {
		b = append(b, encode(*earlier)...)
	}
	return b
}

// decodePosition is the inverse of [encodePosition]. For a new folder, b is empty.
func decodePosition(b []byte) (s chain.State, earlier *term, err error) {
	if len(b) == 0 {
		return s, nil, nil
	}
	var settled, changed chain.Position
	size, err := binary.Decode(b, binary.BigEndian, &settled)
	b, known := bytes.CutPrefix(b[size:], []byte(changedVersion))
	if err != nil || !known {
		return chain.Resume(settled, settled), nil, err
	}
	size, err = binary.Decode(b, binary.BigEndian, &changed)
	if err == nil && len(b) > size {
		err = json.Unmarshal(b[size:], &earlier)
	}
	return chain.Resume(settled, changed), earlier, err
}
