// This file measures the disk of the data folder, because a full disk stops the server.

package server

import (
	"math"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/stateful-entities/sfc/internal/base/folder"
)

// watchDisk registers a metric with the free space of a data folder. metrics may be nil.
func watchDisk(data string, metrics prometheus.Registerer) {
	promauto.With(metrics).NewGaugeFunc(prometheus.GaugeOpts{
		Name: "sfc_disk_free_bytes", Help: "Room that is left on the disk of the data folder.",
	}, func() float64 {
		free, err := folder.Free(data)
		if err != nil {
			return math.NaN()
		}
		return float64(free)
	})
}
