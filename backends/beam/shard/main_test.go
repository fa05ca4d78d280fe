// This file names the races of libraries that the tests provoke.

package shard

import (
	"testing"

	"github.com/stateful-entities/sfc/internal/racetest"
)

func TestMain(m *testing.M) { racetest.Main(m, racetest.FencedWriter) }
