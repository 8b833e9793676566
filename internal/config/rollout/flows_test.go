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
	"dedupledger/ledger"
)

// started is a process that has got past Await.
type started struct {
	*process
	warnings strings.Builder
}

func (l *memory) start(t *testing.T, config string) *started {
	t.Helper()
	p := &started{process: l.process(t, config)}
	p.Log = slog.New(slog.NewTextHandler(&p.warnings, &slog.HandlerOptions{Level: slog.LevelWarn}))
	require.True(t, p.filters(t))
	return p
}

// days returns the window that the process applies once it has read the active rules again.
func (p *started) days(t *testing.T) int {
	t.Helper()
	require.NoError(t, p.Check(t.Context()))
	return int(p.set.Rules()[0].Window.Value / day)
}

func windowOf(days int) string { return hubWith(fmt.Sprintf("{match: 'acme:*', window: %dd}", days)) }

func TestARestartDoesNotUndoAnActivation(t *testing.T) {
	t.Parallel()
	const bill = "{name: bill, root: Bill, class: money, number: /Bill/No, accounts: /Bill/"
	const partner = "{match: '*:*', key: 'x12:ZZ:P/*', mode: "
	for setting, files := range map[string][2]string{
		"window":   {windowOf(1), windowOf(2)},
		"on_drift": {hubWith("{match: 'a:*', on_drift: drop}"), hubWith("{match: 'a:*', on_drift: review}")},
		"mode":     {hubWith(partner + "observe}"), hubWith(partner + "enforce}")},
		"accounts": {withTypes(bill + "To}"), withTypes(bill + "IBAN}")},
	} {
		t.Run(setting, func(t *testing.T) {
			t.Parallel()
			l := ledgerOf(t, files[0])
			for _, step := range [][2]string{{files[0], files[1]}, {files[1], files[0]}} {
				replaced, activated := step[0], step[1]
				l.mustActivate(t, activated)
				_, want, _ := configured(t, activated)

				restarted := l.start(t, "# the lines have moved\n"+replaced)
				require.Equal(t, settings(want), settings(restarted.set))
				require.Regexp(t, setting+".*dedup config activate", restarted.warnings.String())
				require.Empty(t, l.start(t, activated).warnings.String())
			}
		})
	}
}

func TestAnEditTakesEffectOnlyWhenItIsActivated(t *testing.T) {
	t.Parallel()
	l := ledgerOf(t, windowOf(1))
	edited := l.start(t, windowOf(2))
	require.Equal(t, 1, edited.days(t))
	require.Regexp(t, "window.*dedup config activate", edited.warnings.String())

	l.mustActivate(t, windowOf(2))
	require.Equal(t, 2, edited.days(t))
}

func TestActivatedFlowsStayAcrossARestore(t *testing.T) {
	t.Parallel()
	l := ledgerOf(t, windowOf(1))
	follower := l.start(t, windowOf(1))
	backup := *l

	l.mustActivate(t, windowOf(3))
	require.Equal(t, 3, follower.days(t))
	receipt := l.active

	*l = backup
	require.Equal(t, 3, follower.days(t), "as `dedup serve`, which cannot read receipts")
	outdated := l.start(t, windowOf(1))

	l.active = receipt
	require.Equal(t, 3, follower.days(t))
	require.Equal(t, 3, outdated.days(t))
}

// storedByAnOlderRelease returns a ledger whose flows bind only the files that they have replaced.
func storedByAnOlderRelease(t *testing.T, config string, replacedDigests ...string) *memory {
	t.Helper()
	_, set, m := configured(t, config)
	previous := m.older[len(m.older)-1]
	definition := previous.definition.WithFile(set)
	definition[0].File.Binding = false
	definition[0].File.Replaced = replacedDigests
	stored, err := previous.with(definition)
	require.NoError(t, err)

	l := ledgerWith(stored.rules())
	l.active.Since = l.now
	return l
}

func TestAnUpgradeKeepsTheFlowsOfEachProcess(t *testing.T) {
	t.Parallel()
	l := storedByAnOlderRelease(t, windowOf(1))
	upgraded := l.start(t, windowOf(2))
	require.Equal(t, 2, upgraded.days(t), "the older release ran with this edit")

	l.used = []string{"acme:_documents"}
	withKeyRule := strings.Replace(windowOf(2), "window", "lenient: true, window", 1)
	require.False(t, l.process(t, withKeyRule).filters(t), "the stored flows would shorten its window")

	l.mustActivate(t, windowOf(1))
	require.Equal(t, 1, upgraded.days(t))
	require.Equal(t, 1, l.start(t, windowOf(2)).days(t))
}

func TestFlowsThatAnOlderReleaseHasReplacedStayReplaced(t *testing.T) {
	t.Parallel()
	const digest = "8b52c8a1fd5a6089" // as release 0.11.0 has stored it
	const replaced = `
preset: hub
document_types: [{name: bill, root: Bill, class: money, number: /Bill/No, accounts: /Bill/To}]
flows: [{match: 'acme:*', key: 'x12:*', window: 36h, mode: observe}, {match: 'b:*', on_drift: pass, hash_ignore: [/at]}]`
	l := storedByAnOlderRelease(t, strings.Replace(replaced, "36h", "2d", 1), digest)

	p := l.start(t, replaced)
	require.Equal(t, 2, p.days(t))
	require.Regexp(t, "(?s)window.*key version", p.warnings.String())
}

func TestAnOutdatedFileWithANewTopicDoesNotActivateItself(t *testing.T) {
	t.Parallel()
	for _, topic := range []string{"\ntopics: {scopes: {orders: 'shop:orders'}}", "\ntopics: {ids: {raw-ingest.orders: /id}}"} {
		l := ledgerOf(t, windowOf(1))
		l.mustActivate(t, windowOf(2))

		require.False(t, l.process(t, windowOf(1)+topic).filters(t), "nor does it start the topic under other rules")
		require.Equal(t, 2, l.start(t, windowOf(2)+topic).days(t))
	}
}

func TestARestartDoesNotBringBackWhatWasTakenOut(t *testing.T) {
	t.Parallel()
	for _, before := range []string{withIDs("{match: 'new:*', mode: observe}"), withIDs("", "new: /a")} {
		l := ledgerOf(t, before)
		l.mustActivate(t, withIDs(""))

		restarted := l.start(t, before)
		require.Empty(t, restarted.set.Observing())
		require.Empty(t, restarted.set.Entries())
	}
}

func TestAFileWithoutAnActiveEntryStillUsesIt(t *testing.T) {
	t.Parallel()
	l := ledgerOf(t, withIDs("", "shop: /a"))
	l.filtered = []string{"raw-ingest.shop"}

	p := l.start(t, withIDs("{match: 'b:*', lenient: true}"))
	require.Equal(t, []string{"as2 json:1"}, p.keysOn(t, "shop"))
	require.Contains(t, p.warnings.String(), "raw-ingest.shop")
}

func TestANewTopicBringsTheRulesOfItsFlow(t *testing.T) {
	t.Parallel()
	added := withIDs("{match: '*:clicks', purge_after: 1d}", "clicks: /a")
	l := ledgerOf(t, withIDs(""))
	p := l.start(t, withIDs(""))
	require.True(t, l.isActivatedBy(t, added))
	require.NoError(t, p.Check(t.Context()))
	require.True(t, p.set.Purges())

	l = ledgerOf(t, withIDs(""))
	l.used = []string{"a:clicks"}
	require.False(t, l.isActivatedBy(t, added), "the rule would purge keys from before")
}

func TestTheFirstStartIsChecked(t *testing.T) {
	t.Parallel()
	l := ledgerWith(ledger.Rules{Empty: true})
	refused := func() *process {
		p := l.process(t, withIDs("", "shop: /a"))
		p.Guard = func(context.Context) error { return errors.New("most records lack the ID") }
		return p
	}
	require.False(t, refused().filters(t))
	require.True(t, l.active.Empty)

	p := refused()
	p.Restore = func(context.Context) error {
		l.active = ledgerOf(t, withIDs("", "shop: /a")).active
		return nil
	}
	require.True(t, p.filters(t), "a receipt has brought back an entry that was accepted")
}

func TestAnImportFollowsTheActivatedFlows(t *testing.T) {
	t.Parallel()
	l := ledgerOf(t, windowOf(1))
	l.mustActivate(t, windowOf(2))

	_, set, m := configured(t, windowOf(1))
	guard := ImportGuard{Store: l, Rules: &m}
	require.NoError(t, guard.Check(t.Context()))
	require.Equal(t, 2*day, set.Rules()[0].Window.Value)
	require.Contains(t, guard.Unused(), "window")
}

func TestAnImportRefusesKeyRulesThatWereNeverActive(t *testing.T) {
	t.Parallel()
	lenient := hubWith("{match: 'acme:*', lenient: true}")
	l := ledgerOf(t, hubWith())
	check := func(config string) error {
		_, _, m := configured(t, config)
		return (&ImportGuard{Store: l, Rules: &m}).Check(t.Context())
	}
	require.ErrorContains(t, check(lenient), "not importing")

	l.mustActivate(t, lenient)
	require.NoError(t, check(hubWith()))
}

func TestAnActivationCanKeepTheKeyVersion(t *testing.T) {
	t.Parallel()
	activate := func(l *memory, config string) (*Activation, error) {
		_, set, m := configured(t, config)
		return Activate(t.Context(), l, set, &m, ActivateOptions{KeepVersion: true})
	}

	l := storedByAnOlderRelease(t, windowOf(1))
	p := l.start(t, windowOf(1))
	for _, activated := range []bool{true, false} {
		a, err := activate(l, windowOf(2))
		require.NoError(t, err)
		require.Equal(t, activated, a.Activated)
		require.Zero(t, a.Replaced)
	}
	require.Equal(t, 2, p.days(t))
	require.Equal(t, msgkey.CurrentVersion()-1, p.set.Version())

	_, _, m := configured(t, "")
	l = ledgerWith(m.older[0].rules())
	a, err := activate(l, "")
	require.NoError(t, err)
	require.False(t, a.Activated)
	_, err = activate(l, inNamespace(1))
	require.ErrorContains(t, err, "too old")
}

// Without a receipt, only the file knows the rules of the keys that the recovery brings back.
func TestNewKeyRulesWaitOnARestoredLedger(t *testing.T) {
	t.Parallel()
	l := ledgerOf(t, "")
	l.restored = true
	require.False(t, l.process(t, inNamespace(1)).filters(t))

	l.restored = false
	require.True(t, l.process(t, inNamespace(1)).filters(t))
}
