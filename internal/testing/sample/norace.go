// This file is compiled without the race detector.

//go:build !race

package sample

const race = false
