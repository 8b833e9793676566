package integration

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// withRules is the bundle's configuration with other rules of one's own, in a file
// beside it.
func (b *bundle) withRules(t *testing.T, flows string) *bundle {
	t.Helper()
	text, err := os.ReadFile(b.config)
	require.NoError(t, err)
	plain, _, _ := strings.Cut(string(text), "flows:")
	config := b.config + ".other"
	require.NoError(t, os.WriteFile(config, []byte(plain+"flows:\n"+flows), 0o600))
	return &bundle{config: config, dir: b.dir, db: b.db, restricted: b.restricted}
}

// otherHeaderNames is a change that no running process can follow.
var otherHeaderNames = []string{"DEDUP_TOPICS_HEADER_NAMES=dedup-key=X-Id"}

// TestTwoSetsOfRules: a process whose rules are not active filters by the active ones, and says which
// rule and line differ. When they are made active both filter by them; what only the old chain finds was
// counted, and stays SEEN with the same payload. A change of header names stops a filter, until the
// first rules are active again.
func TestTwoSetsOfRules(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 2, Flows: `- {match: "acme:as2", extractors: [header, edifact]}`})
	first := b.start(t, 0)
	active := ask[string](t, b, `select fingerprint from dedup_meta`)
	b.produce(t, order("acme:as2", "1", 5), order("acme:as2", "2", 5), order("beta:as2", "1", 5))
	b.awaitOutputs(t)

	other := b.withRules(t, "  - {match: \"acme:as2\", extractors: [header, x12]}\n")
	second := other.launch(t, 1, "DEDUP_PROCESSOR_STATIC_MEMBERSHIP=false")
	second.awaitLog(t, "flows[0] acme:as2 ("+other.config+":")
	second.awaitLog(t, "extractors is header, x12 here and header, edifact in the active rules ("+b.config+":")
	second.awaitReady(t)

	require.Contains(t, b.try(t, nil, "doctor").stdout, "fingerprint "+active+" is active")
	require.Regexp(t, "warn +rules +this configuration is not the activated one", other.try(t, nil, "doctor").stdout)

	const counted = "3 live keys: 2 will not be found by these rules, 0 may get a different key\n"
	require.Contains(t, other.command(t, nil, "config", "activate", "--dry-run"), counted)
	require.Equal(t, active, ask[string](t, b, `select fingerprint from dedup_meta`), "a dry run")
	first.awaitReady(t)
	require.Contains(t, other.command(t, nil, "config", "activate", "--reason", "INC-7"), counted)
	require.Contains(t, other.command(t, nil, "config", "activate"), "are the active ones")
	require.Equal(t, "config.activate INC-7 2", ask[string](t, b, `select string_agg(concat_ws(' ', kind, reason, detail->>'lost'), ', ') from dedup_action`))

	require.Regexp(t, "fingerprint [0-9a-f]+ is active", other.try(t, nil, "doctor").stdout)
	changed := order("acme:as2", "1", 6) // no key by the new chain
	changed.Want = want{Code: "key.not_found"}
	b.produce(t, changed, order("acme:as2", "2", 5), order("beta:as2", "1", 5))
	b.check(t)
	require.Equal(t, map[string]int{"NEW": 3, "SEEN": 2, "INVALID": 1}, b.statuses(t))

	require.NotContains(t, first.child.Log(), "stopping the filter")
	second.term(t)
	require.Regexp(t, "topics.header_names.*restart", b.command(t, otherHeaderNames, "config", "activate"))
	first.awaitReason(t, "header_names is none here")

	b.command(t, nil, "config", "activate")
	first.awaitReady(t)
	first.awaitPartitions(t, 2)
	b.produce(t, order("acme:as2", "1", 5), order("acme:as2", "3", 5))
	b.check(t)
	require.Equal(t, map[string]int{"NEW": 4, "SEEN": 3, "INVALID": 1}, b.statuses(t))
	first.term(t)
	b.checkStopped(t)
}

// TestPayloadHashOfAFlow: where a rule says hash: edi, another line end is no DRIFT
// and another quantity is; the ledger keeps the second hash with its mode.
func TestPayloadHashOfAFlow(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1, Flows: `- {match: "acme:edi", hash: edi}
		- {match: "acme:raw", hash: raw}`})
	f := b.start(t, 0)
	for _, scope := range []string{"acme:edi", "acme:raw"} {
		first := order(scope, "1", 5)
		wrapped := first
		wrapped.Value = []byte(strings.ReplaceAll(string(first.Value), "'\n", "'\r\n"))
		b.produce(t, first, wrapped, order(scope, "1", 6))
	}
	b.awaitOutputs(t)
	require.Equal(t, map[string]int{"NEW": 2, "SEEN": 1, "DRIFT": 3}, b.statuses(t))
	require.Equal(t, "SEEN", b.outputOf(t, 1).Status())
	require.Equal(t, "hash.edi/1", header(b.outputOf(t, 2).Record, "dedup-reason"))
	require.Equal(t, "edi edi/1 32, raw raw", ask[string](t, b,
		`select string_agg(concat_ws(' ', flow, hash_mode, octet_length(canonical_sha256)), ', ' order by flow) from dedup_ledger`))
	require.Equal(t, "hash.edi/1", ask[string](t, b, `select reason from dedup_sighting where status = 'DRIFT' and flow = 'edi'`))
	f.term(t)
}
