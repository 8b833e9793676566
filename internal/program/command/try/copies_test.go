package try

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/program/command/setup"
)

func TestRepeatsWithTheirOwnTimestampAreReported(t *testing.T) {
	t.Parallel()
	findings := func(format string, settings ...string) string {
		var records []*kgo.Record
		for n := range 20 {
			records = append(records, record(0, fmt.Sprint(n/2), fmt.Sprintf(format, 10+n)))
		}
		return strings.Join(judged(t, &Options{Rules: rulesOf(t, "record-key", settings...)}, records...).Findings, "\n")
	}
	require.Contains(t, findings(`{"a":[1],"head":{"sent":"2026-01-05T09:%d:00Z"}}`), "hash_ignore: [/head/sent]")
	require.Contains(t, findings(`{"t":17000000000%d}`), "hash_ignore: [/t]")
	require.Contains(t, findings(`sent at %d`), "10 changed copies")
	require.NotRegexp(t, "hash_ignore|on_drift", findings(`sent at %d`)+findings(`{"ts":17000000000%d,"total":%[1]d}`))
	require.Empty(t, findings(`{"ts":%d}`, "on_drift=drop"))
}

// hubOptions read the topic as a hub with the preset does.
func hubOptions(t *testing.T) *Options {
	t.Helper()
	cfg := config.Default()
	cfg.Preset = rules.PresetHub
	cfg, err := setup.ForTry(t.Context(), cfg, topic, setup.Wanted{ScopeInRecords: true})
	require.NoError(t, err)
	return &Options{Rules: compiled(t, cfg), ScopesInRecords: true, Suggest: true}
}

func TestEqualFilesAreNotCalledChanged(t *testing.T) {
	t.Parallel()
	for _, payloads := range []int{1, 6} {
		var records []*kgo.Record
		for n := range 12 {
			rec := record(0, "acme:orders", fmt.Sprintf(`{"total":%d}`, n%payloads))
			rec.Headers = []kgo.RecordHeader{{Key: "message-id", Value: fmt.Append(nil, "m-", n)}}
			records = append(records, rec)
		}
		r := judged(t, hubOptions(t), records...)
		require.EqualValues(t, 12-payloads, r.Verdicts.Drift)
		require.Equal(t, "header:message-id", r.UnreadID)
		require.NotContains(t, strings.Join(r.Findings, "\n"), "changed cop")
	}
}

func TestAFixedScopeIsSuggestedOnlyIfNoRecordNamesOne(t *testing.T) {
	t.Parallel()
	for mistyped, suggested := range map[int]bool{4: false, 14: false, 15: true} {
		var records []*kgo.Record
		for n := range 15 {
			key := "acme:orders"
			if n < mistyped {
				key = fmt.Sprint("acme-", n)
			}
			records = append(records, record(0, key, fmt.Sprint("text ", n)))
		}
		said := text(t, judged(t, hubOptions(t), records...))
		require.Equal(t, suggested, strings.Contains(said, "fixed scope"), said)
		require.Equal(t, suggested, strings.Contains(said, "--id record-key"), said)
	}
}
