// This file defines the names of an application's functions, topics and types.

// Package module describes an application to StateFun: its functions, topics and settings. The program itself, the
// local engine and the files for a cluster (module.yaml, flink-conf.yaml) all use this description, so that they agree.
package module

import (
	"slices"
	"time"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/internal/deploy/topics"
	"github.com/stateful-entities/sfc/runner"
)

// requests is the name of the StateFun function for all addresses of type runner.RequestCell. There the program's
// functions that are not methods run, and answers are recorded under the ids that clients choose. No entity type has
// this name.
const requests = "requests"

// A Module contains the names that an application uses in StateFun and Kafka.
type Module struct {
	// Name is the namespace of the functions, the Kafka consumer group, and the prefix of the topics. It ends with a
	// hash of the program's id, so that two programs never have the same name.
	Name string
	// Functions has the name of a function for each entity type, in the order of their ids, and of one for requests.
	Functions []string
	// AtLeastOnce makes the engine write answers without waiting for a checkpoint. After a failure it may write
	// different answers to the same requests. Tests use it to show that they detect this.
	AtLeastOnce bool
	// Epoch is part of the egress's name in module.yaml, unless it is 0. Flink does not restore the state of an egress with another name.
	Epoch int
	// TransactionTimeout is the time after which Kafka aborts the transaction of a checkpoint; 0 means 15 minutes.
	TransactionTimeout time.Duration
	// Steps is the limit on the computation steps of an activation. A value above the default extends
	// the time for which the runtime waits for a response.
	Steps int64
}

// New returns the module of the program with the given id. types are the names of its entity types, in the order of
// their ids.
func New(id string, types []string) Module {
	m := Module{Name: topics.Prefix(id)}
	for _, t := range types {
		m.Functions = append(m.Functions, topics.Escape(t))
	}
	m.Functions = append(m.Functions, requests)
	return m
}

// Of returns the module of a compiled program.
func Of(p *runner.Program) Module {
	var types []string
	for _, t := range p.Types {
		types = append(types, t.Name)
	}
	return New(p.ID, types)
}

// Function returns the name of the function that receives the messages for an address.
func (m Module) Function(a runner.Address) string {
	if a.Type == runner.RequestCell {
		return requests
	}
	return m.Functions[a.Type]
}

// Type returns the type of the addresses that belong to a function: the id of an entity type, or runner.RequestCell. It
// returns false if there is no function with this name.
func (m Module) Type(function string) (int, bool) {
	if function == requests {
		return runner.RequestCell, true
	}
	i := slices.Index(m.Functions, function)
	return i, i >= 0
}

// Ingress returns the topic of requests to a function.
func (m Module) Ingress(function string) string { return m.Name + "." + function }

// Topics returns the names of the topics that every application needs. The topic Changes is optional and not included.
func (m Module) Topics() []string {
	var all []string
	for _, f := range m.Functions {
		all = append(all, m.Ingress(f))
	}
	return append(all, m.Answers(), m.DeadLetters())
}

// Answers returns the topic of answers to clients.
func (m Module) Answers() string { return m.Name + ".-answers" }

// Changes returns the topic of committed entity states.
func (m Module) Changes() string { return m.Name + ".-changes" }

// FeedPrefix returns the prefix of the topics of the feed.
func (m Module) FeedPrefix() string { return m.Name + ".-" }

// DeadLetters returns the topic of records that are no valid requests.
func (m Module) DeadLetters() string { return m.Name + ".-dead-letters" }

// Egress is the name of the egress that writes to Kafka. It is in the same namespace as the functions.
const Egress = "answers"

// RequestType returns the type name of requests that come from Kafka.
func (m Module) RequestType() string { return m.Name + "/request" }

// MessageType returns the type name of messages between functions.
func (m Module) MessageType() string { return m.Name + "/message" }

// Value is the name of a persisted state. For an entity it contains the committed state, and for a request the recorded
// answer.
const Value = "value"

// Log is the name of the state with the log of a cell that is not idle.
const Log = "log"

// Recoveries describes the metric that counts the recoveries of an engine.
var Recoveries = gateway.Recoveries

// StateType returns the type name of persisted states.
func (m Module) StateType() string { return m.Name + "/state" }
