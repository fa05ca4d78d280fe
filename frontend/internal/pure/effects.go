// This file recognizes the functions of the standard library that do more than compute.

package pure

import (
	"go/types"
	"regexp"
	"strings"
)

// anyOf returns a regular expression that matches a name if one of the patterns matches the whole
// name.
func anyOf(patterns ...string) *regexp.Regexp {
	return regexp.MustCompile("^(" + strings.Join(patterns, "|") + ")$")
}

// These match names such as os.ReadFile and database/sql.DB.Query.
var (
	inputOutput = anyOf(
		`(os|os/\w+|syscall|plugin|log/syslog|net/rpc|net/smtp)\.\w+`,
		`os\.(File\.(Read|Seek|Truncate)|Root\.|Process\.).*`,
		`io/ioutil\.(ReadDir|ReadFile|Temp\w+|WriteFile)`,
		`path/filepath\.(Abs|EvalSymlinks|Glob|Walk\w*)`,
		`(net|crypto/tls)\.(Dial|Listen|Lookup|Resolve|Interface|\w*Conn\.).*`,
		`net/http\.(Client\..*|Get|Head|Post\w*|Listen\w+|Serve|Server\..*|\w+\.RoundTrip)`,
		`database/sql\.(Open\w*|(DB|Tx|Conn|Stmt)\..*)`,
		`(text|html)/template\.(Template\.)?Parse(Files|Glob)`,
		`fmt\.Scan\w*`,
	)
	computing = anyOf(`os\.(Is\w+|Expand|NewSyscallError)`)
	settings  = anyOf(`os\.(Getenv|LookupEnv|ExpandEnv|Environ|Exit)`, `log\.(Logger\.)?Fatal\w*`)
	clock     = anyOf(`time\.(Now|Since|Until|Sleep|After|AfterFunc|Tick|NewTimer|NewTicker)`)
	random    = anyOf(`(crypto/rand|math/rand|math/rand/v2)\.\w+`, `hash/maphash\.MakeSeed`, `uuid\.New\w*`)
	seeded    = anyOf(`math/rand(/v2)?\.New\w*`)
)

// Two of the results of [EffectOf].
const (
	IO      = "does I/O"                        // it uses files, networks or other processes
	Setting = "depends on the server's process" // it reads the environment, or ends the process
)

// EffectOf returns what a use of the function or variable o evidently does besides computing. The
// result is a phrase for messages, such as "does I/O". It is "" if o has no such effect.
func EffectOf(o types.Object) string {
	var name string
	switch o := o.(type) {
	case *types.Func:
		name = strings.NewReplacer("(", "", "*", "", ")", "").Replace(o.FullName())
	case *types.Var:
		if o.Pkg() != nil && o.Pkg().Path() == "crypto/rand" {
			name = "crypto/rand." + o.Name()
		}
	}
	switch {
	case name == "", computing.MatchString(name), seeded.MatchString(name):
	case settings.MatchString(name):
		return Setting
	case inputOutput.MatchString(name):
		return IO
	case clock.MatchString(name):
		return "uses the machine's clock"
	case random.MatchString(name):
		return "draws random numbers"
	}
	return ""
}
