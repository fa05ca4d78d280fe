// This file implements the context of a function with the directive //sfc:process.

package concurrent

// callContext returns a context that only cancelCall ends. Package called reads the id of its signal from the arguments of the process.
func callContext() Context { return Context{valid: true, scope: &scope{signal: newID()}} }

// cancelCall is requested by gateways.
func cancelCall(signal string) { closeSignal(signal, nil) }

// Nothing in a program calls these: package lower adds them.
var _, _ = callContext, cancelCall
