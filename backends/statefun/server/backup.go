// This file answers requests for a backup.

package server

import (
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/internal/option"
)

// Backup returns an error that describes how to make a backup. The application cannot make one itself, because the
// engine stores the entities.
func (a *app) Backup(string) error {
	if a.settings.engine == option.Embedded {
		return gateway.Errorf("Unimplemented", "the local runtime makes no backups: stop it, and copy its data folder")
	}
	return gateway.Errorf("Unimplemented", "the entities of this target are in Flink: `sfc cluster savepoint` takes a snapshot of them")
}
