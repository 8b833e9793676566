package rollout

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

func (l *memory) NoteProcess(_ context.Context, _, flows string) error {
	if !slices.Contains(l.flows, flows) {
		l.flows = slices.Insert(l.flows, 0, flows)
	}
	return nil
}

func (l *memory) ForgetProcess(context.Context, string) error { return nil }

// started is a process that has noted its flows.
type started struct {
	*process
	warnings strings.Builder
}

func (l *memory) start(t *testing.T, config string) *started {
	t.Helper()
	p := &started{process: l.process(t, config)}
	p.Log = slog.New(slog.NewTextHandler(&p.warnings, &slog.HandlerOptions{Level: slog.LevelWarn}))
	require.True(t, p.filters(t))

	presence := Presence{Ledger: l, Rules: p.Rules}
	require.NoError(t, presence.Note(t.Context()))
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

func TestAnEditTakesEffectUntilAnActivationReplacesIt(t *testing.T) {
	t.Parallel()
	l := ledgerOf(t, windowOf(1))
	for _, days := range []int{1, 2, 1, 2, 3} {
		require.Equal(t, days, l.start(t, windowOf(days)).days(t), "the hub has had no activation")
	}
	edited := l.start(t, windowOf(3))

	a, err := l.activate(t, windowOf(1), false)
	require.NoError(t, err)
	require.Equal(t, 2, a.UnactivatedFlows)
	require.Regexp(t, "(?s)2 other.*active now", printed(t, a))
	require.Equal(t, 1, edited.days(t))
	require.Equal(t, 1, l.start(t, windowOf(2)).days(t), "it was not running during the activation")

	a, err = l.activate(t, windowOf(1), false)
	require.NoError(t, err)
	require.False(t, a.Activated, "nothing is left to replace")
	require.Equal(t, 4, l.start(t, windowOf(4)).days(t))
}

func TestReplacedFlowsStayReplacedAcrossARestore(t *testing.T) {
	t.Parallel()
	l := ledgerOf(t, windowOf(1))
	follower := l.start(t, windowOf(1))
	backup := *l

	l.start(t, windowOf(2))
	l.mustActivate(t, windowOf(3))
	require.Equal(t, 3, follower.days(t))
	edited := l.start(t, windowOf(4))
	receipt := l.active

	*l = backup
	require.Equal(t, 3, follower.days(t), "as `dedup serve`, which cannot read receipts")
	outdated, editedAgain := l.start(t, windowOf(1)), l.start(t, windowOf(4))

	l.active = receipt
	require.Equal(t, 3, follower.days(t))
	require.Equal(t, 3, outdated.days(t))
	require.Equal(t, 3, l.start(t, windowOf(2)).days(t), "only the receipt knows these flows")
	require.Equal(t, 4, edited.days(t), "the edit is newer than the repeated activation")
	require.Equal(t, 4, editedAgain.days(t))
}

// storedByAnOlderRelease replaces the active rules as release 0.9.0 does, which lists no replaced flows.
func (l *memory) storedByAnOlderRelease(t *testing.T, config string) {
	t.Helper()
	_, set, m := configured(t, config)
	previous := m.older[len(m.older)-1]
	stored, err := previous.with(previous.definition.WithFile(set))
	require.NoError(t, err)

	l.now = l.now.Add(time.Minute)
	l.active = stored.rules()
	l.active.Since = l.now
}

func TestAnUpgradeKeepsTheFlowsOfEachProcess(t *testing.T) {
	t.Parallel()
	l := ledgerWith(ledger.Rules{})
	l.storedByAnOlderRelease(t, windowOf(1))
	upgraded := l.start(t, windowOf(2))
	require.Equal(t, 2, upgraded.days(t), "the older release ran with this edit")

	a, err := l.activate(t, windowOf(4), false)
	require.NoError(t, err)
	require.NotZero(t, a.KeyVersion)
	for _, replaced := range []int{1, 2} {
		require.Equal(t, 4, l.start(t, windowOf(replaced)).days(t))
	}
}

func TestFlowsStayReplacedUnderAnOlderKeyVersion(t *testing.T) {
	t.Parallel()
	l := ledgerWith(ledger.Rules{})
	l.storedByAnOlderRelease(t, windowOf(2))
	_, _, first := configured(t, windowOf(1))
	stored, err := first.with(readable(&l.active).Replacing(nil, []string{first.flows}))
	require.NoError(t, err)
	l.active.Text = stored.text

	p := l.start(t, windowOf(1))
	require.Equal(t, 2, p.days(t))
	require.Regexp(t, "(?s)window.*key version", p.warnings.String())
}

// Ledgers store these digests. If one changes, a replaced file comes back after the upgrade.
func TestTheDigestOfFlowsIsFrozen(t *testing.T) {
	t.Parallel()
	_, _, m := configured(t, `
preset: hub
document_types: [{name: bill, root: Bill, class: money, number: /Bill/No, accounts: /Bill/To}]
flows: [{match: 'acme:*', key: 'x12:*', window: 36h, mode: observe}, {match: 'b:*', on_drift: pass, hash_ignore: [/at]}]`)
	require.Equal(t, "8b52c8a1fd5a6089", m.flows)
}

func TestAReplacedFileWithANewTopicDoesNotActivateItself(t *testing.T) {
	t.Parallel()
	const topic = "\ntopics: {scopes: {orders: 'shop:orders'}}"
	l := ledgerOf(t, windowOf(1))
	l.mustActivate(t, windowOf(2))

	outdated := l.process(t, windowOf(1)+topic)
	require.False(t, outdated.filters(t))
	require.ErrorContains(t, outdated.Check(t.Context()), "has replaced the flows")

	require.Equal(t, 2, l.start(t, windowOf(2)+topic).days(t))
}

func TestAnImportFollowsTheActivatedFlows(t *testing.T) {
	t.Parallel()
	l := ledgerOf(t, windowOf(1))
	l.mustActivate(t, windowOf(2))

	_, set, m := configured(t, windowOf(1))
	guard := ImportGuard{Store: l, Rules: &m}
	require.NoError(t, guard.Check(t.Context()))
	require.Equal(t, 2*day, set.Rules()[0].Window.Value)
	require.Contains(t, guard.Lacking(), "window")
}

func TestTheListOfReplacedFlowsIsBounded(t *testing.T) {
	t.Parallel()
	l := ledgerOf(t, windowOf(1))
	for round := range 3 {
		l.flows = nil
		for n := range 1000 {
			l.flows = append(l.flows, fmt.Sprint(round, "/", n))
		}
		l.mustActivate(t, windowOf(2))
	}

	stored, err := rules.ParseKeyRules(l.active.Text)
	require.NoError(t, err)
	require.Len(t, stored.ReplacedFlows(), 2000)
	require.True(t, stored.Replaces("2/999"))
	require.False(t, stored.Replaces("0/0"))
}
