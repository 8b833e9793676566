//go:build long

package integration

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestArchiveSurvivesAKillAtEveryStatement(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1})
	b.asOwner(t, `select dedup_month_1('2019-03-15');
		insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_gate, scope, key, payload_sha256, hash_mode, flow)
		select n, '2019-03-15', '2019-03-15', '2019-03-16', 3, 't' || n % 2 || ':as2', 'hdr:' || n, sha256(n::text::bytea), 'raw', 'as2' from generate_series(1, 70) n;
		insert into dedup_sighting (seen_at, origin_gate, scope, key, status, payload_sha256, flow)
		select last_seen_at, 3, scope, key, 'SEEN', payload_sha256, flow from dedup_ledger`)
	want := b.everyValue(t, "dedup_ledger", "dedup_sighting")
	b.start(t, 0, patient)
	env, visited := b.archiveSettings(t), map[string]bool{}
	for b.killArchiver(t, env, visited) {
		require.Less(t, len(visited), 200)
		b.produce(t, orders("beta:edifact", len(visited), 2)...)
		require.Equal(t, 70, ask[int](t, b, `select (select count(*) from dedup_ledger where first_seen_at < '2020-01-01') +
			(select coalesce(sum(row_count), 0)::int from dedup_archive join dedup_archive_file using (sequence) where state = 'archived' and kind = 'ledger')`))
	}
	t.Log(len(visited), "kills")
	require.Contains(t, fmt.Sprint(visited), "drop table")
	b.requireRestores(t, env, want)
	b.check(t)
}
