package main

// processControls break clients, connections and the other parts of a process.
var processControls = []control{
	{
		name:    "split stage: all parts of a file have one number",
		file:    "internal/feature/intake/file.go",
		changes: []change{{`split.Position(i+1, `, `split.Position(1, `}},
		in:      splitStage, test: "TestPartsShareNoKey", says: `should have \d item`,
	},
	{
		name:    "split stage: a restored position counts, although the group is further",
		file:    "internal/feature/intake/position.go",
		changes: []change{{`p.Committed = row.Committed.Max(at)`, `p.Committed = row.Committed`}},
		in:      integration, test: "TestPostgresPutBackBetween/stopped", says: `was split twice`,
	},
	{
		name:    "buffered records outlive a pause and a seek",
		file:    "processor/client_fair.go",
		changes: []change{{`return r.topicPartition == w })`, `return false })`}},
		in:      unit, test: "TestLiveRecordsOvertakeABacklog", says: `outputs did not come`,
	},
	{
		name:    "sums are used although their events changed",
		file:    "ledger/cold/internal/query/sums.go",
		changes: []change{{`c.earliest < s.summed_to)`, `false)`}},
		in:      cold, test: "TestSumsOfEventsChangeNoAnswer", says: `Not equal`,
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
		name:    "PostgreSQL's certificates read once",
		file:    "ledger/cold/connect.go",
		changes: []change{{`	conn.Config = now.Config`, `	_ = now`}},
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
		name:    "raw topics looked for once in a minute",
		file:    "processor/client.go",
		changes: []change{{`kgo.MetadataMaxAge(20 * time.Second)`, `kgo.MetadataMaxAge(60 * time.Second)`}},
		in:      unit, test: "TestANewRawTopicIsFoundWithDefaultSettings", says: `outputs did not come`,
	},
	{
		name:    "a restore undoes decisions",
		file:    "internal/program/app/filter.go",
		changes: []change{{` Preparer: a,`, ``}},
		in:      integration, test: "TestRestoreKeepsAReopen", says: `Not equal`,
	},
}
