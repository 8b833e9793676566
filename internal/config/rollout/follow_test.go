package rollout

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// running returns a ledger in which acme has documents, and a filter that runs with its rules.
func running(t *testing.T, config string) (*memory, *process) {
	t.Helper()
	l := ledgerOf(t, config)
	l.used = []string{"acme:_documents", "acme:as2"}
	p := l.process(t, config)
	require.True(t, p.filters(t))
	return l, p
}

// settings lists every rule and type of a set, without their lines.
func settings(set *rules.Set) (all []any) {
	for _, r := range set.Rules() {
		for _, text := range r.Texts() {
			all = append(all, text.Name, text.Value, strings.Join(text.Items, " "))
		}
	}
	for _, d := range set.Preset().Types {
		all = append(all, d.Settings)
	}
	return append(all, slices.Sorted(slices.Values(set.Preset().Channels)))
}

func TestAnEarlierConfigurationTakesWholeRules(t *testing.T) {
	t.Parallel()
	const channels = "\nchannels: [as2, van]"
	first := hubWith("{match: 'acme:*', window: 9d}")
	l, p := running(t, first)

	for _, next := range []string{
		hubWith("{match: '*:*', key: 'x12:ZZ:P/*', document_classes: [820=state], mode: observe, window: 36h}"),
		hubWith("{match: 'acme:*', aliases: [], namespace: '', hash_ignore: [/at], purge_after: never}", "{match: 'b:*'}") + "\nbuiltin_rules: false",
		withTypes("{name: bill, match: 'acme:*', root: Bill, class: money, number: /Bill/No, accounts: /Bill/To}"),
	} {
		l.mustActivate(t, next+channels)
		_, want, _ := configured(t, next+channels)

		require.NoError(t, p.CatchUp(t.Context()))
		require.Equal(t, settings(want), settings(p.set))

		restarted := l.process(t, first)
		require.True(t, restarted.filters(t))
		require.Equal(t, settings(want), settings(restarted.set))
		require.Equal(t, l.active.Fingerprint, restarted.Rules.InUse())
	}

	neverActive := l.start(t, hubWith("{match: 'acme:*', lenient: true}"))
	require.Equal(t, settings(p.set), settings(neverActive.set))
	require.Regexp(t, "lenient.*dedup config activate", neverActive.warnings.String())

	t.Log("the first key rules return, with another window")
	l.mustActivate(t, strings.Replace(first, "9d", "20d", 1))
	require.NoError(t, p.Check(t.Context()))
	require.Equal(t, 20*day, p.set.Rules()[0].Window.Value)

	restarted := l.process(t, first)
	require.True(t, restarted.filters(t))
	require.Equal(t, 20*day, restarted.set.Rules()[0].Window.Value, "the first file was replaced")
}

// countingStore counts the queries for the active rules.
type countingStore struct {
	*memory
	queries int
}

func (s *countingStore) RereadRules(ctx context.Context, known ledger.Rules) (ledger.Rules, error) {
	s.queries++
	return s.memory.RereadRules(ctx, known)
}

func TestRequestsShareAQueryUntilAnActivationReturns(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, api := running(t, hubWith())
		store := &countingStore{memory: l}
		api.Store = store

		for range 100 {
			require.NoError(t, api.CatchUp(t.Context()))
		}
		require.Equal(t, 1, store.queries)

		l.mustActivate(t, hubWith("{match: 'acme:*', lenient: true}"))
		require.NoError(t, api.CatchUp(t.Context()))
		require.Equal(t, l.active.Fingerprint, api.Rules.InUse())
	})
}

func TestTheAPIMakesNoOldKeyAfterAFilterHasFollowed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, filter := running(t, hubWith())
		api := l.process(t, hubWith())
		require.True(t, api.filters(t))
		before := l.active
		l.mustActivate(t, hubWith("{match: 'acme:*', lenient: true}"))
		after := l.active

		l.active = before
		require.NoError(t, api.CatchUp(t.Context()))
		l.active = after // committed, while the command has not returned yet
		require.NoError(t, filter.Check(t.Context()))
		require.NoError(t, api.CatchUp(t.Context()))
		require.Equal(t, l.active.Fingerprint, filter.Rules.InUse())
		require.Equal(t, l.active.Fingerprint, api.Rules.InUse())
	})
}

func TestAnUpgradedHubFollowsItsFirstChange(t *testing.T) {
	t.Parallel()
	for v := msgkey.Version5; v < msgkey.CurrentVersion(); v++ {
		_, _, known := configured(t, hubWith()+"\nformats: known")
		l := ledgerWith(append(known.older, known)[v-msgkey.Version1].rules())
		require.True(t, l.process(t, hubWith()).filters(t))

		l.mustActivate(t, hubWith("{match: 'a:*', lenient: true}"))
		restarted := l.process(t, hubWith())
		require.True(t, restarted.filters(t))
		require.False(t, restarted.set.Preset().AllFormats())
		require.False(t, l.start(t, hubWith()+"\nformats: all").set.Preset().AllFormats(), "it was never activated")
	}
}

func TestTheActivationNamesWhatNeedsARestart(t *testing.T) {
	t.Parallel()
	for name, next := range map[string]string{
		"preset":              "preset: none",
		"topics.intake":       hubWith() + "\ntopics: {intake: 'in.{raw}'}",
		"topics.header_names": hubWith() + "\ntopics: {header_names: {dedup-key: X-Id}}",
		"topics.scope_from":   hubWith() + "\ntopics: {scope_from: [header]}",
		"topics.scopes":       hubWith() + "\ntopics: {scopes: {raw-ingest.a: 'a:b'}}",
		"schema_registry.url": hubWith() + "\nschema_registry: {url: 'http://127.0.0.1:1'}",
	} {
		l, p := running(t, hubWith())
		a, err := l.activate(t, next, false)
		require.NoError(t, err)
		require.Equal(t, []string{name}, a.Restart)
		require.Regexp(t, name+".*restart", printed(t, a))

		require.ErrorContains(t, p.Check(t.Context()), "restart", name)
		require.False(t, l.process(t, hubWith()).filters(t), name)
	}
}

func printed(t *testing.T, a *Activation) string {
	t.Helper()
	var text strings.Builder
	require.NoError(t, a.Print(&text))
	return text.String()
}

func TestANewFastFlowStaysStrictUntilARestart(t *testing.T) {
	t.Parallel()
	const old = "{match: 'a:old', entry: api, durability: fast}"
	l, p := running(t, hubWith(old))
	a, err := l.activate(t, hubWith(old, "{match: 'a:new', entry: api, durability: fast, namespace: n}"), false)
	require.NoError(t, err)
	require.Regexp(t, "restart .*fast", printed(t, a))

	require.NoError(t, p.Check(t.Context()))
	for scope, want := range map[string]string{"a:old": rules.DurabilityFast, "a:new": rules.DurabilityStrict} {
		flow, _ := p.set.Flow(scope)
		require.Equal(t, want, flow.Durability, scope)
	}
}

func TestAProcessDoesNotGoBackAfterARestore(t *testing.T) {
	t.Parallel()
	l, p := running(t, hub("a"))
	backups := []ledger.Rules{l.active}
	l.mustActivate(t, hub("b"))
	backups = append(backups, l.active)
	l.mustActivate(t, hub("c"))
	require.NoError(t, p.Check(t.Context()))

	lost := l.active
	for _, l.active = range backups {
		require.ErrorContains(t, p.Check(t.Context()), "restore")
		require.False(t, p.filters(t))
	}
	l.active = lost
	require.Equal(t, []string{"json:3"}, p.keysOf(t, "t0"))
}

func TestASlowPollDoesNotStopAProcess(t *testing.T) {
	t.Parallel()
	l, p := running(t, hub("a"))
	overtaken := func(ctx context.Context) (ledger.Rules, error) {
		read := l.active
		l.mustActivate(t, hub("b"))
		return read, p.Check(ctx)
	}

	now, err := p.follow(t.Context(), overtaken)
	require.NoError(t, err)
	require.Equal(t, status{Rules: l.active}, now)
}

func TestRulesThatCannotBeUsedStopAProcess(t *testing.T) {
	t.Parallel()
	for from, to := range map[string]string{`"window"`: `"of_a_newer_release"`, `"count":`: `"count":99`} {
		l, p := running(t, hubWith())
		l.mustActivate(t, hubWith("{match: 'acme:*', lenient: true, window: 3d}"))
		l.active.Text = []byte(strings.ReplaceAll(string(l.active.Text), from, to))
		require.ErrorContains(t, p.Check(t.Context()), "cannot use the active rules")
	}
}

func TestAnActivationAppliesSettingsThatMakeNoKey(t *testing.T) {
	t.Parallel()
	const partner = "{match: '*:*', key: 'x12:ZZ:P/*', with_date: true"
	enforced, observed := hubWith(partner+"}"), hubWith(partner+", mode: observe}")
	l, p := running(t, hubWith())
	first := l.process(t, hubWith())

	for i, config := range []string{observed, enforced, observed, enforced} {
		a, err := l.activate(t, config, false)
		require.NoError(t, err)
		require.True(t, a.Activated)
		require.Regexp(t, "x12:ZZ:P/.*mode observe", printed(t, a))
		if i == 0 { // from here on, its own file has the active key rules
			p = l.process(t, observed)
			require.True(t, p.filters(t))
		}

		require.NoError(t, p.Check(t.Context()))
		require.True(t, first.filters(t))
		require.Equal(t, config == observed, len(p.set.Observing()) > 0)
		require.Equal(t, config == observed, len(first.set.Observing()) > 0)

		again, err := l.activate(t, "\n"+config, false)
		require.NoError(t, err)
		require.False(t, again.Activated, "only the lines have moved")
	}
}

func TestTheFirstStartStoresSettingsThatMakeNoKey(t *testing.T) {
	t.Parallel()
	const bill = "{name: bill, root: Bill, class: money, number: /Bill/No"
	l, p := running(t, withTypes(bill+", accounts: /Bill/To}"))

	a, err := l.activate(t, withTypes(bill+", accounts: /Bill/To}"), false)
	require.NoError(t, err)
	require.False(t, a.Activated)

	a, err = l.activate(t, withTypes(bill+", accounts: /Bill/IBAN}"), false)
	require.NoError(t, err)
	require.Regexp(t, "bill.*/Bill/IBAN.*/Bill/To", printed(t, a))
	require.NoError(t, p.Check(t.Context()))
	require.Equal(t, "/Bill/IBAN", p.set.Preset().Types[0].Value("accounts"))
}
