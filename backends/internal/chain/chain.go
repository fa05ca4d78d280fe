// This file is the rule that turns a Kafka partition into a log with conditional appends.

// Package chain decides which records of a replicated log count. It does no I/O.
//
// Each record names the record that it follows, and is valid if that is the last valid one. Validity depends only on the log before a
// record, so all readers agree on it. This one rule gives:
//
//   - Fencing. After a valid claim, the records of the former leader follow the wrong record.
//   - Election. Only a server that has read everything can write a valid claim, and of two claims only the first is valid.
//   - Deduplication. The second copy of a record is invalid.
package chain

// An ID identifies a record. The first valid record of a log follows the zero ID.
type ID struct {
	// Writer is chosen at random for each claim, and all records of the claim's term share it. A
	// counter in the data folder would not do, because it would repeat values after the folder is
	// lost.
	Writer [16]byte
	// Sequence grows with each send, also if the send repeats a record; loss.go explains why.
	Sequence uint64
}

// A Position is a prefix of the log. The zero value is the empty one.
type Position struct {
	Tip    ID    // of the last valid record
	Offset int64 // of that record
	Next   int64 // offset of the first record after the prefix
	Bytes  int64 // length of the prefix
}

// IsEmpty reports whether the prefix has no valid record.
func (p Position) IsEmpty() bool { return p.Tip == ID{} }

// A State is what a server knows of the log.
type State struct {
	Position
	Settled Position // the last position that is not within a batch; only there can a server resume
	// Changed is the position of the last valid record that has changed data. That record is either a
	// batch with data, or the first record of the log, which determines the initial data.
	Changed Position
	chunks  []byte
}

// Resume returns a state with the given [State.Settled] and [State.Changed], positioned at settled.
// A caller that does not know changed must pass settled for both.
func Resume(settled, changed Position) State {
	return State{Position: settled, Settled: settled, Changed: changed}
}

// Step takes the next record of the log, and reports whether it is valid. For a valid [Batch] it
// also returns the whole batch. The function isNoData must report whether a whole batch changes no
// data, so that the log may lose it like a heartbeat.
func (s *State) Step(offset int64, r Record, isNoData func(batch []byte) bool) (batch []byte, valid bool) {
	s.Next, s.Bytes = offset+1, s.Bytes+int64(headerSize+len(r.Data))
	if valid = r.Kind != Notice && r.Follows == s.Tip; !valid {
		return nil, false
	}
	s.Tip, s.Offset = r.ID, offset
	switch {
	case r.Kind == Chunk:
		s.chunks = append(s.chunks, r.Data...)
		return nil, true
	case r.Kind == Batch && s.chunks == nil:
		batch = r.Data
	case r.Kind == Batch:
		batch = append(s.chunks, r.Data...)
	}
	s.Settled, s.chunks = s.Position, nil // a claim discards an unfinished batch
	hasData := r.Kind == Batch && !isNoData(batch)
	if hasData || s.Changed.IsEmpty() {
		s.Changed = s.Position
	}
	return batch, true
}

// IsNext reports whether a writer may pass its own record to [State.Step], after Kafka has acknowledged it at the offset. Otherwise
// the writer must read the log, because a claim may precede the record.
func (s *State) IsNext(offset int64) bool { return offset == s.Next }

// Outcome reports whether it is known yet if r is valid, and if so, whether r or a repetition of r
// is valid. The writer must call Outcome after each [State.Step], and must send no other record
// until the outcome is decided.
func (s *State) Outcome(r Record) (decided, valid bool) {
	return s.Tip != r.Follows, s.Tip.Writer == r.ID.Writer && s.Tip.Sequence >= r.ID.Sequence
}
