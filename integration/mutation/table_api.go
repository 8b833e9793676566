package main

// apiControls break the API and its cache.
var apiControls = []control{
	{
		name:    "a plain call that looks at live rows only",
		file:    "migrations/current/api/dedup_call_plain.sql",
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
		facts := CacheEntriesOf(chunk.Registrations, answer.Results)
		told, _ := t.cfg.Hot.PutEntries(ctx, Clock{Postgres: answer.Now, Local: start}, facts)
		for i := range answer.Results {
			for _, w := range told {
				if r := &answer.Results[i]; r.Entry.Origin == w.Entry.Origin {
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
		name: "a fact that is missing in Redis trusted",
		file: "ledger/cache_tiers.go",
		changes: []change{{
			`	t.cfg.Observe(TierCold, time.Since(start), err)
	return answer, err`,
			`	t.cfg.Observe(TierCold, time.Since(start), err)
	if hot, ok := t.cfg.Hot.(interface {
		Get(ctx context.Context, scope, key string) (CacheEntry, bool, error)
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
		name:    "a caller answered although a partition learns",
		file:    "migrations/current/api/dedup_caller.sql",
		changes: []change{{`if cardinality(dedup_behind(p_scopes, p_entry)) > 0 then`, `if cardinality(dedup_behind(p_scopes, p_entry)) < 0 then`}},
		in:      cold, test: "TestCallsWhilePostgresIsBehind", says: `"NEW 0", "NEW 0", "NEW 0"|SEEN 1`,
	},
	{
		name:    "callers and records feed one scope, whatever its rule says",
		file:    "ledger/cold/api.go",
		changes: []change{{`c.Registrations[j].Both = calls[i].AllowedIngress == "both"`, `c.Registrations[j].Both = calls[i].AllowedIngress != "no"`}},
		in:      cold, test: "TestOneGate", says: `Not equal`,
	},
	{
		name:    "an attempt that comes again taken for a new one",
		file:    "ledger/cold/api.go",
		changes: []change{{`		named.bool(calls[i].Named)`, `		named.bool(calls[i].Named && i < 0)`}},
		in:      cold, test: "TestCalls", says: `Not equal`,
	},
	{
		name: "a caller withdraws what another has registered",
		file: "migrations/current/api/dedup_withdraw.sql",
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
		file:    "migrations/current/api/dedup_repeats.sql",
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
		file:    "migrations/current/api/dedup_drain.sql",
		changes: []change{{`when r.own then c_known`, `when false then c_known`}},
		in:      cold, test: "TestDrain", says: `Not equal`,
	},
	{
		name:    "fast: Redis answers in a scope of Kafka's",
		file:    "ledger/fast_request.go",
		changes: []change{{`if c.Reserved && called.Verdict != 0 {`, `if c.Reserved && called != nil {`}},
		in:      integration, test: "TestFast", says: `actual +: "NEW hot"`,
	},
}
