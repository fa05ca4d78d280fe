// This file stores a list in pages when the field of a state is only a pointer to the list. In a
// language such as Python, an append is visible through all variables that refer to the list, so a
// list is represented as a pointer to a slice.
//
// While such a list is stored in pages, the field is the only pointer to the slice. Two rules
// ensure this: generated code calls [Whole] before it copies the pointer, and a slice that two
// pointers lead to is never moved to pages.

package runner

// EncPagedPointer is like [EncPaged] for a field that points to the list.
func EncPagedPointer[T any](e *Enc, field string, p **[]T, l **List[T], whole func(*Enc, []T)) {
	tagged := e.tagged
	EncPtr(e, *p, func(e *Enc, all *[]T) {
		isShared := e.tagged != tagged
		e.Array(1) // as for every pointer to a value that may be nil
		if isShared {
			whole(e, *all)
			return
		}
		encPaged(e, field, all, l, whole)
	})
}

// DecPagedPointer reads a list that [EncPagedPointer] wrote.
func DecPagedPointer[T any](d *Dec, p **[]T, l **List[T], whole func(*Dec) []T) {
	*p = DecPtr(d, func(d *Dec, all *[]T) {
		d.ArrayOf(1)
		decPaged(d, all, l, whole)
	})
}

// DecUnpagedPointer is like [DecUnpaged] for a list that [EncPagedPointer] wrote.
func DecUnpagedPointer[T any](d *Dec, whole func(*Dec) []T) (p *[]T) {
	var l *List[T]
	DecPagedPointer(d, &p, &l, whole)
	return Whole(p, &l)
}
