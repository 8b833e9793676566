package integration

import (
	"context"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/compat/released"
	"dedupledger/migrations"
)

// releasedProgram builds the last release once per test run.
var releasedProgram = sync.OnceValues(func() (string, error) {
	current, err := shared.binary()
	if err != nil {
		return "", err
	}
	source, err := os.MkdirTemp("", "dedup-released-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(source)
	path := current + "-" + released.Commit
	return path, released.Build(context.Background(), source, path)
})

// newReleasedBundle returns a bundle whose schema and topics the last release
// created. Write data with startReleased or releasedCommand, then call upgrade.
func newReleasedBundle(t *testing.T, s setup) *bundle {
	t.Helper()
	s.Unprepared = true
	b := newBundle(t, s)
	b.releasedCommand(t, []string{"DEDUP_POSTGRES_URL=" + b.db.OwnerURL}, "migrate", "up")
	b.releasedCommand(t, nil, append([]string{"topics", "ensure"}, b.raw...)...)
	require.EqualValues(t, released.Schema, b.schemaVersion(t))
	return b
}

// releasedCommand runs a command of the last release and requires exit code 0.
func (b *bundle) releasedCommand(t *testing.T, env []string, args ...string) (output string) {
	t.Helper()
	program, err := releasedProgram()
	require.NoError(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), commandWithin)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, append(args, "-c", b.config)...)
	cmd.Env = environment(append(b.asMaker(args), env...))
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "released dedup %v\n%s", args, out)
	return string(out)
}

// startReleased starts the last release's filter and API and waits until they are ready.
func (b *bundle) startReleased(t *testing.T, slot int, env ...string) *filter {
	t.Helper()
	program, err := releasedProgram()
	require.NoError(t, err)
	f := b.launchCommand(t, program, "run", append([]string{patient, "DEDUP_PROCESSOR_SLOT=" + strconv.Itoa(slot)}, env...)...)
	f.awaitReady(t)
	return f
}

// upgrade applies the current migrations and requires every value of every
// existing ledger row to survive. Nothing may be registered while it runs.
func (b *bundle) upgrade(t *testing.T) {
	t.Helper()
	const rows = `select coalesce(jsonb_agg(d), '[]') from dedup_ledger d`
	before := ask[string](t, b, "select ("+rows+")::text")
	b.command(t, []string{"DEDUP_POSTGRES_URL=" + b.db.OwnerURL}, "migrate", "up")
	require.Equal(t, migrations.Version(), b.schemaVersion(t))
	require.True(t, ask[bool](t, b, "select ("+rows+") @> $1::text::jsonb", before), "a migration changed or removed a ledger row")
}

func (b *bundle) schemaVersion(t *testing.T) int64 {
	t.Helper()
	return ask[int64](t, b, "select max(version_id) from dedup_migration")
}

// ordersAndResends returns ten new orders, resends of those of all earlier
// rounds, a changed resend and an invalid message.
func ordersAndResends(round int) []message {
	const scope = "beta:edifact"
	return append(orders(scope, 0, 10*round), order(scope, "changed", 5), order(scope, "changed", 6), cutOrder(scope, "cut"))
}

// requireOffsetsAccepted requires that the filter recognized the offset markers
// of its predecessor and had nothing to recover from the output topics.
func (f *filter) requireOffsetsAccepted(t *testing.T) {
	t.Helper()
	_, metrics, err := f.get(t.Context(), "/metrics")
	require.NoError(t, err)
	require.Contains(t, metrics, "dedup_foreign_offsets_total{")
	require.NotRegexp(t, `(?m)^dedup_(foreign_offsets|learned_records)_total\S* [1-9]`, metrics)
}

// requireCached requires the first answer about a key to come from Redis, and
// therefore from the entry that another process wrote.
func (f *filter) requireCached(t *testing.T, key string, first answered) {
	t.Helper()
	f.awaitHot(t, "acme:as4", "warm-up-"+key)
	again := f.check(t, "", "acme:as4", key, shaOne)
	require.Equal(t, "SEEN 1", again.verdict())
	require.Equal(t, "hot", again.body["answeredBy"])
	for _, member := range []string{"id", "firstSeenAt", "expiresAt"} {
		require.Equal(t, first.body[member], again.body[member], member)
	}
}

// registerCached registers a key through the API and waits for its Redis entry.
func (b *bundle) registerCached(t *testing.T, f *filter, key string) answered {
	t.Helper()
	first := f.check(t, "", "acme:as4", key, shaOne)
	require.Equal(t, "NEW", first.verdict())
	cache := redisClient(t, shared.services.RedisAddr)
	entry := b.factKey(ask[string](t, b, "select ledger_id::text from dedup_meta"), "acme:as4", "hdr:"+key)
	until(t, "the Redis entry of "+key, func(ctx context.Context) (bool, error) {
		n, err := cache.Exists(ctx, entry).Result()
		return n == 1, err
	})
	return first
}

// TestUpgradeKeepsAPIRegistrations runs both programs side by side. Each answers
// from the rows and Redis entries that the other wrote.
func TestUpgradeKeepsAPIRegistrations(t *testing.T) {
	t.Parallel()
	b := newReleasedBundle(t, setup{Partitions: 2})
	old := b.startReleased(t, 0)
	first := b.registerCached(t, old, "old")
	b.upgrade(t)

	current := b.serve(t)
	current.requireCached(t, "old", first)
	old.requireCached(t, "new", b.registerCached(t, current, "new"))
	for key, f := range map[string]*filter{"old": current, "new": old} {
		changed := f.check(t, "", "acme:as4", key, shaTwo)
		require.Equal(t, "cold", changed.body["answeredBy"])
		require.Equal(t, shaOne, changed.body["firstPayloadSha256"])
	}
}

// TestUpgradeAndRollBack follows a rolling upgrade from the last release, and
// back. After each step all invariants hold over everything sent so far.
func TestUpgradeAndRollBack(t *testing.T) {
	t.Parallel()
	b := newReleasedBundle(t, setup{Partitions: 2})
	round := 0
	sendAndCheck := func() {
		round++
		b.produce(t, append(ordersAndResends(round), b.markers("all-partitions")...)...)
		b.check(t)
	}

	t.Log("the release writes ledger rows, Redis entries and group offsets")
	old := b.startReleased(t, 0)
	sendAndCheck()

	t.Log("it keeps running on the migrated schema")
	b.upgrade(t)
	sendAndCheck()

	t.Log("the current program replaces it")
	old.term(t)
	current := b.start(t, 0, patient)
	sendAndCheck()
	current.requireOffsetsAccepted(t)
	current.term(t)

	t.Log("the release starts again on a schema several versions ahead")
	b.asOwner(t, "insert into dedup_migration (version_id, is_applied) select $1::bigint + n, true from generate_series(1, 3) n", migrations.Version())
	b.releasedCommand(t, []string{"DEDUP_POSTGRES_URL=" + b.db.OwnerURL}, "migrate", "up")
	old = b.startReleased(t, 0)
	sendAndCheck()
	old.requireOffsetsAccepted(t)
	for _, query := range [][]string{
		{"search", "edifact:*", "--scope", "beta:edifact"}, {"search", "--open", "drift"}, {"report"},
	} {
		require.Contains(t, b.releasedCommand(t, nil, append(query, "--server", old.url)...), "beta:edifact")
	}
	old.term(t)
}
