package integration

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestMonths: with postgres.url alone the owner makes months and indexes, anybody
// lists them, and another role is told whose job it is.
func TestMonths(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Unprepared: true})
	require.NoError(t, os.WriteFile(b.config, []byte(`postgres: {url: "`+b.db.AppURL+`"}`), 0o600))
	owner := []string{"DEDUP_POSTGRES_URL=" + b.db.OwnerURL}
	r := b.try(t, owner, "months", "ensure")
	r.requireSentence(t, "the database holds no ledger yet: run `dedup migrate up`")
	b.migrate(t)
	r = b.try(t, nil, "months", "ensure")
	r.requireSentence(t, "postgres.url connects as dedup_app", "connect as dedup_owner")

	b.asOwner(t, "select dedup_month('2001-01-15')")
	b.asOwner(t, `insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_gate, scope, key, payload_sha256, hash_mode, flow)
		select n, '2001-01-15', '2001-01-15', '2001-01-16', 3, 'acme:as2', 'hdr:' || n, sha256(''), 'raw', 'as2' from generate_series(1, 70) n`)
	r = b.try(t, owner, "months", "ensure", "--ahead", "5")
	t.Log("\n", r.stderr, r.stdout, b.command(t, nil, "months", "list"))
	require.Zero(t, r.code)
	require.Contains(t, r.stderr, "2001-01: building the prefix index")
	require.Regexp(t, `^months made +\S+ \S+\nunfinished indexes dropped +none\nmonths indexed +2001-01\nheadroom +1\d\d days\n$`, r.stdout)
	require.Regexp(t, `\n2001-01,70,[1-9]\d+,closed,yes,btree\n.*,current,no,bloom\n(.*,ready,no,bloom\n){5}$`, b.command(t, nil, "months", "list", "-o", "csv"))

	r = b.try(t, append(owner, "DEDUP_MONTHS_PREFIX_INDEX=all", "DEDUP_MONTHS_AHEAD=6"), "months", "ensure", "-q", "-o", "json")
	require.Empty(t, r.stderr)
	var done struct{ Made, Dropped, Indexed []string }
	require.NoError(t, json.Unmarshal([]byte(r.stdout), &done))
	require.Equal(t, []int{1, 0, 7}, []int{len(done.Made), len(done.Dropped), len(done.Indexed)})
	require.Equal(t, 8, strings.Count(b.command(t, nil, "months", "list", "-o", "json"), `"prefixIndex": "yes"`))
}

// The daily job often runs with the owner's URL and no configuration file.
//
//suite:full
func TestOnlyAnExplicitClosedDropsThePayloadTree(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Unprepared: true})
	require.NoError(t, os.WriteFile(b.config, []byte(`postgres: {url: "`+b.db.OwnerURL+`"}`), 0o600))
	b.migrate(t)
	trees := func(env ...string) int {
		b.command(t, env, "months", "ensure")
		return strings.Count(b.command(t, nil, "months", "list", "-o", "csv"), ",btree\n")
	}
	require.Equal(t, 4, trees("DEDUP_MONTHS_PAYLOAD_INDEX=all"))
	require.Equal(t, 4, trees("DEDUP_MONTHS_AHEAD=4"), "the new month has the bloom index")
	require.Contains(t, b.try(t, nil, "months", "ensure").stderr, "months.payload_index: closed")
	require.Zero(t, trees("DEDUP_MONTHS_PAYLOAD_INDEX=closed"))
}
