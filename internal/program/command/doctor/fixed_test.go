package doctor

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

func flowWith(t *testing.T, extractor, onDrift string) *rules.Flow {
	t.Helper()
	rule, problems := rules.Read("flows[0]", setting.Place{}, []setting.Entry{
		{Name: "match", Value: setting.Written{Shape: setting.Scalar, Text: "*:*"}},
		{Name: "extractors", Value: setting.Written{Shape: setting.List, Items: []string{extractor}}},
		{Name: "on_drift", Value: setting.Written{Shape: setting.Scalar, Text: onDrift}},
	})
	require.Empty(t, problems)
	set, err := rules.New([]rules.Rule{rule}, false)
	require.NoError(t, err)
	flow, _ := set.Flow("a:b")
	return flow
}

func TestChangelogs(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		extractor, onDrift string
		want               string
	}{
		{"record_key", "review", "keyed by the record key"},
		{"record_key", "pass", "keyed by the record key"},
		{"debezium", "review", "removes a delete event"},
		{"content", "pass", "keyed by content"},
		{"header", "drop", "if its key names an entity"},
		{"ce", "review", ""},
	} {
		log := Changelog{Topic: "t", Settings: map[string]string{"cleanup.policy": "compact,delete"}, Flow: flowWith(t, c.extractor, c.onDrift)}
		if c.want == "" {
			require.Empty(t, log.Judge(), c)
		} else {
			require.Contains(t, log.Judge()[0].Text, c.want)
			require.NotContains(t, log.Judge()[0].Repair, "on_drift")
		}
		log.Settings["cleanup.policy"] = "delete"
		require.Empty(t, log.Judge())
	}
}

func TestADebeziumTopicThatIsCompactedLateIsSound(t *testing.T) {
	t.Parallel()
	log := Changelog{Flow: flowWith(t, "debezium", "review"), Settings: map[string]string{"cleanup.policy": "compact", "min.compaction.lag.ms": "604800000"}}
	require.Empty(t, log.Judge())
}

func TestRedriveAdviceNamesTheWriteToASource(t *testing.T) {
	t.Parallel()
	router, err := topics.New(topics.Names{Raw: `^raw\.(.+)$`, Operator: "operator", Clean: "clean.$1", Duplicates: "duplicates", DeadLetter: "dead-letter"})
	require.NoError(t, err)
	router, err = router.WithFixedScopes(false, map[string]string{"orders": "a:orders"})
	require.NoError(t, err)
	require.Regexp(t, "--write-to-source.*twice.*compacted", afterFix(router, "orders", "json.not_json"))
	require.NotContains(t, afterFix(router, "raw.as2", "json.not_json"), "--write-to-source")
	require.Contains(t, afterFix(router, "raw.as2", "json.not_json"), "dedup redrive --reason-code json.not_json --reason ")
}
