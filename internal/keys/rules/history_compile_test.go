package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/keys/doctype"
)

// hubWith gives the tenants a and b equal rules, and a the type bill.
func hubWith(t *testing.T, billNumber string) *Set {
	t.Helper()
	bill := doctype.Declaration{Settings: map[string][]string{
		"name": {"bill"}, "match": {"a:*"}, "members": {"bill"}, "class": {"money"}, "number": {billNumber},
	}}
	own := []Rule{rule(t, 0, "match=a:* invoice_date=none"), rule(t, 1, "match=b:* invoice_date=none")}
	s, err := Preset{Hub: true, Types: []doctype.Declaration{bill}}.New(own, true)
	require.NoError(t, err)
	return s
}

// The GC scans what is compiled, so a copy for each tenant and set would cost every tenant CPU.
func TestFlowsShareEqualExtractorsAndTypesAcrossSets(t *testing.T) {
	t.Parallel()
	now := time.Unix(0, 0)
	s := hubWith(t, "/no")
	history := []Replaced{
		{Rules: hubWith(t, "/bill").KeyRules(), Until: now.Add(time.Hour)},
		{Rules: hubWith(t, "/id").KeyRules(), Until: now.Add(time.Hour)},
	}
	require.NoError(t, s.Follow(s.KeyRules().WithHistory(history), now))
	sets := s.followed.Load()
	today, replaced, oldest := sets.set, sets.replaced[0].set, sets.replaced[1].set

	require.Empty(t, replaced.keys.entries, "no record has needed this set")

	flow := func(in *Set, scope string) *Flow {
		f, known := in.Flow(scope)
		require.True(t, known)
		return f
	}
	extractor := &flow(today, "a:sftp").aliases[0]
	require.Same(t, extractor, &flow(today, "b:sftp").aliases[0])
	require.Same(t, &flow(oldest, "a:sftp").aliases[0], &flow(replaced, "a:sftp").aliases[0])
	require.NotSame(t, extractor, &flow(today, "c:sftp").aliases[0], "it has another invoice_date")

	require.Same(t, flow(today, "b:sftp").types, flow(replaced, "b:sftp").types)
	require.NotSame(t, flow(today, "a:sftp").types, flow(replaced, "a:sftp").types, "the two types only share their name")
}
