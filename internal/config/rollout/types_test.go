package rollout

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

func withTypes(types ...string) string {
	return "preset: hub\ndocument_types: [" + strings.Join(types, ", ") + "]"
}

func TestAddedTypesKeepNoReplacedRules(t *testing.T) {
	t.Parallel()
	l := ledgerOf(t, withTypes())
	l.used = []string{"acme:_documents"}

	var types []string
	for i := range maxReplaced + 2 {
		way := []string{"root", "members", "starts_with"}[i%3]
		types = append(types, fmt.Sprintf("{name: t%d, %s: T%[1]d, class: once}", i, way))
		require.False(t, l.isActivatedBy(t, withTypes(types...)), "it needs an activation")

		a, err := l.activate(t, withTypes(types...), false)
		require.NoError(t, err)
		require.Zero(t, a.Replaced)
		require.Equal(t, []string{fmt.Sprint("t", i)}, a.AddedTypes)
	}

	p := l.process(t, withTypes(types...))
	require.True(t, p.filters(t))
	require.Empty(t, rules.NewKeyer(p.set).EarlierRules())
}

func TestWhichChangesOfTypesKeepReplacedRules(t *testing.T) {
	t.Parallel()
	const bill = "{name: bill, match: 'acme:*', root: Bill, class: money, number: /Bill/No}"
	const a, b = "{name: a, members: a, class: once}", "{name: b, members: b, class: once}"
	edited := func(from, to string) string { return strings.Replace(bill, from, to, 1) }

	for _, c := range []struct {
		types    []string
		lookedUp string // tenants
	}{
		{[]string{a, b, bill}, ""},
		{[]string{edited("}", ", accounts: /Bill/To}"), a, b}, ""},
		{[]string{edited("acme", "{acme,birch}"), a, b}, ""},
		{[]string{edited("/No", "/ID"), a, b}, "acme"},
		{[]string{a, b}, "acme"},
		{[]string{bill, b, a}, "acme birch"},
		{[]string{bill, "{name: c, members: c, class: once}", a, b}, "acme birch"},
		{[]string{bill, a, b, "{name: own, match: 'birch:*', root: Finvoice, class: once}"}, "birch"},
	} {
		l := ledgerOf(t, withTypes(bill, a, b))
		l.used = []string{"acme:_documents", "birch:_documents"}
		_, err := l.activate(t, withTypes(c.types...), false)
		require.NoError(t, err)
		p := l.process(t, withTypes(c.types...))
		require.True(t, p.filters(t))

		var lookedUp []string
		for _, earlier := range rules.NewKeyer(p.set).EarlierRules() {
			for _, tenant := range []string{"acme", "birch"} {
				if earlier.Differ(tenant + ":as2") {
					lookedUp = append(lookedUp, tenant)
				}
			}
		}
		require.Equal(t, c.lookedUp, strings.Join(lookedUp, " "), c.types)
	}
}

func TestOnlyARecentTypeLooksForUnknownFiles(t *testing.T) {
	t.Parallel()
	var types []string
	for _, name := range []string{"a", "b", "c"} {
		types = append(types, fmt.Sprintf("{name: %s, members: %[1]s, class: money, number: /%[1]s}", name))
	}
	l := ledgerOf(t, withTypes(types[0]))
	l.mustActivate(t, withTypes(types[:2]...), withTypes(types...))

	_, set, ours := configured(t, withTypes(types...))
	lookingUp := func(at time.Time) (names []string) {
		require.NoError(t, ours.Follow(&l.active, at))
		for _, name := range []string{"a", "b", "c"} {
			keyed := rules.NewKeyer(set).Key(topics.Scope{Tenant: "acme", Flow: "sftp"}, fmt.Appendf(nil, "{%q: 1}", name), nil)
			if keyed.Previous != nil {
				names = append(names, name)
			}
		}
		return names
	}
	require.Equal(t, []string{"b", "c"}, lookingUp(time.Now()))
	require.Empty(t, lookingUp(time.Now().AddDate(2, 0, 0)))
}

func TestAnotherNumberWarnsOfEarlierDocuments(t *testing.T) {
	t.Parallel()
	const bill = "{name: bill, members: bill, class: money, "
	for fields, want := range map[string]bool{
		"number: /no}":                true,
		"number: /id, issuer: /from}": true,
		"number: /id, series: /kind}": true,
		"number: /id, ignore: /at}":   false,
	} {
		l, _ := running(t, withTypes(bill+"number: /id}"))
		a, err := l.activate(t, withTypes(bill+fields), false)
		require.NoError(t, err)
		require.Equal(t, want, strings.Contains(printed(t, a), "old fields"), fields)
	}
}
