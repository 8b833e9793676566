package rules_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

func TestAsk(t *testing.T) {
	t.Parallel()
	set, err := rules.New([]rules.Rule{
		{Match: on("acme:*"), Key: on("edifact:*"), Window: on(2 * setting.Day), TTLMax: on(3 * setting.Day), Namespace: on("edi")},
		{Match: on("acme:gateway"), Entry: on(rules.EntryBoth)},
		{Match: on("acme:*"), TTLMax: on(time.Hour), Entry: on(rules.EntryAPI), Durability: on(rules.DurabilityStrict)},
	}, false)
	require.NoError(t, err)
	keyer := rules.NewKeyer(set)
	strict := func(scope, key string, window, most time.Duration, entry string) rules.Asked {
		return rules.Asked{
			Key: ledger.Key{Scope: scope, Key: key, Window: window}, TTLMax: most,
			Entry: entry, Durability: rules.DurabilityStrict,
		}
	}
	shared := func(a rules.Asked) rules.Asked {
		a.Shared = true
		return a
	}
	for _, c := range []struct {
		scope, key string
		want       rules.Asked
		code       string
	}{
		{"acme:as4", "1@x", strict("acme:as4", "hdr:1@x", rules.DefaultWindow, time.Hour, "api"), ""},
		{"acme:as4", " 1@x\n", strict("acme:as4", "hdr:1@x", rules.DefaultWindow, time.Hour, "api"), ""},
		{"acme:gateway", "a\x00b/\xff", strict("acme:gateway", "hdr:a%00b%2F%FF", rules.DefaultWindow, time.Hour, "both"), ""},
		// A canonical key is taken as it is, and the rules for such keys apply.
		{"acme:as4", "edifact:1/2/3/261102", shared(strict("acme:edi", "edifact:1/2/3/261102", 2*setting.Day, 3*setting.Day, "api")), ""},
		{"acme:as4", "op:release/x", strict("acme:as4", "hdr:op%3Arelease%2Fx", rules.DefaultWindow, time.Hour, "api"), ""},
		{"acme:as4", " \t\r\n", rules.Asked{}, rules.KeyEmpty},
		{"acme:as4", strings.Repeat("x", msgkey.MaxExplicit+1), rules.Asked{}, rules.KeyTooLong},
		{"beta:as4", "1@x", rules.Asked{}, rules.FlowUnknown},
	} {
		scope, err := topics.ParseScope(c.scope)
		require.NoError(t, err)
		got, code := keyer.Ask(scope, c.key)
		require.Equal(t, c.code, code, "%s %.40q", c.scope, c.key)
		require.Equal(t, c.want, got, "%s %.40q", c.scope, c.key)
	}
}

// TestAskAsTheHeaderDoes: a key that is named in a call is the key that the same text
// gets in the header dedup-key.
func TestAskAsTheHeaderDoes(t *testing.T) {
	t.Parallel()
	set, err := rules.New(nil, true)
	require.NoError(t, err)
	keyer, scope := rules.NewKeyer(set), topics.Scope{Tenant: "acme", Flow: "as2"}
	for _, key := range []string{"1@x", "\x00", "as2:a/b", "AS2:a/b", strings.Repeat("ä", 300), "hdr:x", "hdr:x%zz", " padded "} {
		asked, code := keyer.Ask(scope, key)
		require.Empty(t, code)
		keyed := keyer.Key(scope, nil, func(name string, back int) ([]byte, bool) { return []byte(key), name == msgkey.HeaderName && back == 0 })
		require.Equal(t, keyed.Key, asked.Key)
	}
}

// TestEntryOfARecord: a record of a flow that the API alone feeds is refused before
// its payload is looked into, and one of entry both says so to the ledger.
func TestEntryOfARecord(t *testing.T) {
	t.Parallel()
	set, err := rules.New([]rules.Rule{{Match: on("acme:api"), Entry: on(rules.EntryAPI)}, {Match: on("acme:both"), Entry: on(rules.EntryBoth)}}, true)
	require.NoError(t, err)
	key := func(flow string) ledger.Keyed {
		return rules.NewKeyer(set).Key(topics.Scope{Tenant: "acme", Flow: flow}, nil, func(name string, back int) ([]byte, bool) { return []byte("k"), name == msgkey.HeaderName && back == 0 })
	}
	require.Equal(t, ledger.Keyed{Code: ledger.CodeFedByAPI, HashMode: ledger.HashRaw}, key("api"))
	require.True(t, key("both").Both)
	require.False(t, key("as2").Both)
	require.Empty(t, key("as2").Code)
}
