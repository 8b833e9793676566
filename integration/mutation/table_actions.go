package main

// actionsControls break operator actions.
var actionsControls = []control{
	{
		name: "each identical copy released",
		file: "internal/feature/actions/worker.go",
		changes: []change{
			{`s.State == state.Sent && covers(&s, r)`, `s.State == state.Failed && covers(&s, r)`},
			{`_, err = p.consult(ctx, r, state.StepSend)`, `_ = p.consult`}, // the ledger's record of deliveries would refuse it too
		},
		in: integration, test: "TestRetriedCorrectionIsReviewedAndReleasedOnce", says: `actual +: "a x b b"`,
	},
}
