package config

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/base/setting"
	"dedupledger/ledger"
)

func TestWrittenSettingsOverrideThoseOfANewHub(t *testing.T) {
	t.Parallel()
	const invoice = "document:A/B/INVOIC:380/1/2026/9"
	shared := ledger.SharedScope("acme:as2")
	for text, want := range map[string]struct {
		intake, scope string
		clean         time.Duration
	}{
		"":                     {DefaultIntake, shared, 180 * setting.Day},
		"topics: {intake: ''}": {"", shared, 180 * setting.Day},
		"channels: [a, b]":     {DefaultIntake, "acme:as2", 180 * setting.Day},
		"flows: [{match: 'acme:as2', aliases: []}]": {DefaultIntake, "acme:as2", 180 * setting.Day},
		"topics: {create: {clean_retention: 7d}}":   {DefaultIntake, shared, 7 * setting.Day},
	} {
		path := filepath.Join(t.TempDir(), "dedup.yaml")
		require.NoError(t, os.WriteFile(path, []byte("preset: auto\n"+text), 0o600))
		c, _, err := Load(path, nil, "topics.raw")
		require.NoError(t, err)
		c.FollowLedger(ledger.Rules{Empty: true})
		c.KeepCleanForWindow()
		set, err := c.Rules()
		require.NoError(t, err)
		flow, _ := set.Flow("acme:as2")
		require.Equal(t, want.intake, c.Topics.Intake, text)
		require.Equal(t, want.scope, flow.LedgerScopeOf(invoice), text)
		require.Equal(t, want.clean, c.Topics.Create.CleanRetention, text)
	}
}

func TestOnlyANewHubGetsTheChannelMail(t *testing.T) {
	t.Parallel()
	load := func(environ ...string) *Config {
		c, _, err := Load("", environ, "topics.raw")
		require.NoError(t, err)
		return c
	}
	follow := func(active ledger.Rules, environ ...string) []string {
		c := load(append(environ, "DEDUP_PRESET=auto")...)
		c.FollowLedger(active)
		return c.Channels
	}
	older := load("DEDUP_PRESET=hub")
	set, err := older.Rules()
	require.NoError(t, err)
	stored, err := json.Marshal(set.KeyRules(older.InputKeyRules()...))
	require.NoError(t, err)

	require.ElementsMatch(t, append(older.Channels, "mail"), follow(ledger.Rules{Empty: true}))
	require.ElementsMatch(t, older.Channels, follow(ledger.Rules{Text: stored}))
	require.Equal(t, []string{"edi"}, follow(ledger.Rules{Empty: true}, "DEDUP_CHANNELS=edi"))
}
