package main

// adviceControls break how IDs are read, and which one `dedup try` advises.
var adviceControls = []control{
	{
		name:    "keys: a binary number in dedup-key is trimmed",
		file:    "internal/core/msgkey/header.go",
		changes: []change{{`if isTrimmedNumber(value) {`, `if false {`}},
		in:      "./internal/core/msgkey", test: "TestBinaryNumbersNeverShareAKey", says: `header.binary_key`,
	},
	{
		name:    "keys: JSON with NaN loses the key of a later extractor",
		file:    "internal/core/msgkey/chain.go",
		changes: []change{{`c.extract(m, false)`, `c.extract(m, true)`}},
		in:      "./internal/core/msgkey", test: "TestAValueWithNaNKeepsTheKeyOfALaterExtractor", says: `hdr:k`,
	},
	{
		name:    "try: an ID is advised although a rival disagrees",
		file:    "internal/program/command/try/choose.go",
		changes: []change{{`return rival != c && !s.beats(c, rival)`, `return false`}},
		in:      "./internal/program/command/try", test: "TestOnlyANameDecidesBetweenARetryAndAnEqualEvent", says: `Not equal`,
	},
}
