// This file resolves conflicts between the requirements of sfc and those of the user's module.

package module

import (
	"bytes"
	"context"
)

// settle lets the Go command update the go.mod and go.sum of the bundle in dir, if output, which is from a failed command, asks for that. It reports
// whether it has.
//
// A bundle requires each module in the higher of the versions that sfc and the user's module list. But a dependency of one may require a still
// higher version of a module that only the other lists.
func settle(ctx context.Context, dir string, output []byte) bool {
	asked := bytes.Contains(output, []byte("updates to go.mod needed")) || bytes.Contains(output, []byte("missing go.sum entry"))
	return asked && goCommand(ctx, dir, "list", "-mod=mod", "-deps", "./...").Run() == nil
}
