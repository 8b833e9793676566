package rules

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
	"dedupledger/topics"
)

func presetSet(t *testing.T, flows ...Rule) *Set {
	t.Helper()
	for i := range flows {
		flows[i].Match = Setting[string]{Value: "*:*", Set: true}
	}
	set, err := Preset{Hub: true, Channels: []string{"as2", "sftp"}}.New(flows, true)
	require.NoError(t, err)
	return set
}

func presetKey(k Keyer, flow, kind, bgm string) ledger.Keyed {
	const text = "UNB+UNOC:3+ALPHA+HUB+261102:0800+9'UNH+1+%s:D:96A:UN'BGM+%s'DTM+137:202611020800:203'NAD+SU+ALPHA'UNT+5+1'UNZ+1+9'"
	return k.Key(topics.Scope{Tenant: "acme", Flow: flow}, fmt.Appendf(nil, text, kind, bgm), nil)
}

// Ledgers store these, so they must never change.
func TestKeysAndHashesOfThePreset(t *testing.T) {
	t.Parallel()
	k := NewKeyer(presetSet(t).At(msgkey.Version4))
	var got string
	for _, keyed := range []ledger.Keyed{
		presetKey(k, "as2", "INVOIC", "380+7+9"), presetKey(k, "test", "ORDCHG", "230+7+4"),
		presetKey(k, "as2", "INVRPT", "35+7+9"), presetKey(k, "as2", "PAYORD", "450++9"),
	} {
		got += fmt.Sprintf("\n%v %v {%s %s} %s %.8x", keyed.Key, keyed.Aliases, keyed.Document.Kind, keyed.Document.Envelope, keyed.HashMode, keyed.CanonicalSHA256)
	}
	require.Equal(t, `
{acme:_documents document:ALPHA/HUB/INVOIC:380/7/2026/9@ALPHA 4320h0m0s} [] {original edifact:ALPHA/HUB/9} body/3 8893b6a3600edc0e
{acme:test document:ALPHA/HUB/ORDERS/7//any 1440h0m0s} [] {change edifact:ALPHA/HUB/9} body/3 3085639019c0d78d
{acme:as2 edifact:ALPHA/HUB/9/sha256:9d16c30d034bfb98e9fdb0e6a651579e 1440h0m0s} [] { } body/1 e8a26b0010684e8e
{acme:as2 edifact:ALPHA/HUB/9 1440h0m0s} [body:ALPHA/HUB/PAYORD/1f82b6223f3722cbe8d132ae0909bd53] { } body/3 f92b79106a90936e`, got)
}

func TestAPartnersGlobSelectsItsDocuments(t *testing.T) {
	t.Parallel()
	partner := Rule{Key: builtin("edifact:ALPHA/*"), Window: builtin(90 * setting.Day), OnDrift: builtin(OnDriftDrop), Namespace: builtin("alpha")}
	k := NewKeyer(presetSet(t, partner))
	invoice := presetKey(k, "as2", "INVOIC", "380+7+9")
	require.Equal(t, ledger.DriftDrop, invoice.OnDrift)
	require.Equal(t, 180*setting.Day, invoice.Key.Window, "it does not shorten a window")
	require.Equal(t, 90*setting.Day, presetKey(k, "as2", "ORDERS", "220+7+9").Key.Window)
	require.Equal(t, "acme:alpha", invoice.Key.Scope)
	require.Equal(t, "acme:alpha", k.LedgerScope(topics.Scope{Tenant: "acme", Flow: "as2"}, invoice.Key.Key), "in recovery")

	for _, own := range []Rule{{Window: builtin(time.Hour)}, {Key: builtin("document:ALPHA/*"), Window: builtin(time.Hour)}} {
		require.Equal(t, time.Hour, presetKey(NewKeyer(presetSet(t, own)), "as2", "INVOIC", "380+7+9").Key.Window)
	}
}

func TestACallWithAKeyStaysInItsFlow(t *testing.T) {
	t.Parallel()
	k := NewKeyer(presetSet(t))
	asked, code := k.Ask(topics.Scope{Tenant: "acme", Flow: "as2"}, presetKey(k, "as2", "INVOIC", "380+7+9").Key.Key)
	require.Empty(t, code)
	require.Equal(t, "acme:as2", asked.Key.Scope)
}

func TestAChannelThatIsEnforcedKeepsWhatItObserved(t *testing.T) {
	t.Parallel()
	observed, enforced, now := presetSet(t, Rule{Mode: builtin(ModeObserve)}).KeyRules(), presetSet(t), time.Unix(1e9, 0)
	require.NotEqual(t, observed.Fingerprint(), enforced.KeyRules().Fingerprint(), "its documents move to another ledger scope")
	require.NoError(t, enforced.Follow(enforced.KeyRules().WithHistory([]Replaced{{Rules: observed, At: now, Until: now.Add(time.Hour)}}), now))
	earlier := NewKeyer(enforced).EarlierRules()
	require.Len(t, earlier, 1)
	was := presetKey(earlier[0].Keyer.(Keyer), "as2", "INVOIC", "380+7+9").Previous.Previous // after the imported documents
	require.Equal(t, "acme:_observed", was.Key.Scope)
	require.Equal(t, "acme:as2", was.Previous.Key.Scope, "where release 0.6.0 has observed it")
	require.True(t, was.By.AnyPayload())
	require.False(t, was.Observe)
}

func TestExplainGivesTheWindowsOfDocuments(t *testing.T) {
	t.Parallel()
	window := func(set *Set, key string) string {
		all, _ := set.Explain("acme:as2", key)
		return all[slices.IndexFunc(all, func(e Explained) bool { return e.Name == "window" })].Choices[0].Value
	}
	set := presetSet(t)
	require.Equal(t, "180d", window(set, ""))
	for _, kind := range []string{"INVOIC", "ORDERS", "INVRPT"} {
		key := presetKey(NewKeyer(set), "as2", kind, "380+7+9").Key
		require.Equal(t, setting.FormatDuration(key.Window), window(set, key.Key), kind)
	}
	require.Equal(t, "1h", window(presetSet(t, Rule{Window: builtin(time.Hour)}), ""))
}

func TestWholeKeyHasTheKeysOfABatchButNoHash(t *testing.T) {
	t.Parallel()
	const message = "UNH+%d+INVOIC:D:96A:UN'BGM+380+%[1]d+9'DTM+137:20261102:102'UNT+4+%[1]d'"
	batch := []byte("UNB+UNOC:3+ALPHA+HUB+261102:0800+9'" + fmt.Sprintf(message, 1) + fmt.Sprintf(message, 2) + "UNZ+2+9'")
	set, scope := presetSet(t), topics.Scope{Tenant: "acme", Flow: "as2"}
	hashed, whole := set.key(scope, batch, nil), NewKeyer(set).WholeKey(scope, batch, nil)
	require.Equal(t, hashed.Key, whole.Key)
	require.Equal(t, hashed.Aliases, whole.Aliases)
	require.NotZero(t, hashed.CanonicalSHA256)
	require.Zero(t, whole.CanonicalSHA256)
}

func TestABatchFindsItsRowFromTwoChangesBeforeThePreset(t *testing.T) {
	t.Parallel()
	const message = "UNH+%d+INVOIC:D:96A:UN'BGM+380+%[1]d+9'DTM+137:20261102:102'UNT+4+%[1]d'"
	batch := []byte("UNB+UNOC:3+ALPHA+HUB+261102:0800+9'" + fmt.Sprintf(message, 1) + fmt.Sprintf(message, 2) + "UNZ+2+9'")
	set, err := Preset{Hub: true, Splits: true, Channels: []string{"as2", "sftp"}}.New(nil, true)
	require.NoError(t, err)
	now := time.Unix(1e9, 0)
	var history []Replaced
	for _, rule := range []string{"match=*:* aliases=[document]", "match=*:* aliases=[document] namespace=first"} {
		history = append(history, Replaced{Rules: newSet(t, true, rule).KeyRules(), At: now, Until: now.Add(time.Hour)})
	}
	require.NoError(t, set.Follow(set.KeyRules().WithHistory(history), now))
	var scopes []string
	for k := NewKeyer(set).WholeKey(topics.Scope{Tenant: "acme", Flow: "as2"}, batch, nil).Previous; k != nil; k = k.Previous {
		scopes = append(scopes, k.Key.Scope)
	}
	require.Subset(t, scopes, []string{"acme:first", "acme:as2", "acme:sftp"})
}

func TestAllChannelsPreferTheSameOlderRow(t *testing.T) {
	t.Parallel()
	apart, err := Preset{Hub: true, Channels: []string{"rest"}}.New(nil, true)
	require.NoError(t, err)
	set, now := presetSet(t), time.Unix(1e9, 0)
	require.NoError(t, set.Follow(set.KeyRules().WithHistory([]Replaced{{Rules: apart.KeyRules(), At: now, Until: now.Add(time.Hour)}}), now))
	for _, flow := range []string{"as2", "sftp"} {
		require.Equal(t, "acme:as2", presetKey(NewKeyer(set).EarlierRules()[0].Keyer.(Keyer), flow, "ORDCHG", "230+7+4").Previous.Key.Scope)
	}
}
