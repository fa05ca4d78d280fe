// This file finds the brokers that another process has started.

package engines

import (
	"os"
	"path/filepath"
	"strings"
)

// BrokerIn returns the address of the first broker that [Spawn] has started in the folder dir.
func BrokerIn(dir string) (string, error) {
	text, err := os.ReadFile(filepath.Join(dir, "kafka", nameOf(broker, 1)+".properties"))
	_, rest, _ := strings.Cut(string(text), "advertised.listeners=PLAINTEXT://")
	address, _, _ := strings.Cut(rest, "\n")
	return address, err
}
