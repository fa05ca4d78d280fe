// Package radio reaches all devices but one.
package radio

import (
	"context"
	"errors"
)

func Flash(_ context.Context, device string) error {
	if device == "device-137" {
		return errors.New("connection refused")
	}
	return nil
}
