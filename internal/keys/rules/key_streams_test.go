package rules

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
	"dedupledger/topics"
)

func keyedBy(t *testing.T, settings, value string) ledger.Keyed {
	t.Helper()
	return NewKeyer(newSet(t, true, "match=a:b "+settings)).Key(topics.Scope{Tenant: "a", Flow: "b"}, []byte(value), toldBy(nil))
}

func TestContentHonoursHashIgnoreAndKeepsItsKeys(t *testing.T) {
	t.Parallel()
	const plain, ignoring = "extractors=[content]", "extractors=[content] hash_ignore=[/at /a/@at]"
	for _, format := range []string{`{"n":%d,"at":%d}`, `<a n="%d" at="%d"/>`, "\x00\x00\x00\x00\x07" + `{"n":%d,"at":%d}`} {
		value := fmt.Sprintf(format, 1, 1)
		first := keyedBy(t, ignoring, value)
		require.Equal(t, fmt.Sprintf("content:sha256:%x", sha256.Sum256([]byte(value))), first.Key.Key, "the key of earlier releases")
		require.Len(t, first.Aliases, 1, format)
		require.Equal(t, first.Aliases, keyedBy(t, ignoring, fmt.Sprintf(format, 1, 2)).Aliases)
		require.NotEqual(t, first.Aliases, keyedBy(t, ignoring, fmt.Sprintf(format, 2, 1)).Aliases)
		require.Empty(t, keyedBy(t, plain, value).Aliases)
	}
	require.Empty(t, keyedBy(t, ignoring, aliasedOrder).Aliases, "another control number is other content")
	require.Len(t, keyedBy(t, "extractors=[json] json_pointers=[/at] aliases=[content] hash_ignore=[/at]", `{"at":1}`).Aliases, 2)
	require.Equal(t, newSet(t, true, "match=a:b "+plain).KeyRules().Fingerprint(), newSet(t, true, "match=a:b "+ignoring).KeyRules().Fingerprint())
}

func TestOnlyAMissingIDPasses(t *testing.T) {
	t.Parallel()
	const rule = "extractors=[json edifact] json_pointers=[/id]"
	for value, passes := range map[string]bool{
		`{"no":1}`: true, `{"id":null}`: true, `{"id":""}`: true, "text": true,
		`{"id":1}`: false, `{"id":`: false, `{"id":1,"id":2}`: false, aliasedOrder[:60]: false,
	} {
		require.Equal(t, passes, keyedBy(t, rule+" on_missing_key=pass", value).Unkeyed, value)
		require.False(t, keyedBy(t, rule, value).Unkeyed)
	}
	fate, _ := newSet(t, true).Fate(nil, ledger.LiveKeys{Scope: "a:b", Flow: "b", Scheme: ledger.Unkeyed})
	require.Equal(t, Found, fate)
}

func TestASettingWithoutEffectIsReported(t *testing.T) {
	t.Parallel()
	for settings, dead := range map[string]string{
		"extractors=[content] json_pointers=[/id]":                "json_pointers",
		"key_headers=[id]":                                        "key_headers",
		"file_pattern=(.*)":                                       "file_pattern",
		"extractors=[record_key] with_date=true":                  "with_date",
		"extractors=[ce] lenient=true":                            "lenient",
		"extractors=[edifact] invoice_date=year":                  "invoice_date",
		"extractors=[edifact x12] hash_ignore=[/at]":              "hash_ignore",
		"extractors=[debezium] on_drift=pass":                     "on_drift",
		"extractors=[debezium] hash_ignore=[/ts_ms]":              "hash_ignore",
		"extractors=[content] hash=jcs":                           "hash",
		"extractors=[content] aliases=[ce as2] hash_ignore=[/at]": "hash_ignore",
		"entry=api on_missing_key=pass":                           "on_missing_key",
		"entry=kafka ttl_max=1d":                                  "ttl_max",
		"json_pointers=[/id] with_date=true lenient=true":         "",
		"extractors=[header] aliases=[ubl] sellers=[vat]":         "",
		"extractors=[content] hash=jcs hash_ignore=[/at]":         "",
		"extractors=[debezium] lenient=false key_headers=[]":      "",
		"key=unkeyed:* window=1d":                                 "",
	} {
		warnings := newSet(t, true, "match=a:b "+settings).Unreachable()
		if dead == "" {
			require.Empty(t, warnings, settings)
			continue
		}
		require.Len(t, warnings, 1, settings)
		require.Equal(t, "flows[0]."+dead, warnings[0].Path)
	}
	require.Empty(t, newSet(t, true, "match=a:b extractors=[sftp]", "match=a:* file_pattern=(.*)").Unreachable(), "another rule brings the extractor")
}
