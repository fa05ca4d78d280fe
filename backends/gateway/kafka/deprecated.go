// This file keeps the names of earlier releases.

package kafka

import "github.com/stateful-entities/sfc/backends/internal/cluster"

// App is an executor with the other parts of the application that run in this process.
//
// Deprecated: It serves the built-in targets. Other backends use [Open].
type App = cluster.App

// ClusterSettings are the values of the flags that concern Flink and the engines that a server starts.
//
// Deprecated: It serves the built-in targets. Other backends use [Open].
type ClusterSettings = cluster.ClusterSettings

// FeedOptions configure App.OpenFeed.
//
// Deprecated: It serves the built-in targets. Other backends use [Open].
type FeedOptions = cluster.FeedOptions

// MirrorOptions configure App.StartMirror.
//
// Deprecated: It serves the built-in targets. Other backends use [Open].
type MirrorOptions = cluster.MirrorOptions

// MonitorOptions configure App.Monitor.
//
// Deprecated: It serves the built-in targets. Other backends use [Open].
type MonitorOptions = cluster.MonitorOptions
