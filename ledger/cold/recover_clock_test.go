package cold_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// setClockBack makes all decisions so far look an hour younger than the clock.
func (b *bundle) setClockBack() {
	b.Helper()
	b.exec(`update dedup_meta set rules_at = rules_at + interval '1 hour'`)
	b.exec(`update dedup_decision set doc = doc || jsonb_build_object('at', (doc->>'at')::timestamptz + interval '1 hour')`)
}

func TestAnActivationAfterTheClockWasSetBackIsTheNewer(t *testing.T) {
	t.Parallel()
	b := setup(t)
	activate := func(was, now string) ledger.Rules {
		action := ledger.Action{Actor: "maria", Kind: "config.activate", Target: now, Reason: "because", Detail: map[string]int{}}
		require.NoError(t, b.l.ActivateRules(t.Context(), action, was, ledger.Rules{Fingerprint: now, Text: []byte(`[1]`)}))
		active, err := b.l.ActiveRules(t.Context())
		require.NoError(t, err)
		return active
	}
	activate("", "first")
	b.setClockBack()
	first, err := b.l.ActiveRules(t.Context())
	require.NoError(t, err)

	second := activate("first", "second")
	require.True(t, second.Since.After(first.Since), "or running filters would take it for a restore")

	restored := setup(t)
	restored.repeat(b.receipts())
	repeated, err := restored.l.ActiveRules(t.Context())
	require.NoError(t, err)
	require.Equal(t, "second", repeated.Fingerprint)
	require.False(t, repeated.Since.Before(second.Since))
}

func TestAnAnswerAfterTheClockWasSetBackIsTheNewer(t *testing.T) {
	t.Parallel()
	b := setup(t)
	const answer = `insert into dedup_action (actor, kind, scope, key, place, reason, detail)
		values ('maria', 'feed.answer', 't1:sftp', 'feed:abc', $1, 'because', '{"outcome": "done"}')`
	b.exec(answer, "repeats")
	b.setClockBack()
	b.exec(answer, "counts")
	require.Equal(t, "counts", b.one(`select answer from dedup_feed_answer('t1:sftp', 'abc')`))
}
