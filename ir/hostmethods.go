// This file lists the methods that the host library calls on the values of a program.

package ir

import (
	"slices"
	"strings"
)

// A HostUse is a set of kinds of values, such as errors or printed values. [UsedByHost] returns the kinds of values on
// which the host library calls a given method, and [Extern.Uses] those on which a given extern calls methods.
type HostUse uint8

// The kinds of values in a HostUse.
const (
	OnErrors  HostUse = 1 << iota // errors, also the one that ends a request
	OnValues                      // values that are printed, compared or encoded, and the values inside them
	OnTargets                     // values that are decoded into
	OnWriters                     // writers
	OnOthers                      // values of other interfaces of the library: sort.Interface, io.Reader

	AnyUse = OnErrors | OnValues | OnTargets | OnWriters | OnOthers
)

// hostMethods maps the names of methods that Go's library calls to the values on which it calls them. These are the
// methods of all interfaces in the packages that programs may use, and those that the library looks up without a named
// interface.
var hostMethods = map[string]HostUse{
	"Error": OnErrors | OnValues, "Is": OnErrors | OnValues, "As": OnErrors | OnValues, "Unwrap": OnErrors | OnValues,
	"String": OnValues, "GoString": OnValues, "Format": OnValues, "LogValue": OnValues, "IsZero": OnValues,
	"MarshalJSON": OnValues, "MarshalText": OnValues, "MarshalBinary": OnValues, "AppendText": OnValues, "AppendBinary": OnValues,
	"UnmarshalJSON": OnTargets, "UnmarshalText": OnTargets, "UnmarshalBinary": OnTargets, "Scan": OnTargets,
	"MarshalJSONTo": OnValues, "UnmarshalJSONFrom": OnTargets,
	"Len": OnOthers, "Less": OnOthers, "Swap": OnOthers,
	"Write": OnWriters, "WriteString": OnWriters, "WriteByte": OnWriters, "Read": OnOthers,
	"Width": OnOthers, "Precision": OnOthers, "Flag": OnOthers, "Token": OnOthers, "SkipSpace": OnOthers, "ReadRune": OnOthers, "UnreadRune": OnOthers, "ReadByte": OnOthers,
	"Sum": OnOthers, "Reset": OnOthers, "Size": OnOthers, "BlockSize": OnOthers,
	"Int63": OnOthers, "Uint64": OnOthers, "Seed": OnOthers, "Timeout": OnOthers,
}

// Uses returns the kinds of values on which an extern may call methods. It is 0 if the extern does not call back.
func (x *Extern) Uses(p *Program) HostUse {
	var takes func(t *Type) bool // reports whether t contains an interface other than any and error
	takes = func(t *Type) bool {
		if t == nil {
			return false
		}
		u := Underlying(p, t)
		return takes(t.Elem) || slices.ContainsFunc(t.Results, takes) || u != nil && u.Kind != Any && u.Kind != Error && (u.Kind == Host || IsInterface(p, u))
	}
	switch {
	case !x.Calls:
		return 0
	case strings.Contains(x.Effects, "b"):
		return OnErrors | OnValues | OnWriters
	case slices.ContainsFunc(x.Params, takes):
		return AnyUse
	case strings.Contains(x.Effects, "W"):
		return OnErrors | OnValues | OnTargets
	}
	return OnErrors | OnValues
}

// UsedByHost returns the kinds of values on which the host library calls a method of the given name. The result is 0 if
// the library never calls such a method.
func UsedByHost(method string) HostUse { return hostMethods[method] }
