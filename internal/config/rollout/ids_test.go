package rollout

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// withIDs is a hub with entries such as "shop: /a", for topics under raw-ingest.
func withIDs(flows string, entries ...string) string {
	text := "preset: hub\nflows: [" + flows + "]\ntopics:\n  ids:\n"
	for _, entry := range entries {
		text += "    raw-ingest." + entry + "\n"
	}
	if len(entries) == 0 {
		text += "    {}\n"
	}
	return text
}

// runningForA is running for the tenant a.
func runningForA(t *testing.T, config string) (*memory, *process) {
	t.Helper()
	l, p := running(t, config)
	l.used = []string{"a:as2", "a:_documents", "a:n"}
	return l, p
}

const event = `{"a":1,"b":2,"c":3}`

func noHeaders(string, int) ([]byte, bool) { return nil, false }

func (p *process) keyerOn(t *testing.T, topic string) rules.Keyer {
	t.Helper()
	require.NoError(t, p.Check(t.Context()))
	return rules.NewKeyer(p.set).OnTopic("raw-ingest." + topic)
}

// keysOn returns an event's key on a topic, and then those under which it is looked up.
func (p *process) keysOn(t *testing.T, topic string) (keys []string) {
	t.Helper()
	keyer := p.keyerOn(t, topic)
	add := func(keyed ledger.Keyed) {
		key, _, _ := strings.Cut(keyed.Key.Key, "sha256")
		keys = append(keys, fmt.Sprintf("%s %.6s", strings.TrimPrefix(keyed.Key.Scope, "a:"), key))
	}

	add(keyer.Key(as2, []byte(event), noHeaders))
	for _, earlier := range keyer.EarlierRulesOf("a:as2") {
		add(earlier.Keyer.Key(as2, []byte(event), noHeaders))
	}
	return keys
}

func TestAHubTakes200ListedTopics(t *testing.T) {
	t.Parallel()
	l, p := runningForA(t, withIDs(""))

	var entries []string
	for n := range 200 {
		entries = append(entries, fmt.Sprintf("t%d: /a", n))
		_, _, ours := configured(t, withIDs("", entries...))
		added, err := add(t.Context(), l, &ours, new(l.active), "test")
		require.NoError(t, err)
		require.Len(t, added.IDs, 1)

		l.filtered = append(l.filtered, added.ListedTopics()...)
	}

	require.Equal(t, []string{"as2 json:1"}, p.keysOn(t, "t199"), "a running process follows")
	require.Empty(t, readable(&l.active).History(l.now))
	require.Less(t, len(l.active.Text), maxStoredBytes/20)

	restarted := l.process(t, withIDs("", entries[0]))
	require.True(t, restarted.filters(t))
	require.Equal(t, []string{"as2 json:1"}, restarted.keysOn(t, "t199"), "so does one with an earlier file")
}

func TestAFilterActivatesOnlyTheEntryOfANewTopic(t *testing.T) {
	t.Parallel()
	l, _ := runningForA(t, withIDs("", "shop: /a"))
	l.filtered = []string{"raw-ingest.shop", "dr.raw-ingest.web"}

	require.False(t, l.process(t, withIDs("", "shop: /b")).filters(t), "changed")
	require.False(t, l.process(t, withIDs("", "new: /a")).filters(t), "one is removed")
	require.False(t, l.process(t, withIDs("", "shop: /a", "web: /a")).filters(t), "its mirror was filtered")
	require.True(t, l.isActivatedBy(t, withIDs("", "shop: /a", "new: /a")))
}

func TestAFilterOnARestoredLedgerKeepsASetForEachNewEntry(t *testing.T) {
	t.Parallel()
	l, _ := runningForA(t, withIDs("", "shop: /a"))
	l.restored = true
	entries := []string{"shop: /a"}
	for n := range 3 * maxReplaced {
		entries = append(entries, fmt.Sprintf("new%d: /a", n))
	}

	p := l.process(t, withIDs("", entries...))
	require.True(t, p.filters(t), "the limit of sets applies to each topic")
	require.Len(t, p.keysOn(t, "new0"), 2)
	require.Len(t, p.keysOn(t, "shop"), 1)
}

func TestAChangedEntryLeavesASetForItsTopicAlone(t *testing.T) {
	t.Parallel()
	l, p := runningForA(t, withIDs("", "shop: /a", "web: /a"))
	l.filtered = []string{"raw-ingest.shop", "raw-ingest.web", "raw-ingest.edi"}

	l.mustActivate(t, withIDs("", "shop: /b", "web: /a", "new: /c"))
	require.Equal(t, []string{"as2 json:2", "as2 json:1"}, p.keysOn(t, "shop"))
	require.Equal(t, []string{"as2 json:1"}, p.keysOn(t, "web"))
	require.Equal(t, []string{"as2 json:3"}, p.keysOn(t, "new"))
	require.Len(t, p.keysOn(t, "edi"), 1)

	l.mustActivate(t, withIDs("", "shop: /b", "new: /c", "edi: /c"))
	require.Regexp(t, `^\[_documents file:\S* as2 json:1\]$`, fmt.Sprint(p.keysOn(t, "web")), "removed")
	require.Regexp(t, `^\[as2 json:3 _documents file:\S*\]$`, fmt.Sprint(p.keysOn(t, "edi")), "added")
}

func TestReplacedFlowsKeepTheEntriesOfTheirTime(t *testing.T) {
	t.Parallel()
	const moved = "{match: 'a:*', namespace: n}"
	l, p := runningForA(t, withIDs("", "shop: /a"))
	l.filtered = []string{"raw-ingest.shop"}
	first := l.now

	l.mustActivate(t, withIDs(moved, "shop: /a"), withIDs(moved, "shop: /b", "new: /c"), withIDs("", "shop: /b", "new: /c"))
	require.Equal(t, []string{"as2 json:2", "n json:2", "n json:1", "as2 json:1"}, p.keysOn(t, "shop"))
	require.Subset(t, []string{"as2 json:3", "n json:3"}, p.keysOn(t, "new"), "it never had another ID")

	then := p.keyerOn(t, "shop").KeyAt(first, as2, []byte(event), noHeaders)
	require.Equal(t, "a:as2 json:1", then.Key.Scope+" "+then.Key.Key)
}

func TestEachTopicHasItsOwnEightSets(t *testing.T) {
	t.Parallel()
	l, _ := runningForA(t, withIDs("", "shop: /v0", "web: /v0"))
	for n := range maxReplaced {
		l.mustActivate(t, withIDs("", fmt.Sprint("shop: /v", n+1), "web: /v0"))
	}

	_, err := l.activate(t, withIDs("", "shop: /last", "web: /v0"), false)
	require.ErrorContains(t, err, "raw-ingest.shop")
	l.mustActivate(t, withIDs("{match: '*:*', lenient: true}", fmt.Sprint("shop: /v", maxReplaced), "web: /v1"))
}

func TestThePreviewCountsByTopic(t *testing.T) {
	t.Parallel()
	l, p := runningForA(t, withIDs("", "shop: /a", "web: /a"))
	l.live = []ledger.LiveKeys{
		{Scope: "a:as2", Flow: "as2", Scheme: "json", Topic: "raw-ingest.shop", Count: 10},
		{Scope: "a:as2", Flow: "as2", Scheme: "json", Topic: "raw-ingest.web", Count: 5},
		{Scope: "a:as2", Flow: "as2", Scheme: "json", Count: 3}, // through the API
	}
	changed := withIDs("", "shop: /b", "web: dedup-key or /a")

	_, set, ours := configured(t, changed)
	preview, err := Activate(t.Context(), l, set, &ours, ActivateOptions{DryRun: true})
	require.NoError(t, err)
	require.Contains(t, printed(t, preview), "name the topic with --wrong-keys")

	_, err = l.activate(t, changed, false, "raw-ingest.shpo")
	require.ErrorContains(t, err, "raw-ingest.shpo")

	a, err := l.activate(t, changed, false, "raw-ingest.shop")
	require.NoError(t, err)
	require.EqualValues(t, 10, a.Lost)
	require.EqualValues(t, 5, a.Unsure)
	require.Regexp(t, `raw-ingest.shop is /b here and /a in the active`, printed(t, a))
	require.True(t, p.keyerOn(t, "shop").EarlierRules()[0].Wrong("a:as2"))
	require.False(t, p.keyerOn(t, "web").EarlierRules()[0].Wrong("a:as2"))

	a, err = l.activate(t, withIDs("{match: 'b:*', lenient: true}", "shop: /b", "web: dedup-key or /a"), false)
	require.NoError(t, err)
	require.Empty(t, a.Groups, "another tenant's rule")
}

func TestThePreviewNamesAMovedOutput(t *testing.T) {
	t.Parallel()
	l, _ := runningForA(t, "topics: {raw: '^(raw-ingest\\.shop)$'}")
	outputs := ledger.Outputs{"clean.raw-ingest.shop": nil, "duplicates": nil, "dead-letter": nil}
	l.positions = []ledger.PartitionState{{Topic: "raw-ingest.shop", Outputs: outputs}}

	a, err := l.activate(t, "topics: {raw: '^(raw-ingest\\.(?:shop|web))$', duplicates: copies}", false)
	require.NoError(t, err)
	require.Empty(t, a.Moved)

	for _, edit := range []string{"", "flows: [{match: 'a:*', lenient: true}]"} {
		a, err = l.activate(t, edit, false)
		require.NoError(t, err)
		require.Equal(t, []MovedOutput{{Topic: "raw-ingest.shop", Was: "clean.raw-ingest.shop", Is: "clean.shop"}}, a.Moved)
		require.Regexp(t, `warning: .*clean.raw-ingest.shop.*clean.shop`, printed(t, a))
	}
}

func TestAWrittenInvalidCountsFromAnActivation(t *testing.T) {
	t.Parallel()
	const strict = "{match: 'a:*', on_missing_key: invalid}"
	l := ledgerOf(t, withIDs(strict))
	l.active.Text = []byte(strings.Replace(string(l.active.Text), `,"obeysInvalid":true`, "", 1)) // as an older release stores it

	p := l.process(t, withIDs(strict, "new: /a"))
	require.True(t, p.filters(t), "it has activated its entry")
	file := p.keyerOn(t, "edi").Key(as2, []byte(event), noHeaders)
	require.Empty(t, file.Code)
	require.Len(t, p.set.IgnoredInvalid(), 1)

	a, err := l.activate(t, withIDs(strict, "new: /a"), false)
	require.NoError(t, err)
	require.Regexp(t, `a:\*.*dead letters`, printed(t, a))

	keyer := p.keyerOn(t, "edi")
	refused := keyer.Key(as2, []byte(event), noHeaders)
	require.Equal(t, "key.not_found", refused.Code)
	require.Equal(t, file.Key, refused.Previous.Key, "a redelivered record finds its row")
	require.Equal(t, file, keyer.KeyAt(l.now, as2, []byte(event), noHeaders), "recovery rebuilds that row")
	require.Empty(t, keyer.Key(as2, []byte(invoiceFrom("ACME")), noHeaders).Code)
	require.Empty(t, p.set.IgnoredInvalid())

	a, err = l.activate(t, withIDs(strict, "new: /a"), false)
	require.NoError(t, err)
	require.False(t, a.Activated)
}

func TestRecoveryUsesTheRulesOfAnOutputsTime(t *testing.T) {
	t.Parallel()
	const order = "UNB+UNOC:3+A:14+B:14+261102:0930+1'UNH+1+ORDERS:D:96A:UN'BGM+220+7+9'UNT+3+1'UNZ+1+1'"
	asState := hubWith("{match: 'a:*', document_classes: [ORDERS=state]}")

	for was, is := range map[string]string{hubWith(): asState, asState: hubWith()} {
		l, p := runningForA(t, was)
		before := l.now
		then := p.keyerOn(t, "edi").Key(as2, []byte(order), noHeaders)

		l.mustActivate(t, is)
		recovered := p.keyerOn(t, "edi").KeyAt(before, as2, []byte(order), noHeaders)
		require.Equal(t, then.Key, recovered.Key)
		require.Equal(t, then.Document, recovered.Document)
		require.Equal(t, then.CanonicalSHA256, recovered.CanonicalSHA256)
	}
}

// The restored ledger cannot tell how long the keys live that a recovery will bring back.
func TestARestoredLedgerKeepsReplacedRulesForTheLongestWindow(t *testing.T) {
	t.Parallel()
	for was, longest := range map[string]time.Duration{hubWith(): 180 * day, hubWith("{match: 'a:*', window: 300d}"): 300 * day} {
		l, _ := runningForA(t, was)
		l.restored = true

		a, err := l.activate(t, hubWith("{match: 'a:*', namespace: n}"), false)
		require.NoError(t, err)
		require.WithinDuration(t, l.now.Add(longest+clockMargin), a.PreviousUntil, time.Second)
	}
}

func TestAChangedWindowSaysNothingOfOldKeys(t *testing.T) {
	t.Parallel()
	l, _ := runningForA(t, withIDs("", "shop: /a"))
	l.mustActivate(t, withIDs("", "shop: /b"))

	a, err := l.activate(t, withIDs("", "shop: {id: /b, window: 9d}"), false)
	require.NoError(t, err)
	require.Positive(t, a.Replaced)
	require.NotRegexp(t, "old keys|wrong-keys", printed(t, a))
}
