// Samples runs one of the sample programs. The variable PROGRAM names it, and NOW is the time at which its clock stands.
// The test adds a file that declares targets.
package main

import (
	"log"
	"os"
	"time"

	"github.com/stateful-entities/sfc/backends/gateway"
)

func main() {
	now, err := time.Parse(time.RFC3339, os.Getenv("NOW"))
	if err != nil {
		log.Fatal(err)
	}
	t := targets[os.Getenv("PROGRAM")]()
	open := t.Open
	t.Open = func(o gateway.Options) (gateway.Executor, error) {
		if o.Clock != nil {
			o.Clock.Set(now)
		}
		return open(o)
	}
	gateway.Main(t)
}
