// Package device stands for the service that sends firmware to devices. It runs outside of the program.
package device

import (
	"context"
	"errors"
	"strings"
)

// ErrUnsupported is final: the call is not retried.
var ErrUnsupported = errors.New("the device does not support this version")

// Flash installs a version. Devices whose names begin with "offline" never answer, and those that begin with "old" refuse it.
func Flash(_ context.Context, name, _ string) error {
	switch {
	case strings.HasPrefix(name, "offline"):
		return errors.New("no route to the device")
	case strings.HasPrefix(name, "old"):
		return ErrUnsupported
	}
	return nil
}
