package integration

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/inbox"
	"dedupledger/internal/core/acl"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/program/command/doctor"
	"dedupledger/outbox"
)

// doctor runs `dedup doctor` and requires its exit code.
func (b *bundle) doctor(t *testing.T, code int, args ...string) (said string) {
	t.Helper()
	r := b.try(t, nil, append([]string{"doctor"}, args...)...)
	t.Logf("$ dedup doctor %s\n%s%s(exit %d)", strings.Join(args, " "), r.stdout, r.stderr, r.code)
	require.Equal(t, code, r.code)
	return r.stdout
}

// letCompare grants what the doctor needs beside the filter's rights.
func (b *bundle) letCompare(t *testing.T) {
	t.Helper()
	b.allow(t, devservices.UserFilter, acl.Doctor([]acl.Name{acl.Prefix("raw-ingest." + b.id + ".")})...)
}

// awaitStable waits until the group has so many members and every one its share: a
// session that joins later than another starts a rebalance of its own.
func (b *bundle) awaitStable(t *testing.T, members int) {
	t.Helper()
	until(t, "the group is stable", func(ctx context.Context) (bool, error) {
		d, err := b.admin.DescribeGroups(ctx, b.group)
		return d[b.group].State == "Stable" && len(d[b.group].Members) == members, err
	})
}

// requireFindings: each text is in a line that begins with its level and area,
// and no other line fails.
func requireFindings(t *testing.T, said string, want ...string) {
	t.Helper()
	var lines []string
	for line := range strings.Lines(said) {
		lines = append(lines, strings.TrimRight(line, "\n"))
	}
	for _, w := range want {
		found := false
		for _, line := range lines {
			found = found || strings.Contains(strings.Join(strings.Fields(line), " "), w)
		}
		require.True(t, found, "%q is not in\n%s", w, said)
	}
}

// TestDoctorOnAHealthySetUp: nothing fails beside a filter that runs, nor after
// it, and all is drained then.
func TestDoctorOnAHealthySetUp(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 2, Unprepared: true})
	operator := operate(t, b, true).topic
	f := b.start(t, 0)
	if b.restricted != "" { // the filter's own rights are enough but for this
		requireFindings(t, b.doctor(t, 0), "warn topics not all settings could be compared: User:filter lacks DESCRIBE_CONFIGS on topic "+b.raw[0])
	}
	b.letCompare(t)
	until(t, "the right is there", func(context.Context) (bool, error) { // brokers learn of it a moment later
		return !strings.Contains(b.try(t, nil, "doctor").stdout, "could be compared"), nil
	})
	b.produce(t, b.everywhere("a", 10)...)
	b.awaitOutputs(t)
	b.awaitStable(t, 2)
	said := b.doctor(t, 0)
	requireFindings(t, said, "ok kafka 1 broker", "transactions work (tried: begin, produce, abort on "+operator+")",
		"ok topics "+b.raw[0]+" 2, "+b.clean[0]+" 2, "+b.duplicates+" 2", "ok acl the filter has all required ACLs", "ok redis accepts writes",
		"ok clocks this machine and Kafka, PostgreSQL, Redis within 2s", "ok group "+b.group+" is stable, 2 sessions",
		"ok positions 2 partitions consistent", "ok months", "ok cache", "warn postgres no synchronous standby", "0 failures")
	f.term(t)
	require.Empty(t, b.doctor(t, 0, "--acls"))
	requireFindings(t, b.doctor(t, 0, "--drained"), "ok drained 2 partitions of 1 raw topic filtered to the end")
	b.produce(t, orders("acme:edifact", 0, 1)...)
	requireFindings(t, b.doctor(t, 1, "--drained"), "FAIL drained "+b.raw[0], "left")
	var d struct {
		Findings []struct{ Level, Area, Text, Repair string }
		Failures int
	}
	require.NoError(t, json.Unmarshal([]byte(b.doctor(t, 0, "--deep", "-o", "json")), &d))
	require.Zero(t, d.Failures)
	require.Equal(t, "deep", d.Findings[len(d.Findings)-2].Area)
	require.Equal(t, "order", d.Findings[len(d.Findings)-1].Area)
	b.checkHandledByDoctor(t)
}

// checkHandledByDoctor: what the doctor tried on the clean topic is no output.
func (b *bundle) checkHandledByDoctor(t *testing.T) {
	t.Helper()
	f := b.start(t, 0)
	b.check(t)
	f.term(t)
	b.checkStopped(t)
}

func TestDoctorMeasuresTheKeyIndexesOfTwoMonths(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{})
	conn, err := pgx.Connect(t.Context(), b.db.AppURL)
	require.NoError(t, err)
	defer conn.Close(t.Context())
	one, err := doctor.AskServer(t.Context(), conn)
	require.NoError(t, err)
	require.Positive(t, one.LargerKeyIndex)
	require.Equal(t, one.LargerKeyIndex, one.KeyIndexes)

	b.asOwner(t, "select dedup_month((now() at time zone 'UTC' - interval '1 month') at time zone 'UTC')")
	two, err := doctor.AskServer(t.Context(), conn)
	require.NoError(t, err)
	require.Equal(t, []int64{one.LargerKeyIndex, 2 * one.LargerKeyIndex}, []int64{two.LargerKeyIndex, two.KeyIndexes})
}

// TestDoctorTellsPositions: an offset that another tool set, and one that was
// deleted where outputs are gone, so that the filter holds the partition. It says
// the same before the filter meets it, and beside it.
//
//suite:full
func TestDoctorTellsPositions(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 2})
	b.letCompare(t)
	f := b.start(t, 0)
	b.produce(t, b.everywhere("a", 5)...)
	b.awaitOutputs(t)
	f.term(t)
	b.vacate(t)
	b.doctor(t, 0)
	b.sendPlain(t, b.clean[0], &kgo.Record{}, &kgo.Record{}) // two offsets, as many as an output and its marker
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
//
//suite:full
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
	b.asOwner(t, `insert into dedup_ledger select (json_populate_record(l, json_build_object('h', dedup_digest(l.scope, 'hdr:alone'), 'key', 'hdr:alone', 'alias_of', 'hdr:nobody'))).*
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

// The snapshot belongs to another role, so the filter's role cannot see when it began.
//
//suite:full
func TestDoctorFindsAnOldSnapshot(t *testing.T) {
	t.Parallel()
	pg, err := shared.services.StartPostgres(t.Context()) // transaction IDs are counted per server
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, pg.Close()) })
	b := newBundle(t, setup{Partitions: 1, Postgres: pg})
	connect := func(url string) *pgx.Conn {
		conn, err := pgx.Connect(t.Context(), url)
		require.NoError(t, err)
		t.Cleanup(func() { _ = conn.PgConn().Conn().Close() })
		return conn
	}
	report := connect(b.db.ReadURL)
	_, err = report.Exec(t.Context(), "begin isolation level repeatable read; select 1")
	require.NoError(t, err)
	pid := strconv.Itoa(int(report.PgConn().PID()))

	holders, err := doctor.AskHolders(t.Context(), connect(b.db.AdminURL))
	require.NoError(t, err)
	seen := holders[slices.IndexFunc(holders, func(h doctor.Holder) bool { return h.ID == pid })]
	require.Positive(t, seen.Age)
	seen.Age = time.Minute
	require.Empty(t, doctor.JudgeHolders([]doctor.Holder{seen}))
	seen.Age = time.Hour
	require.Contains(t, doctor.JudgeHolders([]doctor.Holder{seen})[0].Text, "1h0m0s")

	const warning = "holds a snapshot"
	require.NotContains(t, b.try(t, nil, "doctor").stdout, warning)
	_, err = connect(b.db.OwnerURL).Exec(t.Context(),
		"do 'begin for i in 1..20000 loop perform pg_current_xact_id(); commit; end loop; end'")
	require.NoError(t, err)
	found := b.try(t, nil, "doctor").stdout
	require.Contains(t, found, warning)
	require.Contains(t, found, "pg_terminate_backend("+pid+")")
}

// Debezium and blue/green deployments publish every table. Doctor checks the libraries'
// tables too, and finds a month that lacks its replica identity before it is in use.
//
//suite:full
func TestPublicationOfAllTables(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1})
	pool, err := pgxpool.New(t.Context(), b.db.OwnerURL)
	require.NoError(t, err)
	defer pool.Close()
	require.NoError(t, outbox.Migrate(t.Context(), pool))
	require.NoError(t, inbox.Migrate(t.Context(), pool))
	require.NoError(t, b.query(t.Context(), "create publication everything for all tables with (publish_via_partition_root)", nil))
	f := b.start(t, 0)
	for range 2 {
		b.produce(t, orders("acme:edifact", 0, 10)...)
		b.check(t)
	}
	f.term(t)
	requireFindings(t, b.doctor(t, 0), "ok ledger registration works")

	b.asOwner(t, ask[string](t, b, `select string_agg(format('alter table %s replica identity default', relid), ';') from pg_partition_tree('dedup_ledger')`))
	b.asOwner(t, "alter table dedup_inbox replica identity nothing")
	last := ask[string](t, b, "select max(relid::text) from pg_partition_tree('dedup_ledger')")
	requireFindings(t, b.doctor(t, 1), "FAIL ledger registering a", "does not have a replica identity",
		"repair: alter table "+last+" replica identity full", "FAIL ledger dedup_inbox is in a publication")
}
