package main

// keysControls break key rules, their activation, the import and the recovery of keys.
var keysControls = []control{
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
		name:    "aliases not learned",
		file:    "processor/recovery.go",
		changes: []change{{`l.Aliases = o.Aliases`, `l.Aliases = nil`}},
		in:      unit, test: "TestAliasesGoThrough", says: `outputs did not come|Not equal|expected: `,
	},
	{
		name:    "an import by other rules than the active ones",
		file:    "internal/config/rollout/import.go",
		changes: []change{{`err == nil && r.Rules.isNew(`, `err != nil && r.Rules.isNew(`}},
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
		file:    "migrations/current/import/dedup_import.sql",
		changes: []change{{`x.first, x.first, x.first + make_interval(secs => x.win),`, `x.first, x.first, clock_timestamp() + make_interval(secs => x.win),`}},
		in:      cold, test: "TestImport", says: `Not equal`,
	},
	{
		name:    "an import sets the gate",
		file:    "migrations/current/import/dedup_import.sql",
		changes: []change{{`insert into dedup_scope (scope) select s from unnest(v_scopes) s`, `insert into dedup_scope (scope, gate) select s, 2 from unnest(v_scopes) s`}},
		in:      cold, test: "TestImport", says: `t1:as2 5184000 2`,
	},
	{
		name:    "an import does not lengthen the look-back",
		file:    "migrations/current/import/dedup_import.sql",
		changes: []change{{`max_window = greatest(s.max_window, x.win)`, `max_window = s.max_window`}},
		in:      cold, test: "TestImport", says: `t1:as2 0 -`,
	},
	{
		name:    "an import brings back what was closed here",
		file:    "migrations/current/import/dedup_import.sql",
		changes: []change{{` or d.first_seen_at >= x.first)`, `)`}},
		in:      cold, test: "TestWhatAnImportLeavesOut", says: `Not equal`,
	},
	{
		name:    "an import takes no scope lock",
		file:    "migrations/current/import/dedup_import.sql",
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
		name:    "a fact answers a caller of a scope that records feed by another rule",
		file:    "internal/keys/rules/shared.go",
		changes: []change{{`	return n[name].match(space)`, `	return n[name].match("")`}},
		in:      integration, test: "TestServeSharedScope", says: `actual +: "hot"`,
	},
	{
		name:    "listed topics: an entry does not cover a mirror",
		file:    "internal/keys/rules/key_listed.go",
		changes: []change{{`listed && s.parsed(text).Tenant == "" {`, `listed && false {`}},
		in:      rulesOf, test: "TestAnEntryCoversAMirrorAndNoOtherTopic", says: `dr.orders`,
	},
	{
		name:    "listed topics: a changed entry leaves no replaced set",
		file:    "internal/keys/rules/history_changes.go",
		changes: []change{{`append(m.replacedIDs(next), `, `append(m.replacedIDs(m), `}},
		in:      "./internal/config/rollout", test: "TestAChangedEntryLeavesASetForItsTopicAlone", says: `Not equal`,
	},
	{
		name:    "listed topics: replaced flows get today's entries",
		file:    "internal/keys/rules/history.go",
		changes: []change{{`ids = ids.with(r.Topic, r.ID)`, `ids = m.idTexts()`}},
		in:      "./internal/config/rollout", test: "TestReplacedFlowsKeepTheEntriesOfTheirTime", says: `Not equal`,
	},
	{
		name:    "listed topics: a filter gives a filtered topic an entry by itself",
		file:    "internal/config/rollout/added.go",
		changes: []change{{`slices.Concat(used, listed, `, `slices.Concat(used, listed[:0], `}},
		in:      "./internal/config/rollout", test: "TestAFilterActivatesOnlyTheEntryOfANewTopic", says: `its mirror was filtered`,
	},
	{
		name:    "listed topics: recovery ignores the raw topic",
		file:    "internal/keys/decode/restore.go",
		changes: []change{{`d.values = valuesOf(`, `d.keyer = e.Keyer; d.values = valuesOf(`}},
		in:      integration, test: "TestARestoreKeysOutputsByTheirTopicAndTime", says: `expected: "SEEN NEW"`,
	},
	{
		name:    "recovery reads an output under today's rules",
		file:    "internal/keys/rules/key.go",
		changes: []change{{`set := k.setAt(s, k.firstSeen)`, `set := k.set.inUse()`}},
		in:      "./internal/config/rollout", test: "TestRecoveryUsesTheRulesOfAnOutputsTime", says: `Not equal`,
	},
	{
		name:    "a restored ledger forgets replaced rules early",
		file:    "internal/config/rollout/history.go",
		changes: []change{{`c.usage.Incomplete && recovered.After(expiry)`, `false`}},
		in:      "./internal/config/rollout", test: "TestARestoredLedgerKeepsReplacedRulesForTheLongestWindow", says: `Max difference`,
	},
	{
		name:    "a refused file does not look for its earlier row",
		file:    "internal/keys/rules/key_missing.go",
		changes: []change{{`keyed.Previous = &asFile`, `keyed.Previous = &ledger.Keyed{}`}},
		in:      "./internal/config/rollout", test: "TestAWrittenInvalidCountsFromAnActivation", says: `redelivered`,
	},
}
