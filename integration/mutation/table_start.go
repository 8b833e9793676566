package main

// startControls break where a partition starts, and what waits for it.
var startControls = []control{
	{
		name:    "mirror: no delivery settles a record without an output",
		file:    "internal/program/command/admin/retire_match.go",
		changes: []change{{`m.hasHole = m.hasHole && !t.inOrder`, ``}},
		in:      "./internal/program/command/admin", test: "TestFirstRecordInDoubt", says: `Not equal`,
	},
	{
		name:    "mirror: a delivery in a keyed topic settles earlier records",
		file:    "internal/program/command/admin/retire_mirror.go",
		changes: []change{{`inOrder: delivered && !c.byKey,`, `inOrder: delivered,`}},
		in:      integration, test: "TestMirrorOfAKeyedCleanTopic", says: `Not equal|partitioned by key`,
	},
	{
		name:    "mirror: an open item without its output is passed",
		file:    "internal/program/command/admin/retire_match.go",
		changes: []change{{`if rec.item != "" {`, `if false {`}},
		in:      "./internal/program/command/admin", test: "TestFirstRecordInDoubt", says: `the hole has an open item`,
	},
	{
		name:    "mirror: a recovery hides which records are newer than the backup",
		file:    "internal/program/command/admin/retire_outcome.go",
		changes: []change{{`if !recovered {`, `if recovered || decided == 0 {`}},
		in:      integration, test: "TestMirrorLacksAChangedCopyAfterTheBackup", says: `starts at offset 4`,
	},
	{
		name:    "mirror: a failback ignores the first cluster's outputs",
		file:    "internal/program/command/admin/retire_mirror.go",
		changes: []change{{`if state.Partition.Topic != retired {`, `if false {`}},
		in:      integration, test: "TestMirrorKeepsASkippedRecordOut", says: `records that were judged again`,
	},
	{
		name:    "mirror: a partition without mirrored outputs lacks nothing",
		file:    "internal/program/command/admin/retire_lag.go",
		changes: []change{{`case mirrored:`, `case false:`}},
		in:      integration, test: "TestMirrorLacksAWholePartition", says: `up to 5, is committed`,
	},
	{
		name:    "mirror: a start that depends on a dropped output counts",
		file:    "internal/program/command/admin/retire_match.go",
		changes: []change{{`m.inexact = m.inexact || rec.millis < m.traces.floor`, ``}},
		in:      "./internal/program/command/admin", test: "TestOnlyTheNewestTracesAreKept", says: `raw lags by more`,
	},
	{
		name:    "mirror: all outputs stay in memory",
		file:    "internal/program/command/admin/retire_traces.go",
		changes: []change{{`if len(times) > ts.keep {`, `if false {`}},
		in:      "./internal/program/command/admin", test: "TestOnlyTheNewestTracesAreKept", says: `is not less than`,
	},
	{
		name:    "mirror: the first of several retirements lets it start",
		file:    "internal/program/command/admin/retire.go",
		changes: []change{{`awaited != "" {`, `false {`}},
		in:      "./integration/chaos/sequences", test: "TestRetiringARecreatedTopic", says: `judged again: `,
	},
	{
		name:    "mirror: a retirement hides that a successor has lost its position",
		file:    "internal/program/command/admin/retire_starts.go",
		changes: []change{{`|| moved || filtered`, `|| moved || filtered && false`}},
		in:      "./integration/chaos/sequences", test: "TestRetiringARecreatedTopic", says: `doubled: `,
	},
	{
		name:    "mirror: a later delivery hides a missing one that went by key",
		file:    "internal/program/command/admin/retire_outcome.go",
		changes: []change{{` && !c.wasByKey`, ``}},
		in:      "./integration/chaos/sequences", test: "TestAMirrorLacksADeliveryThatWentByKey", says: `lost in the failover: `,
	},
	{
		name:    "mirror: a recovery forgets which deliveries went by key",
		file:    "processor/recovery.go",
		changes: []change{{`if t.byKey {`, `if false {`}},
		in:      "./integration/chaos/sequences", test: "TestAMirrorLacksADeliveryThatWentByKey", says: `lost in the failover: `,
	},
	{
		name:    "mirror: a partition waits only for its own topic",
		file:    "processor/starter_replaced.go",
		changes: []change{{` || r.withCluster && sharesTenant {`, ` && sharesTenant {`}},
		in:      unit, test: "TestWhoWaitsForAReplacedTopic", says: `another channel`,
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
		name: "an act that does not look whether somebody took the partition",
		file: "ledger/cold/position_repair.go",
		changes: []change{{
			`where p.topic_id = $1 and p.partition = $2 and p.claim = $3 and (not $4`,
			`where p.topic_id = $1 and p.partition = $2 and $3::uuid is not null and (not $4`,
		}},
		in: cold, test: "TestSettle", says: `ledger: fenced`,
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
		name:    "D and seq not compared with the marker",
		file:    "processor/position.go",
		changes: []change{{`if row.Decided.Less(g.at) || row.Seq < g.seq {`, `if false {`}},
		in:      integration, test: "TestPostgresPutBackBetween/stopped", says: `law 2: .* are both in clean`,
	},
	{
		name:    "an offset that another tool set is obeyed",
		file:    "processor/position.go",
		changes: []change{{`return start{kind: startVerify, from: row.Committed}`, `return start{kind: startAt, at: g.at}`}},
		in:      integration, test: "TestResetAfterStop/beyond", says: `law 1: .* has 0 outputs`,
	},
	{
		name:    "an earlier delivery comes back open after a reopen",
		file:    "migrations/current/recover/dedup_learn_keys.sql",
		changes: []change{{`reopened.first_seen_at > o.first_seen_at and`, `false and`}},
		in:      cold, test: "TestAReopenCoversAnEarlierDeliveryThatIsRecoveredLater", says: `"SEEN"`,
	},
	{
		name:    "an earlier delivery on another partition closes an item",
		file:    "migrations/current/versions/dedup_close_items.sql",
		changes: []change{{`d.first_seen_at < s.row_first_seen_at and`, `false and`}},
		in:      cold, test: "TestARecoveredDeliveryClosesOnlyEarlierItems", says: `delivered 5h`,
	},
	{
		name:    "a recovered row lacks the duplicates that were recovered before it",
		file:    "migrations/current/recover/dedup_learn.sql",
		changes: []change{{`(v_now, v_outputs, v_retries, v_drifts)`, `(v_now, v_outputs, array_fill(0::bigint, '{500}'), array_fill(0::bigint, '{500}'))`}},
		in:      cold, test: "TestDuplicatesRecoveredBeforeTheirOriginalCount", says: `SEEN alias`,
	},
	{
		name: "W written before the commit",
		file: "processor/partition.go",
		changes: []change{{
			`NewD: p.Decided().Max(newD).Max(p.Committed()), Committed: p.Committed(), Outputs: p.Outputs(),`,
			`NewD: p.Decided().Max(newD).Max(p.Committed()), Committed: p.Decided().Max(newD).Max(p.Committed()), Outputs: p.Outputs(),`,
		}},
		in: crash, test: everyStep, says: `lost: .* without an output`,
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

func (a alwaysInSync) MarkInSync(ctx context.Context, _ []ledger.Advance) (string, []ledger.Partition, error) {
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
		name:    "only partitions that said so taken for behind",
		file:    "migrations/current/recover/dedup_behind.sql",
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
		name:    "nobody looks which server PostgreSQL is",
		file:    "processor/losses.go",
		changes: []change{{`was := p.server.Swap(&server);`, `was := p.server.Load();`}},
		in:      integration, test: "TestCallsWhilePostgresIsBehind", says: `waited too long`,
	},
	{
		name:    "outputs that went by key are not looked for",
		file:    "processor/recovery_probe.go",
		changes: []change{{`if err != nil || !elsewhere {`, `if err != nil || !elsewhere || true {`}},
		in:      "./integration/chaos/sequences", test: "TestShortSequences", says: `doubled: |second output: `,
	},
	{
		name:    "a restored partition starts after expired records without a gap",
		file:    "processor/starter.go",
		changes: []change{{`if st.kind == openRecover && st.at.Less(at) {`, `if false {`}},
		in:      integration, test: "TestRestoreToBeforeTheRawTopicReportsUnreadRecords", says: `Not equal`,
	},
	{
		name:    "a later output hides those that went by key",
		file:    "processor/recovery_probe.go",
		changes: []change{{`if found.filtered && hasFirst {`, `if found.filtered || hasFirst && false {`}},
		in:      "./integration/chaos/sequences", test: "TestShortSequences", says: `doubled: `,
	},
	{
		name:    "the first rules get no receipt",
		file:    "internal/feature/actions/decisions/repeat.go",
		changes: []change{{`return j.cfg.Store.ProtectFirstRules(ctx, topic, stored)`, `return nil`}},
		in:      integration, test: "TestRestoreToAnEmptyLedgerKeepsTheFirstRules/an_activation", says: `INVALID`,
	},
	{
		name:    "a topic's first ID on a restored ledger counts as that of a new topic",
		file:    "internal/config/rollout/history.go",
		changes: []change{{`if c.usage.Incomplete { // a restore`, `if false { // a restore`}},
		in:      integration, test: "TestAFirstEntryAfterARestoreKeepsTheReplacedKeys", says: `"NEW"`,
	},
}
