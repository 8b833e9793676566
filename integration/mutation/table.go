package main

import "slices"

// control is one way to break the product.
type control struct {
	name    string
	file    string // relative to the module
	changes []change
	test    string // of go test -run: the test that catches it
	in      string // package of the test
	says    string // regular expression: what the test says then
}

// change replaces a text that is in the file exactly once.
type change struct{ old, new string }

const (
	integration = "./integration"
	unit        = "./processor"
	cold        = "./ledger/cold"
	rulesOf     = "./internal/keys/rules"
	contract    = "./ledger"
	bothTiers   = "./internal/dev/ledgertest"
	crash       = "./integration/crash"
	splitStage  = "./internal/feature/intake"
	verdicts    = "./integration/verdicts"
	presetCase  = "TestCases/8-preset.txt/"
	everyStep   = "TestCrashAtEveryStep"
)

var controls = slices.Concat(
	keysControls,
	adviceControls,
	topicsControls,
	registerControls,
	startControls,
	apiControls,
	actionsControls,
	doctorControls,
	processControls,
)
