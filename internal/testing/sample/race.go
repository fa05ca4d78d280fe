// This file is compiled with the race detector.

//go:build race

package sample

const race = true
