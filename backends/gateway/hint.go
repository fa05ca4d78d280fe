// This file says what to do about a request that has exceeded a limit.

package gateway

import (
	"strings"

	"github.com/stateful-entities/sfc"
)

// limitKeys maps the start of an error's message to the key of the exceeded limit in sfc.yaml.
var limitKeys = map[string]string{
	"steps:": "steps", "depth of calls:": "depth", "bytes allocated:": "bytes", "invocations:": "invocations", "entities:": "entities",
	"bytes of the state ": "state", "bytes of the arguments ": "message", "bytes of the results ": "message", "bytes of the variables ": "message",
	"the body passes ": "message", "result: the JSON text passes ": "message",
}

// fixedLimits maps the start of an error's message to the way around a limit that has no key in sfc.yaml.
var fixedLimits = map[string]string{
	"started processes:":                          "start them in several requests, or from a process that waits",
	"a call that waits for another entity holds ": "keep less in the local variables of a method while it calls other entities, or split the request",
}

// hintFor returns the member hint of a problem, or "" if there is none. It is not part of the message, which earlier releases have
// recorded and clients may compare.
func hintFor(e *sfc.Error) string {
	if e.Code != "LimitExceeded" {
		return ""
	}
	for prefix, key := range limitKeys {
		if strings.HasPrefix(e.Message, prefix) {
			return "to allow more, raise limits." + key + " in sfc.yaml and build the program again"
		}
	}
	for prefix, hint := range fixedLimits {
		if strings.HasPrefix(e.Message, prefix) {
			return hint
		}
	}
	return ""
}
