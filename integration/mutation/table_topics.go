package main

const addedBeside = "TestTopicsWithIDsAreAddedBesideARunningFilter"

// topicsControls break the commands that add a topic.
var topicsControls = []control{
	{
		name:    "adding a topic: an unactivated edit is activated with it",
		file:    "internal/config/rollout/added.go",
		changes: []change{{`if !theirs.HasFile() {`, `if true {`}},
		in:      "./internal/config/rollout", test: "TestAnOutdatedFileWithANewTopicDoesNotActivateItself", says: `Should be false`,
	},
	{
		name:    "adding a topic: a lost activation is overruled",
		file:    "internal/program/app/addids.go",
		changes: []change{{`RepeatLostDecisions(ctx, cfg, log); unchecked`, `""; unchecked`}},
		in:      integration, test: "TestInitDoesNotOverruleALostActivation", says: `to match "differs from the active rules`,
	},
	{
		name:    "adding a topic: its outputs come before its ID",
		file:    "internal/program/command/setup/ensure.go",
		changes: []change{{`lacking, plan.DryRun)`, `lacking, true)`}},
		in:      integration, test: addedBeside, says: `Not equal`,
	},
	{
		name:    "adding a topic: one that nobody has named starts too",
		file:    "internal/program/command/setup/ensure.go",
		changes: []change{{` || slices.Contains(others, topic)`, ``}},
		in:      integration, test: "TestAFilteredTopicGetsAnID", says: `Should be false`,
	},
}
