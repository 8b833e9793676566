//go:build long

package integration

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
)

// TestDoctorTellsPositions: an offset that another tool set, and one that was
// deleted where outputs are gone, so that the filter holds the partition. It says
// the same before the filter meets it, and beside it.
func TestDoctorTellsPositions(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 2})
	b.letCompare(t)
	f := b.start(t, 0)
	b.produce(t, b.everywhere("a", 5)...)
	b.awaitOutputs(t)
	f.term(t)
	b.vacate(t)
	b.doctor(t, 0) // leaves two offsets behind the last output of clean/0
	ends, err := b.admin.ListEndOffsets(t.Context(), b.clean[0])
	require.NoError(t, err)
	end, _ := ends.Lookup(b.clean[0], 0)
	b.deleteRecords(t, b.clean[0], 0, end.Offset)
	b.setOffsets(t, func(int64) int64 { return 0 })
	gone := kadm.TopicsSet{}
	gone.Add(b.raw[0], 0)
	deleted, err := b.admin.DeleteOffsets(t.Context(), b.group, gone)
	require.NoError(t, errors.Join(err, deleted.Error()))

	first, second := b.raw[0]+"/0", b.raw[0]+"/1"
	held := []string{
		"FAIL positions " + first + " blocked: offset deleted, and " + b.clean[0] + "/0 starts at",
		"repair: dedup repair " + first + " --assume committed|aborted --reason ...",
		"warn positions " + second + ": another tool set offset 0. The filter ignores this",
		"To skip records: dedup skip " + second + " --to OFFSET --reason ...", "1 failure",
	}
	requireFindings(t, b.doctor(t, 1), append(held, "warn group "+b.group+" has no member")...)
	requireFindings(t, b.doctor(t, 1, "--drained"), held[0])
	f = b.launch(t, 0)
	f.awaitHeld(t, first, "outputs_gone")
	b.awaitStable(t, 2)
	requireFindings(t, b.doctor(t, 1), append(held[:3:3], "resumed after its last committed output", "ok group "+b.group+" is stable")...)
	f.term(t)
}

// TestDoctorTellsLedgerAndRedis: a policy that evicts, a month that is missing, a
// key with two live rows, a digest that does not fit and an alias without its key, all
// made by hand.
func TestDoctorTellsLedgerAndRedis(t *testing.T) {
	t.Parallel()
	r, err := shared.services.StartRedis(t.Context())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, r.Close()) })
	require.NoError(t, redisClient(t, r.Addr()).ConfigSet(t.Context(), "maxmemory-policy", "allkeys-lru").Err())
	b := newBundle(t, setup{Partitions: 1, Redis: r.Addr()})
	b.letCompare(t)
	f := b.start(t, 0)
	b.produce(t, orders("acme:edifact", 0, 20)...)
	b.check(t)
	f.term(t)
	b.asOwner(t, `insert into dedup_ledger select (json_populate_record(l, json_build_object(
		'first_seen_at', l.first_seen_at + interval '1 millisecond', 'origin_offset', l.origin_offset + 100000))).*
		from dedup_ledger l where origin_offset = (select min(origin_offset) from dedup_ledger)`)
	b.asOwner(t, `update dedup_ledger set h = h + 1 where origin_offset = (select max(origin_offset) from dedup_ledger where origin_offset < 100000)`)
	b.asOwner(t, `insert into dedup_ledger select (json_populate_record(l, json_build_object('h', dedup_digest_1(l.scope, 'hdr:alone'), 'key', 'hdr:alone', 'alias_of', 'hdr:nobody'))).*
		from dedup_ledger l order by origin_offset limit 1`)
	month := ask[string](t, b, `select 'dedup_ledger' || to_char(date_trunc('month', now() at time zone 'UTC') + interval '1 month', '_YYYY_MM')`)
	b.asOwner(t, "drop table "+month)

	said := b.doctor(t, 1)
	requireFindings(t, said, "warn redis maxmemory-policy allkeys-lru: evictions send more requests to PostgreSQL",
		"FAIL months "+month+" is missing", "repair: dedup migrate up", "1 failure")
	require.NotContains(t, said, "deep")
	said = b.doctor(t, 1, "--deep")
	requireFindings(t, said, "was accepted twice within its window, at", "FAIL deep the digest of acme:edifact",
		"hdr:alone, first seen", "is the alias of a key that has no row", "4 failures")
	b.migrate(t)
	requireFindings(t, b.doctor(t, 0), "ok months", "0 failures")

	all := []string{"DEDUP_MONTHS_PREFIX_INDEX=all", "DEDUP_MONTHS_PAYLOAD_INDEX=all"}
	requireFindings(t, b.try(t, all, "doctor").stdout, "warn months months.prefix_index", "warn months months.payload_index", "dedup months ensure")
	require.Zero(t, b.try(t, append(all, "DEDUP_POSTGRES_URL="+b.db.OwnerURL), "months", "ensure").code)
	require.NotContains(t, b.try(t, all, "doctor").stdout, "_index is all")
}
