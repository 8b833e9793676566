package setup

import (
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/config"
	"dedupledger/internal/keys/idcheck"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

func withEntries(entries map[string]string) *config.Config {
	c := config.Default()
	c.Topics.IDs = entries
	c.Topics.Scopes = map[string]string{"old": topics.TopicScope("old").String()}
	return c
}

// guardOf returns a guard for which the records of every topic give the same result.
func guardOf(t *testing.T, used *InUse, trial Trial, err error) *Guard {
	t.Helper()
	return &Guard{
		ReadLatest: func(context.Context, *config.Config, string) (Trial, error) { return trial, err },
		ReadInUse:  func(context.Context, *config.Config) (InUse, error) { return *used, nil },
		Note:       t.Logf,
	}
}

func TestARenamedTopicMustShareTheOldKeys(t *testing.T) {
	t.Parallel()
	active := map[string]string{
		"ship": `{id: "/no,record-key", tenant: none}`, "idle": "{id: /id, tenant: none}", "raw-ingest.a": "/id",
		"b": "{id: /id, tenant: /shop, clean: both}", "c": "{id: /id, tenant: none, clean: both}",
	}
	used := inUseBy(t, withEntries(active), "ship", "raw-ingest.a", "b", "c", "old")

	for _, x := range []struct{ topic, entry, says string }{
		{"v2", `{id: "/no,record-key", tenant: none, flow: ship, window: 1d, clean: clean.ship}`, ""},
		{"v2", `{id: "/no,record-key", tenant: none, clean: clean.ship}`, "write flow: ship"},
		{"v2", "{id: /no, tenant: none, flow: ship, clean: clean.ship}", `write id: "/no,record-key"`},
		{"v2", `{id: "/no,record-key", tenant: /shop, flow: ship, clean: clean.ship}`, "write tenant: none"},
		{"v2", "{id: /id, tenant: none, clean: clean.a}", "write no tenant and no flow"},
		{"v2", "{id: /id, tenant: none, flow: c, clean: both}", ""},
		{"v2", "{id: /no, tenant: none, clean: clean.idle}", ""},
		{"v2", "{id: /no, tenant: none, flow: old, clean: clean.old}", ""},
		{"v2", "{id: /no, tenant: none, clean: clean.old}", "write flow: old"},
		{"idle", "{id: /id, tenant: none, clean: clean.ship}", "flow: ship"},
	} {
		c := withEntries(with(active, x.topic, x.entry))
		guard := guardOf(t, used, Trial{}, nil)
		err := guard.Check(t.Context(), c)
		if x.says == "" {
			require.NoError(t, err, x)
			continue
		}
		require.ErrorIs(t, err, ErrRefused, x)
		require.ErrorContains(t, err, x.says)

		guard.Accept = []string{x.topic}
		require.NoError(t, guard.Check(t.Context(), c), x)
		activated := inUseBy(t, c, "ship", "raw-ingest.a", "b", "c", "old")
		require.NoError(t, guardOf(t, activated, Trial{}, nil).Check(t.Context(), c), x)
	}
}

func TestAFilteredTopicKeepsItsFixedScope(t *testing.T) {
	t.Parallel()
	const topic = "raw-ingest.acme.sftp"
	type edit func(*config.Config)
	inRecords := func(*config.Config) {}
	inHeader := func(c *config.Config) { c.Topics.ScopeFrom = []string{topics.ScopeFromHeader} }
	byName := func(c *config.Config) { c.Topics.ScopeFrom = []string{topics.ScopeFromTopic} }
	notRead := func(c *config.Config) { c.Topics.Names.Raw = `^raw-ingest\.(other)$` }
	listed := func(name, scope string) edit {
		return func(c *config.Config) { c.Topics.Scopes = map[string]string{name: scope} }
	}
	tenantByName := func(pattern string) edit {
		return func(c *config.Config) {
			byName(c)
			c.Topics.Names.TenantFromTopic = pattern
		}
	}
	edited := func(e edit) *config.Config {
		c := config.Default()
		e(c)
		return c
	}

	for name, x := range map[string]struct {
		was, is edit
		says    string // "": it passes
	}{
		"another scope":           {listed(topic, "acme:sftp"), listed(topic, "acme:as2"), "acme:sftp, and would get the scope acme:as2.* would pass[.]"},
		"a first scope":           {inRecords, listed(topic, "acme:sftp"), "each record names, and would get the scope acme:sftp"},
		"no scope any more":       {listed(topic, "acme:sftp"), inRecords, "acme:sftp.*dedup topics separate"},
		"to the topic's name":     {inRecords, byName, "would get the scope default:" + topic},
		"from the topic's name":   {byName, inHeader, "default:" + topic + ".* would pass[.]"},
		"a tenant from the name":  {byName, tenantByName(`^raw-ingest\.([^.]+)\.`), "would get the scope acme:" + topic},
		"the same tenant":         {tenantByName(`^raw-ingest\.([^.]+)\.`), tenantByName(`^raw-ingest\.(\w+)`), ""},
		"the name, spelled out":   {byName, listed(topic, "default:"+topic), ""},
		"the tenant, spelled out": {tenantByName(`^raw-ingest\.([^.]+)\.`), listed(topic, "acme:"+topic), ""},
		"an unfiltered topic":     {listed("idle", "acme:sftp"), listed("idle", "acme:as2"), ""},
		"a removed topic":         {listed(topic, "acme:sftp"), notRead, ""},
		"another place":           {inRecords, inHeader, ""},
	} {
		used := inUseBy(t, edited(x.was), topic)
		guard := guardOf(t, used, Trial{}, nil)
		require.NoError(t, guard.Check(t.Context(), edited(x.is)), "%s, while the topic is empty", name)

		used.Positions[0].Stale = true
		require.Equal(t, x.says == "", guard.Check(t.Context(), edited(x.is)) == nil, "%s, after a restore", name)

		used.Positions[0].Stale = false
		used.Positions[0].Decided.Offset = 1
		err := guard.Check(t.Context(), edited(x.is))
		if x.says == "" {
			require.NoError(t, err, name)
			continue
		}
		require.ErrorIs(t, err, ErrRefused, name)
		require.Regexp(t, x.says, err.Error(), name)

		guard.Accept = []string{topic}
		require.NoError(t, guard.Check(t.Context(), edited(x.is)), name)
	}
}

func TestARenameInOneStepMustShareTheOldKeys(t *testing.T) {
	t.Parallel()
	used := inUseBy(t, withEntries(map[string]string{"a": "{id: /id, tenant: /shop}"}), "a")
	guard := guardOf(t, used, Trial{}, nil)
	guard.Accept = []string{"a"}

	err := guard.Check(t.Context(), withEntries(map[string]string{"v2": "{id: /id, tenant: /shop, clean: clean.a}"}))
	require.ErrorIs(t, err, ErrRefused)
	require.ErrorContains(t, err, "write flow: a")
	require.NoError(t, guard.Check(t.Context(), withEntries(map[string]string{"v2": "{id: /id, tenant: /shop, flow: a, clean: clean.a}"})))
}

func TestTopicsThatShareTheirKeysChangeTheirIDTogether(t *testing.T) {
	t.Parallel()
	entries := func(ofA, ofV2, ofOther string) *config.Config {
		return withEntries(map[string]string{
			"a":     "{id: " + ofA + ", tenant: /shop}",
			"v2":    "{id: " + ofV2 + ", tenant: /shop, flow: a, clean: clean.a}",
			"other": "{id: " + ofOther + ", tenant: /shop, clean: clean.a}",
		})
	}
	used := inUseBy(t, entries("/id", "/id", "/id"), "a", "v2", "other")

	for name, x := range map[string]struct {
		c    *config.Config
		says string
	}{
		"only the first":       {entries("/no", "/id", "/id"), "--accept a"},
		"only the renamed one": {entries("/id", "/no", "/id"), "--accept v2"},
		"both":                 {entries("/no", "/no", "/id"), ""},
		"another flow":         {entries("/id", "/id", "/no"), ""},
	} {
		err := guardOf(t, used, Trial{}, nil).Check(t.Context(), x.c)
		if x.says == "" {
			require.NoError(t, err, name)
			continue
		}
		require.ErrorIs(t, err, ErrRefused, name)
		require.ErrorContains(t, err, x.says, name)
	}
}

func TestAnActivationSaysThatAnEmptyTopicWasNotChecked(t *testing.T) {
	t.Parallel()
	for records, unchecked := range map[int]bool{0: true, 1: false} {
		var notes []string
		guard := guardOf(t, inUseBy(t, withEntries(nil)), Trial{Check: idcheck.Result{Records: records}}, nil)
		guard.Note = func(format string, args ...any) { notes = append(notes, fmt.Sprintf(format, args...)) }

		require.NoError(t, guard.Check(t.Context(), withEntries(map[string]string{"late": "{id: /id, tenant: none}"})))
		require.Equal(t, unchecked, len(notes) == 1, notes)
	}
}

func TestOnlyAChangeOfKeysIsCheckedAgainstRecords(t *testing.T) {
	t.Parallel()
	used := inUseBy(t, withEntries(map[string]string{"a": "{id: /id, tenant: none}"}))
	for entry, isRead := range map[string]bool{
		"{id: /id, tenant: none, window: 1d, window_clock: record}": false,
		"{id: /id, tenant: none, flow: a, clean: other}":            false,
		"{id: /no, tenant: none}":                                   true,
		"{id: /id, tenant: /shop}":                                  true,
		"{id: /id, tenant: none, flow: b}":                          true,
	} {
		err := guardOf(t, used, Trial{}, context.DeadlineExceeded).Check(t.Context(), withEntries(map[string]string{"a": entry}))
		require.Equal(t, isRead, err != nil, entry)
	}
}

func TestAnActivationNamesAMissingTopic(t *testing.T) {
	t.Parallel()
	guard := guardOf(t, &InUse{}, Trial{Missing: true}, nil)
	var said string
	guard.Note = func(format string, args ...any) { said += fmt.Sprintf(format, args...) }

	require.NoError(t, guard.Check(t.Context(), withEntries(map[string]string{"ordres": "{id: /id, tenant: none}"})))
	require.Contains(t, said, "ordres does not exist")
}

func TestInitAsksNoMessageIDOfEDIFiles(t *testing.T) {
	t.Parallel()
	var said []string
	i := &Init{cfg: config.Default(), Progress: func(format string, args ...any) { said = append(said, fmt.Sprintf(format, args...)) }}
	router, err := i.cfg.Router()
	require.NoError(t, err)

	i.describeUse(router, "raw-ingest.edi")
	require.NotContains(t, said[0], "dedup-key")
	require.Regexp(t, "EDI files need no.*dedup-key", said[1])
}

func TestARawIngestTopicWithoutItsEntryIsOneOfEDIFiles(t *testing.T) {
	t.Parallel()
	used := inUseBy(t, withEntries(map[string]string{"raw-ingest.a": "/id", "raw-ingest.b": "/id"}), "raw-ingest.a", "raw-ingest.b")
	c := withEntries(map[string]string{"raw-ingest.b": "/id"})
	c.Preset = rules.PresetHub
	err := guardOf(t, used, Trial{}, nil).Check(t.Context(), c)
	require.Regexp(t, `EDI files.* 180d.*topics\.raw`, err.Error())

	c.Topics.Names.Raw = `^raw-ingest\.(b)$`
	require.ErrorContains(t, err, c.Topics.Names.Raw)
	require.ErrorContains(t, guardOf(t, used, Trial{}, nil).Check(t.Context(), c), "no longer be filtered")
}
