// This file creates names that Kafka accepts.

// Package topics names the topics of a program in Kafka.
package topics

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
)

// MaxPartitions is the maximum number of partitions of a topic. Each partition takes memory and connections in every part of
// an application.
const MaxPartitions = 1000

// Prefix returns the prefix of the names of a program's topics, such as shop-1a2b3c4d. It ends with a hash of the
// program's id, so that programs with the same name have different prefixes.
func Prefix(programID string) string {
	sum := sha256.Sum256([]byte(programID))
	base := programID[strings.LastIndex(programID, "/")+1:]
	return Escape(base) + "-" + hex.EncodeToString(sum[:4])
}

// PrefixOf returns the [Prefix] of one of sfc's own topics, such as shop-1a2b3c4d for
// shop-1a2b3c4d.-beam-feed. The last ".-" ends the prefix, which can itself contain ".-".
func PrefixOf(topic string) string {
	return topic[:max(strings.LastIndex(topic, ".-"), 0)]
}

// Deployment returns the id that names the topics and the job of one deployment of a program. The default deployment has the empty name.
func Deployment(programID, name string) string {
	if name == "" {
		return programID
	}
	return programID + "." + name
}

// Escape returns a form of name that Kafka allows in names of topics. It keeps ASCII letters, digits, '_' and '.', and
// replaces every other character, including '-', with its hexadecimal code between two hyphens. Different names have
// different results, because only the replacements contain hyphens.
func Escape(name string) string {
	var b strings.Builder
	for _, r := range name {
		if r < 0x80 && (r == '_' || r == '.' || r >= '0' && r <= '9' || r >= 'A' && r <= 'Z' || r >= 'a' && r <= 'z') {
			b.WriteRune(r)
		} else {
			fmt.Fprintf(&b, "-%x-", r)
		}
	}
	return b.String()
}
