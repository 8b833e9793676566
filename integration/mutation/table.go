package main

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
	bothTiers   = "./ledger/ledgertest"
	crash       = "./integration/crash"
	splitStage  = "./internal/feature/intake"
	verdicts    = "./integration/verdicts"
	presetCase  = "TestCases/8-preset.txt/"
	everyStep   = "TestCrashAtEveryStep"
)

var controls = []control{
	{
		name:    "split stage: all parts of a file have one number",
		file:    "internal/feature/intake/file.go",
		changes: []change{{`split.Position(i+1, `, `split.Position(1, `}},
		in:      splitStage, test: "TestPartsShareNoKey", says: `should have \d item`,
	},
	{
		name:    "split stage: a restored position counts, although the group is further",
		file:    "internal/feature/intake/position.go",
		changes: []change{{`p.W = row.W.Max(at);`, `p.W = row.W;`}},
		in:      integration, test: "TestPostgresPutBackBetween/stopped", says: `was split twice`,
	},
	{
		name:    "packages: attachments are hashed in the reverse order",
		file:    "internal/keys/container/inspect.go",
		changes: []change{{`return slices.Concat(digests...)`, `slices.Reverse(digests); return slices.Concat(digests...)`}},
		in:      rulesOf, test: "TestAPackageKeepsItsKeysHashAndParts", says: `key version \d has changed`,
	},
	{
		name:    "packages: an attachment has another digest",
		file:    "internal/keys/container/inspect.go",
		changes: []change{{`sum := sha256.Sum256(it.Content)`, `sum := sha256.Sum224(it.Content)`}},
		in:      rulesOf, test: "TestAPackageKeepsItsKeysHashAndParts", says: `key version \d has changed`,
	},
	{
		name:    "packages: unknown files are hashed in the order of their package",
		file:    "internal/keys/container/inspect.go",
		changes: []change{{`slices.SortFunc(c.Files, bytes.Compare)`, ``}},
		in:      rulesOf, test: "TestAPackageKeepsItsKeysHashAndParts", says: `key version \d has changed`,
	},
	{
		name:    "preset: each channel keeps its own documents",
		file:    "internal/keys/rules/key_channels.go",
		changes: []change{{`= ledger.SharedScope(f.scope),`, `= f.scope,`}},
		in:      integration, test: "TestOneKeyInTwoTopicsAndTwoProcesses", says: `law 2: .* are both in clean`,
	},
	{
		name:    "preset: an undeclared change passes as a version",
		file:    "internal/keys/rules/key_document.go",
		changes: []change{{`if c.Declared && keyed.OnDrift`, `if keyed.OnDrift`}},
		in:      crash, test: everyStep, says: `doubled: law 2: .* "correction"`,
	},
	{
		name:    "preset: a version passes twice within one chunk",
		file:    "migrations/current/versions/dedup_has_gone_1.sql",
		changes: []change{{`or dedup_among_1(p_facts, p_pending.delivered)`, ``}},
		in:      verdicts, test: presetCase + "A regenerated change does not set a quantity back", says: `\+send .* DRIFT correction`,
	},
	{
		name:    "preset: an order passes behind its cancellation",
		file:    "migrations/current/versions/dedup_follows_1.sql",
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
		name:    "buffered records outlive a pause and a seek",
		file:    "processor/client_fair.go",
		changes: []change{{`return r.topicPartition == w })`, `return false })`}},
		in:      unit, test: "TestLiveRecordsOvertakeABacklog", says: `outputs did not come`,
	},
	{
		name:    "a chunk is registered after an earlier one of its partition failed",
		file:    "processor/classifier_register.go",
		changes: []change{{"from, to); err != nil {\n\t\t\treturn err\n\t\t}\n\t\tfrom = to", "from, to); err != nil && to == len(b.items) {\n\t\t\treturn err\n\t\t}\n\t\tfrom = to"}},
		in:      unit, test: "TestNoChunkFollowsAFailedOne", says: `without the earlier ones`,
	},
	{
		name:    "sums are used although their events changed",
		file:    "ledger/cold/internal/query/sums.go",
		changes: []change{{`c.earliest < s.summed_to)`, `false)`}},
		in:      cold, test: "TestSumsOfEventsChangeNoAnswer", says: `Not equal`,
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
		name: "a partition started behind a transaction of ours that hangs",
		file: "processor/starter.go",
		changes: []change{{
			`!stable || anyOf(open, s.router.outputPartitions(p)) {`, `!stable || len(open) < 0 {`,
		}},
		in: unit, test: "TestNothingIsBegunBehindAHangingTransaction", says: `while it runs|at the start`,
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
		name: "what is only observed is learned as accepted, for it is in clean",
		file: "processor/recovery.go",
		changes: []change{{
			`	o.SourceService = w.cfg.Input.SourceService(rec.Headers)
`, `	if o.ID != uuid.Nil && o.Key != "" {
		o.Verdict = ledger.New
	}
	o.SourceService = w.cfg.Input.SourceService(rec.Headers)
`,
		}},
		in: unit, test: "TestObservedIsNoNewWhenItIsLearned", says: `expected: |Not equal`,
	},
	{
		name: "a record that clean refused sent to clean again, for its flow only observes",
		file: "processor/classifier.go",
		changes: []change{{
			`v != ledger.New && reason != topics.CodeRecordTooLarge && reason != topics.CodeOutputRejected`, `v != ledger.New && reason != topics.CodeRecordTooLarge`,
		}},
		in: unit, test: "TestObservedThatCleanRefuses", says: `outputs did not come`,
	},
	{
		name: "a ledger with keys of nobody knows which rules taken for an empty one",
		file: "ledger/cold/rules_active.go",
		changes: []change{{
			`($3 or not exists (select from dedup_position) and not exists (select from dedup_scope))`, `($3 or not $3)`,
		}},
		in: cold, test: "TestFirstRules", says: `its keys were made by others`,
	},
	{
		name: "rules made active over those that somebody else has activated meanwhile",
		file: "ledger/cold/rules_active.go",
		changes: []change{{
			`where coalesce(fingerprint, '') = $1`, `where $1 = $1`,
		}},
		in: cold, test: "TestActivateRules", says: `ErrRulesChanged|key rules have changed|Target error`,
	},
	{
		name: "a setting that makes keys left out of the fingerprint",
		file: "internal/keys/rules/keyrules.go",
		changes: []change{{
			`"namespace", "lenient", "with_date",`, `"namespace", "lenient",`,
		}},
		in: rulesOf, test: "TestFingerprintIsOfWhatMakesKeys", says: `with_date`,
	},
	{
		name:    "the primary key registered as an alias, too",
		file:    "internal/keys/rules/key_aliases.go",
		changes: []change{{`if key != primary.Key && !slices.Contains`, `if !slices.Contains`}},
		in:      rulesOf, test: "TestAliases", says: `the primary is no alias|dated, as the primary is`,
	},
	{
		name:    "one key registered as two aliases",
		file:    "internal/keys/rules/key_aliases.go",
		changes: []change{{`!slices.Contains(keys, key)`, `!slices.Contains(keys[:0], key)`}},
		in:      rulesOf, test: "TestAliases", says: `one key of two`,
	},
	{
		name:    "aliases without the date that the key has",
		file:    "internal/keys/rules/key_aliases.go",
		changes: []change{{`if d.WithDate { // or`, `if d.WithDate && f == nil { // or`}},
		in:      rulesOf, test: "TestAliases", says: `dated, as the primary is`,
	},
	{
		name:    "the chain of a flow made without the options of its rules",
		file:    "internal/keys/rules/set.go",
		changes: []change{{`c.key, _ = f.with.NewChain(`, `c.key, _ = msgkey.NewChain(`}},
		in:      rulesOf, test: "TestEachOptionMakesKeys", says: `Not equal`,
	},
	{
		name:    "the chains of aliases made without the options of their rules",
		file:    "internal/keys/rules/set.go",
		changes: []change{{`alone, _ := f.with.NewChain(`, `alone, _ := msgkey.NewChain(`}},
		in:      rulesOf, test: "TestEachOptionMakesKeys", says: `Not equal`,
	},
	{
		name:    "a chain emptied by an earlier rule's list of no pointers",
		file:    "internal/keys/rules/set.go",
		changes: []change{{`problems = append(problems, emptied(s.rules)...)`, `emptied(s.rules)`}},
		in:      rulesOf, test: "TestEveryChainIsWhole", says: `needs at least one`,
	},
	{
		name:    "an activation that fences no filter",
		file:    "ledger/cold/rules_active.go",
		changes: []change{{`set claim = t.claim, held_claim`, `set held_claim`}},
		in:      cold, test: "TestActivationFencesTheFilters", says: `error in its chain|Expected error`,
	},
	{
		name: "a filter that runs on when other rules are made active",
		file: "internal/program/app/filter.go",
		changes: []change{{
			`leave(); cancel(errDeactivated)`, ``,
		}},
		in: integration, test: "TestTwoSetsOfRules", says: `/readyz does not say|not 2 partitions`,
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
		name: "each identical copy released",
		file: "internal/feature/actions/worker.go",
		changes: []change{
			{`s.State == state.Sent && covers(&s, r)`, `s.State == state.Failed && covers(&s, r)`},
			{`_, err = p.consult(ctx, r, state.StepSend)`, `_ = p.consult`}, // the ledger's record of deliveries would refuse it too
		},
		in: integration, test: "TestRetriedCorrectionIsReviewedAndReleasedOnce", says: `actual +: "a x b b"`,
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
		file: "migrations/current/register/dedup_close_orphans_1.sql",
		changes: []change{{
			`where exists (select from dedup_gap g`,
			`where false and exists (select from dedup_gap g`,
		}},
		in: cold, test: "TestOrphan", says: `actual +: .*"DRIFT", "DRIFT", "SEEN", "SEEN"`,
	},
	{
		name: "rows below the committed end treated as orphans",
		file: "migrations/current/register/dedup_close_orphans_1.sql",
		changes: []change{{
			`                  and (g.from_epoch, g.from_offset) <= (r.epoch, r."offset")
`, ``,
		}},
		in: cold, test: "TestOrphan", says: `actual +: .*"NEW", "SEEN", "NEW", "SEEN"`,
	},
	{
		name: "every range between outputs taken for a gap",
		file: "processor/recovery_gaps.go",
		changes: []change{{
			`	there, err := w.hasRecords(ctx, from.Offset, to.Offset)
	if err`,
			`	there, err := w.hasRecords(ctx, from.Offset, to.Offset)
	there = true
	if err`,
		}},
		in: integration, test: "TestMarkersAreNoGap", says: `gaps`,
	},
	{
		name: "an act that does not look whether somebody took the partition",
		file: "ledger/cold/position_repair.go",
		changes: []change{{
			`where p.topic_id = $1 and p.partition = $2 and p.claim = $3 and (not $4`,
			`where p.topic_id = $1 and p.partition = $2 and $3::uuid is not null and (not $4`,
		}},
		in: cold, test: "TestSettle", says: `ledger: fenced`,
	},
	{
		name: `the origin rule replaced by a "seen" flag`,
		file: "processor/classifier.go",
		changes: []change{{
			`	v, reason := ledger.JudgeResult(r, res)`,
			`	v, reason := ledger.JudgeResult(r, res)
	if v == ledger.New && !res.Inserted {
		v = ledger.Seen
	}`,
		}},
		in: integration, test: "TestInABatch/killed,_registered", says: `law 3: no copy of`,
	},
	{
		name: "offsets committed outside the transaction",
		file: "processor/client.go",
		changes: []change{
			{
				`	first := kgo.AbortingFirstErrPromise(c.gts.Client())`,
				`	outside := kgo.PreCommitFnContext(bg, func(req *kmsg.OffsetCommitRequest) error {
		for _, t := range req.Topics {
			for i := range t.Partitions {
				for _, m := range marks {
					if p := &t.Partitions[i]; m.Topic == t.Topic && m.Partition == p.Partition {
						p.Offset, p.LeaderEpoch, p.Metadata = m.Marker.Offset, m.Epoch, new(m.Marker.String())
					}
				}
			}
		}
		return nil
	})
	c.gts.Client().CommitOffsetsSync(outside, c.gts.Client().UncommittedOffsets(), nil)
	first := kgo.AbortingFirstErrPromise(c.gts.Client())`,
			},
			{`Stamp(req, marks)`, `Stamp(req, nil)`},
		},
		in: integration, test: "TestInABatch/killed,_offsets_in", says: `law 1: .* has 0 outputs`,
	},
	{
		name:    "look-back without the scope lock",
		file:    "migrations/current/register/dedup_lock_scopes_1.sql",
		changes: []change{{`for no key update /* the scope lock */`, ``}},
		in:      cold, test: "TestRacingWriters", says: `are both NEW|was NEW and is \w+`,
	},
	{
		name:    "rows of future months not looked up",
		file:    "migrations/current/shared/dedup_horizon_1.sql",
		changes: []change{{`return 'infinity';`, `return v_end;`}},
		in:      cold, test: "TestRowsInAFutureMonthAreFound", says: `actual +: .*"NEW"`,
	},
	{
		name:    "the last digest of a slice not looked up",
		file:    "migrations/current/match/dedup_stored_digests_1.sql",
		changes: []change{{`i + c_slice - 1]`, `i + c_slice - 2]`}},
		in:      cold, test: "TestEveryStoredKeyOfALongChunkIsFound", says: `Not equal`,
	},
	{
		name:    "a plain call that looks at live rows only",
		file:    "migrations/current/api/dedup_call_plain_1.sql",
		changes: []change{{`d.first_seen_at >= v_from and d.key = p_key`, `d.expires_at > v_at and d.first_seen_at >= v_from and d.key = p_key`}},
		in:      cold, test: "TestWhatIsNotPlain", says: `Not equal`,
	},
	{
		name: "a fact in Redis trusted for a verdict",
		file: "ledger/cache_tiers.go",
		changes: []change{{
			`	t.cfg.Observe(TierCold, time.Since(start), err)
	return answer, err`,
			`	t.cfg.Observe(TierCold, time.Since(start), err)
	if err == nil && t.cfg.Hot != nil {
		facts := FactsOf(chunk.Registrations, answer.Results)
		told, _ := t.cfg.Hot.Remember(ctx, Clock{Postgres: answer.Now, Local: start}, facts)
		for i := range answer.Results {
			for _, w := range told {
				if r := &answer.Results[i]; r.Entry.Origin == w.Fact.Origin {
					r.Entry.Origin, r.Entry.FirstSeenAt, r.Inserted = w.Was, w.WasSeen, false
				}
			}
		}
	}
	return answer, err`,
		}},
		in: integration, test: "TestRowDeletedWhileItsFactLives", says: `one key is in clean twice`,
	},
	{
		name:    "(false, nil) is an abort",
		file:    "processor/pipeline_commit.go",
		changes: []change{{`		pl.assigned.resync("the transaction's outcome is unknown")`, ``}},
		in:      integration, test: "TestCommitAnsweredWithAnError", says: `law 1: .* has 2 outputs`,
	},
	{
		name: "the group is asked for the membership before the claim alone",
		file: "processor/starter_fencing.go",
		changes: []change{{
			`	if ours, err := s.member(ctx, fenced); !ours {
		return nil, errors.Join(err, failed)
	}
`, ``,
		}},
		in: unit, test: "TestAStaleSessionRegistersNothing", says: `registrations of the record`,
	},
	{
		name:    "the group's offset is read before the claim alone",
		file:    "processor/starter_fencing.go",
		changes: []change{{`if g, stable := now[p]; !stable || g != before[p] {`, `if _ = now; false {`}},
		in:      unit, test: "TestTheGroupsOffsetIsReadBehindTheClaim", says: `although the offset is about to change`,
	},
	{
		name:    "the claim not checked",
		file:    "migrations/current/register/dedup_lock_positions_1.sql",
		changes: []change{{`p.claim <> i.claim or p.timeline`, `p.timeline`}},
		in:      integration, test: "TestZombieBehindItsPoll", says: `the copy after the window|the answer to the registration that came late`,
	},
	{
		name:    "D and seq not compared with the marker",
		file:    "processor/position.go",
		changes: []change{{`if row.D.Less(g.at) || row.Seq < g.seq {`, `if false {`}},
		in:      integration, test: "TestPostgresPutBackBetween/stopped", says: `law 2: .* are both in clean`,
	},
	{
		name:    "an offset that another tool set is obeyed",
		file:    "processor/position.go",
		changes: []change{{`return start{kind: startVerify, from: row.W}`, `return start{kind: startAt, at: g.at}`}},
		in:      integration, test: "TestResetAfterStop/beyond", says: `law 1: .* has 0 outputs`,
	},
	{
		name:    "a recovered row lacks the duplicates that were recovered before it",
		file:    "migrations/current/recover/dedup_learn_7.sql",
		changes: []change{{`(v_now, v_outputs, v_retries, v_drifts)`, `(v_now, v_outputs, array_fill(0::bigint, '{500}'), array_fill(0::bigint, '{500}'))`}},
		in:      cold, test: "TestDuplicatesRecoveredBeforeTheirOriginalCount", says: `SEEN alias`,
	},
	{
		name: "W written before the commit",
		file: "processor/partition.go",
		changes: []change{{
			`NewD: p.Decided().Max(newD).Max(p.Committed()), W: p.Committed(), Outputs: p.Outputs(),`,
			`NewD: p.Decided().Max(newD).Max(p.Committed()), W: p.Decided().Max(newD).Max(p.Committed()), Outputs: p.Outputs(),`,
		}},
		in: crash, test: everyStep, says: `lost: .* without an output`,
	},
	{
		name: "a batch collapsed by key before it is decided",
		file: "processor/classifier.go",
		changes: []change{{
			`		it.verdict, it.reason = decide(it.reg, it.res)
`,
			`		it.verdict, it.reason = decide(it.reg, it.res)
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
		name: "rows are learned by raw records, whatever their outputs tell",
		file: "processor/recovery.go",
		changes: []change{
			{`		Verdict: o.Verdict,
`, `		Verdict: verdict,
`},
			{`	l := ledger.RecoveredOutput{
`, `	verdict := o.Verdict
	if verdict != ledger.Invalid {
		verdict = ledger.New
	}
	l := ledger.RecoveredOutput{
`},
		},
		in: crash, test: everyStep, says: `wrong: accounts`,
	},
	{
		name:    "the producer id is asked for with the first need",
		file:    "processor/client.go",
		changes: []change{{`if _, _, err := gts.Client().ProducerID(ctx); err != nil {`, `if err := ctx.Err(); err != nil {`}},
		in:      unit, test: "TestASessionWithoutAPartitionEndsItsPredecessorsTransaction", says: `outputs did not come`,
	},
	{
		name:    "the transactions of other groups count as abandoned",
		file:    "internal/core/kafkarange/resume/abandoned.go",
		changes: []change{{"`-\\d+-\\d+$`", "`-.*`"}},
		in:      "./internal/core/kafkarange/resume", test: "TestSessionIDsAreOfOneGroup", says: `hub.a-1-0-0`,
	},
	{
		name: "no row before the first poll",
		file: "processor/starter.go",
		changes: []change{
			{`"fmt"`, `"errors"; "fmt"`},
			{`	made, err := s.cfg.Ledger.Positions.OpenPosition(ctx, key, p.token, at, outs)
`, `	token, made, err := p.token, true, error(nil)
	s.cfg.Ledger.Positions = alwaysInSync{s.cfg.Ledger.Positions}
	s.cfg.Ledger.Registrar = &rowWithChunk{s.cfg.Ledger.Registrar, func() error {
		_, err := s.cfg.Ledger.Positions.OpenPosition(ctx, key, token, at, outs)
		return err
	}}
`},
			{`// resolveStarts finds`, `type alwaysInSync struct{ Positions }

func (a alwaysInSync) Vouch(ctx context.Context, _ []ledger.Advance) (string, []ledger.Partition, error) {
	server, err := a.Server(ctx)
	return server, nil, err
}

type rowWithChunk struct {
	Registrar
	open func() error
}

func (r *rowWithChunk) Register(ctx context.Context, c *ledger.Chunk) (*ledger.Answer, error) {
	a, err := r.Registrar.Register(ctx, c)
	if errors.Is(err, ledger.ErrFenced) && r.open() == nil {
		return r.Registrar.Register(ctx, c)
	}
	return a, err
}

// resolveStarts finds`},
		},
		in: unit, test: "TestTheFirstStartIsWrittenDownBeforeTheFirstPoll", says: `Messages: +\t(gaps|outputs did not come)`,
	},
	{
		name: "a partition that has no row is taken for new",
		file: "processor/starter.go",
		changes: []change{{
			`mayHaveOutputs := st.kind != openRecover && logEnd.Offset > 0`,
			`st.kind = openAt; mayHaveOutputs := logEnd.Offset < 0`,
		}},
		in: unit, test: "TestLedgerBehind/everything_forgotten=true", says: `actual +: .*"clean\.as2 a":2`,
	},
	{
		name: "no position check at assignment",
		file: "processor/position.go",
		changes: []change{{
			`	if row == nil {
		return decideOpen(g)
	}
`,
			`	if row == nil {
		return decideOpen(g)
	}
	if g.found {
		return start{kind: startAt, at: g.at}
	}
`,
		}},
		in: crash, test: everyStep, says: `doubled: law|wrong: accounts|lost: .* without an output`,
	},
	{
		name: "a fact that is missing in Redis trusted",
		file: "ledger/cache_tiers.go",
		changes: []change{{
			`	t.cfg.Observe(TierCold, time.Since(start), err)
	return answer, err`,
			`	t.cfg.Observe(TierCold, time.Since(start), err)
	if hot, ok := t.cfg.Hot.(interface {
		Get(ctx context.Context, scope, key string) (Fact, bool, error)
	}); ok && err == nil {
		for i := range answer.Results {
			if r := &answer.Results[i]; r.Entry.Key != "" {
				if _, found, err := hot.Get(ctx, r.Entry.Scope, r.Entry.Key); err == nil && !found {
					r.Entry.Origin = chunk.Registrations[i].Origin
				}
			}
		}
	}
	return answer, err`,
		}},
		in: crash, test: everyStep, says: `doubled: law 2`,
	},
	{
		name: "Kafka's password read once",
		file: "internal/config/clients/kafka.go",
		changes: []change{{
			`	return func(context.Context) (scram.Auth, error) {
		password, err := s.Password.Reveal()
`,
			`	password, err := s.Password.Reveal()
	return func(context.Context) (scram.Auth, error) {
`,
		}},
		in: integration, test: "TestSecretsRotated", says: `/readyz does not say "password file`,
	},
	{
		name:    "PostgreSQL's certificates read once",
		file:    "ledger/cold/connect.go",
		changes: []change{{`	conn.TLSConfig, conn.Fallbacks = now.TLSConfig, now.Fallbacks`, `	_ = now`}},
		in:      integration, test: "TestSecretsRotated", says: `outputs still missing|/readyz is not 200`,
	},
	{
		name:    "connections to Kafka live for ever",
		file:    "internal/base/connect/lifetime.go",
		changes: []change{{`if age > 2*a.limit || age > a.limit && a.awaited == 0 {`, `if false {`}},
		in:      integration, test: "TestSecretsRotated", says: `kafka_write_errors_total\[\] is [0-4]\b`,
	},
	{
		name:    "an output whose name the raw pattern matches let through",
		file:    "topics/routing.go",
		changes: []change{{`	if name, both := common(results, p.prog); both {`, `	if name, both := common(results, p.prog); false && both {`}},
		in:      "./topics", test: "TestNoOutputIsRaw", says: `Should be false`,
	},
	{
		name:    "the lock of a slot not taken",
		file:    "ledger/cold/slots_lock.go",
		changes: []change{{`select pg_try_advisory_lock($1, $2)`, `select $1::int is not null and $2::int is not null`}},
		in:      cold, test: "TestSlotsAtOnce", says: `map\[int\]int\{0:6\}`,
	},
	{
		name: "a raw topic whose clean topic is missing consumed",
		file: "processor/router.go",
		changes: []change{{`			faults[missing.Raw] = err
		case errors.As(err, &route):`, `		case errors.As(err, &route):`}},
		in: integration, test: "TestOutputTopicMissing", says: `/readyz does not say`,
	},
	{
		name: "a right that PostgreSQL denies ends the filter",
		file: "ledger/cold/errors.go",
		changes: []change{{`	case codeNotPermitted:
		return ledger.ErrDenied
`, ``}},
		in: integration, test: "TestPostgresRightTakenAwayAndGranted", says: `the filter ended`,
	},
	{
		name: "rights on the topics of tenants not looked at",
		file: "internal/feature/watch/monitor/acls.go",
		changes: []change{{`	return append(layout.Lacks(need), r.onScopes(all, names)...), nil`, `	r.onScopes(all, names)
	return layout.Lacks(need), nil`}},
		in: integration, test: "TestRightOnATenantsTopic/WRITE", says: `/readyz does not say "lacks WRITE`,
	},
	{
		name:    "a record for a topic that is hidden waits for nothing",
		file:    "processor/router.go",
		changes: []change{{`	rt.blockDenied(b, outs, rt.hidden(unknown))`, `	_ = rt.hidden(unknown)`}},
		in:      integration, test: "TestRightOnATenantsTopic/all", says: `/readyz does not say .*rights`,
	},
	{
		name:    "the rights of the slot of the start looked after",
		file:    "internal/program/app/slot.go",
		changes: []change{{`		s.number.Store(int64(slot))`, ``}},
		in:      integration, test: "TestRightsOfTheNextSlot", says: `/readyz does not say "lacks WRITE`,
	},
	{
		name: "a repeat's alias registered although one of its keys is another's",
		file: "migrations/current/register/dedup_insert_rows_3.sql",
		changes: []change{{
			`where v_new[l.line]`, `where v_new[l.nth]`,
		}},
		in: cold, test: "TestAliases", says: `Not equal|accepted twice`,
	},
	{
		name:    "raw topics looked for once in a minute",
		file:    "processor/client.go",
		changes: []change{{`kgo.MetadataMaxAge(20 * time.Second)`, `kgo.MetadataMaxAge(60 * time.Second)`}},
		in:      unit, test: "TestANewRawTopicIsFoundWithDefaultSettings", says: `outputs did not come`,
	},
	{
		name:    "aliases not learned",
		file:    "processor/recovery.go",
		changes: []change{{`= o.Aliases, o.Matched,`, `= nil, o.Matched,`}},
		in:      unit, test: "TestAliasesGoThrough", says: `outputs did not come|Not equal|expected: `,
	},
	{
		name:    "an alias without its key passed over by doctor",
		file:    "internal/program/command/doctor/deep.go",
		changes: []change{{`where p.alias_of is not null and not exists (`, `where p.alias_of = '' and not exists (`}},
		in:      integration, test: "TestDoctorTellsLedgerAndRedis", says: `is the alias of a key|hdr:alone`,
	},
	{
		name:    "an import by other rules than the active ones",
		file:    "internal/config/rollout/import.go",
		changes: []change{{`if why := r.Rules.Mismatch(&active); why != "" {`, `if why := r.Rules.Mismatch(&active); why == "never" {`}},
		in:      integration, test: "TestImportByTheActiveRules", says: `Not equal`,
	},
	{
		name: "an import on an empty ledger leaves the rules unset",
		file: "internal/config/rollout/import.go",
		changes: []change{{`		if r.DryRun {
			return nil`, `		if r.DryRun || active.Empty {
			return nil`}},
		in: integration, test: "TestImportByTheActiveRules", says: `Should NOT be empty`,
	},
	{
		name:    "an imported window counts from the import",
		file:    "migrations/current/import/dedup_import_1.sql",
		changes: []change{{`x.first, x.first, x.first + make_interval(secs => x.win),`, `x.first, x.first, clock_timestamp() + make_interval(secs => x.win),`}},
		in:      cold, test: "TestImport", says: `Not equal`,
	},
	{
		name:    "an import sets the gate",
		file:    "migrations/current/import/dedup_import_1.sql",
		changes: []change{{`insert into dedup_scope (scope) select s from unnest(v_scopes) s`, `insert into dedup_scope (scope, gate) select s, 2 from unnest(v_scopes) s`}},
		in:      cold, test: "TestImport", says: `t1:as2 5184000 2`,
	},
	{
		name:    "an import does not lengthen the look-back",
		file:    "migrations/current/import/dedup_import_1.sql",
		changes: []change{{`max_window = greatest(s.max_window, x.win)`, `max_window = s.max_window`}},
		in:      cold, test: "TestImport", says: `t1:as2 0 -`,
	},
	{
		name:    "an import brings back what was closed here",
		file:    "migrations/current/import/dedup_import_1.sql",
		changes: []change{{` or d.first_seen_at >= x.first)`, `)`}},
		in:      cold, test: "TestWhatAnImportLeavesOut", says: `Not equal`,
	},
	{
		name:    "an import takes no scope lock",
		file:    "migrations/current/import/dedup_import_1.sql",
		changes: []change{{`              for no key update /* the scope lock */) x;`, `              ) x;`}},
		in:      cold, test: "TestImportBesideTheFilter", says: `Not equal`,
	},
	{
		name:    "a dry import writes",
		file:    "internal/program/command/importer/run.go",
		changes: []change{{`DryRun: w.DryRun, Lines: c.lines`, `DryRun: false, Lines: c.lines`}},
		in:      "./internal/program/command/importer", test: "TestADryRunCountsAsTheImport", says: `should have`,
	},
	{
		name:    "a dry import forgets the lines before",
		file:    "internal/program/command/importer/run.go",
		changes: []change{{`			s = w.repeats.look(&c.lines[i], s)`, `			_ = w.repeats.look(&c.lines[i], s)`}},
		in:      "./internal/program/command/importer", test: "TestADryRunCountsAsTheImport", says: `Not equal`,
	},
	{
		name:    "a caller answered although a partition learns",
		file:    "migrations/current/api/dedup_caller_1.sql",
		changes: []change{{`if cardinality(dedup_behind_1(p_scopes, p_entry)) > 0 then`, `if cardinality(dedup_behind_1(p_scopes, p_entry)) < 0 then`}},
		in:      cold, test: "TestCallsWhilePostgresIsBehind", says: `"NEW 0", "NEW 0", "NEW 0"|SEEN 1`,
	},
	{
		name:    "only partitions that said so taken for behind",
		file:    "migrations/current/recover/dedup_behind_1.sql",
		changes: []change{{`p where p.known_by < v_server or p.known_by > v_server`, `p where p.known_by = ''`}},
		in:      integration, test: "TestCallsWhilePostgresIsBehind", says: `actual +: map\[string\]int\{.*"NEW"`,
	},
	{
		name:    "a session vouches for rows that are not as it left them",
		file:    "ledger/cold/recover_insync.go",
		changes: []change{{`                and p.seq >= $4 and (p.d_epoch, p.d_offset) >= ($5, $6)),`, `                and p.seq >= least($4, 0) and (p.d_epoch, p.d_offset) >= (least($5, 0), least($6, 0))),`}, {`and p.seq >= $4 and (p.d_epoch, p.d_offset) >= ($5, $6) and exists`, `and exists`}},
		in:      cold, test: "TestVouch", says: `Should be|Not equal`,
	},
	{
		name:    "a restore undoes decisions",
		file:    "internal/program/app/filter.go",
		changes: []change{{` Preparer: a,`, ``}},
		in:      integration, test: "TestRestoreKeepsAReopen", says: `Not equal`,
	},
	{
		name:    "nobody looks which server PostgreSQL is",
		file:    "processor/losses.go",
		changes: []change{{`was := p.server.Swap(&server);`, `was := p.server.Load();`}},
		in:      integration, test: "TestCallsWhilePostgresIsBehind", says: `waited too long`,
	},
	{
		name:    "a fact answers a caller of a scope that records feed by another rule",
		file:    "internal/keys/rules/shared.go",
		changes: []change{{`	return n[name].match(space)`, `	return n[name].match("")`}},
		in:      integration, test: "TestServeSharedScope", says: `actual +: "hot"`,
	},
	{
		name:    "callers and records feed one scope, whatever its rule says",
		file:    "ledger/cold/api.go",
		changes: []change{{`c.Registrations[j].Both = calls[i].Entry == "both"`, `c.Registrations[j].Both = calls[i].Entry != "no"`}},
		in:      cold, test: "TestOneGate", says: `Not equal`,
	},
	{
		name:    "an attempt that comes again taken for a new one",
		file:    "ledger/cold/api.go",
		changes: []change{{`		named.bool(calls[i].Named)`, `		named.bool(calls[i].Named && i < 0)`}},
		in:      cold, test: "TestCalls", says: `Not equal`,
	},
	{
		name:    "any record takes over what a caller has registered",
		file:    "migrations/current/register/dedup_takeover_3.sql",
		changes: []change{{` and d.origin_client || '/' || d.origin_attempt = x.attempt;`, `;`}},
		in:      cold, test: "TestTakeover", says: `Not equal`,
	},
	{
		name: "a caller withdraws what another has registered",
		file: "migrations/current/api/dedup_withdraw_1.sql",
		changes: []change{{
			`    if v_row.own is not true then
        state := c_other_owner;`, `    if v_row.own is null then
        state := c_other_owner;`,
		}},
		in: cold, test: "TestWithdraw", says: `another client or attempt registered it. in chain but got nil`,
	},
	{
		name:    "a withdrawn row's fact left in Redis",
		file:    "ledger/cache_tombstones.go",
		changes: []change{{`h.invalidate(ctx, e)`, `error(nil)`}},
		in:      integration, test: "TestServeWithdrawn", says: `actual +: "SEEN`,
	},
	{
		name:    "a fact says SEEN of another payload",
		file:    "ledger/cache_answer.go",
		changes: []change{{`f.HashMode != HashRaw, f.PayloadSHA256 != c.PayloadSHA256:`, `f.HashMode != HashRaw:`}},
		in:      contract, test: "TestAnswers", says: `Not equal`,
	},
	{
		name:    "a fact answers an attempt that was answered before",
		file:    "ledger/cache_answer.go",
		changes: []change{{`return !c.Named && plainRequest(c)`, `return plainRequest(c)`}},
		in:      contract, test: "TestAnswers", says: `Not equal`,
	},
	{
		name:    "a named attempt answered from Redis although the key had an earlier row",
		file:    "ledger/cache_caller.go",
		changes: []change{{` && r.entries[j].Sole`, ``}},
		in:      bothTiers, test: "TestHotNamed", says: `actual +: "SEEN 1 hot"`,
	},
	{
		name:    "a fact answers where records of Kafka may take the row over",
		file:    "ledger/cache_answer.go",
		changes: []change{{`	case "", "auto", "api":`, `	case "", "auto", "api", "both":`}},
		in:      contract, test: "TestAnswers", says: `Not equal`,
	},
	{
		name: "repeats that Redis answered left uncounted at a stop",
		file: "internal/feature/api/register/caller.go",
		changes: []change{{`	o.OnStop("repeats that Redis answered", repeats.Close)
`, `	o.OnStop("repeats that Redis answered", func(context.Context) error { return nil })
`}},
		in: integration, test: "TestServeStoppedUnderLoad", says: `lost: \d+ repeats were told`,
	},
	{
		name:    "repeats counted once more when their flush is sent again",
		file:    "migrations/current/api/dedup_repeats_2.sql",
		changes: []change{{` where f.number < excluded.number;`, ` where f.number < excluded.number + 1;`}},
		in:      cold, test: "TestRepeat", says: `Not equal|Should be`,
	},
	{
		name:    "a caller asks about another tenant",
		file:    "internal/feature/api/scope.go",
		changes: []change{{`	if !c.MayTenant(scope.Tenant) {`, `	if !c.MayTenant(scope.Tenant) && scope.Tenant == "" {`}},
		in:      "./internal/feature/api", test: "TestTenantsAreApart", says: `Not equal|should not contain`,
	},
	{
		name:    "gaps told to clients of a tenant",
		file:    "internal/feature/api/gaps.go",
		changes: []change{{`	if !c.AllTenants() {`, `	if !c.AllTenants() && c.Name == "" {`}},
		in:      "./internal/feature/api", test: "TestTenantsAreApart", says: `Not equal|should not contain`,
	},
	{
		name:    "fast: a row is in Redis alone",
		file:    "ledger/fast_rows.go",
		changes: []change{{`d.hold(&row)`, `_ = row`}},
		in:      bothTiers, test: "TestFastRedisEmptied", says: `every NEW has its row`,
	},
	{
		name:    "fast: a strict call leaves its key free in Redis",
		file:    "ledger/hot/queuescripts.go",
		changes: []change{{`  call('SET', KEYS[1], 'reserved', 'PX', ARGV[2])`, ``}},
		in:      bothTiers, test: "TestFastBesideStrict", says: `one NEW per key`,
	},
	{
		name:    "fast: PostgreSQL is asked before it has the claimed row",
		file:    "ledger/cache_caller.go",
		changes: []change{{`if len(found) > 0 {`, `if len(found) > MaxChunk {`}},
		in:      bothTiers, test: "TestFastRowComesFirst", says: `actual +: "NEW 0"`,
	},
	{
		name:    "fast: a row that is drained twice counts twice",
		file:    "migrations/current/api/dedup_drain_1.sql",
		changes: []change{{`when r.own then c_known`, `when false then c_known`}},
		in:      cold, test: "TestDrain", says: `Not equal`,
	},
	{
		name:    "fast: Redis answers in a scope of Kafka's",
		file:    "ledger/fast_request.go",
		changes: []change{{`if c.Claimed && called.Verdict != 0 {`, `if c.Claimed && called != nil {`}},
		in:      integration, test: "TestFast", says: `actual +: "NEW hot"`,
	},
}
