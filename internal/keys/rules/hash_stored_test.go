package rules

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestHashesAs(t *testing.T) {
	t.Parallel()
	const scope = "acme:as2"
	plain := newSet(t, true)
	ignoring := newSet(t, true, "match=acme:as2 hash_ignore=[/sentAt]", "match=acme:raw hash=raw")
	digest := ignoring.HashRules(scope)[len("body/1"):]
	require.NotEmpty(t, digest)

	for _, mode := range []string{"body/1", "body/3", "body/4"} {
		require.True(t, plain.HashesAs(scope, mode), mode)
		require.True(t, ignoring.HashesAs("acme:other", mode), mode)
		require.False(t, ignoring.HashesAs(scope, mode), mode)
		require.True(t, ignoring.HashesAs(scope, mode+digest), mode)
		require.False(t, plain.HashesAs(scope, mode+digest), mode)
	}
	require.True(t, ignoring.HashesAs("acme:raw", "raw"))
	require.False(t, plain.HashesAs("acme:raw", "raw"))
	require.False(t, plain.HashesAs(scope, ""))
}

func TestATypesIgnoredPathsAreHashRulesOfItsFlows(t *testing.T) {
	t.Parallel()
	const bill = `[{name: bill, match: "acme:*", members: billNo, class: money, number: /billNo`
	before := setWithTypes(t, bill+`}]`)
	after := setWithTypes(t, bill+`, ignore: /sentAt}]`)

	require.False(t, after.HashesAs("acme:as2", before.HashRules("acme:as2")))
	require.True(t, after.HashesAs("acme:as2", after.HashRules("acme:as2")))
	require.True(t, after.HashesAs("other:as2", before.HashRules("other:as2")))
}
