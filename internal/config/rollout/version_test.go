package rollout

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

const day = 24 * time.Hour

// memory is a ledger whose longest window is a day. Each activation takes a minute.
type memory struct {
	positions []ledger.PartitionState
	active    ledger.Rules
	now       time.Time
	used      []string // ledger scopes
	restored  bool
	fenced    func()
	live      []ledger.LiveKeys
	filtered  []string
	stored    []string // the fingerprints in the audit log
}

func ledgerWith(active ledger.Rules) *memory {
	return &memory{active: active, now: time.Now(), used: []string{"a:as2"}, fenced: func() {}}
}

func (l *memory) ActiveRules(context.Context) (ledger.Rules, error) { return l.active, nil }

func (l *memory) RereadRules(context.Context, ledger.Rules) (ledger.Rules, error) {
	return l.active, nil
}

func (l *memory) LiveKeys(context.Context, func(time.Time)) ([]ledger.LiveKeys, error) {
	return l.live, nil
}

func (l *memory) Usage(context.Context) (*ledger.Usage, error) {
	return &ledger.Usage{At: l.now, Expiry: l.now.Add(day), Topics: l.filtered, Scopes: l.used, Incomplete: l.restored, Fingerprints: l.stored}, nil
}

func (l *memory) PartitionStates(context.Context) ([]ledger.PartitionState, error) {
	return l.positions, nil
}

func (l *memory) FirstRules(_ context.Context, r ledger.Rules, _ bool) (ledger.Rules, error) {
	if l.active.Empty {
		l.active = r
		l.active.Since = l.now
	}
	return l.active, nil
}

func (l *memory) ChangeRules(ctx context.Context, _ ledger.Rules, build func(*ledger.Usage) (ledger.Action, ledger.Rules, error)) error {
	l.now = l.now.Add(time.Minute)
	l.fenced()
	u, _ := l.Usage(ctx)
	_, r, err := build(u)
	if err == nil {
		l.stored = append(l.stored, l.active.Fingerprint, r.Fingerprint)
		l.active, l.active.Since = r, l.now
	}
	return err
}

func (l *memory) activate(t *testing.T, config string, force bool, wrong ...string) (*Activation, error) {
	t.Helper()
	_, set, m := configured(t, config)
	return Activate(t.Context(), l, set, &m, ActivateOptions{Force: force, WrongKeys: wrong})
}

func (l *memory) mustActivate(t *testing.T, configs ...string) {
	t.Helper()
	for _, config := range configs {
		_, err := l.activate(t, config, false)
		require.NoError(t, err)
	}
}

var as2 = topics.Scope{Tenant: "a", Flow: "as2"}

// keysOf returns a message's key under the current rules, then under each earlier set.
func keysOf(set *rules.Set) []string {
	value := []byte(`<cXML payloadID="1"/>`)
	header := func(name string, back int) ([]byte, bool) { return []byte("x"), back == 0 && name != "dedup-key" }
	keyer := rules.NewKeyer(set)
	key := keyer.Key(as2, value, header).Key
	keys := []string{key.Scope + " " + key.Key}
	for _, e := range keyer.EarlierRules() {
		key = e.Keyer.Key(as2, value, header).Key
		keys = append(keys, key.Scope+" "+key.Key)
	}
	return keys
}

func inNamespace(n any) string { return fmt.Sprintf("flows: [{match: 'a:*', namespace: n%v}]", n) }

// The fingerprints that the releases store for the default configuration.
func TestReleasedFingerprints(t *testing.T) {
	t.Parallel()
	_, _, m := configured(t, "")
	require.Equal(t, []string{"526b305bc3fd7c40", "35b4c126d78b0602"}, []string{m.older[0].Fingerprint, m.older[1].Fingerprint})
}

func TestFollowingTheLedgersVersion(t *testing.T) {
	t.Parallel()
	_, set, m := configured(t, "")
	follow := func(active ledger.Rules, now time.Time, version msgkey.Version) []string {
		require.Empty(t, m.Mismatch(&active))
		require.NoError(t, m.Follow(&active, now))
		require.Equal(t, active.Fingerprint, m.InUse())
		require.Equal(t, version, set.Version())
		return keysOf(set)
	}
	const old, current = "a:as2 as2:x/x", "a:as2 cxml:1"
	l := ledgerWith(m.older[0].rules())
	require.Equal(t, []string{old}, follow(l.active, l.now, msgkey.Version1))

	t.Log("release 0.2.0 moved the ledger")
	l.active = m.older[1].rules()
	l.active.Text = []byte(strings.Replace(string(l.active.Text), `"set"`, `"previousUntil":"`+l.now.Add(time.Hour).Format(time.RFC3339)+`","set"`, 1))
	require.Equal(t, []string{current, old}, follow(l.active, l.now, msgkey.Version2))

	l.mustActivate(t, "")
	require.Equal(t, []string{current, current, old}, follow(l.active, l.now, msgkey.CurrentVersion()))
	require.Equal(t, []string{current, current}, follow(l.active, l.now.Add(2*time.Hour), msgkey.CurrentVersion()))
	require.Equal(t, []string{current}, follow(l.active, l.now.Add(2*day), msgkey.CurrentVersion()))
}

func TestMovingAChangeStreamFromVersion3IsWarnedOf(t *testing.T) {
	t.Parallel()
	const config = "flows: [{match: '*:*', extractors: [debezium, header]}]"
	_, _, m := configured(t, config)
	for scheme, warnings := range map[string]int{msgkey.Debezium: 1, "hdr": 0} {
		l := ledgerWith(m.older[msgkey.Version3-msgkey.Version1].rules())
		l.live = []ledger.LiveKeys{{Scope: "shop:orders", Flow: "orders", Scheme: scheme, Count: 1}}
		a, err := l.activate(t, config, false)
		require.NoError(t, err)
		require.Equal(t, warnings, strings.Count(strings.Join(a.Warnings, "\n"), "connectors of shop:orders"), a.Warnings)
	}
}

func TestSettingsThatNeedVersion3AreNamed(t *testing.T) {
	t.Parallel()
	_, _, plain := configured(t, "")
	_, _, m := configured(t, "flows: [{match: '*:*', extractors: [record_key], invoice_date: year}]")
	require.Contains(t, m.Mismatch(new(plain.older[1].rules())), "key version 2, but invoice_date and the extractor record_key needs version 3")
	require.NotContains(t, m.Mismatch(new(plain.rules())), "version 3")
}

func TestSeveralChangesWithinAWindow(t *testing.T) {
	t.Parallel()
	const first = "flows: [{match: 'a:*', namespace: nA, window: 3d}]"
	_, set, m := configured(t, first)
	l := ledgerWith(m.rules())
	began := l.now
	l.mustActivate(t, inNamespace("B"), inNamespace("C"), inNamespace("B"), first)
	require.NoError(t, m.Follow(&l.active, l.now))
	require.Equal(t, []string{"a:nA cxml:1", "a:nB cxml:1", "a:nC cxml:1"}, keysOf(set))

	keyer := rules.NewKeyer(set)
	for minute, want := range []string{"a:nA", "a:nB", "a:nC", "a:nB", "a:nA"} {
		require.Equal(t, want, keyer.LedgerScopeAt(as2, "cxml:1", began.Add(time.Duration(minute)*time.Minute)))
	}
	earlier := keyer.EarlierRules()[0]
	require.Equal(t, 3*day, earlier.Keyer.Key(as2, []byte(`<cXML payloadID="1"/>`), nil).Key.Window, "only key settings are stored")
	require.True(t, earlier.Differ("a:as2"))
	require.False(t, earlier.Differ("b:as2"), "other flows need no second extraction")
}

func TestTheHistoryIsBounded(t *testing.T) {
	t.Parallel()
	_, _, m := configured(t, "")
	l := ledgerWith(m.rules())
	for i := range maxReplaced {
		l.mustActivate(t, inNamespace(i))
	}
	l.mustActivate(t, inNamespace(0), inNamespace(1)) // going back adds no set
	full := l.active
	_, err := l.activate(t, inNamespace("x"), false)
	require.ErrorContains(t, err, "a:* can be NEW; wait until")
	require.Equal(t, full, l.active)

	forced, err := l.activate(t, inNamespace("x"), true)
	require.NoError(t, err)
	require.Equal(t, maxReplaced, forced.Replaced)
	require.Len(t, forced.Warnings, 1)
}

func TestActivationsThatCanPassDuplicatesAreRefused(t *testing.T) {
	t.Parallel()
	newer := ledgerWith(ledger.Rules{Fingerprint: "f", Text: []byte(`[{"path":"key_version","set":{"key_version":["99"]}}]`)})
	_, err := newer.activate(t, "", false)
	require.ErrorContains(t, err, "needs a newer release")
	forced, err := newer.activate(t, "", true)
	require.NoError(t, err)
	require.Contains(t, forced.Warnings[0], "needs a newer release")
}
