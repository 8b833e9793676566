package rules

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/topics"
)

// TestSharedWithBoth: in a ledger scope that records of another flow may feed, callers
// are answered by PostgreSQL alone, whatever the rule of their own flow says.
func TestSharedWithBoth(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		rules  []string
		shared bool
	}{
		"no namespace":                  {[]string{"match=acme:rest entry=both"}, false},
		"nobody says both":              {[]string{"match=acme:* namespace=inv"}, false},
		"one namespace":                 {[]string{"match=acme:rest namespace=inv entry=both", "match=acme:as4 namespace=inv"}, true},
		"and entry: api":                {[]string{"match=acme:rest namespace=inv entry=both", "match=acme:as4 namespace=inv entry=api"}, true},
		"in two rules":                  {[]string{"match=acme:* namespace=inv", "match=*:rest entry=both"}, true},
		"by the key":                    {[]string{"match=acme:* key=hdr:* namespace=inv", "match=acme:rest entry=both"}, true},
		"called as the flow":            {[]string{"match=acme:inv entry=both", "match=acme:as4 namespace=inv"}, true},
		"as4 itself is the namespace":   {[]string{"match=acme:rest namespace=as4 entry=both"}, true},
		"another namespace":             {[]string{"match=acme:rest namespace=out entry=both", "match=acme:as4 namespace=inv"}, false},
		"a namespace of another tenant": {[]string{"match=beta:rest entry=both", "match=acme:* namespace=inv"}, false},
		"all flows of another tenant":   {[]string{"match=beta:* entry=both", "match=*:* namespace=inv"}, false},
		"its own rule says both":        {[]string{"match=acme:* namespace=inv entry=both"}, false},
	} {
		var own []Rule
		for i, text := range c.rules {
			own = append(own, rule(t, i, text))
		}
		set, err := New(own, true)
		require.NoError(t, err, name)
		asked, code := NewKeyer(set).Ask(topics.Scope{Tenant: "acme", Flow: "as4"}, "k")
		require.Empty(t, code)
		require.Equal(t, c.shared, asked.Shared, name)
		require.Equal(t, DurabilityStrict, asked.Durability, name)
	}
}
