// This file gives the tests of the package the server of the target native, which they cannot import themselves.

package storage_test

import (
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/native/engine"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/runner"
)

func init() {
	storage.ServerMain = func() { gateway.Main(engine.Target(gatewaytest.Program(), gatewaytest.Text(), runner.Limits{})) }
}
