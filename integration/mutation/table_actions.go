package main

// actionsControls break operator actions.
var actionsControls = []control{
	{
		name: "each identical copy released",
		file: "internal/feature/actions/worker_transaction.go",
		changes: []change{
			{`s.State == state.Sent && covers(&s, r)`, `s.State == state.Failed && covers(&s, r)`},
			{`_, err := heed(r, held); err != nil`, `_, err := heed(r, held); err != nil && false`}, // the ledger's record of deliveries would refuse it too
		},
		in: integration, test: "TestRetriedCorrectionIsReviewedAndReleasedOnce", says: `actual +: "a x b b"`,
	},
	{
		name:    "a release does not see the keys that its page registers",
		file:    "migrations/current/release/dedup_page_before.sql",
		changes: []change{{`p_nth is null`, `true`}},
		in:      cold, test: "TestAReleaseSeesTheKeysThatAnEarlierOneOfItsPageRegisters", says: `Not equal`,
	},
	{
		name:    "an item is compared with the first delivery",
		file:    "migrations/current/operator/dedup_completed_delivery.sql",
		changes: []change{{`order by v.at desc, v."offset" desc`, `order by v.at`}},
		in:      cold, test: "TestAnItemIsComparedWithTheLastDelivery", says: `to match`,
	},
	{
		name:    "a recovered correction counts as the last delivery",
		file:    "migrations/current/operator/dedup_completed_delivery.sql",
		changes: []change{{`r.release->'follows' ? v.delivery`, `false`}},
		in:      cold, test: "TestAnItemIsComparedWithTheLastDelivery", says: `a recovery has dated`,
	},
	{
		name:    "a rejected delivery closes an item",
		file:    "migrations/current/operator/dedup_completed_delivery.sql",
		changes: []change{{`not v.rejected and `, ``}},
		in:      cold, test: "TestAnItemStaysOpenWithoutACompletedDelivery/rejected", says: `Not equal`,
	},
	{
		name:    "a queued release closes an item",
		file:    "migrations/current/operator/dedup_completed_delivery.sql",
		changes: []change{{`select v.any_queued or `, `select `}},
		in:      cold, test: "TestAnItemStaysOpenWithoutACompletedDelivery/queued", says: `Not equal`,
	},
	{
		name:    "an uncommitted delivery closes an item",
		file:    "migrations/current/operator/dedup_completed_delivery.sql",
		changes: []change{{`(p.w_offset > r."offset") is not true`, `false`}},
		in:      cold, test: "TestAnItemStaysOpenWithoutACompletedDelivery/uncommitted", says: `Not equal`,
	},
	{
		name:    "an item closes although the last delivery has changed",
		file:    "migrations/current/operator/dedup_close_compared.sql",
		changes: []change{{`d.last->>'name' = x.equals`, `d.last ? 'name'`}},
		in:      cold, test: "TestAnOutdatedComparisonClosesNothing/delivery", says: `Should be zero`,
	},
	{
		name:    "an item closes during a recovery",
		file:    "migrations/current/operator/dedup_items_compared.sql",
		changes: []change{{`dedup_behind('{any}', '{both}') is not null`, `false`}},
		in:      cold, test: "TestAnOutdatedComparisonClosesNothing/restore", says: `Should be zero`,
	},
	{
		name:    "an item closes under replaced rules",
		file:    "migrations/current/operator/dedup_items_compared.sql",
		changes: []change{{`(select m.rules_at from dedup_meta m) is distinct from c_results."rulesAt"`, `false`}},
		in:      cold, test: "TestAnOutdatedComparisonClosesNothing/activation", says: `Should be zero`,
	},
	{
		name:    "an item with another bank account closes",
		file:    "internal/feature/actions/equal_page.go",
		changes: []change{{`changes.Bank != client.BankChanged`, `true`}},
		in:      integration, test: "TestItemsThatAnActivationLeavesOpen", says: `another account`,
	},
	{
		name:    "an item closes although it has another key now",
		file:    "internal/feature/actions/equal_page.go",
		changes: []change{{`!shareKey(own.Keys, theirs.Keys)`, `len(own.Keys) == 0`}},
		in:      integration, test: "TestItemsThatAnActivationLeavesOpen", says: `another message under the new key`,
	},
	{
		name:    "an item closes although a payload is gone",
		file:    "internal/feature/actions/equal_page.go",
		changes: []change{{`if equal && err == nil {`, `if equal || err != nil {`}},
		in:      integration, test: "TestItemsThatAnActivationLeavesOpen", says: `has expired`,
	},
	{
		name:    "an item closes although the running rules call it different",
		file:    "internal/feature/actions/equal_page.go",
		changes: []change{{`{p.rules.Decoder, p.cfg.Decoder}`, `{p.rules.Decoder}`}},
		in:      integration, test: "TestAnEditByRestartClosesNoItem", says: `Not equal`,
	},
	{
		name:    "a wrongly closed item holds the resend of its change",
		file:    "migrations/current/operator/dedup_close_compared.sql",
		changes: []change{{`s.reason <> 'hash.not_comparable'`, `false`}},
		in:      integration, test: "TestTheResendOfAWronglyClosedChangeGetsAnItem", says: `Not equal`,
	},
	{
		name:    "a refused release closes the item of a change back",
		file:    "migrations/current/release/dedup_find_equal.sql",
		changes: []change{{`x.payload is not null and `, `false and `}},
		in:      integration, test: "TestItemsThatAnActivationLeavesOpen", says: `Should be empty`,
	},
	{
		name:    "a new review item closes another payload's item in a gap",
		file:    "migrations/current/history/dedup_equal_events.sql",
		changes: []change{{"and substr(s.canonical_sha256, 1, 8) = substr(p_canonical, 1, 8)\n            and (s.canonical_sha256 = p_canonical) is true", ``}},
		in:      cold, test: "TestItemInAGapMovesToTheNextEqualCopy", says: `Not equal`,
	},
	{
		name:    "a repeated erasure hides the archived rows that it was to keep",
		file:    "internal/feature/archive/tenant_erase.go",
		changes: []change{{`case p.repeated:`, `case false:`}},
		in:      "./internal/feature/archive", test: "TestRepeatedErasureKeepsArchivedRowsSearchable", says: `Not equal`,
	},
	{
		name:    "a filter keeps its own rules after the restore of an empty ledger",
		file:    "migrations/current/recover/dedup_decisions.sql",
		changes: []change{{`greatest(v_at, rules_at + interval '1 microsecond')`, `v_at`}},
		in:      integration, test: "TestRestoreToAnEmptyLedgerKeepsAnActivation", says: `Not equal`,
	},
}
