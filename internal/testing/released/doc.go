// Package released tests that what earlier releases of sfc have written still works: data folders, backups, IR files, generated
// packages, and programs that use the Go API. It has only tests. testdata/README.md says how a sample is made.
package released
