package choice

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/stateful-entities/sfc/internal/deploy/option"
)

func TestOf(t *testing.T) {
	// An outcome is the engine, "flink" if that runs the entities, and the ignored flags; or "!" and a part of the error. It is empty if the
	// target lacks a flag or a value.
	for _, row := range [][3]string{ // flags, statefun, beam
		{"", "embedded", "embedded"},
		{"--flink=", "embedded", "embedded"},
		{"--engine=SPAWN", "spawn flink", "spawn flink"},
		{"--workers=2", "spawn flink", "spawn flink"},
		{"--brokers=3", "spawn flink", "spawn flink"},
		{"--engine=local", "embedded", "spawn"},
		{"--engine=local --workers=2", "embedded -workers", "spawn flink"},
		{"--engine=flink", "spawn flink", ""},
		{"--engine=remote", "remote flink", "!name the brokers"},
		{"--engine=remote --kafka=k --brokers=3", "remote flink -brokers", "remote -brokers"},
		{"--flink=f", "remote flink", "!--flink selects your own cluster"},
		{"--flink=f --workers=2", "remote flink -workers", "spawn flink -flink"},
		{"--flink=f --kafka=k", "remote flink", "!--job-server"},
		{"--flink=f --kafka=k --job-server=j --workers=2", "", "remote flink -workers"},
		{"--flink=f --kafka=k --runner=prism", "", "remote -flink"},
		{"--flink=f --engine=embedded", "embedded -flink", "embedded -flink"},
		{"--kafka=k", "embedded -kafka", "remote"},
		{"--kafka=k --engine=embedded", "embedded -kafka", "!leave out --kafka"},
		{"--kafka=k --job-server=j", "", "!add --runner=flink"},
		{"--kafka-security=ssl", "embedded -kafka-security", "embedded -kafka-security"},
		{"--kafka-security=ssl --workers=1", "spawn flink -kafka-security", "spawn flink -kafka-security"},
		{"--kafka=k --job-server=j --runner=prism", "", "!leave out --job-server"},
		{"--runner=flink", "", "!add --engine=spawn"},
		{"--runner=prism --engine=spawn", "", "spawn"},
		{"--role=gateway", "!add --engine=remote", "!name the Kafka"},
		{"--role=gateway --kafka=k --flink=f", "remote flink", "remote -flink"},
		{"--role=functions --engine=remote", "remote flink", ""},
	} {
		for i, target := range []string{StateFun, Beam} {
			c, err := Of(target, func(name string) string { return option.ValueIn(strings.Fields(row[0]), name) })
			if want, refused := strings.CutPrefix(row[i+1], "!"); refused {
				assert.ErrorContains(t, err, want, "%s %s", target, row[0])
			} else if want != "" && assert.NoError(t, err, "%s %s", target, row[0]) {
				got := append([]string{c.Engine + map[bool]string{true: " flink"}[c.OnFlink]}, c.Ignored...)
				assert.Equal(t, want, strings.Join(got, " -"), "%s %s", target, row[0])
			}
		}
	}
}
