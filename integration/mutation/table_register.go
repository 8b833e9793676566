package main

// registerControls break the batch loop and the registration.
var registerControls = []control{
	{
		name:    "preset: a version passes twice within one chunk",
		file:    "migrations/current/versions/dedup_has_gone.sql",
		changes: []change{{`or dedup_among(p_facts, p_pending.delivered)`, ``}},
		in:      verdicts, test: presetCase + "A regenerated change does not set a quantity back", says: `\+send .* DRIFT correction`,
	},
	{
		name:    "preset: an order passes behind its cancellation",
		file:    "migrations/current/versions/dedup_follows.sql",
		changes: []change{{`'change' = all(p_delivered)`, `'change' = any(p_delivered)`}},
		in:      verdicts, test: presetCase + "An order does not pass behind a cancellation, a replacement or an unknown code", says: `\+send .* DRIFT correction`,
	},
	{
		name:    "an original in the committing batch counts as compacted",
		file:    "processor/classifier_checks.go",
		changes: []change{{`committing.removeFrom(missing)`, ``}},
		in:      unit, test: "TestNextBatchIsJudgedWhileOneCommits", says: `Should be empty|Not equal`,
	},
	{
		name:    "a commit covers the transaction markers that the next poll passed",
		file:    "processor/pipeline_commit.go",
		changes: []change{{`end.Max(b.passed[p])`, `end.Max(p.Passed())`}},
		in:      unit, test: "TestNextBatchIsJudgedWhileOneCommits", says: `outputs did not come`,
	},
	{
		name:    "a batch is committed although the one before it was not",
		file:    "processor/pipeline.go",
		changes: []change{{`pl.awaitCommit(work); !done {`, `pl.awaitCommit(work); !done && failed != nil {`}},
		in:      unit, test: "TestNextBatchIsJudgedWhileOneCommits", says: `outputs did not come`,
	},
	{
		name:    "a chunk is registered after an earlier one of its partition failed",
		file:    "processor/classifier_register.go",
		changes: []change{{"chunks...); err != nil {", "chunks...); err != nil && left[0].empty() {"}},
		in:      unit, test: "TestNoChunkFollowsAFailedOne", says: `without the earlier ones`,
	},
	{
		name:    "two statements of one partition run at the same time",
		file:    "processor/classifier_strands.go",
		changes: []change{{"reach = max(reach, partEnds[run[0].part])", "reach = max(reach, from+len(run))"}},
		in:      unit, test: "TestStrandsShareNothing", says: `two strands share`,
	},
	{
		name: "a transaction begun behind one of ours that hangs",
		file: "processor/pipeline_commit.go",
		changes: []change{{
			`	ended, err := pl.awaitEnded(owned, partitionsOf(outs))
`, `	ended, err := owned != nil, error(nil)
`,
		}},
		in: unit, test: "TestNothingIsBegunBehindAHangingTransaction", says: `while it runs`,
	},
	{
		name: "a topic that the client has the old id of is held as unreadable",
		file: "processor/pipeline_poll.go",
		changes: []change{{
			`if p.unread.blocked && errors.Is(err, kerr.UnknownTopicID) {`, `if p.unread.blocked && errors.Is(err, kerr.UnknownTopicID) && p == nil {`,
		}},
		in: unit, test: "TestTopicMadeAgainBeforeItsFirstPartition", says: `outputs did not come`,
	},
	{
		name: "a record that clean refused sent to clean again, for its flow only observes",
		file: "processor/classifier.go",
		changes: []change{{
			`v != ledger.New && reason != topics.CodeRecordTooLarge && reason != topics.CodeOutputRejected`, `v != ledger.New && reason != topics.CodeRecordTooLarge`,
		}},
		in: unit, test: "TestObserveModeRedirectsOnlyWhatCleanAccepts", says: `output\.rejected`,
	},
	{
		name: "a correction under another hash mode taken as SEEN",
		file: "ledger/verdict.go",
		changes: []change{{
			`return Drift, ReasonNotComparable`, `return Seen, ReasonNotComparable`,
		}},
		in: rulesOf, test: "TestHash", says: `expected: |Not equal`,
	},
	{
		name: "mode: observe taken as enforce",
		file: "processor/classifier.go",
		changes: []change{{
			`return v != ledger.New && reason`, `return v == ledger.New && reason`,
		}},
		in: unit, test: "TestObserve", says: `Not equal`,
	},
	{
		name:    "a compacted original that keeps its key",
		file:    "processor/classifier_checks.go",
		changes: []change{{`if len(missing) == 0 {`, `if len(missing) >= 0 {`}},
		in:      integration, test: "TestCompactionRemovesAnUncommittedOriginal", says: `actual +: "SEEN"`,
	},
	{
		name:    "verdicts not compared with the cache",
		file:    "processor/classifier_checks.go",
		changes: []change{{`if len(conflicts) == 0 {`, `if len(conflicts) >= 0 {`}},
		in:      integration, test: "TestCachePreventsDoublesAfterRestore", says: `records in clean`,
	},
	{
		name:    "corrections not compared with the cache",
		file:    "processor/classifier_checks.go",
		changes: []change{{`if len(hits) == 0 {`, `if len(hits) >= 0 {`}},
		in:      integration, test: "TestCorrectionSurvivesRestore", says: `are the same correction`,
	},
	{
		name: "an orphan decides like any row",
		file: "migrations/current/register/dedup_close_orphans.sql",
		changes: []change{{
			`where exists (select from dedup_gap g`,
			`where false and exists (select from dedup_gap g`,
		}},
		in: cold, test: "TestOrphan", says: `actual +: .*"DRIFT", "DRIFT", "SEEN", "SEEN"`,
	},
	{
		name: "rows below the committed end treated as orphans",
		file: "migrations/current/register/dedup_close_orphans.sql",
		changes: []change{{
			`                  and (g.from_epoch, g.from_offset) <= (r.epoch, r."offset")
`, ``,
		}},
		in: cold, test: "TestOrphan", says: `actual +: .*"NEW", "SEEN", "NEW", "SEEN"`,
	},
	{
		name: `the origin rule replaced by a "seen" flag`,
		file: "ledger/verdict.go",
		changes: []change{{
			`	v, reason := JudgeResult(r, res)`,
			`	v, reason := JudgeResult(r, res)
	if v == New && !res.Inserted {
		v = Seen
	}`,
		}},
		in: integration, test: "TestInABatch/killed,_registered", says: `law 3: no copy of`,
	},
	{
		name:    "look-back without the scope lock",
		file:    "migrations/current/register/dedup_lock_scopes.sql",
		changes: []change{{`for no key update /* the scope lock */`, ``}},
		in:      cold, test: "TestRacingWriters", says: `are both NEW|was NEW and is \w+`,
	},
	{
		name:    "rows of future months not looked up",
		file:    "migrations/current/shared/dedup_horizon.sql",
		changes: []change{{`return 'infinity';`, `return v_end;`}},
		in:      cold, test: "TestRowsInAFutureMonthAreFound", says: `actual +: .*"NEW"`,
	},
	{
		name:    "the last digest of a slice not looked up",
		file:    "migrations/current/match/dedup_stored_digests.sql",
		changes: []change{{`i + c_slice - 1]`, `i + c_slice - 2]`}},
		in:      cold, test: "TestEveryStoredKeyOfALongChunkIsFound", says: `Not equal`,
	},
	{
		name:    "(false, nil) is an abort",
		file:    "processor/pipeline_commit.go",
		changes: []change{{`		pl.assigned.resync("the transaction's outcome is unknown")`, ``}},
		in:      integration, test: "TestCommitAnsweredWithAnError", says: `law 1: .* has 2 outputs`,
	},
	{
		name:    "the claim not checked",
		file:    "migrations/current/register/dedup_lock_positions.sql",
		changes: []change{{`p.claim <> i.claim or p.timeline`, `p.timeline`}},
		in:      integration, test: "TestZombieBehindItsPoll", says: `the copy after the window|the answer to the registration that came late`,
	},
	{
		name: "a batch collapsed by key before it is decided",
		file: "processor/classifier.go",
		changes: []change{{
			`		it.verdict, it.reason = ledger.Decide(it.reg, it.res)
`,
			`		it.verdict, it.reason = ledger.Decide(it.reg, it.res)
		for j := range i {
			if was := &items[j]; len(it.reg.Keys) > 0 && len(was.reg.Keys) > 0 && was.reg.Keys[0] == it.reg.Keys[0] {
				it.verdict, it.reason = was.verdict, was.reason
			}
		}
`,
		}},
		in: crash, test: everyStep, says: `doubled: law 2`,
	},
	{
		name: "a record that the ledger rejects is skipped",
		file: "processor/pipeline_commit.go",
		changes: []change{{
			`	t.outcome, t.dataErr, t.err = pl.kafka.transact(work, t.outs, t.marks, t.polled)
`,
			`	var some []*kgo.Record
	for i := range t.outs {
		if b.items[i].reason != topics.CodeLedgerRejected {
			some = append(some, t.outs[i])
		}
	}
	t.outcome, t.dataErr, t.err = pl.kafka.transact(work, some, t.marks, t.polled)
`,
		}},
		in: crash, test: everyStep, says: `lost: .* without an output`,
	},
	{
		name: "a repeat's alias registered although one of its keys is another's",
		file: "migrations/current/register/dedup_insert_rows.sql",
		changes: []change{{
			`where v_new[l.line]`, `where v_new[l.nth]`,
		}},
		in: cold, test: "TestAliases", says: `Not equal|accepted twice`,
	},
	{
		name:    "any record takes over what a caller has registered",
		file:    "migrations/current/register/dedup_takeover.sql",
		changes: []change{{` and d.origin_client || '/' || d.origin_attempt = x.attempt;`, `;`}},
		in:      cold, test: "TestTakeover", says: `Not equal`,
	},
}
