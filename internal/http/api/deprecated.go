// This file keeps the names of earlier releases.

package api

// SetFormerFields fills the deprecated fields of s from s.Select.
func SetFormerFields(s *Snapshot) {
	for _, f := range s.Select {
		s.Entities, s.More = append(s.Entities, f.Entities), append(s.More, f.Next)
	}
	s.Next = s.More
}

// FromFormerFields fills s.Select from the deprecated fields, if it is empty. s is the result for the given selections. FromFormerFields
// reports false if these ask for something that the deprecated fields cannot express.
func FromFormerFields(s *Snapshot, selections []Selection) bool {
	if len(s.Select) > 0 || len(s.Entities) != len(selections) {
		return true
	}
	for i, sel := range selections {
		if sel != (Selection{Type: sel.Type, Key: sel.Key, Where: sel.Where, After: sel.After, Limit: sel.Limit}) {
			return false
		}
		found := Found{Type: sel.Type, Entities: append([]Entity{}, s.Entities[i]...)}
		if i < len(s.More) {
			found.Next = s.More[i]
		}
		s.Select = append(s.Select, found)
	}
	return true
}
