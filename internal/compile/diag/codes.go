// This file lists all diagnostic codes.

package diag

import "slices"

// A Code is a kind of diagnostic. Its first digits are the group:
//
//	SF00  usage and loading
//	SF10  packages and configuration
//	SF11  entities
//	SF12  language
//	SF13  library
//	SF14  copies at calls
//	SF15  what calls to other entities cannot carry
//	SF16  processes
//	SF17  the paper's Python subset
//	SF2   IR
//	SF3   targets
//	SF9   internal errors
type Code struct {
	Code  string
	Title string
	Help  string // default advice, for diagnostics without their own
}

// Codes returns all codes in ascending order.
func Codes() []Code { return slices.Clone(codes) }

// Title returns the title of a code, or "" if the code does not exist.
func Title(code string) string { return find(code).Title }

// find returns what is known of a code. It is the zero value if the code does not exist.
func find(code string) Code {
	if i := slices.IndexFunc(codes, func(c Code) bool { return c.Code == code }); i >= 0 {
		return codes[i]
	}
	return Code{}
}

var codes = []Code{
	{"SF0001", "the package cannot be loaded", "check the path: `go list` with the same arguments says what Go makes of it"},
	{"SF0002", "package does not compile as Go", ""},
	{"SF0003", "a program is one package", "name one package: `sfc vet ./shop`"},
	{"SF0004", "package has nothing that clients can call", ""},
	{"SF0005", "the platform has 32-bit integers", ""},

	{"SF1001", "library code that cannot be compiled as entity code", ""},
	{"SF1003", "error in sfc.yaml", "`sfc explain SF1003` lists what the file may hold"},
	{"SF1004", "function without a Go body", ""},
	{"SF1005", "unknown //sfc: directive", ""},
	{"SF1006", "//sfc: directive in the wrong place", ""},
	{"SF1007", "name of a public function is taken", ""},

	{"SF1101", "entity type has no Key method", ""},
	{"SF1102", "Key method of the wrong form", ""},
	{"SF1103", "entity method with a value receiver that does more than read", ""},
	{"SF1104", "generic entity type", ""},
	{"SF1105", "two entity types with the same name", ""},
	{"SF1106", "reserved name of an entity type", ""},
	{"SF1107", "key field is set outside constructors", ""},
	{"SF1108", "entity built without its key", ""},
	{"SF1109", "entity used as a value", ""},
	{"SF1110", "copy of an entity", ""},
	{"SF1111", "assignment to the receiver of an entity", ""},
	{"SF1112", "unsupported use of another entity's field", ""},
	{"SF1113", "func in the state of an entity", ""},
	{"SF1115", "library type in the state of an entity", ""},
	{"SF1116", "synchronization in the state of an entity", ""},
	{"SF1117", "draft leaves its constructor", ""},
	{"SF1118", "entity type is not a struct", ""},
	{"SF1119", "Key method does more than read its own fields", ""},
	{"SF1120", "wrong use of a function of package sfc", ""},
	{"SF1121", "type has a Key method but is not an entity", "write `//sfc:entity` in the line above the type"},
	{"SF1122", "field that cannot have an index", ""},
	{"SF1123", "migration is declared wrongly", ""},
	{"SF1124", "migration depends on more than the stored state", ""},
	{"SF1125", "JSON method of an entity type", ""},
	{"SF1126", "JSON form that the server does not follow", ""},

	{"SF1201", "process started before the first request", ""},
	{"SF1202", "conversion of a channel or context", ""},
	{"SF1204", "package variable is written after initialization", ""},
	{"SF1205", "range over a map with pointer keys", ""},
	{"SF1206", "unsafe, uintptr or cgo", ""},
	{"SF1207", "cap of a slice in a state", ""},
	{"SF1208", "result that depends on the capacity of a slice in a state", ""},
	{"SF1209", "method that the library calls reaches another entity", ""},
	{"SF1211", "method that the library calls asks for the time or random numbers", ""},
	{"SF1212", "time is measured within one transaction", "bound work by a count, and take the duration of requests from the server's metrics or traces"},
	{"SF1213", "local time zone", "name the zone: `time.UTC`, or the result of `time.LoadLocation(\"Europe/Paris\")`"},

	{"SF1301", "package of the standard library that is not allowed", ""},
	{"SF1302", "library function that is not allowed", ""},
	{"SF1303", "input or output in a request", ""},
	{"SF1305", "unsupported lock or atomic", ""},
	{"SF1306", "reflection or access to the runtime", ""},
	{"SF1307", "randomness that cannot be repeated", ""},
	{"SF1308", "address of a pointer leaks", ""},
	{"SF1309", "library would look inside a reference", ""},
	{"SF1310", "pure function does more than compute on data", ""},

	{"SF1401", "callee writes to its copy of an argument", ""},
	{"SF1402", "one side keeps what the other writes", ""},
	{"SF1404", "identity of a pointer that may be a copy", ""},
	{"SF1405", "cap of a slice that may be a copy", ""},
	{"SF1406", "too much sharing to analyze copies", ""},
	{"SF1407", "decision of a less precise analysis", ""},

	{"SF1501", "type assertion that can never hold", ""},
	{"SF1504", "pull iterator, or iterator in an interface", ""},
	{"SF1506", "library is given a function that reaches another entity", ""},
	{"SF1508", "library type is alive across a call to another entity", ""},
	{"SF1510", "name of a type that differs in the generated program", ""},
	{"SF1511", "construct that has no meaning in a request", ""},

	{"SF1601", "request that waits", ""},
	{"SF1602", "field of an entity in a process that waits", ""},
	{"SF1603", "value that cannot be copied to a process or out of the program", ""},
	{"SF1605", "deferred or indirect call of time.AfterFunc", ""},
	{"SF1606", "process that sleeps for a long time", ""},
	{"SF1607", "process keeps a copy that may become stale", ""},
	{"SF1608", "check of an error that never arrives", ""},
	{"SF1609", "send or lock that cannot wait", ""},
	{"SF1610", "change that an error undoes", ""},
	{"SF1611", "call that is a transaction only for some callers", ""},
	{"SF1612", "process points to an element of a setting", ""},
	{"SF1613", "query in a request", ""},
	{"SF1614", "filter that is not valid", ""},

	{"SF1700", "Python is missing or too old", "install Python 3.15 or later, or name its executable in the variable SFC_PYTHON"},
	{"SF1701", "Python file cannot be read", ""},
	{"SF1702", "construct outside the Python subset", ""},
	{"SF1703", "import outside the Python subset", ""},
	{"SF1704", "type in Python that is unknown or does not fit", ""},
	{"SF1705", "Python class of the wrong form", ""},
	{"SF1706", "Python function that clients cannot call", ""},

	{"SF2001", "IR file cannot be read", "`sfc schema` gives the JSON Schema of such files"},
	{"SF2002", "invalid IR", "`sfc schema` gives the JSON Schema of such files; `sfc compile --emit=ir` shows one that is right"},
	{"SF2004", "change is not compatible with stored state", "convert the field with `//sfc:migrate`, name it with `//sfc:was old`, give it up with `//sfc:drop old`, or start from nothing (`--fresh`)"},
	{"SF2005", "data folder belongs to another program", "choose another folder, or the program whose it is; `sfc run --fresh` deletes the states of the one before"},
	{"SF2006", "waiting process cannot continue", "the server does not start while a process is there: keep what its old code needs, or let it finish first"},
	{"SF2007", "process runs parts of two versions", "if an effect has moved between the two, keep the old function under its name, and give the new one another"},
	{"SF2008", "extern that is missing or not allowed", "docs/reference/stdlib.md lists the functions that an extern may name"},
	{"SF2009", "function with the name of an entity type", "rename the function: the constructor of User is usually NewUser"},

	{"SF3001", "unknown target", "`sfc targets` lists the targets"},
	{"SF3002", "target cannot do what the program needs", "`sfc targets` says what each target can do"},
	{"SF3003", "unknown option of a target", "`sfc targets` lists the options of each target"},
	{"SF3004", "output folder cannot be used", "name a folder that is empty or was made by sfc"},
	{"SF3005", "external backend violates the protocol", "ask who makes the backend: it must read and write what docs/internals/backends.md says"},
	{"SF3006", "target refuses the program", "change what the target refuses, or choose another target (`sfc targets`)"},
	{"SF3007", "transform has no grouping", "say --group-separator=/ to group entities by the beginning of their keys, --group=all for one group, or --group=entity to keep it so"},

	{"SF9001", "internal error", "this is a fault of sfc, not of the program: report it with the source, please"},
}
