package rollout

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

// withTopics is the configuration after `dedup init` has added t0, t1, ... with these pointers.
func withTopics(pointers ...string) string {
	var scopes, flows []string
	for i, pointer := range pointers {
		scopes = append(scopes, fmt.Sprintf("t%d: 'default:t%[1]d'", i))
		flows = append([]string{fmt.Sprintf("{match: 'default:t%d', extractors: [json], json_pointers: [%s]}", i, pointer)}, flows...)
	}
	return fmt.Sprintf("topics: {scopes: {%s}}\nflows: [%s]", strings.Join(scopes, ", "), strings.Join(flows, ", "))
}

func TestAddedTopicsKeepSetsOnlyForScopesWithKeys(t *testing.T) {
	t.Parallel()
	_, _, m := configured(t, "")
	l := ledgerWith(m.rules())
	var pointers []string
	activate := func(sets int) {
		t.Helper()
		a, err := l.activate(t, withTopics(pointers...), false)
		require.NoError(t, err)
		require.Empty(t, a.Warnings)
		require.Equal(t, sets, a.Replaced)
		require.Equal(t, sets == 0, a.PreviousUntil.IsZero())
	}
	l.used = []string{"default:t5"}
	for i := range maxReplaced + 2 {
		pointers = append(pointers, "/id")
		activate(i / 5)
	}
	pointers[3], l.used = "/no", append(l.used, "default:t3")
	activate(2)
	pointers = append(pointers, "/id")
	activate(2)

	_, set, m := configured(t, withTopics(pointers...))
	require.NoError(t, m.Follow(&l.active, l.now))
	earlierKeys := func(flow, value string) (keys []string) {
		for _, e := range rules.NewKeyer(set).EarlierRules() {
			keyed := e.Keyer.Key(topics.Scope{Tenant: "default", Flow: flow}, []byte(value), func(string, int) ([]byte, bool) { return nil, false })
			keys = append(keys, keyed.Key.Key)
		}
		return keys
	}
	require.Contains(t, earlierKeys("t3", `{"id":1,"no":2}`), "json:1")
	require.Contains(t, earlierKeys("t5", `<cXML payloadID="1"/>`), "cxml:1", "a hub's records may have named this scope before")
}

func TestAnAddedTopicDoesNotHideOtherChanges(t *testing.T) {
	t.Parallel()
	for name, config := range map[string]string{
		"another key":    withTopics("/no", "/id"),
		"a namespace":    strings.Replace(withTopics("/id", "/id"), "extractors", "namespace: n, extractors", 1),
		"a broader rule": strings.Replace(withTopics("/id", "/id"), "match: 'default:t1'", "match: 'default:*'", 1),
	} {
		_, _, m := configured(t, "")
		l := ledgerWith(m.rules())
		l.used = []string{"default:t0", "default:t1"}
		l.mustActivate(t, withTopics("/id"))
		a, err := l.activate(t, config, false)
		require.NoError(t, err)
		require.Equal(t, 2, a.Replaced, name)
	}
}

func TestOnlyAMovedTopicIsWarnedOf(t *testing.T) {
	t.Parallel()
	for scopes, warnings := range map[string]int{"a: 'x:a', b: 'x:b'": 0, "a: 'x:b'": 1, "": 1, "a: 'x:a', raw-ingest.b: 'x:b'": 1} {
		_, _, m := configured(t, "topics: {scopes: {a: 'x:a'}}")
		a, err := ledgerWith(m.rules()).activate(t, "topics: {scopes: {"+scopes+"}}", false)
		require.NoError(t, err)
		require.Len(t, a.Warnings, warnings, scopes)
	}
}

func TestKeysThatAreLookedUpAreNotCalledLost(t *testing.T) {
	t.Parallel()
	var text strings.Builder
	a := Activation{Fingerprint: "new", Replaced: 1, Lost: 4, Groups: []LostGroup{{Fate: "lost", Count: 4}}}
	require.NoError(t, a.Print(&text))
	require.NotContains(t, text.String(), "lost")
	require.Contains(t, text.String(), "stays SEEN")
}
