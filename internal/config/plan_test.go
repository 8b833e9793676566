package config

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/base/setting"
)

func TestCleanOutlastsTheWindowsOfItsTopic(t *testing.T) {
	t.Parallel()
	const listed = "topics: {ids: {raw-ingest.a: dedup-key}}\n"
	const fixed = "topics: {scopes: {raw-ingest.a: 'acme:a'}}\n"
	for text, days := range map[string]int{
		"preset: hub\n":          180,
		"preset: hub\n" + listed: 30,
		listed:                   30,
		listed + "flows: [{match: '*:*', window: 1h}]":                                     30,
		"topics: {ids: {raw-ingest.a: {id: /id, window: 100d}}}":                           100,
		listed + "flows: [{match: 'acme:*', window: 365d}]":                                365,
		fixed + "flows: [{match: 'beta:*', window: 365d}, {match: '*:*', window: 40d}]":    40,
		"preset: hub\ntopics: {ids: {raw-ingest.a: /id}, create: {clean_retention: 180d}}": 30,
		"topics: {create: {clean_retention: 7d}}":                                          0,
	} {
		path := filepath.Join(t.TempDir(), "dedup.yaml")
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		c, _, err := Load(path, nil, "topics.raw")
		require.NoError(t, err, text)
		router, err := c.Router()
		require.NoError(t, err)

		plan := c.TopicPlan(router, nil)
		if days == 0 {
			require.Nil(t, plan.CleanRetentionOf, "the setting stands")
			continue
		}
		require.Equal(t, time.Duration(days)*setting.Day, plan.CleanRetentionOf("raw-ingest.a"), text)
	}
}
