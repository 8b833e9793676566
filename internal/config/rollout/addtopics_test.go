package rollout

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// listing is a hub's configuration with further topics, each keyed by the field of its name.
func listing(names ...string) string {
	var scopes, flows []string
	for _, name := range names {
		scopes = append(scopes, fmt.Sprintf("%s: 'shop:%[1]s'", name))
		flows = append(flows, fmt.Sprintf("{match: 'shop:%s', extractors: [json], json_pointers: [/%[1]s]}", name))
	}
	return fmt.Sprintf("topics: {scopes: {%s}}\nflows: [%s]", strings.Join(scopes, ", "), strings.Join(append(flows, "{match: 'acme:*', with_date: true}"), ", "))
}

func ledgerOf(t *testing.T, config string) *memory {
	t.Helper()
	_, _, m := configured(t, config)
	l := ledgerWith(m.rules())
	l.active.Since = l.now
	return l
}

// process is a filter that has been started.
type process struct {
	Watcher
	set *rules.Set
}

func (l *memory) process(t *testing.T, config string) *process {
	t.Helper()
	_, set, m := configured(t, config)
	return &process{
		set:   set,
		Store: l, Adder: l, Positions: l.PartitionStates, Rules: &m, Log: slog.New(slog.DiscardHandler), Restore: func(context.Context) error { return nil },
		Guard: func(context.Context) error { return nil },
		Retry: func(ctx context.Context, query func(context.Context) error) error { return query(ctx) },
	}
}

// filters reports whether the process gets past Await.
func (p *process) filters(t *testing.T) bool {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	return p.Await(ctx, "", func(string) { cancel() }) == nil
}

// isActivatedBy reports whether the start of a filter changes the active rules.
func (l *memory) isActivatedBy(t *testing.T, config string) bool {
	t.Helper()
	before := l.active.Since
	l.process(t, config).filters(t)
	return !l.active.Since.Equal(before)
}

func (p *process) keyOf(flow string) string {
	noHeader := func(string, int) ([]byte, bool) { return nil, false }
	return rules.NewKeyer(p.set).Key(topics.Scope{Tenant: "shop", Flow: flow}, []byte(`{"a":1,"b":2,"c":3}`), noHeader).Key.Key
}

func TestOldAndNewProcessesRunSideBySide(t *testing.T) {
	t.Parallel()
	l := ledgerOf(t, listing())
	all := []*process{l.process(t, listing())}
	require.True(t, all[0].filters(t))
	require.Empty(t, all[0].keyOf("a"))

	all = append(all, l.process(t, listing("a")))
	require.True(t, all[1].filters(t))
	require.Equal(t, all[1].Rules.Fingerprint, l.active.Fingerprint, "so release 0.3.0 runs with this configuration")

	require.False(t, l.process(t, listing("b")).filters(t), "it would remove the first topic")

	t.Log("another topic is added, in either order")
	all = append(all, l.process(t, listing("a", "b")), l.process(t, listing("b", "a")))
	require.True(t, all[2].filters(t))
	settled := l.active
	for _, p := range all {
		require.NoError(t, p.Check(t.Context()))
		require.True(t, p.filters(t))
		require.Equal(t, []string{"json:1", "json:2"}, []string{p.keyOf("a"), p.keyOf("b")})
	}
	require.Equal(t, settled, l.active)
}

func TestALedgerOfKeyVersion3AddsTopicsAndKeepsItsVersion(t *testing.T) {
	t.Parallel()
	_, _, m := configured(t, listing())
	l := ledgerWith(m.older[msgkey.Version3-msgkey.Version1].rules())
	all := []*process{l.process(t, listing()), l.process(t, listing("a")), l.process(t, listing("a", "b"))}
	for _, p := range all {
		require.True(t, p.filters(t))
	}
	for _, p := range all {
		require.NoError(t, p.Check(t.Context()))
		require.Equal(t, msgkey.Version3, p.set.Version())
		require.Equal(t, []string{"json:1", "json:2"}, []string{p.keyOf("a"), p.keyOf("b")})
	}
	a, err := l.activate(t, listing("a", "b", "c"), false)
	require.NoError(t, err)
	require.EqualValues(t, msgkey.CurrentVersion(), a.KeyVersion)
	require.True(t, a.Added.Empty(), "a move to another version is more than an addition")
}

func TestOtherChangesStillNeedAnActivation(t *testing.T) {
	t.Parallel()
	all := listing("c", "a", "b")
	for name, config := range map[string]string{
		"another key of an added topic":   strings.Replace(all, "[/a]", "[/c]", 1),
		"another scope of an added topic": strings.ReplaceAll(all, "shop:a", "shop:z"),
		"a removed original topic":        listing("b"),
		"another rule too":                strings.Replace(all, "with_date: true", "with_date: false", 1),
		"a glob on a scope with keys":     strings.Replace(all, "match: 'shop:b'", "match: 'shop:k*'", 1),
		"a removed rule":                  strings.Replace(all, ", {match: 'acme:*', with_date: true}", "", 1),
		"a rule for all scopes":           strings.Replace(all, "match: 'shop:b'", "match: '*:*'", 1),
		"a topic of the pattern":          strings.Replace(all, " b: 'shop:b'", " raw-ingest.b: 'shop:b'", 1),
		"a topic that was filtered":       listing("c", "a", "filtered"),
		"a scope that has keys":           listing("c", "a", "keyed"),
		"a first Schema Registry":         all + "\nschema_registry: {url: 'http://registry'}",
	} {
		l := ledgerOf(t, listing("c"))
		require.True(t, l.process(t, listing("c", "a")).filters(t))
		l.filtered, l.used = []string{"filtered"}, []string{"shop:keyed", "shop:a", "acme:as2"}
		require.False(t, l.isActivatedBy(t, config), name)
	}
}

func TestKeysInANamespaceCountAsUse(t *testing.T) {
	t.Parallel()
	shared := strings.NewReplacer("'acme:*', with_date: true", "'shop:*', namespace: all").Replace
	l := ledgerOf(t, shared(listing()))
	l.used = []string{"shop:all"}
	require.False(t, l.isActivatedBy(t, shared(listing("a"))))
}

func TestTopicsWhoseNameIsTheirScopeAreAdded(t *testing.T) {
	t.Parallel()
	config := func(n int) string {
		var flows []string
		for i := range n {
			flows = append(flows, fmt.Sprintf("{match: 'default:t%d', extractors: [content]}", i))
		}
		return fmt.Sprintf("topics: {raw: '^(t[0-9]+)$', scope_from: [topic]}\nflows: [%s]", strings.Join(flows, ", "))
	}
	l := ledgerOf(t, config(1))
	for n := 2; n < maxReplaced+4; n++ {
		require.True(t, l.process(t, config(n)).filters(t))
	}
	require.True(t, l.process(t, config(1)).filters(t))
}

func TestAddingTopicsOverrulesNoOperator(t *testing.T) {
	t.Parallel()
	l := ledgerOf(t, listing())
	p := l.process(t, listing("a"))
	p.Restore = func(context.Context) error { return errors.New("the receipts cannot be read") }
	require.False(t, p.filters(t), "a restore may have lost an activation")

	p = l.process(t, listing("a"))
	require.True(t, p.filters(t))
	l.mustActivate(t, listing())
	require.False(t, p.filters(t), "the operator has taken the topic out")
}

func TestAnActivationByHandThatAddsTopicsStopsNoFilter(t *testing.T) {
	t.Parallel()
	l := ledgerOf(t, listing())
	old := l.process(t, listing())
	l.mustActivate(t, listing("a"), listing("a", "b"))
	require.NoError(t, old.Check(t.Context()))
	l.used = []string{"shop:c"}
	l.mustActivate(t, listing("a", "b", "c"))
	require.NoError(t, old.Check(t.Context()))
	require.Equal(t, "json:3", old.keyOf("c"))
}

func TestWrongKeysAreDeclaredInAllReplacedRules(t *testing.T) {
	t.Parallel()
	l := ledgerOf(t, listing("a"))
	l.live = []ledger.LiveKeys{{Scope: "shop:a", Flow: "a", Scheme: "json", Count: 3}}
	fixed := strings.Replace(listing("a", "b"), "[/a]", "[/c]", 1)
	l.used = []string{"shop:a", "shop:b"}
	l.mustActivate(t, listing("a", "b"), fixed)
	_, err := l.activate(t, fixed, false, "shop:x")
	require.ErrorContains(t, err, "shop:x matches no")
	for _, activated := range []bool{true, false} {
		a, err := l.activate(t, fixed, false, "shop:{a,x}")
		require.NoError(t, err)
		require.Equal(t, activated, a.Activated)
	}
	p := l.process(t, fixed)
	require.True(t, p.filters(t))
	earlier := rules.NewKeyer(p.set).EarlierRules()
	require.Len(t, earlier, 2)
	for _, e := range earlier {
		require.True(t, e.Wrong("shop:a"))
		require.False(t, e.Wrong("shop:b"))
	}
}

func TestActivationNamesTheTopicsThatItLeavesOut(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		scopes  string
		omitted []string
		moves   bool
	}{
		{"{orders: 'default:orders', doors: 'default:doors'}", nil, false},
		{"{orders: 'default:orders', doors: 'acme:doors'}", nil, true},
		{"{doors: 'default:doors'}", []string{"orders"}, true},
	} {
		_, _, first := configured(t, "topics: {raw: '^(orders|doors)$', scope_from: [topic]}")
		l := ledgerWith(first.rules())
		l.filtered = []string{"orders", "doors"}
		a, err := l.activate(t, "topics: {scopes: "+c.scopes+"}", false)
		require.NoError(t, err)
		require.ElementsMatch(t, c.omitted, a.Omitted, c.scopes)
		require.Equal(t, c.moves, len(a.Warnings) > 0, c.scopes)
		var text strings.Builder
		require.NoError(t, a.Print(&text))
		require.Equal(t, c.omitted != nil, strings.Contains(text.String(), "will not filter orders"))
	}
}
