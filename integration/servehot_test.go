package integration

import (
	"context"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
)

// awaitHot asks about a key until Redis answers, and tells how many answers were SEEN.
func (f *filter) awaitHot(t *testing.T, scope, key string) (last answered, seen int) {
	t.Helper()
	until(t, "an answer by Redis", func(context.Context) (bool, error) {
		last = f.check(t, "", scope, key, shaOne)
		if last.status == 200 && last.body["status"] == "SEEN" {
			seen++
		}
		return last.body["answeredBy"] == "hot", nil
	})
	return last, seen
}

// counted are the repeats of a key in its row, its sightings and the accounts of its scope.
func (b *bundle) counted(t *testing.T, scope, key string) (text string) {
	t.Helper()
	require.NoError(t, b.query(t.Context(), `select concat_ws(' ', (select retry_count from dedup_ledger where scope = $1 and key = $2),
		(select count(*) from dedup_sighting where scope = $1 and key = $2), (select sum(count) from dedup_hour where scope = $1 and status = 'SEEN'))`,
		func(r pgx.Rows) error { return r.Scan(&text) }, scope, key))
	return text
}

// TestServeSharedScope: Redis answers no caller of a ledger scope that records of Kafka
// may feed by the rule of another flow, as soon as it answers those of others.
func TestServeSharedScope(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Flows: `- {match: "acme:rest", namespace: mixed, entry: both}
- {match: "acme:as4", namespace: mixed}
- {match: "acme:{as2,edi}", namespace: other}`})
	f := b.serve(t)
	mixed := f.check(t, "", "acme:as4", "k", shaOne)
	require.Equal(t, "NEW", mixed.verdict())
	f.awaitHot(t, "acme:as2", "k")
	for _, flow := range []string{"acme:as4", "acme:rest"} {
		a := f.check(t, "", flow, "k", shaOne)
		require.Equal(t, "SEEN", a.body["status"])
		require.Equal(t, "cold", a.body["answeredBy"], flow)
	}
	f.term(t)
}

// TestServeWithdrawn: what was withdrawn is NEW for another process, too, although its
// fact was there.
func TestServeWithdrawn(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{})
	f, other := b.serve(t), b.serve(t)
	a, err := f.post(t.Context(), checkPath, "", map[string]any{"scope": "acme:as4", "key": "k", "payloadSha256": shaOne, "attempt": "a1"})
	require.NoError(t, err)
	require.Equal(t, "NEW", a.verdict())
	f.awaitHot(t, "acme:as4", "k")
	other.awaitHot(t, "acme:as4", "k")
	a, err = f.post(t.Context(), "/v1/withdraw", "", map[string]any{"scope": "acme:as4", "key": "k", "attempt": "a1"})
	require.NoError(t, err)
	require.Equal(t, 200, a.status, a.body)
	require.Equal(t, "NEW", other.check(t, "", "acme:as4", "k", shaOne).verdict())
	f.term(t)
	other.term(t)
}
