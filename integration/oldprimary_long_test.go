//go:build long

package integration

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
)

// freshVerdicts registers 50 keys in PostgreSQL and counts the verdicts.
func (f *filter) freshVerdicts(t *testing.T) map[string]int {
	t.Helper()
	verdicts := map[string]int{}
	for i := range 50 {
		var a answered
		f.await(t, readyWithin, func() string { return "last answer: " + a.verdict() }, func() bool {
			var err error
			a, err = f.post(t.Context(), checkPath, "", map[string]any{"scope": "acme:as4", "key": fmt.Sprint(i), "payloadSha256": shaOne, "fresh": true})
			return err == nil && a.status == http.StatusOK
		})
		verdicts[a.verdict()]++
	}
	return verdicts
}

// The old primary comes back as a primary, and is the first host of the URL.
func TestNoReturnToTheOldPrimary(t *testing.T) {
	t.Parallel()
	b, old, promoted := bundleOnPair(t, setup{Partitions: 1, Flows: `- {match: "acme:as4", entry: api}`})
	both := "DEDUP_POSTGRES_URL=" + strings.Replace(b.db.AppURL, old.Addr(), old.Addr()+","+promoted.Addr(), 1) + "&target_session_attrs=read-write"
	f, api := b.start(t, 0, both, autoSlot), b.serve(t, both)
	require.NoError(t, old.Stop(t.Context()))
	require.NoError(t, promoted.Promote(t.Context()))
	b.db.AdminURL = strings.Replace(b.db.AdminURL, old.Addr(), promoted.Addr(), 1)
	require.Equal(t, map[string]int{"NEW": 50}, api.freshVerdicts(t))
	b.produce(t, orders("acme:edifact", 0, 3)...)
	b.awaitOutputs(t)

	require.NoError(t, old.Start(t.Context()))
	require.NoError(t, b.query(t.Context(), `select pg_terminate_backend(pid, 10000) from pg_stat_activity where usename = 'dedup_app'`, func(pgx.Rows) error { return nil }))
	require.Equal(t, map[string]int{"SEEN 1": 50}, api.freshVerdicts(t))
	require.Len(t, items(t, api.asked(t, "/v1/registrations", "scope", "acme:as4", "key", "49")), 1)
	b.produce(t, orders("acme:edifact", 0, 5)...)
	b.awaitSQL(t, `select count(*) = 5 from dedup_ledger where scope = 'acme:edifact'`)
	b.awaitSQL(t, `select exists (select from pg_stat_activity where application_name = 'dedup slot 0 lock')`)
	b.awaitOutputs(t)

	// Now the old server stands for a restored backup: the processes wait for a restart.
	require.NoError(t, promoted.Stop(t.Context()))
	b.db.AdminURL = strings.Replace(b.db.AdminURL, promoted.Addr(), old.Addr(), 1)
	f.awaitReason(t, "restart this process")
	api.awaitLog(t, "restart this process")
	require.Equal(t, "ledger.unavailable", api.check(t, "", "acme:as4", "another", shaOne).verdict())
	f.term(t)
	b.start(t, 0, both, autoSlot)
	b.produce(t, orders("acme:edifact", 0, 6)...)
	b.awaitOutputs(t)
	require.Equal(t, map[string]int{"NEW": 6, "SEEN": 22}, b.statuses(t))
}
