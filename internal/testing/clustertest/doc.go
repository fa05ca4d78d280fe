// Package clustertest tests the targets statefun and beam on clusters of the real Kafka and Flink. It contains only tests, most of which run if
// the variable SFC_WITH names engines.
package clustertest
