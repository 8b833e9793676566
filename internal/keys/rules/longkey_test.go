package rules

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/core/msgkey"
	"dedupledger/topics"
)

// Only the full key of this interchange has the end of its sender.
var longKeyed = strings.Replace(aliasedOrder, "+A+B+", "+"+strings.Repeat("A&", 17)+":"+strings.Repeat("&", 4)+":"+strings.Repeat("&", 35)+"HUB+B+", 1)

func TestGlobsSeeTheFullKey(t *testing.T) {
	t.Parallel()
	scope := topics.Scope{Tenant: "acme", Flow: "edi"}
	s := newSet(t, true, "match=*:* key=edifact:*HUB/* window=5d mode=observe with_date=true namespace=hub")
	for v := msgkey.Version1; v <= msgkey.CurrentVersion(); v++ {
		plain := NewKeyer(newSet(t, true).At(v)).Key(scope, []byte(longKeyed), nil).Key.Key
		require.Contains(t, plain, "~")
		require.NotContains(t, plain, "HUB")

		k := NewKeyer(s.At(v))
		tried := k.Try(scope, []byte(longKeyed), nil)
		keyed := tried.Keyed
		require.Equal(t, 5*setting.Day, keyed.Key.Window)
		require.True(t, keyed.Observe)
		require.Equal(t, v < msgkey.Version3, keyed.Key.Key == plain, "with_date must not change the keys of a released version")
		require.Equal(t, k.LedgerScope(scope, keyed.Key.Key), keyed.Key.Scope, "recovery knows only the stored key")

		explained := diffs(t, s.At(v), "acme:edi", tried.Chain[1].Found.FullKey())
		require.Equal(t, []string{"5d dedup.yaml:1"}, explained["window"])
		require.Equal(t, []string{" built in"}, explained["namespace"])
	}
}

func TestGlobsOnLongKeysOfRequests(t *testing.T) {
	t.Parallel()
	scope, long := topics.Scope{Tenant: "acme", Flow: "rest"}, strings.Repeat("x", 300)
	stored, _ := msgkey.Explicit([]byte(long + "-a"))
	k := NewKeyer(newSet(t, true, "match=*:* key="+stored+" window=1d", "match=*:* key=hdr:*-b window=2d"))
	for key, days := range map[string]int{long + "-a": 1, stored: 1, long + "-b": 2, long + "-c": 30} {
		asked, code := k.Ask(scope, key)
		require.Empty(t, code)
		require.EqualValues(t, days, asked.Key.Window/setting.Day)
		require.LessOrEqual(t, len(asked.Key.Key), msgkey.MaxKey)
	}
}
