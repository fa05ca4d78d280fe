// This file declares the options with which sfc starts the servers of a replicated program.

package option

import (
	"cmp"
	"maps"
	"strings"
)

// Options of the target native that sfc reads, and not the program.
var (
	Servers       = declare("servers", number(9, ""), "1", "`number` of replicated servers for sfc to start, and to write to compose.yaml; not a flag of the program")
	NativeBrokers = declare(Brokers.Name, Brokers.parse, "1", "`number` of Kafka brokers to start with these servers, unless the option kafka is set; not a flag of the program")

	Replicated = append(Set{Servers.Option, NativeBrokers.Option}, Replication...) // all that concern replication
)

// ServersIn returns the numbers of servers and brokers that valid options of native ask for. Both are 0 if neither option is set, and
// brokers is 0 if it is not set.
func ServersIn(options map[string]string) (servers, brokers int) {
	servers, _ = Servers.parse(options[Servers.Name])
	brokers, _ = NativeBrokers.parse(options[NativeBrokers.Name])
	return cmp.Or(servers, min(brokers, 1)), brokers
}

// ForServer returns command-line arguments without the options servers and brokers.
func ForServer(args []string) (rest []string) {
	for i := 0; i < len(args); i++ {
		if name, _, joined := strings.Cut(args[i], "="); name != "--"+Servers.Name && name != "--"+NativeBrokers.Name {
			rest = append(rest, args[i])
		} else if !joined {
			i++
		}
	}
	return rest
}

// Replicates reports whether one of the options of native concerns replication.
func Replicates(options map[string]string) bool { return len(Unreplicated(options)) < len(options) }

// Unreplicated returns the options of native without those that concern replication.
func Unreplicated(options map[string]string) map[string]string {
	rest := maps.Clone(options)
	maps.DeleteFunc(rest, func(name, _ string) bool { return Replicated.Find(name) != nil })
	return rest
}

// UnfitMessage is what a replicated server logs where a single one would exit. `sfc run --servers` looks for it.
const UnfitMessage = "this server stays a standby, because its program cannot serve the data"
