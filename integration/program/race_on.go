//go:build race

package program

const name = "dedup-race"

// RaceFlag gives a go command the race setting of the calling test.
const RaceFlag = "-race"
