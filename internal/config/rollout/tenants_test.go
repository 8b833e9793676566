package rollout

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

// hub gives the tenants t0, t1, ... a rule each, whose key is one of the fields a, b and c.
func hub(fields string) string {
	var flows []string
	for i, field := range fields {
		flows = append(flows, fmt.Sprintf("{match: 't%d:*', extractors: [json], json_pointers: [/%c]}", i, field))
	}
	return "flows: [" + strings.Join(flows, ", ") + "]"
}

// keysOf returns a tenant's current key, and those that the filter looks up beside it.
func (p *process) keysOf(t *testing.T, tenant string) []string {
	t.Helper()
	require.NoError(t, p.Check(t.Context()))
	scope, value := topics.Scope{Tenant: tenant, Flow: "as2"}, []byte(`{"a":1,"b":2,"c":3}`)
	noHeader := func(string, int) ([]byte, bool) { return nil, false }
	keyer := rules.NewKeyer(p.set)
	keys := []string{keyer.Key(scope, value, noHeader).Key.Key}
	for _, e := range keyer.EarlierRules() {
		if e.Differ(scope.String()) {
			keys = append(keys, e.Keyer.Key(scope, value, noHeader).Key.Key)
		}
	}
	return keys
}

func TestRulesOfUnusedScopesActivateThemselves(t *testing.T) {
	t.Parallel()
	l := ledgerOf(t, hub("a"))
	l.used = []string{"t0:as2"}
	configs := []string{
		hub("a"), hub("aa"), hub("ab"), // a tenant is added, and its rule corrected
		strings.Replace(hub("ab"), "t0:*", "{t0,t2}:*", 1), // another joins a rule
	}
	for _, config := range configs {
		require.True(t, l.process(t, config).filters(t), config)
	}
	settled := l.active
	for _, config := range configs {
		p := l.process(t, config)
		require.True(t, p.filters(t), config)
		for tenant, key := range map[string]string{"t0": "json:1", "t1": "json:2", "t2": "json:1"} {
			require.Equal(t, []string{key}, p.keysOf(t, tenant), config)
		}
	}
	require.Equal(t, settled, l.active, "an outdated file undoes nothing")
}

func TestFollowingAnAddedTenantAdmitsNoOtherFlow(t *testing.T) {
	t.Parallel()
	const closed = "builtin_rules: false\n"
	l := ledgerOf(t, closed+hub("a"))
	require.True(t, l.process(t, closed+hub("ab")).filters(t))
	old := l.process(t, closed+hub("a"))
	require.Equal(t, []string{"json:2"}, old.keysOf(t, "t1"))
	_, known := old.set.Flow("t2:as2")
	require.False(t, known)
}

func TestEachTenantHasItsOwnReplacedRules(t *testing.T) {
	t.Parallel()
	const tenants = 3 * maxReplaced
	l := ledgerOf(t, hub(strings.Repeat("a", tenants)))
	for i := range tenants {
		l.used = append(l.used, fmt.Sprintf("t%d:as2", i))
		l.mustActivate(t, hub(strings.Repeat("b", i+1)+strings.Repeat("a", tenants-i-1)))
	}
	require.Equal(t, 2, strings.Count(string(l.active.Text), `"match":"t5:*"`), "a set has only its own tenant's rules")

	t.Log("one tenant goes beyond the limit")
	var config string
	for i, field := range "defghijk" {
		config = hub(strings.Repeat("b", tenants-1) + string(field))
		a, err := l.activate(t, config, true)
		require.NoError(t, err)
		require.Len(t, a.Warnings, (i+1)/maxReplaced)
	}
	p := l.process(t, config)
	for i := range tenants - 1 {
		require.Equal(t, []string{"json:2", "json:1"}, p.keysOf(t, fmt.Sprint("t", i)))
	}
	require.Len(t, p.keysOf(t, "other"), 1)
}

func TestRulesAreKeptForKeysThatTheCheckCannotSee(t *testing.T) {
	t.Parallel()
	for name, arrange := range map[string]func(*memory){
		"registered before the fence": func(l *memory) { l.fenced = func() { l.used = []string{"t0:as2"} } },
		"not yet recovered":           func(l *memory) { l.restored = true },
	} {
		l := ledgerOf(t, hub("a"))
		arrange(l)
		p := l.process(t, hub("b"))
		require.True(t, p.filters(t), name)
		require.Equal(t, []string{"json:2", "json:1"}, p.keysOf(t, "t0"), name)
	}
}

func TestAnOutdatedFileUndoesNoActivationAfterARestore(t *testing.T) {
	t.Parallel()
	l := ledgerOf(t, hub("a"))
	l.used = []string{"t0:as2"}
	l.mustActivate(t, hub("b"))
	l.used, l.restored = nil, true
	settled := l.active
	p := l.process(t, hub("a"))
	require.True(t, p.filters(t))
	require.Equal(t, settled, l.active)
	require.Equal(t, []string{"json:2", "json:1"}, p.keysOf(t, "t0"))
}

func TestAChannelHasTheKeysOfItsTenantsDocuments(t *testing.T) {
	t.Parallel()
	for match, activates := range map[string]bool{"t0:sftp": false, "t0:as*": false, "t0:test": true, "t1:*": true} {
		l := ledgerOf(t, "preset: hub")
		l.used = []string{"t0:_documents"}
		require.Equal(t, activates, l.isActivatedBy(t, "preset: hub\nflows: [{match: '"+match+"', namespace: n}]"), match)
		old := l.process(t, "preset: hub")
		require.True(t, old.filters(t))
		require.True(t, old.set.Preset().Hub)
	}
}
