package rollout

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/config"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

func configured(t *testing.T, text string) (*config.Config, *rules.Set, KeyRules) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "dedup.yaml")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	c, _, err := config.Load(file, []string{"DEDUP_KAFKA_BROKERS=k:9092", "DEDUP_REDIS_ADDRS=r:6379", "DEDUP_POSTGRES_URL=postgres://u@h/d"})
	require.NoError(t, err)
	set, err := c.Rules()
	require.NoError(t, err)
	m, err := NewKeyRules(c, set)
	require.NoError(t, err)
	return c, set, m
}

// A mismatch names the rule and its line in both configurations.
func TestWhyAProcessIsNotReady(t *testing.T) {
	t.Parallel()
	_, _, old := configured(t, "flows:\n  - {match: 'acme:*', extractors: [header, edifact]}\n")
	_, _, own := configured(t, "# moved\nflows:\n  - {match: 'acme:*', extractors: [header, x12]}\n")
	_, _, renamed := configured(t, "topics: {header_names: {dedup-key: X-Id}}\nflows:\n  - {match: 'acme:*', extractors: [header, edifact]}\n")
	_, _, scope := configured(t, "topics: {scope_from: [header]}\nflows:\n  - {match: 'acme:*', extractors: [header, edifact]}\n")
	_, _, same := configured(t, "log: {level: debug}\n\nflows:\n  - {match: 'acme:*', extractors: [header, edifact], window: 9d}\n")
	withoutFile, err := old.with(old.definition) // as older releases store them
	require.NoError(t, err)
	active := withoutFile.rules()
	active.Since = time.Date(2026, 11, 30, 14, 0, 0, 0, time.UTC)

	require.Empty(t, same.Mismatch(&active))
	why := own.Mismatch(&active)
	require.Contains(t, why, "fingerprint "+own.Fingerprint+" here, "+old.Fingerprint+" active since 2026-11-30T14:00:00Z. flows[0] acme:* (")
	require.Contains(t, why, "dedup.yaml:3): extractors is header, x12 here and header, edifact in the active rules (")
	require.Contains(t, why, "dedup.yaml:2)")
	require.Contains(t, why, "dedup config activate")
	require.Contains(t, renamed.Mismatch(&active), "dedup.yaml:1): header_names is dedup-key=x-id here and none in the active rules (default)")
	require.Contains(t, scope.Mismatch(&active), "dedup.yaml:1): scope_from is header here and key in the active rules (default)")
	require.Contains(t, own.Mismatch(&ledger.Rules{}), "no recorded key rules")
	require.Contains(t, own.Mismatch(&ledger.Rules{Fingerprint: "x"}), "the text of the active rules is not stored")
	active.Fingerprint = "another program's"
	require.Contains(t, old.Mismatch(&active), "derives keys differently")
}

func TestActivationCountsWhatIsNotFound(t *testing.T) {
	t.Parallel()
	_, was, _ := configured(t, "flows:\n  - {match: 'acme:*', extractors: [header, edifact, x12]}\n")
	_, set, _ := configured(t, "flows:\n  - {match: 'acme:*', extractors: [x12, header]}\n")
	a := Activation{Fingerprint: "new", Was: "old"}
	a.count(set, was, []ledger.LiveKeys{
		{Scope: "acme:as2", Flow: "as2", Scheme: "edifact", Count: 700},
		{Scope: "acme:as2", Flow: "as2", Scheme: "x12", Count: 20},
		{Scope: "acme:as2", Flow: "as2", Scheme: "hdr", Count: 3},
	})
	require.Equal(t, int64(723), a.Live)
	require.Equal(t, int64(700), a.Lost)
	require.Equal(t, int64(3), a.Unsure)
	var text strings.Builder
	require.NoError(t, a.Print(&text))
	require.Contains(t, text.String(), "723 live keys: 700 will not be found by these rules, 3 may get a different key\n")
	require.Regexp(t, `(?m)^  lost +700 +acme:as2 +flow as2 +edifact: +the chain x12, header has no extractor for them$`, text.String())
	require.Regexp(t, `(?m)^  unsure +3 +acme:as2 +flow as2 +hdr: +x12 is tried first now$`, text.String())
	text.Reset()
	require.NoError(t, (&Activation{Fingerprint: "x", Was: "x"}).Print(&text))
	require.Contains(t, text.String(), "are the active ones\n")
}

// The warning names the window, its line and the retention.

func TestAdviceDoesNotUndoAnActivation(t *testing.T) {
	t.Parallel()
	_, _, old := configured(t, "flows:\n  - {match: 'acme:*', extractors: [header, edifact]}\n")
	_, _, changed := configured(t, "flows:\n  - {match: 'acme:*', extractors: [header, x12]}\n")
	withoutFile, err := changed.with(changed.definition) // as older releases store them
	require.NoError(t, err)
	before, after := old.rules(), withoutFile.rules()
	before.Since = time.Date(2026, 11, 30, 14, 0, 0, 0, time.UTC)
	after.Since = before.Since.Add(time.Hour)
	require.Contains(t, changed.Unused(&before), "x12 here")

	require.NoError(t, old.Follow(&before, before.Since))
	require.NoError(t, old.Follow(&after, after.Since))
	require.NotContains(t, old.Mismatch(&after), "config activate")
	require.Contains(t, old.Mismatch(&after), "restart")

	require.NoError(t, changed.Follow(&after, after.Since))
	require.Contains(t, changed.Mismatch(&before), "config activate", "a restore lost the activation")
}
