package setup

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/config"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

func configOf(t *testing.T, text string) *config.Config {
	t.Helper()
	file := filepath.Join(t.TempDir(), "dedup.yaml")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	return load(t, file)
}

func TestFlagsBecomeAnEntry(t *testing.T) {
	t.Parallel()
	c := configOf(t, `
topics:
  scopes: {old: "default:old"}
  ids:
    pay: {id: "/id,record-key", tenant: none, flow: pay, window: 7d}
    raw-ingest.shop: /id
`)
	namesNone := &sample{records: 1}
	for _, x := range []struct {
		topic, flags string
		found        *sample
		want         string
	}{
		{"raw-ingest.a", "/id", &sample{}, "/id"},
		{"raw-ingest.a", "/id", namesNone, `{id: "/id,record-key", tenant: none}`},
		{"raw-ingest.a", "record-key", &sample{}, "{id: record-key, tenant: none}"},
		{"orders", "dedup-key", &sample{}, `{id: "dedup-key,record-key", tenant: none}`},
		{"orders", "cloudevents", &sample{}, "{id: cloudevents, tenant: none}"},
		{"orders", "{id: /id, tenant: none}", &sample{}, "{id: /id, tenant: none}"},
		{"orders", "{id: /id, tenant: record-key}", &sample{}, "{id: /id, tenant: record-key}"},
		{"raw-ingest.shop", "/no", namesNone, "/no"},
		{"pay", "/id", &sample{}, `{id: "/id,record-key", tenant: none, flow: pay, window: 7d}`},
		{"pay-2", "{id: /id, clean: clean.pay}", &sample{}, `{id: "/id,record-key", tenant: none, flow: pay, window: 7d, clean: clean.pay}`},
		{"old-2", "{id: /id, clean: clean.old}", &sample{}, "{id: /id, tenant: none, flow: old, clean: clean.old}"},
	} {
		var w Wanted
		var err error
		if x.flags[0] == '{' {
			w.Entry, err = rules.ParseEntry(x.flags)
		} else {
			w.ID, err = rules.ParseID(x.flags)
		}
		require.NoError(t, err, x)
		require.Equal(t, x.want, w.entryFor(c, x.topic, w.formerEntry(c, x.topic), x.found).String(), x)
	}
}

// inUseBy returns a ledger that has filtered the topics under a configuration.
func inUseBy(t *testing.T, c *config.Config, names ...string) *InUse {
	t.Helper()
	set, err := c.Rules()
	require.NoError(t, err)
	text, err := set.KeyRules(c.InputKeyRules()...).Encode()
	require.NoError(t, err)
	router, err := c.Router()
	require.NoError(t, err)

	used := &InUse{Rules: ledger.Rules{Text: text}}
	for _, topic := range names {
		clean, err := router.Clean(topic)
		require.NoError(t, err)
		position := ledger.PartitionState{Topic: topic}
		position.Outputs = with(position.Outputs, clean, position.Outputs[clean])
		used.Positions = append(used.Positions, position)
	}
	return used
}

func TestAFilteredTopicKeepsItsScopesAndNeighbours(t *testing.T) {
	t.Parallel()
	active := map[string]string{
		"a": "{id: /id, tenant: none}", "b": "{id: /id, tenant: record-key, clean: both}", "c": "{id: /id, tenant: none, clean: both}",
		"unused": "{id: /id, tenant: none}",
	}
	under := func(entries map[string]string) *config.Config {
		c := config.Default()
		c.Topics.IDs = entries
		return c
	}
	was := under(active)
	was.Topics.Scopes = map[string]string{"old": topics.TopicScope("old").String()}
	used := inUseBy(t, was, "a", "b", "c", "old", "raw-ingest.x")

	for _, x := range []struct{ topic, entry, says string }{
		{"a", "", "lacks its entry"},
		{"a", "{id: /no, tenant: none, flow: a, window: 1d, clean: other}", ""},
		{"a", "{id: /id, tenant: none, flow: b}", "scope default:b"},
		{"a", "{id: /id, tenant: /shop}", "tenant /shop"},
		{"a", "{id: /id, tenant: none, clean: both}", "join b"},
		{"b", "{id: /id, tenant: record-key}", "no longer share both"},
		{"unused", "", ""},
		{"new", "{id: /id, tenant: none, flow: c, clean: both}", ""},
		{"old", "{id: /id, tenant: none}", ""},
		{"old", "{id: /id, tenant: record-key}", "scope default:old"},
		{"raw-ingest.x", "/id", ""},
		{"raw-ingest.x", "{id: /id, tenant: none}", "each record names"},
	} {
		entries := with(active, x.topic, x.entry)
		if x.entry == "" {
			delete(entries, x.topic)
		}
		refusals, err := movesOf(under(entries), used)
		require.NoError(t, err, x)
		if x.says == "" {
			require.Empty(t, refusals, x)
			continue
		}
		require.Len(t, refusals, 1, x)
		require.Equal(t, x.topic, refusals[0].topic)
		require.Contains(t, refusals[0].why, x.says)
	}
}
