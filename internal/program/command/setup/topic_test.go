package setup

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/config"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

func services() []string {
	return []string{"DEDUP_KAFKA_BROKERS=a:1", "DEDUP_POSTGRES_URL=postgres://a/b"}
}

func load(t *testing.T, file string) *config.Config {
	t.Helper()
	cfg, _, err := config.Load(file, services())
	require.NoError(t, err)
	return cfg
}

func requireFiltered(t *testing.T, cfg *config.Config, topic string, r Rule) {
	t.Helper()
	router, err := cfg.Router()
	require.NoError(t, err)
	route, err := router.Route(topic)
	require.NoError(t, err)
	require.Equal(t, topics.TopicScope(topic), route.Scope)
	require.Equal(t, topics.CleanName(topic), route.Clean)
	r.Match = route.Scope.String()
	require.True(t, r.in(cfg))
}

// onlyTopics returns the input of a file from an earlier release, whose topics all have fixed scopes.
func onlyTopics(names ...string) Settings {
	return Settings{rawPattern: patternOf(names), scopeSource: topics.ScopeFromTopic}
}

func TestATopicIsAddedToAnyFile(t *testing.T) {
	t.Parallel()
	entry, err := rules.ParseEntry(`{id: "/a: b,/{c},header:null", tenant: "header:true", flow: "007", window: 36h}`)
	require.NoError(t, err)
	for _, old := range []string{
		"",
		"topics:\nflows:\n",
		"topics: {scopes: {}}\nflows: []\n",
		"\ufeff# the hub\r\ntopics:\r\n    clean: clean.$1 # as ever\r\nflows:\r\n- &w {match: '*:*', extractors: [edifact]}\r\n- *w\r\n",
		`{"topics": {"scopes": {"first": "a:b"}, "clean": "clean.$1"}, "flows": [{"match": "a:b", "window": "9d"}]}`,
	} {
		dir := t.TempDir()
		file, link := filepath.Join(dir, "real.yaml"), filepath.Join(dir, "dedup.yaml")
		require.NoError(t, os.WriteFile(file, []byte(old), 0o600))
		require.NoError(t, os.Chmod(file, 0o640))
		require.NoError(t, os.Symlink(file, link))
		require.NoError(t, os.WriteFile(file+".new", []byte("of an interrupted run"), 0o600))
		before := load(t, link)
		a := Addition{Settings: Settings{"schema_registry.url": "http://a:1"}}
		a.list(load(t, link), "007", entry)
		backup, err := a.Extend(link, services())
		require.NoError(t, err, old)

		after := load(t, file)
		written, _ := after.Entry("007")
		require.Equal(t, entry, written)
		require.Equal(t, "http://a:1", after.SchemaRegistry.URL.Reveal())
		require.Equal(t, before.Topics.Names, after.Topics.Names)
		require.Len(t, after.Flows, len(before.Flows))
		require.Len(t, after.Topics.Scopes, len(before.Topics.Scopes))
		saved, err := os.ReadFile(backup)
		require.NoError(t, err)
		require.Equal(t, old, string(saved))
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		require.Equal(t, strings.Count(old, "#"), strings.Count(string(text), "#"), "comments stay")
		info, err := os.Stat(file)
		require.NoError(t, err)
		require.Equal(t, fs.FileMode(0o640), info.Mode())
	}
}

func TestAHubTopicIsAddedToTheFileOfKeyedTopics(t *testing.T) {
	t.Parallel()
	rule := Rule{ID: rules.ID{Extractor: "json", Fields: []string{"/id"}}}
	names := []string{"shop.orders", "a-b_c"}
	s := onlyTopics(names...)
	cfg, _, err := config.Load("", append(services(), s.Environ()...))
	require.NoError(t, err)
	var flows []Rule
	for _, name := range names {
		flows = append(flows, Rule{Match: topics.TopicScope(name).String(), ID: rule.ID})
	}
	file := filepath.Join(t.TempDir(), "dedup.yaml")
	require.NoError(t, s.Write(file, nil, flows...))

	var a Addition
	a.AddHubTopics(cfg, []string{"raw-ingest.edi"})
	require.True(t, a.Empty(), "variables set the pattern")
	for _, named := range [][]string{nil, {"shop.orders"}, {"payments"}} {
		a.AddHubTopics(load(t, file), named)
		require.True(t, a.Empty(), named)
	}
	a.AddHubTopics(load(t, file), []string{"raw-ingest.edi"})
	_, err = a.Extend(file, services())
	require.NoError(t, err)
	cfg = load(t, file)
	for _, name := range names {
		requireFiltered(t, cfg, name, rule)
	}
	router, err := cfg.Router()
	require.NoError(t, err)
	route, err := router.Route("raw-ingest.edi")
	require.NoError(t, err)
	require.Equal(t, []any{"clean.edi", false}, []any{route.Clean, route.Fixed()})
}

func TestATopicWithScopesInItsRecordsJoinsAPatternOfNames(t *testing.T) {
	t.Parallel()
	rule := Rule{ID: rules.ID{Extractor: "json", Fields: []string{"/id"}}, Match: "default:orders"}
	s := onlyTopics("orders")
	file := filepath.Join(t.TempDir(), "dedup.yaml")
	require.NoError(t, s.Write(file, nil, rule))

	for _, topic := range []string{"raw-ingest.a", "raw-ingest.b"} {
		var a Addition
		require.True(t, a.addToPattern(load(t, file), []string{topic}, false))
		_, err := a.Extend(file, services())
		require.NoError(t, err)
	}
	cfg := load(t, file)
	requireFiltered(t, cfg, "orders", rule)
	router, err := cfg.Router()
	require.NoError(t, err)
	for _, topic := range []string{"raw-ingest.a", "raw-ingest.b"} {
		route, err := router.Route(topic)
		require.NoError(t, err)
		require.Equal(t, []any{"clean." + topic, false}, []any{route.Clean, route.Fixed()})
	}
	require.False(t, new(Addition).addToPattern(load(t, ""), []string{"orders"}, true), "the default pattern names the clean topics otherwise")
}

func TestTheRuleForAllFlowsLosesOnlyWhatInitWrote(t *testing.T) {
	t.Parallel()
	const fixed = "  - {match: 'default:pay', extractors: [content]}\n"
	const all = "  - {match: '*:*', extractors: [header, json], json_pointers: [/a, /b], aliases: [], window: 2d%s}\n"
	for more, left := range map[string]int{"": 1, ", on_drift: drop": 2} {
		file := filepath.Join(t.TempDir(), "dedup.yaml")
		require.NoError(t, os.WriteFile(file, []byte("flows:\n"+fixed+fmt.Sprintf(all, more)), 0o600))
		cfg := load(t, file)
		id, isEntry := idOf(&cfg.Flows[1])
		require.True(t, isEntry)
		require.Equal(t, "dedup-key or /a,/b", id.String())

		var a Addition
		a.list(cfg, "raw-ingest.shop", rules.Entry{ID: id})
		a.emptyRule(cfg, 1)
		_, err := a.Extend(file, services())
		require.NoError(t, err)

		written := load(t, file)
		require.Len(t, written.Flows, left)
		require.True(t, written.Flows[0].Aliases.Set, "or the preset would apply to the fixed scope")
		require.Equal(t, cfg.Topics.IDs, written.Topics.IDs)
		inMemory, err := cfg.Rules()
		require.NoError(t, err)
		inFile, err := written.Rules()
		require.NoError(t, err)
		require.True(t, inMemory.KeyRules().WithFile(inMemory).HasFileOf(inFile))
	}
}
