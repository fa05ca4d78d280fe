// This file keeps the names of earlier releases.

package frontend

import "github.com/stateful-entities/sfc/frontend/library"

// A Row is a [library.Row] with the former name of its field Replacement.
//
// Deprecated: Use [library.Row].
type Row struct {
	Name, Effects, Steps, Bytes, Shows, Twin string
	Allowed, Calls, Debug, Iter              bool
	Code, Why, Instead                       string
}

func formerRow(r library.Row) Row {
	return Row{r.Name, r.Effects, r.Steps, r.Bytes, r.Shows, r.Replacement, r.Allowed, r.Calls, r.Debug, r.Iter, r.Code, r.Why, r.Instead}
}

// Lookup calls [library.Lookup].
//
// Deprecated: Use [library.Lookup].
func Lookup(name string) Row { return formerRow(library.Lookup(name)) }

// LookupType calls [library.LookupType].
//
// Deprecated: Use [library.LookupType].
func LookupType(name string) (Save, Row) {
	save, row := library.LookupType(name)
	return save, formerRow(row)
}

// Save has moved to package library.
//
// Deprecated: Use [library.Save].
type Save = library.Save

// The ways to store a value.
//
// Deprecated: Use the constants of package library.
const (
	SaveNone    = library.SaveNone
	SaveValue   = library.SaveValue
	SaveText    = library.SaveText
	SaveBinary  = library.SaveBinary
	SaveSaver   = library.SaveSaver
	SaveIface   = library.SaveIface
	SaveBuiltin = library.SaveBuiltin
	SaveRefused = library.SaveRefused
)
